//! The error type for running PostgreSQL and nats-server.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use crate::container::ContainerError;
use crate::disk::DiskError;
use crate::engine::EngineError;
use crate::process::{Ended, ProcessError};
use crate::state::StateError;

/// An error from starting or controlling a server.
#[derive(Debug, thiserror::Error)]
pub enum ServersError {
    #[error(
        "{name} exited with {ended} before it was ready. The end of its log ({}):\n  {}",
        log.display(), ended.log_tail.join("\n  ")
    )]
    Exited { name: String, ended: Ended, log: PathBuf },
    #[error(
        "timed out after {after:?} waiting for {name}; check the load of this machine, and the log \
         {}",
        log.display()
    )]
    NotReady { name: String, after: Duration, log: PathBuf },
    #[error("`initdb` failed with {exit}:\n  {}", log_tail.join("\n  "))]
    Initdb { exit: String, log_tail: Vec<String> },
    #[error("cannot read the settings of PostgreSQL at {address}: {source}")]
    Settings { address: String, source: tokio_postgres::Error },
    /// The PostgreSQL URL is invalid.
    #[error(
        "cannot use the URL of PostgreSQL (KAB_POSTGRES_URL): {0}; write it as \
         postgres://user:password@host:port/database"
    )]
    Url(#[source] tokio_postgres::Error),
    /// The monitoring endpoint `/varz` of nats-server could not be read.
    #[error("cannot read the settings of nats-server at {address}: {reason}")]
    Varz { address: String, reason: String },
    #[error("internal error: the PostgreSQL binaries were not resolved; please report it")]
    NoPostgres,
    #[error("cannot find a free port on loopback: {0}")]
    Ports(#[source] io::Error),
    #[error(transparent)]
    Container(#[from] ContainerError),
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error(transparent)]
    State(#[from] StateError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error("PostgreSQL in a container cannot have its own disk, which the scenario needs")]
    NoDisk,
    /// The server is external or runs in a container.
    #[error(
        "this step needs servers that kab started as processes; unset KAB_POSTGRES_URL, and remove \
         `--servers containers`"
    )]
    NoProcess,
    /// The relay to the primary works on loopback only.
    #[error("cannot start replicas of a PostgreSQL that serves pods; use the provider `local`")]
    NoLoopback,
    #[error("cannot make the replicas of PostgreSQL synchronous: {0}")]
    Replication(#[source] tokio_postgres::Error),
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
}

/// Returns a `map_err` adapter that adds the action and path to an I/O error.
pub(super) fn failed(
    action: &'static str,
    path: &std::path::Path,
) -> impl FnOnce(io::Error) -> ServersError + use<> {
    let path = path.to_owned();
    move |source| ServersError::Io { action, path, source }
}
