//! Tracks processes in containers and on nodes. They are not kab's children, so kab detects their
//! starts and exits by comparing process lists.

use std::collections::{BTreeMap, BTreeSet};

/// The processes at the last update.
#[derive(Debug, Default)]
pub struct NodeProcesses {
    /// Process ids by name.
    known: BTreeMap<String, u32>,
    /// Processes that a fault has terminated.
    expected_exits: BTreeSet<u32>,
    /// Processes that a fault has paused.
    paused: BTreeSet<u32>,
}

/// The difference between two updates, as names and process ids.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Changes {
    pub new: Vec<(String, u32)>,
    /// Unexpected exits only.
    pub exited: Vec<(String, u32)>,
}

impl NodeProcesses {
    /// Returns the id of the process `name`.
    pub fn get(&self, name: &str) -> Option<u32> {
        self.known.get(name).copied()
    }

    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.known.keys()
    }

    pub fn mark_paused(&mut self, pid: u32) {
        self.paused.insert(pid);
    }

    /// Returns the paused processes, and forgets them.
    pub fn take_paused(&mut self) -> BTreeSet<u32> {
        std::mem::take(&mut self.paused)
    }

    /// Keeps the exit of `pid` from being reported.
    pub fn expect_exit(&mut self, pid: u32) {
        self.expected_exits.insert(pid);
    }

    /// Replaces the process list with `found`. Duplicate names get a suffix, as in `gateway-1`. A
    /// process keeps its name while it runs, and its replacement inherits the name.
    pub fn update(&mut self, found: Vec<(String, u32)>) -> Changes {
        let is_running = |pid: u32| found.iter().any(|(_, other)| *other == pid);
        let mut changed = Changes::default();
        self.known.retain(|name, pid| {
            let stays = is_running(*pid);
            if !stays && !self.expected_exits.contains(pid) {
                changed.exited.push((name.clone(), *pid));
            }
            stays
        });
        for (name, pid) in &found {
            if self.known.values().any(|known| known == pid) {
                continue;
            }
            let more = (1..).map(|number| format!("{name}-{number}"));
            let free =
                std::iter::once(name.clone()).chain(more).find(|n| !self.known.contains_key(n));
            if let Some(free) = free {
                self.known.insert(free.clone(), *pid);
                changed.new.push((free, *pid));
            }
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(all: &[(&str, u32)]) -> Vec<(String, u32)> {
        all.iter().map(|(name, pid)| ((*name).to_owned(), *pid)).collect()
    }

    #[test]
    fn a_process_keeps_its_name_and_leaves_it_to_its_successor() {
        let mut nodes = NodeProcesses::default();
        nodes.update(found(&[("gateway", 7), ("gateway", 8), ("etcd", 9)]));
        assert_eq!((nodes.get("gateway"), nodes.get("gateway-1")), (Some(7), Some(8)));
        let changed = nodes.update(found(&[("gateway", 8), ("etcd", 9), ("gateway", 12)]));
        assert_eq!(changed.exited, found(&[("gateway", 7)]));
        assert_eq!(changed.new, found(&[("gateway", 12)]));
        assert_eq!(nodes.get("gateway-1"), Some(8));
        nodes.expect_exit(8);
        assert_eq!(nodes.update(found(&[("etcd", 9)])).exited, found(&[("gateway", 12)]));
    }
}
