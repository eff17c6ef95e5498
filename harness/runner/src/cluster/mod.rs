//! The running infrastructure of a cell: control plane, database servers, and all processes.
//!
//! `environment` starts it. Steps use it to reach the servers and to start processes.

pub mod connection;
mod control_plane;
pub mod disk_limits;
pub mod exits;
pub mod memory;
mod node_processes;
pub mod outages;
pub mod restart;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::sync::{Arc, Mutex};

use kab_backend::deploy::DeployError;
use kab_backend::operator::LocalOperator;
use kab_evidence::event::EventKind;
use kab_evidence::process::{APISERVER, kind_of};
use kab_lab::container::{Action, ContainerError};
use kab_lab::etcd::Etcd;
use kab_lab::kind::{Kind, KindError};
use kab_lab::local::Local;
use kab_lab::process::{Child, Deaths, ProcessId, Supervisor};
use kab_lab::progress::Progress;
use kab_lab::servers::{ContainerServer, Servers};
use tokio::task::block_in_place;

pub use self::control_plane::{ApiOnlyCluster, ControlPlane};
use self::node_processes::NodeProcesses;
use crate::recorder::Recorder;
use crate::sync::locked;

/// The tags of kab's own image on the nodes. Scenarios upgrade from the first to the second.
pub const IMAGES: [&str; 2] = ["kab:1.0.0", "kab:1.1.0"];

pub struct Cluster<'a> {
    /// `None` for the conventional system, unless it runs in pods.
    pub plane: Option<ControlPlane>,
    /// The second API server of `cluster.aggregated`, and its etcd.
    pub aggregated: Option<Local>,
    /// PostgreSQL and NATS, for the conventional system or as the API server's datastore.
    pub servers: Option<Servers>,
    /// Starts and stops kab's child processes.
    pub supervisor: &'a Supervisor,
    /// The kab binary, which also runs the applications and the load workers.
    pub program: &'a Path,
    /// The path of `etcdutl`, etcd's tool for restores, if a step needs it.
    pub etcdutl: Option<&'a Path>,
    /// The processes whose resource usage kab samples.
    pub pids: Pids,
    /// The processes in containers and on nodes, which are not kab's children.
    pub node_processes: Mutex<NodeProcesses>,
    /// kab's own operator, if it deployed the system. It runs pods as local processes.
    pub operator: Option<LocalOperator>,
    pub memory: memory::Kills,
    pub outages: outages::Outages,
    disk_limits: Mutex<disk_limits::DiskLimits>,
    pod_exits: Mutex<Option<Deaths>>,
    recorder: &'a Recorder,
}

impl<'a> Cluster<'a> {
    /// Creates a cluster without any servers.
    pub fn new(supervisor: &'a Supervisor, program: &'a Path, recorder: &'a Recorder) -> Self {
        let pids = Pids::default();
        pids.add("kab", std::process::id());
        Self {
            plane: None,
            aggregated: None,
            servers: None,
            supervisor,
            program,
            etcdutl: None,
            pids,
            node_processes: Mutex::default(),
            operator: None,
            memory: memory::Kills::default(),
            outages: outages::Outages::default(),
            disk_limits: Mutex::default(),
            pod_exits: Mutex::default(),
            recorder,
        }
    }

    /// Adds kab's own operator, and tracks its pods from now on.
    pub fn set_operator(&mut self, operator: LocalOperator) {
        self.pod_exits = Mutex::new(Some(operator.standin().deaths()));
        self.operator = Some(operator);
    }

    /// Returns an administrator's kubeconfig.
    pub fn admin(&self) -> Result<&Path, DeployError> {
        self.plane.as_ref().map(ControlPlane::kubeconfig).ok_or(DeployError::NoApiserver)
    }

    /// Returns the etcd that has the scenario's objects.
    pub fn etcd(&self) -> Option<&Etcd> {
        self.aggregated.as_ref().map(Local::etcd).or_else(|| self.plane.as_ref()?.etcd())
    }

    pub fn audit_logs(&self) -> Option<&Path> {
        self.plane.as_ref()?.audit_logs()
    }

    /// Returns the control plane of the provider `local`.
    pub fn local(&self) -> Option<&Local> {
        match &self.plane {
            Some(ControlPlane::Local(local)) => Some(local),
            _ => None,
        }
    }

    /// Returns the cluster of the provider `kind`, the only one that runs the system in pods.
    pub fn kind(&self) -> Option<&Kind> {
        match &self.plane {
            Some(ControlPlane::Kind(kind)) => Some(kind),
            _ => None,
        }
    }

    fn local_planes(&self) -> impl Iterator<Item = &Local> {
        self.local().into_iter().chain(&self.aggregated)
    }

    /// Returns the servers that are child processes of kab.
    pub fn children(&self) -> Vec<Child> {
        let planes = self.local_planes().flat_map(Local::children);
        planes.chain(self.servers.iter().flat_map(Servers::children)).collect()
    }

    /// Returns the local control plane that has the process `name`.
    pub fn owner_of(&self, name: &str) -> Option<&Local> {
        self.local_planes().find(|plane| plane.children().iter().any(|child| child.name() == name))
    }

