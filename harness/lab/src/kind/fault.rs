//! Injects and reverts node faults: freezing, network isolation, packet delay and a full disk.

use std::collections::BTreeMap;
use std::sync::MutexGuard;
use std::time::Duration;

use super::delay::{self, PacketDelay};
use super::{Kind, KindError};
use crate::container::Container;
use crate::disk::Disk;
use crate::process::locked;

/// An iptables chain and rule for the `mangle` table. It precedes the other rules, and also covers
/// pod traffic.
type Rule = (&'static str, &'static str);

/// Drops all incoming and outgoing packets.
const ISOLATION_RULES: &[Rule] =
    &[("PREROUTING", "-i eth0 -j DROP"), ("POSTROUTING", "-o eth0 -j DROP")];

/// Delays only incoming packets. Senders would count queued outgoing packets as unsent, and slow
/// down.
const DELAY_RULES: &[Rule] = &[("PREROUTING", delay::RULE)];

impl Kind {
    /// Pauses all processes of a node. As in a power failure, connections stay open but get no
    /// response.
    pub fn freeze(&self, node: &str) -> Result<(), KindError> {
        let node = self.node(node)?;
        Ok(self.engine.run(["pause", &node.name]).map(drop)?)
    }

    /// Reverts [`Self::freeze`].
    pub fn thaw(&self, node: &str) -> Result<(), KindError> {
        let node = self.node(node)?;
        Ok(self.engine.run(["unpause", &node.name]).map(drop)?)
    }

    /// Drops all traffic between a node and the other nodes or the host.
    pub fn isolate(&self, node: &str) -> Result<(), KindError> {
        self.firewall(self.node(node)?, "-I", ISOLATION_RULES)
    }

    /// Reverts [`Self::isolate`].
    pub fn reconnect(&self, node: &str) -> Result<(), KindError> {
        self.firewall(self.node(node)?, "-D", ISOLATION_RULES)
    }

    /// Delays all packets to a node. Needs the kernel's `NFQUEUE`, and lasts only while kab runs.
    pub fn delay(&self, node: &str, by: Duration) -> Result<(), KindError> {
        let node = self.node(node)?;
        self.remove_delay(&node.name)?;
        let delay = PacketDelay::start(node.init.pid, by)
            .map_err(|source| KindError::NoDelay { node: node.name.clone(), source })?;
        self.delays().insert(node.name.clone(), delay);
        self.firewall(node, "-I", DELAY_RULES)
    }

    /// Reverts [`Self::delay`], if the node has a delay.
    pub fn remove_delay(&self, node: &str) -> Result<(), KindError> {
        let node = self.node(node)?;
        // Keep the queue until the rule is deleted. Dropping it releases the waiting packets.
        let delay = self.delays().remove(&node.name);
        delay.map_or(Ok(()), |_delay| self.firewall(node, "-D", DELAY_RULES))
    }

    /// Returns the in-memory disk of the node's etcd. Only the first node can have one.
    pub fn disk(&self, node: &str) -> Result<&Disk, KindError> {
        let node = self.node(node)?;
        let disk = self.disk.as_ref().filter(|_| *node == self.nodes[0]);
        disk.ok_or_else(|| KindError::NoDisk(node.name.clone()))
    }

    /// Reverts freezes and firewall rules on all nodes. Errors are expected for faults that are not
    /// active.
    pub(super) fn revert_faults(&self) {
        for node in &self.nodes {
            // A rule may have been inserted several times, so delete until that fails.
            let _ = self.thaw(&node.name);
            for program in self.family.firewalls() {
                for rules in [ISOLATION_RULES, DELAY_RULES] {
                    while self.rules(node, program, "-D", rules).is_ok() {}
                }
            }
        }
    }

    fn delays(&self) -> MutexGuard<'_, BTreeMap<String, PacketDelay>> {
        locked(&self.delays)
    }

    fn firewall(&self, node: &Container, action: &str, rules: &[Rule]) -> Result<(), KindError> {
        let mut programs = self.family.firewalls().iter();
        programs.try_for_each(|program| self.rules(node, program, action, rules))
    }

    fn rules(
        &self,
        node: &Container,
        program: &str,
        action: &str,
        rules: &[Rule],
    ) -> Result<(), KindError> {
        for (chain, rule) in rules {
            let command = ["exec", &node.name, program, "-w", "-t", "mangle", action, chain];
            self.engine.run(command.into_iter().chain(rule.split(' ')))?;
        }
        Ok(())
    }
}
