//! The errors that end an app's process.
//!
//! An app is one process of a system under test, such as the gateway or the informer.

use std::path::PathBuf;

use kab_cluster::client::ClientError;
use kab_evidence::jsonl::JsonlError;

use crate::broker::BrokerError;
use crate::store::postgres::PostgresError;

/// An app failed to start, or had to exit.
#[derive(Debug, thiserror::Error)]
pub enum AppError {
    #[error(
        "unknown application {0:?}; use gateway, webhook, informer, relay, consumer, operator, \
         hook or transfer"
    )]
    Unknown(String),
    #[error("cannot read the configuration {}: {source}", path.display())]
    Config { path: PathBuf, source: std::io::Error },
    #[error("the configuration {} is invalid for this application: {source}", path.display())]
    BadConfig { path: PathBuf, source: serde_json::Error },
    #[error("{url:?} in the configuration is not a URL: {source}")]
    BadUrl { url: String, source: http::uri::InvalidUri },
    #[error("{action} failed: {source}")]
    Io { action: String, source: std::io::Error },
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Broker(#[from] BrokerError),
    #[error("cannot use the database: {0}; check that it is running, and its user and password")]
    Database(#[source] tokio_postgres::Error),
    #[error(transparent)]
    Store(#[from] PostgresError),
    #[error("cannot transfer money by {to}: {reason}")]
    Transfer { to: String, reason: String },
    #[error("cannot write spans: {0}")]
    Spans(#[from] JsonlError),
    /// Imitates the original informer, which panics on the nil response (`Defect::CrashOnSilence`).
    #[error("the subscriber {url} did not respond ({cause}); this informer exits in such a case")]
    SubscriberDown { url: String, cause: String },
}

/// Returns a function for `map_err` that names the failed `action`.
pub(crate) fn io_error(action: impl Into<String>) -> impl FnOnce(std::io::Error) -> AppError {
    let action = action.into();
    move |source| AppError::Io { action, source }
}
