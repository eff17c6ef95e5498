//! The faults of a `history` step, and what each needs from the cluster.
//!
//! The step records random requests under these faults, for a check of consistency.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::model::{Datastore, Spec, System};

/// A fault during a history. kab selects its target when it begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum RandomFault {
    /// Every fault that is possible in this cluster.
    All,
    /// Kills etcd's leader, and starts it again.
    KillLeader,
    /// Kills another etcd member, and starts it again.
    KillFollower,
    /// Kills an API server, and starts it again.
    KillApiServer,
    /// Kills kine, and starts it again.
    KillKine,
    /// Kills PostgreSQL, or NATS below kine, and starts it again.
    KillDatabase,
    /// Pauses etcd's leader.
    PauseLeader,
    /// Pauses another etcd member.
    PauseFollower,
    /// Pauses an API server.
    PauseApiServer,
    /// Pauses kine.
    PauseKine,
    /// Pauses PostgreSQL, or NATS below kine.
    PauseDatabase,
    /// Briefly pauses single PostgreSQL processes during a write.
    PauseBackends,
    /// Disconnects etcd's leader from the other members.
    IsolateLeader,
    /// Disconnects another etcd member from the others.
    IsolateFollower,
    /// Disconnects all etcd members from each other, so that no majority is left.
    LoseQuorum,
    /// Blocks what etcd's leader sends to the other members.
    BlockFromLeader,
    /// Blocks what the other members send to etcd's leader.
    BlockToLeader,
    /// Discards all old revisions in etcd.
    Compact,
}

impl RandomFault {
    const EACH: [Self; 17] = [
        Self::KillLeader,
        Self::KillFollower,
        Self::KillApiServer,
        Self::KillKine,
        Self::KillDatabase,
        Self::PauseLeader,
        Self::PauseFollower,
        Self::PauseApiServer,
        Self::PauseKine,
        Self::PauseDatabase,
        Self::PauseBackends,
        Self::IsolateLeader,
        Self::IsolateFollower,
        Self::LoseQuorum,
        Self::BlockFromLeader,
        Self::BlockToLeader,
        Self::Compact,
    ];

    /// Returns the name used in scenario files.
    pub fn name(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    /// For estimates: `all` stands for 3 to 12 faults, depending on the cluster.
    pub(crate) fn expected_count(self) -> u32 {
        if self == Self::All { 8 } else { 1 }
    }

    /// Returns the faults that this one stands for in a matrix cell.
    pub fn expand(self, system: System, spec: &Spec) -> impl Iterator<Item = Self> {
        let is_meant = move |fault: &Self| [Self::All, *fault].contains(&self);
        Self::EACH
            .into_iter()
            .filter(is_meant)
            .filter(move |fault| fault.missing(system, spec).is_none())
    }

    /// Returns the name of the database's process, unless the data is in etcd or SQLite.
    pub fn database(system: System, spec: &Spec) -> Option<&'static str> {
        match (system, spec.cluster.datastore) {
            (System::Conventional, _) | (_, Datastore::Postgres) => Some("postgres"),
            (_, Datastore::Nats) => Some("nats-server"),
            _ => None,
        }
    }

    /// Returns an error message if a matrix cell lacks the target of this fault.
    pub(crate) fn missing(self, system: System, spec: &Spec) -> Option<String> {
        let has_apiserver = system.has_apiserver();
        let has_etcd = has_apiserver && spec.cluster.datastore.is_etcd();
        let database = Self::database(system, spec);
        let (is_present, target) = match self {
            Self::All => return None,
            Self::KillApiServer | Self::PauseApiServer => (has_apiserver, "an API server"),
            Self::KillLeader | Self::PauseLeader | Self::Compact => (has_etcd, "etcd"),
            Self::KillKine | Self::PauseKine => {
                (has_apiserver && !has_etcd, "kine (`cluster.datastore`)")
            }
            Self::KillDatabase | Self::PauseDatabase => {
                (database.is_some(), "PostgreSQL or NATS (`cluster.datastore`)")
            }
            Self::PauseBackends => {
                (database == Some("postgres"), "PostgreSQL (`cluster.datastore: postgres`)")
            }
            Self::KillFollower
            | Self::PauseFollower
            | Self::IsolateLeader
            | Self::IsolateFollower
            | Self::LoseQuorum
            | Self::BlockFromLeader
            | Self::BlockToLeader => (
                has_etcd && spec.cluster.etcd.members == 3,
                "three etcd members (`cluster.etcd.members: 3`)",
            ),
        };
        let help = "`faults: [all]` selects the faults that are possible";
        (!is_present).then(|| format!("the fault `{}` needs {target}; {help}", self.name()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{load_errors, scenario};
    use crate::{Plan, load_text};

    fn text(cluster: &str, fault: &str) -> String {
        scenario(&format!(
            "systems: [bare], cluster: {{ {cluster} }}, \
             steps: [{{ name: h, history: {{ operations: 1, faults: [{fault}] }} }}]"
        ))
    }

    #[test]
    fn all_selects_the_faults_that_have_a_target() {
        let count = |cluster, system| {
            let loaded = load_text("a.yaml", text(cluster, "all"), None, &[]).unwrap();
            RandomFault::All.expand(system, &loaded.scenario.spec).count()
        };
        assert_eq!(count("etcd: { members: 3 }", System::Bare), 12);
        assert_eq!(count("etcd: { members: 3 }", System::Conventional), 3);
        assert_eq!(count("datastore: sqlite", System::Bare), 4);
        assert_eq!(count("datastore: postgres", System::Bare), 7);
    }

    #[test]
    fn a_fault_without_a_target_is_rejected_before_the_run() {
        let is_planned = |cluster| {
            let loaded = load_text("a.yaml", text(cluster, "loseQuorum"), None, &[]);
            loaded.is_ok_and(|loaded| Plan::new(&loaded, 1).is_ok())
        };
        assert!(is_planned("etcd: { members: 3 }") && !is_planned("etcd: { members: 1 }"));
        assert!(load_errors(text("provider: k3s", "all")).contains("random faults"));
        assert_eq!(load_errors(text("provider: k3s", "")), "");
    }
}
