//! Building blocks that all systems use to deploy: API objects, accounts, files and processes.
//!
//! [`DeploySpec`] describes a deployment. Nothing here depends on a particular system.

use std::ffi::OsString;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use kab_apps::informer::Delivery;
use kab_apps::webhook::Budget;
use kab_cluster::client::connect_at;
use kab_scenario::model::System;
use kube::Client;

use crate::defect::Defects;

pub mod access;
mod api;
pub(crate) mod container;
mod error;
mod files;
pub mod process;
pub(crate) mod saved_account;
pub(crate) mod stuck_deletion;

pub use api::{LAB_LABEL, apply, await_served, labelled};
pub(crate) use api::{
    all_metadata, apply_namespace, await_established, delete, poll_until, retry_until_ok,
    stored_entity,
};
pub use error::{DatabaseError, DeployError};
pub use files::write_json;
pub(crate) use files::{write_atomic, write_private};

/// The name of the first instance of a system.
pub const FIRST: &str = "kab01";

/// kab's field manager for server-side apply.
pub(crate) const MANAGER: &str = "kab";

/// How long an app may take to exit after SIGTERM.
pub(crate) const GRACE: Duration = Duration::from_secs(5);

/// How long to wait for an accepted change to take effect, or for an app to start.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);

/// Interval for conditions that cannot be watched.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Which system to deploy, and where.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeploySpec {
    /// An administrator's kubeconfig. Unused by a system without a cluster.
    pub kubeconfig: PathBuf,
    /// The URLs of the API servers, if the kubeconfig names a load balancer in front of them.
    pub replicas: Vec<String>,
    /// The system under test to deploy.
    pub variant: System,
    /// The enabled defects; usually those of the variant.
    pub defects: Defects,
    pub limits: Limits,
    /// The system's own namespace, created if it is missing.
    pub namespace: String,
    /// Prefix of process names: empty for the first instance, `kab02-` for the second.
    pub prefix: String,
    /// The address at which the API server reaches this machine, to call the webhook.
    pub host: IpAddr,
    /// The binary that runs the apps.
    pub program: PathBuf,
    /// Its arguments before `app NAME --config FILE`.
    pub leading_args: Vec<OsString>,
    /// Folder for configurations, kubeconfigs and certificates.
    pub work_dir: PathBuf,
    /// Folder for the apps' spans.
    pub spans_dir: PathBuf,
    /// Folder for the apps' logs.
    pub logs_dir: PathBuf,
}

impl DeploySpec {
    /// Returns `client` and one for each replica. Each API server learns of a new role or CRD in its own time.
    pub(crate) async fn with_replicas(&self, client: &Client) -> Result<Vec<Client>, DeployError> {
        let mut clients = vec![client.clone()];
        for url in &self.replicas {
            let replica = connect_at(&self.kubeconfig, url).await?;
            // A fault may have stopped it.
            if replica.apiserver_version().await.is_ok() {
                clients.push(replica);
            }
        }
        Ok(clients)
    }
}

/// Limits and optional rules that a scenario can override. The naive system has no quota or
/// retries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Quota on the number of entities. Without a controller manager, deleted ones still count.
    pub entities: u64,
    /// The informer's retry settings.
    pub delivery: Delivery,
    /// Rejects an entity that has the same message as another.
    pub unique_messages: bool,
    pub write_budget: Option<Budget>,
    /// Lets the gateway read from a cache while the control plane is down.
    pub stale_reads: bool,
    /// Overrides the webhook's `timeoutSeconds`.
    pub webhook_seconds: Option<u8>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            entities: 1_000_000_000,
            delivery: Delivery::default(),
            unique_messages: false,
            write_budget: None,
            stale_reads: false,
            webhook_seconds: None,
        }
    }
}
