//! The operator's process: reconciles each [`K8sAsBackend`] into a running instance of the system.
//!
//! `resource` defines the custom resource, `objects` derives the desired objects from it, and
//! `reconcile` applies them. This file sets up the watches.

use std::path::PathBuf;
use std::time::Duration;

use futures::StreamExt;
use kab_cluster::client::connect;
use kube::api::{Api, DynamicObject};
use kube::runtime::controller::{self, Controller};
use kube::runtime::events::{Recorder, Reporter};
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::utils::Backoff;
use kube::runtime::watcher;
use kube::{Client, ResourceExt};
use serde::{Deserialize, Serialize};

use kab_apps::{AppError, announce, terminated};

mod cleanup;
mod context;
mod events;
pub(crate) mod hash;
mod kinds;
mod manifest;
mod names;
mod objects;
mod pass;
mod quota;
mod reconcile;
mod resource;
mod rotation;
mod status;
mod tls;

pub use manifest::{OPERATOR, manifest};
pub use names::{ADDRESS_ANNOTATION, INSTANCE_LABEL, MANAGED_SELECTOR, NAMESPACE_LABEL};
pub(crate) use names::{COMPONENT_LABEL, short_name};
pub use resource::{BackendSpec, BackendStatus, DEFINITION, GROUP, K8sAsBackend, definition};

pub(crate) use status::pending_rollout;

use context::Context;
use rotation::Schedule;

/// Changes within this interval trigger only one reconciliation.
const DEBOUNCE: Duration = Duration::from_millis(50);

/// Interval between reconciliations when nothing changes.
const RESYNC_INTERVAL: Duration = Duration::from_secs(300);

/// Maximum number of concurrent reconciliations.
const CONCURRENCY: u16 = 4;

/// The operator's configuration file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OperatorConfig {
    /// Empty in a pod, which uses its service account.
    #[serde(default)]
    pub kubeconfig: PathBuf,
    /// The namespace to watch; by default, all.
    #[serde(default)]
    pub namespace: Option<String>,
    /// How clients and the API server reach the pods.
    #[serde(default)]
    pub reach: Addressing,
    #[serde(default)]
    pub certificates: CertificateConfig,
    /// The directory on each node to which pods write their spans. `None` disables spans.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spans: Option<PathBuf>,
    /// Aborts the process after this many object writes, to test crash recovery.
    #[serde(default)]
    pub die_after: Option<u32>,
}

/// How clients and the API server address an instance's pods.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Addressing {
    /// Through Services.
    #[default]
    Service,
    /// Through the Deployment's [`ADDRESS_ANNOTATION`], in clusters without nodes.
    Annotated,
}

/// Rotation settings for webhook certificates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct CertificateConfig {
    /// How long each certificate is served.
    pub rotate_after_seconds: u64,
    /// How long a new CA is registered before its certificate is served.
    pub settle_seconds: u64,
    /// Where instances with the `sharedCertificate` defect store their certificate.
    /// Defaults to `kab-certificates` in the temporary directory.
    pub shared_folder: Option<PathBuf>,
}

impl Default for CertificateConfig {
    /// Rotates monthly, and allows the longest time that a kubelet takes to update a mounted
    /// Secret.
    fn default() -> Self {
        Self { rotate_after_seconds: 30 * 24 * 3600, settle_seconds: 120, shared_folder: None }
    }
}

impl CertificateConfig {
    const fn schedule(&self) -> Schedule {
        Schedule {
            every: Duration::from_secs(self.rotate_after_seconds),
            settle: Duration::from_secs(self.settle_seconds),
        }
    }

    fn shared_folder(&self) -> PathBuf {
        let default = || std::env::temp_dir().join("kab-certificates");
        self.shared_folder.clone().unwrap_or_else(default)
    }
}

/// Runs until SIGTERM.
pub(super) async fn run(config: OperatorConfig) -> Result<(), AppError> {
    let client = connect(&config.kubeconfig).await?;
    let stop = terminated()?;
    let namespace = config.namespace.clone();
    let instances: Api<K8sAsBackend> = match &namespace {
        Some(namespace) => Api::namespaced(client.clone(), namespace),
        None => Api::all(client.clone()),
    };
    let controller = Controller::new(instances, watcher::Config::default())
        .trigger_backoff(WatchRetry)
        .with_config(controller::Config::default().debounce(DEBOUNCE).concurrency(CONCURRENCY));
    let store = controller.store();
    let controller = watch_objects(controller, &client, namespace.as_deref(), &store);
    let reporter = Reporter { controller: GROUP.to_owned(), instance: None };
    let recorder = Recorder::new(client.clone(), reporter);
    let context = Context::new(client, config, recorder, store.clone());
    let run = controller
        .graceful_shutdown_on(stop)
        .run(reconcile::reconcile, reconcile::retry, context.into())
        .for_each(|handled| async move {
            // `reconcile::retry` logs reconciliation errors.
            if let Err(error @ controller::Error::QueueError(_)) = handled {
                tracing::warn!(%error, "a watch ended; starting it again");
            }
        });
    let ready = async {
        // This fails only when the controller has stopped.
        let _ = store.wait_until_ready().await;
        announce(None)?;
        std::future::pending::<Result<(), AppError>>().await
    };
    tokio::select! {
        () = run => Ok(()),
        outcome = ready => outcome,
    }
}

/// Pauses for a second after a watch has failed. All watches share the pause, and a restart of the API server fails each
/// of them in turn. With kube's growing pauses, the operator would then ignore changes for minutes.
struct WatchRetry;

impl Iterator for WatchRetry {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        Some(Duration::from_secs(1))
    }
}

impl Backoff for WatchRetry {
    fn reset(&mut self) {}
}

/// Triggers a reconciliation whenever a managed object changes.
fn watch_objects(
    mut controller: Controller<K8sAsBackend>,
    client: &Client,
    namespace: Option<&str>,
    store: &Store<K8sAsBackend>,
) -> Controller<K8sAsBackend> {
    let managed = watcher::Config::default().labels(MANAGED_SELECTOR);
    for kind in kinds::OWNED.into_iter().chain([&kinds::DEFINITION]) {
        let (store, usage) = (store.clone(), quota::Usage::default());
        controller = controller.watches_with(
            kind.watched(client, namespace),
            kind.resource(),
            managed.clone(),
            move |object| {
                let is_noise = kind == &kinds::QUOTA && usage.is_all_that_changed(&object);
                if is_noise { Vec::new() } else { owners(&object, &store) }
            },
        );
    }
    controller
}

/// Returns the instances that own `object`. One without instance labels belongs to all.
fn owners(object: &DynamicObject, store: &Store<K8sAsBackend>) -> Vec<ObjectRef<K8sAsBackend>> {
    let labels = object.labels();
    match (labels.get(INSTANCE_LABEL), labels.get(NAMESPACE_LABEL)) {
        (Some(name), Some(namespace)) => vec![ObjectRef::new(name).within(namespace)],
        _ => store.state().iter().map(|backend| ObjectRef::from_obj(&**backend)).collect(),
    }
}
