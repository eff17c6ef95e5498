//! One interface to the control planes of all providers.
//!
//! Most steps need only an administrator's kubeconfig. Scenarios that need more than their provider
//! offers, such as direct access to etcd, are rejected before anything starts.

use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};

use kab_lab::etcd::Etcd;
use kab_lab::kind::{Kind, KindError, processes};
use kab_lab::local::Local;

/// A control plane that is ready.
#[derive(Debug)]
pub enum ControlPlane {
    /// Child processes of kab.
    Local(Box<Local>),
    Kind(Box<Kind>),
    ApiOnlyCluster(ApiOnlyCluster),
}

/// A cluster that runs none of the system's applications: k3s, or an existing cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiOnlyCluster {
    /// An administrator's kubeconfig.
    pub kubeconfig: PathBuf,
    /// This machine's address, as the cluster sees it.
    pub host: IpAddr,
    /// `k3s` or `existing`.
    pub provider: &'static str,
    /// The cluster's root process, if kab started it.
    pub pid: Option<u32>,
}

impl ControlPlane {
    /// Returns an administrator's kubeconfig.
    pub fn kubeconfig(&self) -> &Path {
        match self {
            Self::Local(local) => local.kubeconfig(),
            Self::Kind(kind) => kind.kubeconfig(),
            Self::ApiOnlyCluster(cluster) => &cluster.kubeconfig,
        }
    }

    /// Returns the address at which the API server and pods reach this machine.
    pub fn host(&self) -> Result<IpAddr, KindError> {
        match self {
            Self::Local(_) => Ok(Ipv4Addr::LOCALHOST.into()),
            Self::Kind(kind) => kind.host_address(),
            Self::ApiOnlyCluster(cluster) => Ok(cluster.host),
        }
    }

    /// Returns direct access to etcd, if kab has it and etcd is the datastore.
    pub fn etcd(&self) -> Option<&Etcd> {
        match self {
            Self::Local(local) => local.has_etcd().then(|| local.etcd()),
            Self::Kind(kind) => kind.etcd(),
            Self::ApiOnlyCluster(_) => None,
        }
    }

    /// Returns the folder with the audit log, if there is one.
    pub fn audit_logs(&self) -> Option<&Path> {
        match self {
            Self::Local(local) => local.audit_logs(),
            Self::Kind(kind) => kind.audit_logs(),
            Self::ApiOnlyCluster(_) => None,
        }
    }

    /// Returns true if the cluster still exists after the run.
    pub fn outlives_run(&self) -> bool {
        match self {
            Self::Local(_) => false,
            Self::Kind(kind) => kind.is_attached(),
            Self::ApiOnlyCluster(cluster) => cluster.provider == "existing",
        }
    }

    /// Returns the id of the first process in each of the cluster's containers.
    pub fn roots(&self) -> Vec<u32> {
        match self {
            Self::Local(_) => Vec::new(),
            Self::Kind(kind) => kind.nodes().iter().map(|node| node.init.pid).collect(),
            Self::ApiOnlyCluster(cluster) => cluster.pid.into_iter().collect(),
        }
    }

    /// Lists the processes in the cluster's containers, with their names as in a local cluster and
    /// their process ids on this machine.
    pub fn processes(&self) -> Vec<(String, u32)> {
        let roots = self.roots();
        if roots.is_empty() {
            return Vec::new();
        }
        let named = processes(&roots).into_iter();
        named.filter_map(|process| Some((name(&process.command)?, process.pid))).collect()
    }
}

/// The cluster components that kab tracks.
const SERVERS: [&str; 10] = [
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kube-proxy",
    "kubelet",
    "containerd",
    "coredns",
    "k3s server",
    "kine",
];

/// Names a server after its binary, and an application of kab after its configuration file, such as
/// `informer-0`. Returns `None` for other processes.
fn name(command: &[String]) -> Option<String> {
    let stem = |path: &String| Some(Path::new(path).file_stem()?.to_string_lossy().into_owned());
    if let Some(app) = command.iter().position(|word| word == "app") {
        let config = command[app..].iter().skip_while(|word| *word != "--config").nth(1);
        return config.and_then(stem);
    }
    stem(command.first()?).filter(|program| SERVERS.contains(&program.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_processes_have_the_same_names_as_local_ones() {
        let named = |line: &str| name(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(named("kube-apiserver --a=b").as_deref(), Some("kube-apiserver"));
        assert_eq!(named("/usr/local/bin/kubelet --x").as_deref(), Some("kubelet"));
        let informer = "/kab app informer --config /etc/kab/informer-0.json";
        assert_eq!(named(informer).as_deref(), Some("informer-0"));
        assert_eq!(named("/bin/sh /etc/node-network/run"), None);
    }
}
