//! The `local` provider: etcd, kube-apiserver and optionally the controller manager, as child
//! processes on loopback. It needs no privileges.
//!
//! `spec` holds the settings, `plan` turns them into command lines, and `start` runs them.
//! `restart` and `backup` operate on the running control plane.

mod aggregated;
mod backup;
pub(crate) mod client;
mod conditions;
mod error;
mod flags;
mod kubeconfig;
mod pki;
mod plan;
mod restart;
mod spec;
mod start;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_evidence::record::Conditions;

use crate::assets::Component;
use crate::disk::Disk;
use crate::etcd::Etcd;
use crate::process::{Child, ChildSpec, kill_and_wait, locked};
use crate::state::{LabDir, StateError};

pub use crate::host::host;
pub use aggregated::{AGGREGATED_SERVICE, AggregatedSpec};
pub use client::{Client, ClientError};
pub use error::LabError;
pub use kab_relay::LinkState;
use kab_relay::{Balancer, Links};
pub use pki::{Identity, PkiError};
pub(crate) use spec::numbered;
pub use spec::{ComponentSpec, EtcdSpec, Flags, KineSpec, LocalSpec};

/// How long a component may take to shut down gracefully.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// A running control plane. Dropping it kills its processes.
#[derive(Debug)]
pub struct Local {
    running: Mutex<Running>,
    logs: PathBuf,
    kubeconfig: PathBuf,
    /// The URL of each API server.
    servers: Vec<String>,
    address: SocketAddr,
    links: Option<Links>,
    balancer: Option<Balancer>,
    admin: Identity,
    controller_manager: String,
    etcd: Etcd,
    etcd_data: PathBuf,
    dir: PathBuf,
    audit_logs: Option<PathBuf>,
    conditions: Conditions,
}

impl Local {
    /// Returns an administrator kubeconfig (`system:masters`). Use it for setup, not for measured
    /// requests.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// Returns the URL of the first API server: `https://127.0.0.1:PORT`.
    pub fn server(&self) -> &str {
        &self.servers[0]
    }

    /// Returns the URL of API server `index`, counting from 0.
    pub fn server_of(&self, index: usize) -> Option<&str> {
        self.servers.get(index).map(String::as_str)
    }

    /// Returns the URLs of all API servers.
    pub fn servers(&self) -> &[String] {
        &self.servers
    }

    /// Returns the URL of the API server for client `index`, if the clients take the servers in turn.
    pub fn server_in_turn(&self, index: usize) -> &str {
        &self.servers[index % self.servers.len()]
    }

    /// Returns the address of the first API server.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    pub const fn has_load_balancer(&self) -> bool {
        self.balancer.is_some()
    }

    /// Isolates, delays or restores the connections between a member, such as `etcd-1`, and the
    /// others.
    ///
    /// # Errors
    /// Fails if the member does not exist, or if no component has replicas.
    pub fn set_link(&self, name: &str, state: LinkState) -> Result<(), LabError> {
        let exists = self.children().iter().any(|child| child.name() == name);
        match self.links.as_ref().filter(|_| exists) {
            Some(links) => {
                links.set(name, state);
                Ok(())
            }
            None => Err(LabError::NoLink(name.to_owned())),
        }
    }

    /// Holds back what the first member of each pair sends to the second, until the next call. Has
    /// no effect if no component has replicas.
    pub fn block(&self, pairs: impl IntoIterator<Item = (String, String)>) {
        if let Some(links) = &self.links {
            links.block(pairs.into_iter().collect());
        }
    }

    /// Returns the administrator's credentials for the API server.
    pub const fn admin(&self) -> &Identity {
        &self.admin
    }

    /// Returns access to etcd, or to kine if that replaces it.
    pub const fn etcd(&self) -> &Etcd {
        &self.etcd
    }

    /// Returns false if kine replaces etcd.
    pub fn has_etcd(&self) -> bool {
        self.child(Component::Etcd).is_some()
    }

    /// Returns the data folder of the first etcd member.
    pub fn etcd_data(&self) -> &Path {
        &self.etcd_data
    }

    /// Returns the in-memory disk of an etcd member. Fails if it has none.
    pub fn disk(&self, name: &str) -> Result<Disk, LabError> {
        Disk::find(&self.dir, name).ok_or_else(|| LabError::NoDisk(name.to_owned()))
    }

    /// Returns the log folder if auditing is enabled. Select its files with [`crate::apiserver::is_audit_log`].
    pub fn audit_logs(&self) -> Option<&Path> {
        self.audit_logs.as_deref()
    }

    /// Returns the first process of a component, if the lab has one.
    pub fn child(&self, component: Component) -> Option<Child> {
        self.children().into_iter().find(|child| child.name() == component.name())
    }

    /// Returns all processes, in their original start order.
    pub fn children(&self) -> Vec<Child> {
        locked(&self.running).children()
    }

    /// Returns the PID of each process, by name.
    pub fn pids(&self) -> BTreeMap<String, u32> {
        self.children().iter().map(|child| (child.name().to_owned(), child.pid())).collect()
    }

    /// Records the address and PIDs in the lab's folder, for other kab processes.
    pub fn record_in(&self, dir: &LabDir) -> Result<(), StateError> {
        dir.write_record(Some((self.server(), self.kubeconfig())), self.pids())
    }

    /// Returns the test conditions for the run record.
    pub const fn conditions(&self) -> &Conditions {
        &self.conditions
    }

    /// Stops the components gracefully, etcd last.
    #[boxed]
    pub async fn stop(self) {
        for child in self.children().iter().rev() {
            child.stop(SHUTDOWN_TIMEOUT).await;
        }
    }

    /// Kills all components. Use it when the data is no longer needed.
    #[boxed]
    pub async fn stop_now(self) {
        let children = self.children();
        children.iter().for_each(Child::kill);
        for child in &children {
            child.ended().await;
        }
    }
}

/// A component's process, with the spec to restart it.
#[derive(Debug)]
struct RunningProcess {
    spec: ChildSpec,
    child: Child,
}

/// The processes in start order. Dropping it kills them.
#[derive(Debug, Default)]
struct Running(Vec<RunningProcess>);

impl Running {
    fn children(&self) -> Vec<Child> {
        self.0.iter().map(|process| process.child.clone()).collect()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        kill_and_wait(&self.children());
    }
}
