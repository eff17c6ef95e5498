//! The system under test: its deployed instances, and the user's operator if there is one.

pub mod instances;
pub mod operator_process;

use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use futures::FutureExt;
use kab_backend::controller;
use kab_backend::conventional::Endpoints;
use kab_backend::defect::Defects;
use kab_backend::deploy::{DeploySpec, Limits};
use kab_backend::system::Deployed;
use kab_evidence::folder::CellFolder;
use kab_scenario::model::{
    self, DeployedBy, Identity, Method, Outline, ProcessKind, Spec, Step, Verb,
};
use kab_scenario::plan;
use tokio::sync::{RwLock, RwLockReadGuard};

use self::operator_process::OperatorProcess;
use crate::cluster::Cluster;
use crate::error::CellError;
use crate::sync::into_inner;

/// The namespace of the first instance.
pub const NAMESPACE: &str = "kab01";

/// How long an application may take to write its spans and exit.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

pub struct System {
    /// The instance that steps work with. It is locked for writing while a process is started.
    pub first: RwLock<Deployed>,
    /// Further instances that run as child processes. They are idle unless a step addresses them.
    pub others: RwLock<Vec<Deployed>>,
    /// The scenario's own entity, which replaces Todos.
    pub entity: Option<Outline>,
    /// The user's operator, if it runs as a process.
    pub operator: Mutex<Option<OperatorProcess>>,
}

impl System {
    /// Deploys the system of `planned`, with its configuration files in `work_dir`. If the operator deploys it,
    /// its informer notifies `subscriber_url`.
    pub async fn deploy(
        planned: &plan::Cell,
        cluster: &mut Cluster<'_>,
        folder: &CellFolder,
        work_dir: &Path,
        subscriber_url: Option<String>,
    ) -> Result<Self, CellError> {
        let (variant, supervisor) = (planned.system, cluster.supervisor);
        let replicas = match cluster.local() {
            Some(local) if local.has_load_balancer() => local.servers().to_vec(),
            _ => Vec::new(),
        };
        let spec = DeploySpec {
            variant,
            defects: Defects::switched(variant, &planned.spec.defects),
            limits: Limits {
                unique_messages: planned.spec.unique_messages,
                write_budget: planned.spec.write_budget.map(Into::into),
                stale_reads: planned.spec.stale_reads,
                ..Limits::default()
            },
            // Unused by a system without an API server.
            kubeconfig: cluster.admin().map(Path::to_owned).unwrap_or_default(),
            replicas,
            host: cluster.host()?,
            namespace: NAMESPACE.to_owned(),
            prefix: String::new(),
            program: cluster.program.to_owned(),
            leading_args: Vec::new(),
            work_dir: work_dir.to_owned(),
            spans_dir: folder.spans_dir(),
            logs_dir: folder.logs_dir(),
        };
        let (count, entity) = (planned.spec.instances, planned.spec.entity.as_ref());
        let backing =
            cluster.servers.as_ref().filter(|_| !variant.has_apiserver()).map(Endpoints::from);
        if let Some(kind) = cluster.kind() {
            instances::check_network(&spec, kind).boxed_local().await?;
        }
        let mut others = Vec::new();
        let first = match (cluster.kind(), planned.spec.deployed_by) {
            _ if variant == model::System::Bare => {
                let is_installed = planned.spec.cluster.use_installed_crd.is_some()
                    || cluster.aggregated.is_some();
                instances::bare(&spec, entity, is_installed, supervisor).boxed_local().await?
            }
            (Some(kind), _) => {
                let first =
                    instances::in_pods(&spec, count, subscriber_url, kind, backing.as_ref());
                let first = first.boxed_local().await?;
                if let Deployed::Pods(pods) = &first
                    && must_stop_operator(&planned.spec)
                {
                    pods.stop_operator().await?;
                }
                first
            }
            (None, DeployedBy::Operator) if variant.on_kubernetes() => {
                let (operator, first) =
                    instances::by_operator(&spec, count, subscriber_url, supervisor)
                        .boxed_local()
                        .await?;
                cluster.set_operator(operator);
                first
            }
            _ => {
                let first =
                    Deployed::deploy(&spec, backing.as_ref(), supervisor).boxed_local().await?;
                others = instances::deploy_others(&spec, count, supervisor).boxed_local().await?;
                first
            }
        };
        Ok(Self {
            first: RwLock::new(first),
            others: RwLock::new(others),
            entity: planned.spec.outline(),
            operator: Mutex::default(),
        })
    }

    /// Locks the first instance for reading.
    pub async fn read(&self) -> RwLockReadGuard<'_, Deployed> {
        self.first.read().await
    }

    pub async fn namespace(&self) -> String {
        self.read().await.namespace().to_owned()
    }

    /// Returns the system's own namespace, and those over which steps have spread its objects.
    pub async fn namespaces(&self) -> Vec<String> {
        match &*self.read().await {
            Deployed::Bare(bare) => bare.namespaces(),
            other => vec![other.namespace().to_owned()],
        }
    }

    /// Stops the applications and operators. Returns a message for each application that failed to
    /// shut down, and so may have lost spans.
    pub async fn stop(self, cluster: &mut Cluster<'_>, tolerated: &[ProcessKind]) -> Vec<String> {
        let (first, others) = (self.first.into_inner(), self.others.into_inner());
        let exits = instances::stop(first, others, tolerated, SHUTDOWN_TIMEOUT).await;
        if let Some(operator) = cluster.operator.take() {
            operator.stop(SHUTDOWN_TIMEOUT).await;
        }
        if let Some(operator) = into_inner(self.operator) {
            operator.child.stop(SHUTDOWN_TIMEOUT).await;
        }
        // A process without a status was killed by a signal, which is reported elsewhere.
        exits
            .into_iter()
            .filter(|(_, exit)| exit.status.is_some_and(|status| status != 0))
            .map(|(name, exit)| format!("{name} did not shut down cleanly ({exit}); see its log"))
            .collect()
    }
}

/// Returns true if a step writes as an administrator, and the scenario does not involve the operator,
/// which would undo changes to its CRD, quota, roles and webhook.
fn must_stop_operator(spec: &Spec) -> bool {
    let writes = |step: &Step| match &step.verb {
        Verb::Request(request) => {
            request.method != Method::Get && request.effective_identity() == Identity::Admin
        }
        verb => matches!(verb, Verb::Apply(_)),
    };
    let involves = |step: &Step| match &step.verb {
        Verb::Fault(fault) => fault.process() == Some(ProcessKind::Operator.name()),
        Verb::Request(request) => {
            request.path.starts_with(&format!("/apis/{}/", controller::GROUP))
        }
        Verb::Apply(apply) => {
            apply.manifests.iter().any(|object| object.api_version.starts_with(controller::GROUP))
        }
        _ => false,
    };
    let is_wanted = spec.deployed_by == DeployedBy::Operator || spec.steps.iter().any(involves);
    !is_wanted && spec.steps.iter().any(writes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_operator_stops_only_for_a_step_that_it_would_undo() {
        let stops = |scenario, sets: &[String]| {
            must_stop_operator(&kab_scenario::load(scenario, sets).unwrap().scenario.spec)
        };
        assert!(stops("etcd-quota-brownout", &[]) && stops("cluster-admin-operator", &[]));
        assert!(!stops("rolling-upgrade", &[]) && !stops("quickstart", &[]));
        assert!(!stops("etcd-quota-brownout", &["deployedBy=operator".to_owned()]));
    }
}
