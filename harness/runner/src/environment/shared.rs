//! The kind cluster that the cells of a suite share, one after the other.

use std::path::PathBuf;
use std::sync::Mutex;

use kab_lab::kind::Kind;
use kab_lab::process::Supervisor;
use kab_lab::state::LabDir;
use kab_scenario::model::{Cluster, Provider};
use kab_scenario::plan::Cell;

use super::{CellContext, kind};
use crate::error::CellError;
use crate::sync::locked;

/// Holds the cluster from the first cell that can share it. Dropping it deletes the cluster.
#[derive(Debug, Default)]
pub struct SharedCluster(Mutex<Option<(Cluster, LabDir)>>);

/// Returns the settings that a shared cluster gets from `planned`, if that cell can share.
fn settings(planned: &Cell) -> Option<Cluster> {
    let Cluster { provider, kubernetes, workers, image, kind, .. } = planned.spec.cluster.clone();
    let can_share = provider == Provider::Kind && planned.needs_new_cluster().is_none();
    can_share.then(|| Cluster { provider, kubernetes, workers, image, kind, ..Cluster::default() })
}

/// Deletes the shared cluster if `planned` cannot use it, because even an idle one uses CPU time.
pub(crate) fn release_unless_fit(cx: &CellContext<'_>, planned: &Cell) {
    let Some(shared) = &cx.request.shared else { return };
    let is_unfit = |(has, _): &(Cluster, LabDir)| settings(planned).as_ref() != Some(has);
    if locked(&shared.0).as_ref().is_some_and(is_unfit) {
        cx.progress.status("deleting the kind cluster of the earlier cells");
        cx.request.release_shared_cluster();
    }
}

impl SharedCluster {
    /// Returns the name of the cluster for `planned`, and whether this call created it. Returns
    /// `None` if the cell needs one of its own.
    pub(super) async fn provide(
        &self,
        cx: &CellContext<'_>,
        planned: &Cell,
        supervisor: &Supervisor,
        logs: PathBuf,
    ) -> Result<Option<(String, bool)>, CellError> {
        let Some(cluster) = settings(planned) else { return Ok(None) };
        if let Some((_, dir)) = &*locked(&self.0) {
            return Ok(Some((dir.name().to_owned(), false)));
        }
        let dir = cx.request.labs.create(None)?;
        let spec = kind::spec(&cluster, dir.path().join("evidence"), logs)?;
        cx.progress
            .status("creating a kind cluster for this and later cells; this takes about a minute");
        Kind::create(&spec, &dir, supervisor, cx.progress).await?;
        let name = dir.name().to_owned();
        *locked(&self.0) = Some((cluster, dir));
        Ok(Some((name, true)))
    }

    /// Deletes the cluster. Returns false if there was none.
    pub fn release(&self) -> bool {
        locked(&self.0).take().is_some()
    }
}
