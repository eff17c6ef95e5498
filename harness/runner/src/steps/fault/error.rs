//! Errors of the `fault` step.

use std::io;
use std::path::PathBuf;

/// The target of a fault does not exist, or does not support that fault.
#[derive(Debug, thiserror::Error)]
pub enum FaultError {
    #[error("no process is named {name:?}; the processes are {}", available.join(", "))]
    Process { name: String, available: Vec<String> },
    #[error(
        "the provider `local` has no kubelets, so it cannot drain a node; use `--provider kind`"
    )]
    NoNodes,
    #[error(
        "the `store` of the system `conventional` is PostgreSQL, not a node: it can only become \
         `full`, `throttled` or `healthy`, and only if kab started it on a separate disk (`cluster.disk`)"
    )]
    DatabaseIsNoNode,
    #[error("cannot fill the disk {}: {source}", path.display())]
    NotFilled { path: PathBuf, source: io::Error },
    /// A restarted container would get another address.
    #[error("kab cannot restart {0} in a container; omit `--servers containers`, or use `kill`")]
    InContainer(String),
    #[error("no subscriber has number {index}; {available} were started, numbered from 0")]
    Subscriber { index: u32, available: usize },
}
