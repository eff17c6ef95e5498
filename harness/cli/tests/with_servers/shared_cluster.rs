//! One control plane for the tests that neither break a cluster nor need access to its processes. A start costs more
//! CPU time than most tests do.
//!
//! The tests take turns, because each run uses the namespace `kab01`, and ends by deleting all objects of kab. What a
//! test creates itself stays, so it needs a name or an API group of its own.

use std::ops::Deref;
use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};

use kab_lab::local::LocalSpec;
use kab_lab::state::{LabDir, Labs};

use super::existing::Cluster;
use crate::common::{KabOutput, KabProcess, Sandbox};

/// The kernel kills its servers when the test program ends, and the next start deletes its folder.
static CLUSTER: Mutex<Option<(Cluster, LabDir)>> = Mutex::new(None);

/// The turn of one test.
pub(crate) struct SharedCluster(MutexGuard<'static, Option<(Cluster, LabDir)>>);

impl SharedCluster {
    /// Waits until no other test uses the cluster, and starts it if necessary.
    pub fn take() -> Self {
        let mut turn = CLUSTER.lock().unwrap_or_else(PoisonError::into_inner);
        turn.get_or_insert_with(start);
        Self(turn)
    }

    /// Makes a `kab run` use this cluster.
    pub fn select(&self, kab: &mut Command) {
        kab.args(["--provider=existing", "--context=kab", "--allow-disruptive=kab"]);
        kab.env("KUBECONFIG", self.local.kubeconfig());
    }

    /// Like [`Sandbox::run`], and waits for the end of the run.
    pub fn run(&self, sandbox: &Sandbox, args: &[&str], sets: &[&str]) -> KabOutput {
        let mut kab = sandbox.run_command(args, sets);
        self.select(&mut kab);
        KabProcess::start(kab).wait()
    }
}

fn start() -> (Cluster, LabDir) {
    let labs = Labs::at(Path::new(env!("CARGO_TARGET_TMPDIR")));
    labs.sweep().unwrap();
    let dir = labs.create(None).unwrap();
    let cluster = Cluster::in_folder(dir.path(), &LocalSpec::unmeasured());
    cluster.create_default_account();
    (cluster, dir)
}

impl Deref for SharedCluster {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.0.as_ref().unwrap().0
    }
}

/// A failed test may have left objects behind, so the next one gets a new cluster.
impl Drop for SharedCluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            *self.0 = None;
        }
    }
}
