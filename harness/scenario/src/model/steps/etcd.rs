//! The `etcd` step: runs maintenance of etcd.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, Support, VerbKind};
use crate::diagnostic::problem::Problem;
use crate::model::step_view::StepView;
use crate::parse::tree::Node;

/// Runs maintenance of etcd and waits until it ends. Measures the duration, and the database size
/// before and after.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Maintenance {
    /// Delete old revisions, which frees space inside the database file.
    Compact,
    /// Shrink the database file. The member does not respond in the meantime.
    Defragment,
    /// Disarm all alarms, so that etcd accepts writes again.
    Disarm,
    /// Save a snapshot of the database in the cell's folder.
    Snapshot,
    /// Copy the data of a single member, like the snapshot of a volume.
    Backup,
    /// Restore the data of the last `backup`, while the API servers keep running.
    Restore,
    /// The same with `etcdutl snapshot restore --bump-revision --mark-compacted`, so that clients notice
    /// the restore.
    RestoreBumped,
    /// Make the first member, `etcd`, the leader, like `etcdctl move-leader`.
    MoveLeader,
    /// Delete all objects of the scenario's kind without the API server, like `etcdctl del --prefix`.
    DeleteObjects,
    /// Only read the size and the alarms.
    Status,
}

impl Maintenance {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Compact => "compact",
            Self::Defragment => "defragment",
            Self::Disarm => "disarm",
            Self::Snapshot => "snapshot",
            Self::Backup => "backup",
            Self::Restore => "restore",
            Self::RestoreBumped => "restoreBumped",
            Self::MoveLeader => "moveLeader",
            Self::DeleteObjects => "deleteObjects",
            Self::Status => "status",
        }
    }
}

impl Action for Maintenance {
    const SUPPORT: Support = Support::MANAGED;
    const ALWAYS_NEEDS_API_SERVER: bool = true;

    fn summary(&self) -> String {
        match self {
            Self::Compact => "delete all old revisions",
            Self::Defragment => "defragment the database file",
            Self::Disarm => "disarm all alarms",
            Self::Snapshot => "save a snapshot in the run folder",
            Self::Backup => "copy the data of etcd",
            Self::Restore => "restore the copy of etcd's data",
            Self::RestoreBumped => "restore the copy of etcd's data with new revisions",
            Self::MoveLeader => "make the first member the leader",
            Self::DeleteObjects => "delete all objects of the kind",
            Self::Status => "read size and alarms",
        }
        .to_owned()
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let is = |step: &Node, task: Self| step.text() == Some(task.name());
        let members = context.spec.at("/cluster/etcd/members").and_then(|found| found.node.count());
        let problem = |message: &str, help: &str| {
            vec![step.problem(message.to_owned()).help(help.to_owned())]
        };
        let restores = is(step, Self::Restore) || is(step, Self::RestoreBumped);
        if (is(step, Self::Backup) || restores) && members.is_some_and(|n| n > 1) {
            return problem(
                "kab can copy and restore the data of a single etcd member only",
                "remove `cluster.etcd.members`",
            );
        }
        let has_copy = |earlier: &StepView<'_>| {
            earlier
                .verb
                .is_some_and(|(verb, step)| verb == VerbKind::Etcd && is(step, Self::Backup))
        };
        if restores && !context.earlier.iter().any(has_copy) {
            return problem("there is no copy to restore", "add an earlier step `etcd: backup`");
        }
        Vec::new()
    }
}
