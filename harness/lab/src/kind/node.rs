//! Looks up the nodes of a kind cluster and their processes.
//!
//! Nodes are local containers, so their processes appear in the host's `/proc`.

use std::net::{IpAddr, SocketAddr, TcpStream};
use std::time::Duration;

use procfs::process::{Process, Stat};

use super::{Kind, KindError};
use crate::container::Container;
use crate::process::tree::Table;

const APISERVER_PORT: u16 = 6443;

const TIMEOUT: Duration = Duration::from_secs(5);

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
        format!("https://{}", self.apiserver())
    }

    fn apiserver(&self) -> SocketAddr {
        SocketAddr::new(self.nodes[0].address, APISERVER_PORT)
    }

    /// Returns the address at which nodes and pods reach the host. Fails if the first node is
    /// unreachable.
    pub fn host_address(&self) -> Result<IpAddr, KindError> {
        let node = &self.nodes[0];
        let connection = TcpStream::connect_timeout(&self.apiserver(), TIMEOUT);
        let address = connection.and_then(|connection| connection.local_addr());
        address.map(|address| address.ip()).map_err(|source| KindError::Unreachable {
            node: node.name.clone(),
            address: node.address.to_string(),
            source,
        })
    }

    /// Finds a node by its full name, or by a short one such as `control-plane` or `worker2`.
    pub fn node(&self, name: &str) -> Result<&Container, KindError> {
        let full = format!("{}-{name}", self.name);
        let found = self.nodes.iter().find(|node| node.name == name || node.name == full);
        found.ok_or_else(|| {
            let short = |node: &Container| node.name[self.name.len() + 1..].to_owned();
            KindError::NoNode {
                name: name.to_owned(),
                known: self.nodes.iter().map(short).collect(),
            }
        })
    }

    /// Returns the node that runs the process with this host PID.
    pub fn node_of(&self, pid: u32) -> Option<&Container> {
        self.nodes.iter().find(|node| node.contains(pid))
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

/// Returns the CPU time of all processes on the node whose init PID is `root`, in clock ticks.
/// It includes those that have exited, unless the whole node has.
pub fn cpu_ticks(root: u32) -> u64 {
    let ticks = |(_, stat): (usize, &Stat)| {
        stat.utime + stat.stime + u64::try_from(stat.cutime + stat.cstime).unwrap_or(0)
    };
    Table::read().below(&[root]).map(ticks).sum()
}
