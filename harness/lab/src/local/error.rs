//! The error type of the `local` provider.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use super::{ClientError, PkiError};
use crate::assets::Component;
use crate::disk::DiskError;
use crate::process::{Ended, ProcessError};

/// An error from starting or controlling a local control plane.
#[derive(Debug, thiserror::Error)]
pub enum LabError {
    #[error(
        "{name} exited with {ended} before the control plane was ready. The end of its log ({}):\n  \
         {}",
        log.display(), ended.log_tail.join("\n  ")
    )]
    Exited { name: String, ended: Ended, log: PathBuf },
    #[error(
        "timed out after {after:?} waiting for the control plane: {last}. Check the load of this \
         machine, and the logs in {}",
        logs.display()
    )]
    NotReady {
        after: Duration,
        /// The result of the last readiness check.
        last: String,
        logs: PathBuf,
    },
    #[error(
        "kab sets --{flag} of {component} itself; remove it (for the etcd quota and fsync, use \
         `cluster.etcd`)"
    )]
    ReservedFlag { component: Component, flag: String },
    #[error(
        "internal error: the binary of kube-controller-manager was not resolved; please report \
             it"
    )]
    NoControllerManager,
    #[error("this test cluster has no {0}; add it in `cluster` of the scenario")]
    NoComponent(String),
    #[error(
        "cannot disconnect or slow down {0}: this needs several members (`cluster.etcd.members: \
         3`, `cluster.apiserver.replicas: 2`), and the name of one of them"
    )]
    NoLink(String),
    #[error(
        "{0} has no separate disk to fill; add `cluster: {{ disk: 256MiB }}`, and select an etcd \
         member"
    )]
    NoDisk(String),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error("cannot find free ports on loopback: {0}")]
    Ports(#[source] io::Error),
    #[error(transparent)]
    Pki(#[from] PkiError),
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("a request to the control plane failed: {0}")]
    Client(#[from] ClientError),
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
}

impl LabError {
    /// Returns true if another process took a port before the component could bind it.
    pub(super) fn is_address_in_use(&self) -> bool {
        match self {
            Self::Exited { ended, .. } => {
                ended.log_tail.iter().any(|line| line.contains("address already in use"))
            }
            _ => false,
        }
    }
}
