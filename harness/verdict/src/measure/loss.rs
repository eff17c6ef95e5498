//! Identifies the first few lost writes, notifications or events, so that a verdict can give
//! examples to look for in the logs.

use std::fmt;

use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpKind, OpRecord};
use kab_evidence::record::CellRecord;
use kab_evidence::watch::Revision;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::value::Nanos;

/// Maximum number of examples per count.
pub(crate) const MAX_EXAMPLES: usize = 3;

/// A change that is missing from the store, or that a client did not receive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Loss {
    /// Its id in the operation log; none if no load made the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub op: Option<OpId>,
    /// What the operation requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<OpKind>,
    /// The object's name, or else its UID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The revision of a watch event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<Revision>,
    /// The step that sent the operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// From the start of that step until the operation ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Nanos>,
}

impl Loss {
    /// Adds `op` to the examples in `first`, unless there are enough. `complete` adds the
    /// details later.
    pub(crate) fn note(first: &mut Vec<Self>, op: OpId) {
        if first.len() < MAX_EXAMPLES {
            first.push(Self { op: Some(op), ..Self::default() });
        }
    }

    /// Fills in kind, key, step and time from the operation's `line` in the log.
    pub(crate) fn complete(&mut self, line: &OpRecord, cell: &CellRecord) {
        let step = cell.steps.iter().find(|step| step.name == line.step);
        self.kind = Some(line.kind);
        self.key = self.key.take().or_else(|| line.key.clone()).or_else(|| line.uid.clone());
        self.step = Some(line.step.clone());
        self.at = line.done.zip(step).map(|(done, step)| Nanos(done.signed_since(step.started)));
    }
}

/// Formats as `patch of todo-7 at 1.20 s of step write`.
impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind.map_or("change", OpKind::name))?;
        match (&self.key, self.op) {
            (Some(key), _) => write!(f, " of {key}")?,
            (None, Some(op)) => write!(f, " {op}")?,
            (None, None) => {}
        }
        match (self.at, &self.step, self.revision) {
            (Some(at), Some(step), _) => write!(f, " at {at} of step {step}"),
            (_, _, Some(revision)) => write!(f, " at revision {revision}"),
            _ => Ok(()),
        }
    }
}

/// Formats examples as ` (first: a, b)`, to follow a count. Empty without losses.
pub(crate) fn listed(first: &[Loss]) -> String {
    let all: Vec<String> = first.iter().map(Loss::to_string).collect();
    if all.is_empty() { String::new() } else { format!(" (first: {})", all.join(", ")) }
}
