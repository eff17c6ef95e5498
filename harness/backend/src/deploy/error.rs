//! The errors that all systems share. Their messages are shown to the user.

use std::path::PathBuf;
use std::time::Duration;

use kab_cluster::client::ClientError;
use kab_evidence::error::with_causes;
use kab_lab::process::ProcessError;

use super::TIMEOUT;

/// A system could not be deployed, inspected or removed.
#[derive(Debug, thiserror::Error)]
pub enum DeployError {
    #[error(transparent)]
    Client(#[from] ClientError),
    /// A request to the API server failed.
    #[error("{action} failed: {}", describe(source))]
    Api { action: String, source: Box<kube::Error> },
    /// The condition `what` did not become true in time.
    #[error(
        "timed out after {} s waiting until {what}; check the logs and the load of the API server",
        TIMEOUT.as_secs()
    )]
    Timeout { what: String },
    /// The check for the condition `what` still failed when the time was up.
    #[error("timed out after {} s waiting until {what}: {source}", TIMEOUT.as_secs())]
    StillFailing { what: String, source: Box<dyn std::error::Error + Send + Sync> },
    #[error("waiting until {what} failed: {source}")]
    Wait { what: String, source: Box<kube::runtime::wait::Error> },
    #[error(
        "the API server does not reach kab's webhook: {0}; allow this connection, or use \
         `--system hardenedPolicy`, which has no webhook"
    )]
    WebhookUnreachable(String),
    #[error("the network of the test cluster is broken: {0}")]
    Network(#[from] crate::pods::BrokenNetwork),
    #[error("{action} {} failed: {source}", path.display())]
    File { action: &'static str, path: PathBuf, source: std::io::Error },
    #[error("kubeconfig {} has no cluster in its current context", .0.display())]
    NoCluster(PathBuf),
    #[error("cannot create the certificate of the webhook: {0}")]
    Certificate(#[from] kab_lab::certificate::Error),
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("{name} exited before it was ready ({exit}):\n{}", log_tail.join("\n"))]
    Died { name: String, exit: String, log_tail: Vec<String> },
    #[error("{name} is ready, but did not report its address")]
    NoAddress { name: String },
    /// A step needs an API server, but the system has none.
    #[error(
        "the system `conventional` has no API server; send requests to the gateway, and subscribe \
         with informers"
    )]
    NoApiserver,
    /// A step needs a gateway or informer, but the system has none.
    #[error(
        "the system `bare` has no gateway and no informers; send requests to the API server (`via: \
         apiserver`), and subscribe with plain watches (`client: raw`)"
    )]
    NoApps,
    #[error("the system `conventional` needs PostgreSQL and nats-server, which were not started")]
    NoServers,
    #[error(transparent)]
    Conventional(#[from] DatabaseError),
    #[error(transparent)]
    Broker(#[from] kab_apps::broker::BrokerError),
    #[error("the system has no process named {0:?}")]
    NoProcess(String),
    #[error("{instance} did not become ready within {} s: {why}", within.as_secs())]
    NotReady {
        /// As `namespace/name`.
        instance: String,
        within: Duration,
        /// The instance's conditions and the problems of its pods.
        why: String,
    },
    /// The spans that show whether the webhook is active could not be read.
    #[error("cannot read spans: {0}")]
    Spans(#[from] kab_evidence::jsonl::JsonlError),
}

/// Describes `error` without kube's debug dump of a response, and with the cause of a failed connection.
fn describe(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) => format!("{status} ({})", status.code),
        _ => with_causes(error),
    }
}

impl DeployError {
    /// Returns a `map_err` adapter that names the failed action, such as "listing pods".
    pub fn api(action: impl Into<String>) -> impl FnOnce(kube::Error) -> Self {
        let action = action.into();
        move |source| Self::Api { action, source: Box::new(source) }
    }
}

/// The conventional system's database could not be created, queried or dropped.
#[derive(Debug, thiserror::Error)]
pub enum DatabaseError {
    #[error("{action} failed: {message}")]
    Sql { action: &'static str, message: String, source: tokio_postgres::Error },
    #[error(
        "cannot use the URL of PostgreSQL; write it as postgres://user:password@host:port/database"
    )]
    InvalidUrl,
}

impl DatabaseError {
    /// Returns a `map_err` adapter that names the failed action.
    pub(crate) fn sql(action: &'static str) -> impl FnOnce(tokio_postgres::Error) -> Self {
        move |source| {
            // The outer error does not include the server's message.
            let message =
                source.as_db_error().map_or_else(|| with_causes(&source), ToString::to_string);
            Self::Sql { action, message, source }
        }
    }
}
