//! A kind cluster from `kab up`, for tests that use one cluster for several runs.

use std::collections::BTreeSet;

use kab_lab::engine::Engine;

use super::{Sandbox, assert_exit, engine_resources};

/// The cluster is deleted also if the test fails.
pub struct KeptCluster<'a> {
    sandbox: &'a Sandbox,
    engine: Engine,
    resources_before: BTreeSet<String>,
    pub kubeconfig: String,
}

impl<'a> KeptCluster<'a> {
    pub const NAME: &'static str = "tests";
    pub const CONTEXT: &'static str = "kind-kab-tests";
    pub const CONTROL_PLANE: &'static str = "kab-tests-control-plane";
    pub const WORKERS: [&'static str; 2] = ["kab-tests-worker", "kab-tests-worker2"];
    const PREFIX: &'static str = "kab-tests";

    pub fn start(sandbox: &'a Sandbox, workers: &str) -> Self {
        let engine = Engine::find().unwrap();
        // `kab down` also removes what an aborted test left under this name, which would look like a change.
        engine.remove_all_of(Self::PREFIX).unwrap();
        let resources_before = engine_resources(&engine);
        let args = ["up", "--provider", "kind", "--name", Self::NAME, "--workers", workers];
        let up = sandbox.output(&args);
        assert_exit(&up, 0);
        let kubeconfig = String::from_utf8(up.stdout).unwrap().trim().to_owned();
        Self { sandbox, engine, resources_before, kubeconfig }
    }

    /// Runs a shell command on the node, and returns its output.
    pub fn exec(&self, node: &str, command: &str) -> String {
        self.engine.run(["exec", node, "sh", "-c", command]).unwrap()
    }

    pub fn kubectl(&self, args: &str) -> String {
        self.exec(
            Self::CONTROL_PLANE,
            &format!("kubectl --kubeconfig /etc/kubernetes/admin.conf {args}"),
        )
    }

    /// Checks that the cluster is still there to delete, and that the engine then has what it had before.
    pub fn assert_clean_removal(self) {
        assert_exit(&self.sandbox.output(&["down", "--name", Self::NAME]), 0);
        assert_eq!(engine_resources(&self.engine), self.resources_before);
    }
}

impl Drop for KeptCluster<'_> {
    fn drop(&mut self) {
        self.sandbox.output(&["down", "--name", Self::NAME]);
    }
}
