//! The `servers` step: backs up, restores or reconfigures PostgreSQL and NATS.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, Support, VerbKind};
use crate::diagnostic::problem::Problem;
use crate::model::cost::Cost;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// `backup`, `restore`, `revokeSubscribers` or `{ replicate: { delay: 65ms } }`, for PostgreSQL and NATS.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(transform = crate::model::traffic::one_key)]
pub enum ServersTask {
    /// Copy the data of PostgreSQL and NATS, like snapshots of their volumes.
    Backup,
    /// Stop both servers, restore the last `backup`, and start them. Their clients keep running.
    Restore,
    /// Remove all permissions of the subscribers' NATS user, and reload the configuration.
    RevokeSubscribers,
    /// Start two replicas of PostgreSQL, or change their delay. Each commit waits for one of them.
    Replicate {
        /// Network delay in each direction.
        delay: Span,
    },
}

impl Action for ServersTask {
    const SUPPORT: Support = Support::EVERYWHERE;

    fn summary(&self) -> String {
        match self {
            Self::Backup => "copy the data of PostgreSQL and NATS".to_owned(),
            Self::Restore => "restore the copy of PostgreSQL and NATS".to_owned(),
            Self::RevokeSubscribers => "revoke the subscribers' permissions in NATS".to_owned(),
            Self::Replicate { delay } => {
                format!("replicate PostgreSQL synchronously, with a delay of {delay}")
            }
        }
    }

    fn cost(&self) -> Cost {
        Cost::between(Duration::from_secs(1), Duration::from_secs(60))
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        if step.text() != Some("restore") {
            return Vec::new();
        }
        let earlier = || {
            let verbs = context.earlier.iter().filter_map(|earlier| earlier.verb);
            verbs.filter(|(verb, _)| *verb == VerbKind::Servers).map(|(_, task)| task)
        };
        let (message, help) = if earlier().any(|task| task.get("replicate").is_some()) {
            ("kab cannot restore PostgreSQL with replicas", "restore it before `replicate`")
        } else if earlier().all(|task| task.text() != Some("backup")) {
            ("there is no copy to restore", "add an earlier step `servers: backup`")
        } else {
            return Vec::new();
        };
        vec![step.problem(message).help(help)]
    }

    fn needs_database(step: &Node) -> Option<&Node> {
        Some(step)
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario};

    fn errors(run_in: &str, tasks: &[&str]) -> String {
        let step = |(i, task)| format!("{{ name: s{i}, servers: {task} }}");
        let steps = tasks.iter().enumerate().map(step).collect::<Vec<_>>().join(", ");
        let text = scenario(&format!(
            "systems: [conventional], servers: {{ in: {run_in} }}, steps: [{steps}]"
        ));
        load_errors(text)
    }

    #[test]
    fn a_restore_needs_processes_a_backup_and_no_replicas() {
        let replicate = "{ replicate: { delay: 0s } }";
        assert_eq!(errors("processes", &["backup", "restore", replicate]), "");
        assert!(errors("processes", &["restore"]).contains("no copy"));
        assert!(errors("processes", &["backup", replicate, "restore"]).contains("with replicas"));
        assert!(errors("containers", &["backup"]).contains("as processes"));
    }
}
