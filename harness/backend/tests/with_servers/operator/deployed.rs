//! One interface to a running operator, so that a test works with both processes and pods.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Pod;
use kab_backend::controller::{BackendSpec, INSTANCE_LABEL, K8sAsBackend};
use kab_backend::deploy::DeployError;
use kab_backend::operator::{FIRST, LocalOperator, Options, deploy_with, instance_spec};
use kab_backend::pods::{self, OPERATOR_NAMESPACE};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::runtime::wait;

use super::fixture::{Fixture, TIMEOUT};

pub enum RunningOperator {
    Processes(Box<LocalOperator>),
    Pods(Box<pods::KubernetesPods>),
}

impl Fixture {
    /// Starts the operator and waits until the first instance is ready.
    pub async fn deploy(&self) -> RunningOperator {
        self.deploy_with(&Options::default()).await
    }

    pub async fn deploy_with(&self, options: &Options) -> RunningOperator {
        let deployed = match &self.pods {
            None => {
                let first = instance_spec(&self.spec);
                let deployed = deploy_with(&self.spec, options, &first, &self.supervisor).await;
                deployed.map(Box::new).map(RunningOperator::Processes)
            }
            Some(spec) => pods::KubernetesPods::deploy(spec, options)
                .await
                .map(Box::new)
                .map(RunningOperator::Pods),
        };
        match deployed {
            Ok(deployed) => deployed,
            Err(error) => panic!("{error}\n{}", self.logs().await),
        }
    }
}

impl RunningOperator {
    /// Creates or updates an instance, and waits until it is ready.
    pub async fn apply_instance(
        &self,
        namespace: &str,
        name: &str,
        desired: &BackendSpec,
    ) -> Result<K8sAsBackend, DeployError> {
        match self {
            Self::Processes(system) => system.apply_instance(namespace, name, desired).await,
            Self::Pods(system) => system.apply_instance(namespace, name, desired).await,
        }
    }

    /// Returns the PIDs or container IDs of the first instance's containers named `name`.
    pub async fn containers(&self, fixture: &Fixture, name: &str) -> BTreeSet<String> {
        let system = match self {
            Self::Processes(system) => system,
            Self::Pods(_) => return container_ids(fixture, name).await,
        };
        let all = system.containers(FIRST, name).into_iter();
        all.map(|container| container.child.pid().to_string()).collect()
    }

    /// Stops the operator, then starts a new one.
    pub async fn restart_operator(&mut self, fixture: &Fixture) {
        let system = match self {
            Self::Processes(system) => system,
            Self::Pods(_) => return delete_operator_pod(fixture).await,
        };
        system.operator().stop(TIMEOUT).await;
        system.restart_operator(&Options::default(), &fixture.supervisor).await.unwrap();
    }

    /// Stops the operator and all pods, which flushes their spans.
    pub async fn stop(self) {
        match self {
            Self::Processes(system) => system.stop(TIMEOUT).await,
            Self::Pods(system) => system.stop(TIMEOUT).await,
        }
    }
}

async fn container_ids(fixture: &Fixture, name: &str) -> BTreeSet<String> {
    let pods: Api<Pod> = Api::namespaced(fixture.admin.clone(), &fixture.spec.namespace);
    let of_first = ListParams::default().labels(&format!("{INSTANCE_LABEL}={FIRST}"));
    let pods = pods.list(&of_first).await.unwrap().into_iter();
    // Ignore terminating pods.
    let pods = pods.filter(|pod| pod.metadata.deletion_timestamp.is_none());
    let containers = pods.filter_map(|pod| pod.status?.container_statuses).flatten();
    containers.filter(|container| container.name == name).filter_map(|c| c.container_id).collect()
}

/// Deletes the operator's pod, which its Deployment then replaces.
async fn delete_operator_pod(fixture: &Fixture) {
    let pods: Api<Pod> = Api::namespaced(fixture.admin.clone(), OPERATOR_NAMESPACE);
    for pod in pods.list(&ListParams::default()).await.unwrap() {
        let (name, uid) = (pod.name_any(), pod.uid().unwrap());
        pods.delete(&name, &Default::default()).await.unwrap();
        let deletion =
            wait::await_condition(pods.clone(), &name, wait::conditions::is_deleted(&uid));
        tokio::time::timeout(TIMEOUT, deletion).await.expect("it does not end").unwrap();
    }
}
