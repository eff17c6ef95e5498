//! Errors that abort a run, as opposed to the failure of a step.

use kab_backend::deploy::DeployError;
use kab_evidence::folder::FolderError;
use kab_evidence::jsonl::JsonlError;
use kab_lab::assets::AssetError;
use kab_lab::local::LabError;
use kab_lab::process::ProcessError;
use kab_lab::servers::ServersError;
use kab_lab::state::StateError;
use kab_scenario::PlanError;

use crate::metrics::MetricsError;
use crate::metrics::otlp::OtlpError;
use crate::recorder::RecorderError;

/// A run could not be started or recorded. The evidence so far is in the run folder.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Record(#[from] RecorderError),
    #[error(transparent)]
    Assets(#[from] AssetError),
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// A cell could not be started or recorded.
    #[error(transparent)]
    Begin(#[from] CellError),
}

/// A cell could not be started or recorded.
#[derive(Debug, thiserror::Error)]
pub enum CellError {
    #[error(transparent)]
    Dir(#[from] StateError),
    #[error(transparent)]
    Process(#[from] ProcessError),
    /// The local control plane failed.
    #[error(transparent)]
    Lab(#[from] LabError),
    #[error(transparent)]
    Kind(#[from] kab_lab::kind::KindError),
    #[error(transparent)]
    Container(#[from] kab_lab::container::ContainerError),
    #[error(transparent)]
    ApiOnlyCluster(#[from] ExistingClusterError),
    #[error("cannot pack kab as a container image: {0}")]
    Image(#[from] kab_lab::image::ImageError),
    #[error(transparent)]
    Client(#[from] kab_cluster::client::ClientError),
    #[error(transparent)]
    Servers(#[from] ServersError),
    #[error("internal error: no control plane binaries were resolved; please report it")]
    NoBinaries,
    #[error("cannot start the subscriber: {0}")]
    Subscriber(#[source] std::io::Error),
    #[error("cannot deploy the system under test: {0}")]
    Deploy(#[from] DeployError),
    #[error(transparent)]
    Evidence(#[from] JsonlError),
    #[error(transparent)]
    Record(#[from] RecorderError),
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    WorkerPods(#[from] crate::worker_pods::PodsError),
    #[error(transparent)]
    Metrics(#[from] MetricsError),
    #[error(transparent)]
    Otlp(#[from] OtlpError),
}

/// An existing cluster cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ExistingClusterError {
    #[error(transparent)]
    Context(#[from] kab_cluster::kubeconfig::ContextError),
    #[error(
        "the account of context {context:?} lacks permissions that this run needs; nothing was created. \
         Add these rules to a ClusterRole of the account, or use `--provider local`:\n  {}",
        rules.join("\n  ")
    )]
    Forbidden { context: String, rules: Vec<String> },
    #[error(
        "the cluster of context {context:?} rejects the roles of the system's accounts; nothing was \
         created: {why}\nIf your permissions do not come from RBAC, bind a ClusterRole with them to \
         your account"
    )]
    MayNotGrant { context: String, why: String },
    #[error(
        "the cluster of context {context:?} has {what} already, which a run would change and then \
         remove; nothing was touched. If another run of kab has it, wait for its end; if an earlier \
         run has left it, `kab clean` removes it where that ran"
    )]
    Taken { context: String, what: String },
    #[error(
        "the cluster has the CRD {0} already; nothing was created. To test it in kab's own namespace, \
         add `--use-installed-crd {0}`. Your controllers and webhooks then receive kab's objects"
    )]
    CrdInstalled(String),
    #[error(
        "the cluster has no running kube-controller-manager, which would start the workers' pods; \
         nothing was created. Omit `--worker-image` to send the load from this machine"
    )]
    NoJobController,
    #[error("cannot use the installed CRD {name}: {why}")]
    CrdUnusable { name: String, why: &'static str },
    #[error(
        "kab lost its connection to the cluster: {0}. This is no result about the cluster; restore \
         the connection, then use `kab resume`"
    )]
    Connection(String),
    #[error(
        "the cluster no longer accepts your credentials (401); log in again, then use `kab resume`"
    )]
    CredentialsExpired,
    #[error(
        "the server rejects service account tokens (401), which kab's clients use; if it is an \
         access gateway, select a context that connects to the API server itself"
    )]
    TokensRejected,
    #[error(
        "the API server at {server} must call a webhook on this machine, but this machine has no \
         direct route to it or its nodes; run kab in the cluster's network, or use `--system \
         hardenedPolicy`, which has no webhook"
    )]
    NoRouteToHost { server: String },
}