    /// Returns the address at which the API server and pods reach this machine.
    pub fn host(&self) -> Result<IpAddr, KindError> {
        self.plane.as_ref().map_or(Ok(Ipv4Addr::LOCALHOST.into()), ControlPlane::host)
    }

    /// Returns true if the cluster still exists after the run.
    pub fn outlives_run(&self) -> bool {
        self.plane.as_ref().is_some_and(ControlPlane::outlives_run)
    }

    /// Applies `action` to a process on a node or in a server's container, unless it has exited.
    pub fn signal(&self, process: ProcessId, action: Action) -> Result<(), ContainerError> {
        let servers = self.servers.iter().flat_map(Servers::containers);
        let nodes = self.kind().into_iter().flat_map(Kind::nodes);
        let mut all = servers.map(ContainerServer::container).chain(nodes);
        match all.find(|container| container.contains(process.pid)) {
            Some(container) => block_in_place(|| container.signal(process, action)),
            None if process.is_running() => Err(ContainerError::ForeignProcess(process.pid)),
            None => Ok(()),
        }
    }

    /// Records the processes that started or disappeared since the last call, and has new ones
    /// sampled.
    pub fn track_processes(&self) {
        let pods = self.operator.iter().flat_map(LocalOperator::pids);
        for (name, pid) in pods.filter(|(name, _)| name != "operator") {
            if self.pids.add(&name, pid) {
                self.recorder.event(EventKind::ChildStarted { name, pid });
            }
        }
        let mut found = self.plane.as_ref().map(ControlPlane::processes).unwrap_or_default();
        let roots = self.plane.iter().flat_map(ControlPlane::roots);
        self.pids.add_nodes(roots, found.iter().map(|(_, pid)| *pid));
        let containers = self.servers.iter().flat_map(Servers::containers);
        let containers = containers.filter(|server| server.container().init.is_running());
        found.extend(
            containers.map(|server| (server.name().to_owned(), server.container().init.pid)),
        );
        let changed = locked(&self.node_processes).update(found);
        // Other components routinely restart after losing the API server.
        let matters = |name: &str| {
            let servers = ["etcd", "kine", "kube-apiserver", "postgres", "nats-server"];
            kind_of(name).is_some() || servers.contains(&name)
        };
        for (name, pid) in changed.exited.into_iter().filter(|(name, _)| matters(name)) {
            if kind_of(&name) == Some(APISERVER) && self.memory.take_kernel_kill() {
                self.record_memory_kill(name, pid);
                continue;
            }
            let how = "it no longer exists".to_owned();
            self.recorder.event(EventKind::ChildDied { name, pid, how, log_tail: Vec::new() });
        }
        for (name, pid) in changed.new {
            self.pids.add(&name, pid);
            self.recorder.event(EventKind::ChildStarted { name, pid });
        }
        for child in self.supervisor.children() {
            let (name, pid) = (child.name().to_owned(), child.pid());
            if self.pids.add(&name, pid) {
                self.recorder.event(EventKind::ChildStarted { name, pid });
            }
        }
    }

    /// Reports the pods of kab's own operator that have exited since the last call.
    pub fn report_pod_exits(&self, progress: &dyn Progress) {
        if let Some(pending) = &mut *locked(&self.pod_exits) {
            exits::report_pending(pending, self.recorder, progress);
        }
    }

    /// Kills the servers, whose data is discarded anyway. A cluster in containers is removed later,
    /// with its state folder.
    pub async fn stop(self) {
        if let Some(ControlPlane::Local(local)) = self.plane {
            local.stop_now().await;
        }
        if let Some(aggregated) = self.aggregated {
            aggregated.stop_now().await;
        }
        if let Some(servers) = self.servers {
            servers.stop_now().await;
        }
    }
}

/// The ids of the processes to sample, by name. Clones share the same list.
#[derive(Debug, Clone, Default)]
pub struct Pids {
    named: Arc<Mutex<BTreeMap<String, u32>>>,
    nodes: Arc<Mutex<NodePids>>,
}

/// The process ids of a cluster in containers.
#[derive(Debug, Clone, Default)]
pub struct NodePids {
    /// The first process of each node.
    pub roots: BTreeSet<u32>,
    /// The sampled processes that run on a node, or did so.
    pub members: BTreeSet<u32>,
}

impl Pids {
    /// Adds a process, and returns true if it is new.
    pub fn add(&self, name: &str, pid: u32) -> bool {
        let mut pids = locked(&self.named);
        pids.insert(name.to_owned(), pid) != Some(pid)
    }

    pub fn snapshot(&self) -> BTreeMap<String, u32> {
        locked(&self.named).clone()
    }

    pub fn add_nodes(
        &self,
        roots: impl IntoIterator<Item = u32>,
        members: impl IntoIterator<Item = u32>,
    ) {
        let mut nodes = locked(&self.nodes);
        nodes.roots.extend(roots);
        nodes.members.extend(members);
    }

    pub fn nodes(&self) -> NodePids {
        locked(&self.nodes).clone()
    }
}
