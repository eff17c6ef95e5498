//! The input of a run, which the command line assembles.
//!
//! A kept cluster is one that `kab up` started; it outlives the run.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use kab_evidence::calibration::Calibration;
use kab_evidence::clock::{ClockAnchor, Mono};
use kab_evidence::record::{Commit, RoundPlace};
use kab_lab::assets::Finder;
use kab_lab::progress::Progress;
use kab_lab::state::Labs;
use kab_scenario::{Loaded, Plan};

use crate::environment::leftovers::PendingCleanup;
use crate::environment::shared::SharedCluster;

/// A scenario to run, and where its binaries, clusters and results are.
#[derive(Debug)]
pub struct Request {
    /// The scenario, as it was loaded.
    pub loaded: Loaded,
    /// The cells of the scenario's matrix.
    pub plan: Plan,
    /// The run folder; it must not hold a run, unless the run is resumed.
    pub out: PathBuf,
    /// The kab binary, which also runs the applications (`app NAME`) and load workers (`worker`).
    pub program: PathBuf,
    /// The cargo profile with which that binary was built, such as `release`.
    pub profile: &'static str,
    /// The source of that binary.
    pub commit: Commit,
    /// Set if the run is a round of a repeated run. The plan already has the order of that round.
    pub round: Option<RoundPlace>,
    /// Locates the control plane binaries.
    pub finder: Finder,
    /// The folder with the state of all test clusters.
    pub labs: Labs,
    /// The name of a kept cluster to use instead of a new one.
    pub lab: Option<String>,
    /// The cluster of a suite, for the cells on kind that need no new one.
    pub shared: Option<Arc<SharedCluster>>,
    /// The caller must call [`Self::clean_up`] after it has shown the results, however the run ends.
    pub cleanup: PendingCleanup,
    /// When the user started the command. The startup time counts from here.
    pub asked: ClockAnchor,
    /// Set by the run once it has found, downloaded or built its servers.
    pub binaries_ready: OnceLock<Mono>,
    /// The latest calibration of this build of kab on this machine, for the reports.
    pub calibration: Option<Calibration>,
}

impl Request {
    /// Deletes the objects of the latest cell, and returns a warning if some remain. A shared cluster
    /// is then deleted, so that no other cell inherits them.
    pub async fn clean_up(&self, progress: &dyn Progress) -> Option<String> {
        let warning = self.cleanup.run(progress).await?;
        if self.release_shared_cluster() {
            return None;
        }
        self.cleanup.abandon();
        progress.alert(&format!("warning: {warning}"));
        Some(warning)
    }

    /// Deletes the shared cluster with all objects in it. Returns false if there is none.
    pub fn release_shared_cluster(&self) -> bool {
        let existed = self.shared.as_ref().is_some_and(|shared| shared.release());
        if existed {
            self.cleanup.cancel();
        }
        existed
    }
}
