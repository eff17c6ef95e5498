//! The `kind` provider: a full cluster with kubelets, a scheduler and a pod network, whose nodes
//! are containers.
//!
//! The cluster, its network and its volumes are named after the lab and registered before they are
//! created, so cleanup finds them even after a crash (see [`crate::state`]).
//!
//! Nodes share the host's kernel, and thus its clock and process table. Pods write spans to a
//! shared folder and are measured like local processes. Remote clusters allow neither, so there the
//! applications run on the host.
//!
//! A run can attach to a cluster that `kab up` started, instead of creating one. Evidence is the
//! raw data of a run, here the spans.

mod attach;
mod config;
mod create;
mod delay;
mod error;
mod etcd;
mod fault;
mod network;
mod nfqueue;
mod node;
mod tool;

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use crate::container::Container;
use crate::disk::Disk;
use crate::engine::Engine;
use crate::etcd::Etcd;

pub use attach::recover;
pub use config::{Components, KindSpec, SHARED};
pub use error::KindError;
use network::IpFamily;
pub use node::{NodeProcess, cpu_ticks, processes};

/// A running kind cluster. It is deleted with its lab's folder.
#[derive(Debug)]
pub struct Kind {
    name: String,
    engine: Engine,
    tool: PathBuf,
    tool_origin: String,
    kubeconfig: PathBuf,
    image: String,
    /// The host folder that nodes mount at [`SHARED`].
    shared: PathBuf,
    /// This run's subfolder of `shared`, if the cluster is attached.
    subfolder: Option<String>,
    /// Keeps other runs out of an attached cluster.
    run_lock: Option<File>,
    family: IpFamily,
    nodes: Vec<Container>,
    /// The active packet delays, by node name.
    delays: Mutex<BTreeMap<String, delay::PacketDelay>>,
    /// The in-memory disk of the first node's etcd. Attached clusters have none.
    disk: Option<Disk>,
    /// `None` if the user's configuration has an external etcd.
    etcd: Option<Etcd>,
    /// The host folder with the audit log, if there is one.
    audit_logs: Option<PathBuf>,
}

/// The name of etcd's disk, and its mount point in the node.
const DISK: &str = "etcd";
const DATA: &str = "/var/lib/etcd";

impl Kind {
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the name of the nodes' container network.
    pub fn network(&self) -> &str {
        network::name(self.engine.kind(), &self.name)
    }

    /// Returns an administrator kubeconfig that connects directly to the first node.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// Returns true if the cluster comes from [`Self::attach`], and so outlives this run.
    pub const fn is_attached(&self) -> bool {
        self.run_lock.is_some()
    }

    /// Returns the host path of the folder to which pods write evidence.
    pub fn evidence(&self) -> PathBuf {
        self.subfolder.iter().fold(self.shared.clone(), |folder, subfolder| folder.join(subfolder))
    }

    /// Returns the path of the evidence folder inside the nodes.
    pub fn evidence_on_nodes(&self) -> PathBuf {
        self.subfolder
            .iter()
            .fold(PathBuf::from(SHARED), |folder, subfolder| folder.join(subfolder))
    }

    /// Returns the log folder if auditing is enabled. Select its files with
    /// [`crate::apiserver::is_audit_log`].
    pub fn audit_logs(&self) -> Option<&Path> {
        self.audit_logs.as_deref()
    }

    /// Returns the nodes, control plane first.
    pub fn nodes(&self) -> &[Container] {
        &self.nodes
    }

    pub const fn engine(&self) -> &Engine {
        &self.engine
    }

    /// Returns the node image.
    pub fn image(&self) -> &str {
        &self.image
    }

    /// Describes where the `kind` binary came from.
    pub fn tool_origin(&self) -> &str {
        &self.tool_origin
    }
}
