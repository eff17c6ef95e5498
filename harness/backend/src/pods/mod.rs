//! Runs a system as in production: in pods, deployed by its operator, and reached through Services.

mod conventional;
mod health;
mod informer;
mod install;
mod network_check;
mod node_port;
mod run;

pub use health::describe_unready;

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use k8s_openapi::api::core::v1::Pod;
use kube::Client;
use kube::api::{Api, ListParams};

use crate::controller::{BackendSpec, K8sAsBackend};
use crate::deploy::{DeployError, DeploySpec, TIMEOUT};
use crate::kubernetes;

pub use conventional::ConventionalPods;
pub use install::instance_spec;
pub use network_check::{BrokenNetwork, check_network};
use run::stop_all;

pub const OPERATOR_NAMESPACE: &str = "kab-system";

/// Settings for a deployment in a cluster with nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PodsSpec {
    /// `image` replaces its `program`. The nodes mount its `spans_dir` at `spans`.
    pub deploy: DeploySpec,
    /// The image of all pods. It must already be on the nodes.
    pub image: String,
    /// The directory on each node to which pods write their spans.
    pub spans: PathBuf,
    /// The address of the node through which kab reaches the gateway.
    pub node: IpAddr,
    /// See [`BackendSpec::no_informer`].
    pub no_informer: bool,
    /// See [`BackendSpec::subscriber_url`].
    pub subscriber_url: Option<String>,
}

/// A deployed naive or hardened system whose apps run in pods.
pub struct KubernetesPods {
    spec: PodsSpec,
    client: Client,
    system: kubernetes::KubernetesSystem,
    /// Parallel recoveries take turns, because they open and close the same node port.
    routing: tokio::sync::Mutex<()>,
}

impl fmt::Debug for KubernetesPods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KubernetesPods").field("spec", &self.spec).finish_non_exhaustive()
    }
}

impl KubernetesPods {
    /// Returns the gateway's NodePort address.
    pub const fn gateway(&self) -> SocketAddr {
        self.system.gateway()
    }

    /// Gives access to accounts and stored entities, which work as with local processes.
    pub const fn system(&self) -> &kubernetes::KubernetesSystem {
        &self.system
    }

    /// Creates or updates an instance, and waits until it is ready.
    #[boxed]
    pub async fn apply_instance(
        &self,
        namespace: &str,
        name: &str,
        desired: &BackendSpec,
    ) -> Result<K8sAsBackend, DeployError> {
        install::apply_instance(&self.client, namespace, name, desired).await
    }

    /// Waits until all pods are ready and reachable after the container in `exited_cgroup` exited.
    /// Readiness alone is not enough, because the pod's status lags behind the exit.
    #[boxed(?Send)]
    pub async fn await_recovery(&self, exited_cgroup: &str) -> Result<(), DeployError> {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), self.system.namespace());
        let what = "every pod of the system is ready".to_owned();
        let ready = |pod: &Pod| health::is_ready(pod) && !health::has_container(pod, exited_cgroup);
        crate::deploy::poll_until(what, async || {
            let pods = pods.list(&ListParams::default()).await;
            pods.is_ok_and(|pods| !pods.items.is_empty() && pods.iter().all(ready))
        })
        .await?;
        let _turn = self.routing.lock().await;
        node_port::await_routing(self.spec.node, self.system.namespace(), &self.client).await
    }

    /// Stops the operator, so that it does not undo changes to the objects that it created.
    #[boxed]
    pub async fn stop_operator(&self) -> Result<(), DeployError> {
        stop_all(OPERATOR_NAMESPACE, &self.spec, &self.client, TIMEOUT).await
    }

    /// Saves the logs and stops the operator, then the apps, allowing each `grace` to exit.
    /// The other objects are deleted with the cluster.
    #[boxed]
    pub async fn stop(self, grace: Duration) {
        for namespace in [OPERATOR_NAMESPACE, self.system.namespace()] {
            if let Err(error) = stop_all(namespace, &self.spec, &self.client, grace).await {
                tracing::warn!(%error, "cannot stop the system's pods properly");
            }
        }
    }
}
