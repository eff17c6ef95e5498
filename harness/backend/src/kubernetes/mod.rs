//! The systems that store entities as custom resources, with their apps as local processes.
//!
//! The naive system copies the original application, and the hardened ones follow best practice.
//! They differ in their [`crate::defect`]s and in how they validate writes.

use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;

use kab_apps::informer::{self, InformerConfig};
use kab_evidence::store::StoredEntity;
use kab_lab::process::Supervisor;
use kube::Client;
use kube::api::Api;

use crate::defect::Defects;
use crate::deploy::access::{Rule, grant};
use crate::deploy::process::{Processes, start};
use crate::deploy::saved_account::saved_account;
use crate::deploy::{DeployError, DeploySpec, all_metadata, stored_entity};
use crate::entity::Todo;
use objects::roles;

pub(crate) mod admission;
mod install;
pub mod needs;
pub(crate) mod objects;
mod prerequisites;
mod teardown;

pub(crate) use install::start_webhook;
pub(crate) use prerequisites::count;

/// A deployed naive or hardened system. Its processes stop with the supervisor, and its objects
/// stay until [`KubernetesSystem::teardown`].
pub struct KubernetesSystem {
    spec: DeploySpec,
    client: Client,
    informer_kubeconfig: PathBuf,
    gateway: SocketAddr,
    /// The gateway, webhook and informers.
    pub processes: Processes,
    created: prerequisites::Created,
}

/// Returns the instance's field manager, so that it owns only its own fields of shared objects.
fn manager(spec: &DeploySpec) -> String {
    format!("kab-{}", spec.namespace)
}

impl fmt::Debug for KubernetesSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("KubernetesSystem");
        debug.field("spec", &self.spec).field("gateway", &self.gateway);
        debug.field("pids", &self.processes.pids()).finish_non_exhaustive()
    }
}

impl KubernetesSystem {
    pub const fn gateway(&self) -> SocketAddr {
        self.gateway
    }

    /// Returns the deliberate flaws that this system was deployed with.
    pub const fn defects(&self) -> &Defects {
        &self.spec.defects
    }

    pub fn namespace(&self) -> &str {
        &self.spec.namespace
    }

    /// Creates the service account for load `index` and returns the path of its kubeconfig.
    /// Loads must not run as administrators, who are exempt from API Priority and Fairness.
    pub async fn load_account(&self, index: u16) -> Result<PathBuf, DeployError> {
        self.account(&format!("load-{index}"), roles::LOAD).await
    }

    /// Creates a read-only service account for watchers and returns the path of its kubeconfig.
    pub async fn watch_account(&self) -> Result<PathBuf, DeployError> {
        self.account("watcher", roles::WATCHER).await
    }

    async fn account(&self, name: &str, rules: &[Rule]) -> Result<PathBuf, DeployError> {
        if let Some(path) = saved_account(&self.spec, &self.client, name, rules).await {
            return Ok(path);
        }
        grant(&self.spec, &self.client, &manager(&self.spec), name, rules).await
    }

    /// Returns the gateway's base URL, such as `http://127.0.0.1:41001`.
    pub fn gateway_url(&self) -> String {
        format!("http://{}", self.gateway)
    }

    /// Starts the informer replicas for subscriber `index`, replacing any earlier ones.
    ///
    /// They are named `informer-<index>`, `informer-<index>-1` and so on, and post to
    /// `<subscriber_url>/api/todonotifications`. On return, the first one is watching, and the
    /// others are watching or on standby.
    pub async fn add_informer(
        &mut self,
        supervisor: &Supervisor,
        index: u32,
        replicas: u32,
        subscriber_url: &str,
    ) -> Result<(), DeployError> {
        self.processes.remove_replicas(&format!("informer-{index}")).await;
        for replica in 0..replicas.max(1) {
            let config = InformerConfig {
                kubeconfig: self.informer_kubeconfig.clone(),
                namespace: self.spec.namespace.clone(),
                subscriber: index,
                subscriber_url: subscriber_url.to_owned(),
                identity: Some(informer::process_name(index, replica)),
                replica,
                defects: self.spec.defects.clone(),
                delivery: self.spec.limits.delivery,
            };
            let name = informer::process_name(index, replica);
            let running = start(&self.spec, supervisor, "informer", &name, &config).await?;
            self.processes.push(running.child);
        }
        Ok(())
    }

    /// Lists all stored entities from one consistent snapshot.
    pub async fn stored(&self) -> Result<Vec<StoredEntity>, DeployError> {
        let todos: Api<Todo> = Api::namespaced(self.client.clone(), &self.spec.namespace);
        let all = all_metadata(&todos).await;
        let all = all.map_err(DeployError::api("listing the stored entities"))?;
        Ok(all.into_iter().map(stored_entity).collect())
    }

    /// Returns the kubeconfig path of `app`: `gateway` or `informer`.
    pub fn app_account(&self, app: &str) -> PathBuf {
        self.spec.work_dir.join(format!("{app}.kubeconfig"))
    }
}
