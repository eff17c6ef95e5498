//! The error type of the `kind` provider.

use std::io;
use std::path::PathBuf;

use crate::container::ContainerError;
use crate::disk::DiskError;
use crate::engine::EngineError;
use crate::process::ProcessError;
use crate::state::StateError;

/// An error from creating a kind cluster, attaching to it, or injecting a fault.
#[derive(Debug, thiserror::Error)]
pub enum KindError {
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    NoKind(Box<crate::assets::AssetError>),
    #[error("`kind {command}` failed with {exit}:\n  {}{hint}", output.join("\n  "))]
    Failed {
        command: &'static str,
        exit: String,
        /// The output, starting at the first error.
        output: Vec<String>,
        /// Advice for the user, or an empty string.
        hint: String,
    },
    #[error(
        "cannot connect to the API server on node {node} at {address}: {source}; check the \
         firewall of this machine, or use the provider `local`"
    )]
    Unreachable { node: String, address: String, source: io::Error },
    #[error(transparent)]
    Container(#[from] ContainerError),
    #[error(
        "a cluster or network named {0} already exists and does not belong to this kab; use \
         another name (`--name`), or delete it: `kind delete cluster --name {0}`"
    )]
    NameInUse(String),
    #[error("cannot use the kind configuration: {0}")]
    BadConfig(String),
    #[error(
        "no running kind cluster is named {name:?}; running clusters: {}. `kab up --provider kind \
         --name {name}` starts one", if known.is_empty() { "none".into() } else { known.join(", ") }
    )]
    NoLab { name: String, known: Vec<String> },
    #[error("another run uses test cluster {0:?}; wait until it ends, or use another cluster")]
    InUse(String),
    #[error(
        "test cluster {0:?} has a system from `kab up --system`, whose data a run would delete; use \
         another cluster"
    )]
    HasSystem(String),
    #[error("no node is named {name:?}; the nodes are {}", known.join(", "))]
    NoNode { name: String, known: Vec<String> },
    #[error(
        "cannot delay packets to node {node}: {source}. This needs root and the kernel option \
         CONFIG_NETFILTER_NETLINK_QUEUE"
    )]
    NoDelay { node: String, source: io::Error },
    #[error(
        "etcd on node {0} has no separate disk to fill; add `cluster: {{ disk: 256MiB }}`; only \
         the first control plane node gets one"
    )]
    NoDisk(String),
    #[error("no etcd runs on node {0}; remove `etcd.external` from the kind configuration")]
    NoEtcd(String),
    #[error("timed out waiting until the kubelet of node {0} has started etcd again")]
    EtcdNotBack(String),
    #[error(transparent)]
    Etcd(Box<crate::local::LabError>),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Keep(#[from] StateError),
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
}

impl KindError {
    /// Returns a `map_err` adapter that adds the action and path to an I/O error.
    pub(super) fn io(
        action: &'static str,
        path: &std::path::Path,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Io { action, path, source }
    }
}
