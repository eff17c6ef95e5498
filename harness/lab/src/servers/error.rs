//! Why a server could not be brought up.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use crate::container::ContainerError;
use crate::disk::DiskError;
use crate::engine::EngineError;
use crate::keep::KeepError;
use crate::process::{Ended, ProcessError};

/// A server could not be brought up.
#[derive(Debug, thiserror::Error)]
pub enum ServersError {
    /// Its process ended before it was ready.
    #[error(
        "{name} exited with {ended} before it was ready. The end of its log ({}):\n  {}",
        log.display(), ended.log_tail.join("\n  ")
    )]
    Died {
        /// Which.
        name: String,
        /// How.
        ended: Ended,
        /// Its log.
        log: PathBuf,
    },
    /// It did not become ready.
    #[error(
        "timed out after {after:?} waiting for {name}; check the load of this machine, and the log \
         {}",
        log.display()
    )]
    NotReady {
        /// Which.
        name: String,
        /// How long was waited.
        after: Duration,
        /// Its log.
        log: PathBuf,
    },
    /// A data folder could not be made.
    #[error("`initdb` failed with {how}:\n  {}", log_tail.join("\n  "))]
    Initdb {
        /// How it ended.
        how: String,
        /// What it last printed.
        log_tail: Vec<String>,
    },
    /// PostgreSQL did not say what its settings are.
    #[error("cannot read the settings of PostgreSQL at {address}: {source}")]
    Settings {
        /// Where it listens.
        address: String,
        /// What it said.
        source: tokio_postgres::Error,
    },
    /// The URL of a PostgreSQL is none.
    #[error(
        "cannot use the URL of PostgreSQL (KAB_POSTGRES_URL): {0}; write it as \
         postgres://user:password@host:port/database"
    )]
    Url(tokio_postgres::Error),
    /// nats-server did not say what its settings are.
    #[error("cannot read the settings of nats-server at {address}: {why}")]
    Varz {
        /// Where its monitoring listens.
        address: String,
        /// What is wrong.
        why: String,
    },
    /// PostgreSQL is to be started, but no program for it was looked for.
    #[error("internal error: the PostgreSQL binaries were not resolved; please report it")]
    NoPostgres,
    /// Every port that was tried was taken by others in the meantime.
    #[error("cannot find a free port on loopback: {0}")]
    Ports(io::Error),
    /// A container that was ready has ended.
    #[error("{name} exited in its container; check its log {}", log.display())]
    Gone {
        /// Which.
        name: &'static str,
        /// Its log.
        log: PathBuf,
    },
    /// A container could not be started.
    #[error(transparent)]
    Container(#[from] ContainerError),
    /// The container engine refused.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// A child could not be started.
    #[error(transparent)]
    Process(#[from] ProcessError),
    /// There is no room for the data.
    #[error(transparent)]
    Room(#[from] KeepError),
    /// It could not be given a disk of its own.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// PostgreSQL in a container has none of its own.
    #[error("PostgreSQL in a container cannot have its own disk, which the scenario needs")]
    NoDisk,
    /// The server runs in a container, or is the user's own.
    #[error(
        "this step needs servers that kab started as processes; unset KAB_POSTGRES_URL, and remove \
         `--servers containers`"
    )]
    NoProcess,
    /// The relay to the primary works on loopback only.
    #[error("cannot start replicas of a PostgreSQL that serves pods; use the provider `local`")]
    NoLoopback,
    /// The primary rejected a statement about its replicas.
    #[error("cannot make the replicas of PostgreSQL synchronous: {0}")]
    Replication(tokio_postgres::Error),
    /// A file could not be made.
    #[error("{action} {} failed: {source}", path.display())]
    Io {
        /// What was attempted.
        action: &'static str,
        /// On what.
        path: PathBuf,
        /// What the operating system said.
        source: io::Error,
    },
}

pub(super) fn failed(
    action: &'static str,
    path: &std::path::Path,
) -> impl FnOnce(io::Error) -> ServersError + use<> {
    let path = path.to_owned();
    move |source| ServersError::Io { action, path, source }
}
