//! The process of the user's operator under test. Steps can kill, restart and audit it through
//! this handle, without knowing how it was set up.

use std::future::pending;
use std::path::PathBuf;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_lab::process::{Child, ChildSpec, ProcessError};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::cluster::restart::POLL_INTERVAL;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;

/// The name of the process in scenarios and records.
pub const NAME: &str = "operator";

/// The longest pause before a restart, as for pods.
const MAX_BACKOFF: Duration = Duration::from_secs(300);

/// A service account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub namespace: String,
    pub name: String,
}

impl Account {
    /// Its user name at the API server.
    pub fn user(&self) -> String {
        format!("system:serviceaccount:{}:{}", self.namespace, self.name)
    }
}

#[derive(Debug, Clone)]
pub struct OperatorProcess {
    pub child: Child,
    pub account: Account,
    /// The file that the process reads when it starts.
    pub kubeconfig: PathBuf,
    /// The condition on a reconciled object, in CEL.
    pub reconciled: String,
    /// How long it may take for one object.
    pub timeout: Duration,
    /// When the first process started. Restarts do not change it.
    pub started: Mono,
    /// The Roles and ClusterRoles that its manifests bind to its account.
    pub roles: Vec<Value>,
    /// Whether it has all permissions, because its manifests grant none.
    pub is_unrestricted: bool,
    /// The kinds of its CRDs, except the entity's.
    pub other_kinds: Vec<String>,
    /// The variables that have the namespace of its Deployment.
    pub own_namespace: Vec<String>,
    /// The command for restarts.
    pub process: ChildSpec,
    /// Whether kab restarts it after an unexpected exit.
    pub restarts: bool,
}

impl OperatorProcess {
    /// Kills the process and starts a new one.
    pub fn restart(&mut self, cluster: &Cluster<'_>) -> Result<(), ProcessError> {
        self.child.kill();
        self.child = cluster.supervisor.spawn(self.process.clone())?;
        cluster.track_processes();
        Ok(())
    }
}

/// Restarts the operator after each unexpected exit, if the scenario tolerates that: at once, then
/// after 10 s, 20 s and so on, like a kubelet. Never returns.
pub async fn keep_running(cluster: &Cluster<'_>, system: &System, recorder: &CellRecorder<'_>) {
    let mut pause = Duration::ZERO;
    loop {
        let child = match &*locked(&system.operator) {
            Some(operator) if operator.restarts => operator.child.clone(),
            _ => break,
        };
        child.ended().await;
        if child.stop_requested() {
            // A step stopped it, and a later step may restart it.
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).clamp(Duration::from_secs(10), MAX_BACKOFF);
        let started = match &mut *locked(&system.operator) {
            Some(operator) if operator.child.pid() == child.pid() => operator.restart(cluster),
            _ => continue,
        };
        match started {
            Ok(()) => recorder.notice("operator started again"),
            Err(error) => {
                recorder.warn(format!("cannot start the operator again: {}", with_causes(&error)));
            }
        }
    }
    pending::<()>().await;
}
