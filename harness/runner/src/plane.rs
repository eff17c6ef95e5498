//! The control plane of a cell, whoever made it.
//!
//! Steps need only an administrator's kubeconfig, unless they reach behind the API server. kab rejects a
//! scenario that needs more than its provider has before anything starts.

use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};

use kab_lab::kind::{Kind, processes};
use kab_lab::local::{Client, Local};

use crate::scrape::{ScrapeError, Server, Source};

/// A control plane that is ready.
#[derive(Debug)]
pub enum ControlPlane {
    /// Processes of this machine.
    Local(Box<Local>),
    /// A cluster of `kind`.
    Kind(Box<Kind>),
    /// A cluster that runs none of the system's apps.
    ApiOnlyCluster(ApiOnlyCluster),
}

/// A cluster that runs none of the system's apps: k3s, or the user's own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiOnlyCluster {
    /// Its administrator's.
    pub kubeconfig: PathBuf,
    /// This machine's address, as the cluster sees it.
    pub host: IpAddr,
    /// `k3s` or `existing`.
    pub provider: &'static str,
    /// The first of its processes, if it runs on this machine for this run alone.
    pub pid: Option<u32>,
}

impl ControlPlane {
    /// A kubeconfig of somebody who may do everything.
    pub fn kubeconfig(&self) -> &Path {
        match self {
            Self::Local(local) => local.kubeconfig(),
            Self::Kind(kind) => kind.kubeconfig(),
            Self::ApiOnlyCluster(guest) => &guest.kubeconfig,
        }
    }

    /// Whether the cluster goes on after the run.
    pub fn lives_on(&self) -> bool {
        match self {
            Self::Local(_) => false,
            Self::Kind(kind) => kind.lives_on(),
            Self::ApiOnlyCluster(guest) => guest.provider == "existing",
        }
    }

    /// The one of this machine's own processes, if it is: then etcd can be reached, too.
    pub const fn local(&self) -> Option<&Local> {
        match self {
            Self::Local(local) => Some(local),
            Self::Kind(_) | Self::ApiOnlyCluster(_) => None,
        }
    }

    /// This machine's address, at which the cluster reaches apps that run beside kab.
    pub const fn host(&self) -> IpAddr {
        match self {
            Self::ApiOnlyCluster(guest) => guest.host,
            Self::Local(_) | Self::Kind(_) => IpAddr::V4(Ipv4Addr::LOCALHOST),
        }
    }

    /// The cluster of `kind`, if it is one.
    pub const fn kind(&self) -> Option<&Kind> {
        match self {
            Self::Kind(kind) => Some(kind),
            Self::Local(_) | Self::ApiOnlyCluster(_) => None,
        }
    }

    /// The servers that tell of themselves, and how they are asked: etcd by way of the
    /// apiserver where it cannot be reached otherwise.
    ///
    /// # Errors
    /// If there is no client for them.
    pub fn servers(&self) -> Result<Vec<Server>, ScrapeError> {
        if let Self::Local(local) = self {
            let apiserver = Client::new(local.server(), local.admin())?;
            let mut servers = vec![Server::apiserver(Source::Direct(Box::new(apiserver)))];
            if local.has_etcd() {
                let etcd = Client::new(local.etcd_url(), local.etcd_client())?;
                servers.push(Server::etcd(Source::Direct(Box::new(etcd)), "/metrics"));
            }
            return Ok(servers);
        }
        let apiserver = || Source::Kubeconfig(self.kubeconfig().to_owned(), None);
        let mut servers = vec![Server::apiserver(apiserver())];
        if let Self::Kind(kind) = self {
            let pod = format!("etcd-{}", kind.nodes()[0].name);
            let path = format!("/api/v1/namespaces/kube-system/pods/{pod}:2381/proxy/metrics");
            servers.push(Server::etcd(apiserver(), &path));
        }
        Ok(servers)
    }

    /// The processes of the cluster and of the system's pods, by the names that the same
    /// ones have in a local lab, and by their numbers on this machine.
    pub fn processes(&self) -> Vec<(String, u32)> {
        let roots: Vec<_> = match self {
            Self::Local(_) => return Vec::new(),
            Self::Kind(kind) => kind.nodes().iter().map(|node| node.pid).collect(),
            Self::ApiOnlyCluster(guest) => guest.pid.into_iter().collect(),
        };
        let named = processes(&roots).into_iter();
        named.filter_map(|process| Some((name(&process.command)?, process.pid))).collect()
    }
}

/// What runs on every node or is part of the control plane, and is worth a line.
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

/// What a process is called, by its command line: a server as its program, an app of
/// kab's as its configuration file (`informer-0`). None for others.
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
    fn processes_of_nodes_are_called_as_those_of_a_local_lab() {
        let named = |line: &str| name(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(named("kube-apiserver --a=b").as_deref(), Some("kube-apiserver"));
        assert_eq!(named("/usr/local/bin/kubelet --x").as_deref(), Some("kubelet"));
        let informer = "/kab app informer --config /etc/kab/informer-0.json";
        assert_eq!(named(informer).as_deref(), Some("informer-0"));
        assert_eq!(named("/bin/sh /etc/node-network/run"), None);
    }
}
