//! The provider `local`: etcd, kube-apiserver and, if wanted, the controller
//! manager as child processes on loopback. Needs no privileges.

mod client;
mod conditions;
mod encryption_and_audit;
mod error;
mod fill;
mod flags;
mod grpc;
mod host;
mod kubeconfig;
pub(crate) mod links;
mod maintain;
mod pki;
mod plan;
pub(crate) mod ports;
mod restart;
mod spec;
mod start;
mod tracing;
mod volume;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_evidence::record::Conditions;

use crate::assets::Component;
use crate::disk::Disk;
use crate::process::{Child, ChildSpec};

pub use client::{Client, ClientError};
pub use encryption_and_audit::is_audit_log;
pub use error::LabError;
pub use host::host;
use links::Links;
pub use links::Wire;
pub use maintain::EtcdStatus;
pub use pki::{Identity, PkiError};
pub use spec::{ComponentSpec, EtcdSpec, Flags, KineSpec, LocalSpec};

/// How long a component may take over its orderly end.
const GRACE: Duration = Duration::from_secs(10);

/// How long a drop waits for a killed component to be gone.
const DROP_TIMEOUT: Duration = Duration::from_secs(10);

/// A control plane that is ready. Dropping it kills it.
#[derive(Debug)]
pub struct Local {
    running: Mutex<Running>,
    logs: PathBuf,
    kubeconfig: PathBuf,
    /// The address of each apiserver.
    servers: Vec<String>,
    links: Option<Links>,
    admin: Identity,
    controller_manager: String,
    etcd_urls: Vec<String>,
    etcd_client: Identity,
    etcd_data: PathBuf,
    dir: PathBuf,
    audit_logs: Option<PathBuf>,
    conditions: Conditions,
}

impl Local {
    /// A kubeconfig file with everything in it that its user needs, who may do
    /// everything (`system:masters`): for setting up, not for what is measured.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// The apiserver's address: `https://127.0.0.1:PORT`.
    pub fn server(&self) -> &str {
        &self.servers[0]
    }

    /// The address of apiserver `index`, from 0, if there is one.
    pub fn server_of(&self, index: usize) -> Option<&str> {
        self.servers.get(index).map(String::as_str)
    }

    /// Has everything that the member `name` (`etcd-1`, `kube-apiserver`) and the others
    /// say to each other pass so from now on.
    ///
    /// # Errors
    /// If there is no such member, or it has no others.
    pub fn wire(&self, name: &str, wire: Wire) -> Result<(), LabError> {
        let there = self.children().iter().any(|child| child.name() == name);
        match self.links.as_ref().filter(|_| there) {
            Some(links) => {
                links.set(name, wire);
                Ok(())
            }
            None => Err(LabError::NoLink(name.to_owned())),
        }
    }

    /// The administrator's certificate and key, and the authority that vouches
    /// for the apiserver's.
    pub const fn admin(&self) -> &Identity {
        &self.admin
    }

    /// The certificate of the authority that vouches for the apiserver's, as PEM.
    pub fn ca_pem(&self) -> &str {
        self.admin.ca_pem()
    }

    /// etcd's address for clients: `https://127.0.0.1:PORT`.
    pub fn etcd_url(&self) -> &str {
        &self.etcd_urls[0]
    }

    /// A client's certificate and key for etcd, and the authority that vouches
    /// for etcd's.
    pub const fn etcd_client(&self) -> &Identity {
        &self.etcd_client
    }

    /// Whether its store is etcd.
    pub fn has_etcd(&self) -> bool {
        self.child(Component::Etcd).is_some()
    }

    /// The folder in which etcd keeps everything.
    pub fn etcd_data(&self) -> &Path {
        &self.etcd_data
    }

    /// The disk that the etcd called `name` has for itself.
    ///
    /// # Errors
    /// If there is none.
    pub fn disk(&self, name: &str) -> Result<Disk, LabError> {
        Disk::find(&self.dir, name).ok_or_else(|| LabError::NoDisk(name.to_owned()))
    }

    /// The folder with the audit logs of all apiservers, if they write any: among other logs,
    /// of which [`is_audit_log`] tells them.
    pub fn audit_logs(&self) -> Option<&Path> {
        self.audit_logs.as_deref()
    }

    /// The process of a component, if this lab has it.
    pub fn child(&self, component: Component) -> Option<Child> {
        self.children().into_iter().find(|child| child.name() == component.name())
    }

    /// The processes, in the order in which they were first started.
    pub fn children(&self) -> Vec<Child> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner).children()
    }

    /// The process id of each component, by its name.
    pub fn pids(&self) -> BTreeMap<String, u32> {
        self.children().iter().map(|child| (child.name().to_owned(), child.pid())).collect()
    }

    /// Under which conditions numbers taken here are taken.
    pub const fn conditions(&self) -> &Conditions {
        &self.conditions
    }

    /// Ends it in order: each component finishes what it is at, etcd last.
    #[boxed]
    pub async fn stop(self) {
        for child in self.children().iter().rev() {
            child.stop(GRACE).await;
        }
    }

    /// Ends it at once, when its data is not needed any more.
    #[boxed]
    pub async fn stop_now(self) {
        let children = self.children();
        children.iter().for_each(Child::kill);
        for child in &children {
            child.ended().await;
        }
    }
}

/// A component, and how to start it again.
#[derive(Debug)]
struct Part {
    spec: ChildSpec,
    child: Child,
}

/// Components that run, in the order they were started. Dropping kills them.
#[derive(Debug, Default)]
struct Running(Vec<Part>);

impl Running {
    fn children(&self) -> Vec<Child> {
        self.0.iter().map(|part| part.child.clone()).collect()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.iter().for_each(|part| part.child.kill());
        for Part { child, .. } in &self.0 {
            if child.wait_blocking(DROP_TIMEOUT).is_none() {
                ::tracing::error!(
                    name = child.name(),
                    pid = child.pid(),
                    "a killed process is still running"
                );
            }
        }
    }
}
