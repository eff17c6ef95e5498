//! Looks up the nodes of a kind cluster and their processes.
//!
//! Nodes are local containers, so their processes appear in the host's `/proc`.

use std::net::{IpAddr, SocketAddr, TcpStream};
use std::time::Duration;

use procfs::process::{Process, Stat};

use super::network::{self, IpFamily};
use super::{Kind, KindError};
use crate::engine::Engine;
use crate::process::tree::Table;

const APISERVER_PORT: u16 = 6443;

const TIMEOUT: Duration = Duration::from_secs(5);

/// A running container, usually a cluster node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// The container name, which is also the Kubernetes node name.
    pub name: String,
    /// Its address in the engine's network.
    pub address: IpAddr,
    /// The host PID of its init process.
    pub pid: u32,
}

impl Node {
    /// Inspects the running container `name`.
    pub fn of(engine: &Engine, name: &str) -> Result<Self, KindError> {
        Self::of_family(engine, name, IpFamily::Ipv4)
    }

    /// Like [`Self::of`], but prefers an address of `family`.
    pub(super) fn of_family(
        engine: &Engine,
        name: &str,
        family: IpFamily,
    ) -> Result<Self, KindError> {
        let args = ["inspect", "--type", "container", "--format", network::FORMAT, name];
        let output = engine.run(args)?;
        let read = network::read(&output, family);
        let (pid, address) =
            read.ok_or_else(|| KindError::BadNode { node: name.to_owned(), output })?;
        Ok(Self { name: name.to_owned(), address, pid })
    }

    fn apiserver(&self) -> SocketAddr {
        SocketAddr::new(self.address, APISERVER_PORT)
    }

    /// Connects to the node and returns the connection's local address, or `None` if it is
    /// unreachable.
    pub(super) fn local_address(&self) -> Option<IpAddr> {
        TcpStream::connect_timeout(&self.apiserver(), TIMEOUT)
            .ok()?
            .local_addr()
            .ok()
            .map(|a| a.ip())
    }
}

/// A process on a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeProcess {
    /// The PID on the host.
    pub pid: u32,
    /// Its command line, the program first.
    pub command: Vec<String>,
}

impl Kind {
    /// Returns the URL of the first node's API server.
    pub fn server(&self) -> String {
        format!("https://{}", self.nodes[0].apiserver())
    }

    /// Returns the address at which nodes and pods reach the host. Fails if the first node is
    /// unreachable.
    pub fn host_address(&self) -> Result<IpAddr, KindError> {
        let node = &self.nodes[0];
        node.local_address().ok_or_else(|| KindError::Unreachable {
            node: node.name.clone(),
            address: node.address.to_string(),
        })
    }

    /// Finds a node by its full name, or by a short one such as `control-plane` or `worker2`.
    pub fn node(&self, name: &str) -> Result<&Node, KindError> {
        let full = format!("{}-{name}", self.name);
        let found = self.nodes.iter().find(|node| node.name == name || node.name == full);
        found.ok_or_else(|| {
            let short = |node: &Node| node.name[self.name.len() + 1..].to_owned();
            KindError::NoNode {
                name: name.to_owned(),
                known: self.nodes.iter().map(short).collect(),
            }
        })
    }

    /// Returns the node that runs the process with this host PID.
    pub fn node_of(&self, pid: u32) -> Option<&Node> {
        let mut at = i32::try_from(pid).ok()?;
        loop {
            let here = self.nodes.iter().find(|node| i32::try_from(node.pid) == Ok(at));
            if here.is_some() || at <= 1 {
                return here;
            }
            at = Process::new(at).ok()?.stat().ok()?.ppid;
        }
    }
}

/// Lists the processes of the nodes whose init PIDs are `roots`, sorted by node and start time.
pub fn processes(roots: &[u32]) -> Vec<NodeProcess> {
    let table = Table::read();
    let mut found: Vec<_> = table.below(roots).collect();
    found.sort_by_key(|(node, stat)| (*node, stat.starttime, stat.pid));
    let named = |(_, stat): (usize, &Stat)| {
        let command = Process::new(stat.pid).and_then(|process| process.cmdline()).ok()?;
        // Skip kernel threads, which have no command line.
        let pid = u32::try_from(stat.pid).ok().filter(|_| !command.is_empty())?;
        Some(NodeProcess { pid, command })
    };
    found.into_iter().filter_map(named).collect()
}
