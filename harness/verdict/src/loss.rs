//! The first lost writes, notifications and events, by name.

use std::collections::HashMap;
use std::fmt;

use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::join::ledger_files;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::ledger::{OpKind, OpRecord};
use kab_evidence::record::CellRecord;
use kab_evidence::watch::Revision;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measurements::CellMeasurements;
use crate::value::Nanos;

/// How many losses of one count are named.
pub(crate) const NAMED: usize = 3;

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
    /// Adds `op` to `first`, unless enough are named. The details come from the operation log later.
    pub(crate) fn note(first: &mut Vec<Self>, op: OpId) {
        if first.len() < NAMED {
            first.push(Self { op: Some(op), ..Self::default() });
        }
    }

    fn complete(&mut self, line: &OpRecord, cell: &CellRecord) {
        let step = cell.steps.iter().find(|step| step.name == line.step);
        self.kind = Some(line.kind);
        self.key = self.key.take().or_else(|| line.key.clone()).or_else(|| line.uid.clone());
        self.step = Some(line.step.clone());
        self.at = line.done.zip(step).map(|(done, step)| Nanos(done.signed_since(step.started)));
    }
}

/// `patch of todo-7 at 1.20 s of step write`.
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

/// ` (first: a, b)`, to follow a count; empty without losses.
pub(crate) fn listed(first: &[Loss]) -> String {
    let all: Vec<String> = first.iter().map(Loss::to_string).collect();
    if all.is_empty() { String::new() } else { format!(" (first: {})", all.join(", ")) }
}

impl CellMeasurements {
    /// Adds key, kind and time to each loss. Traces keep no keys, so this reads the operation log
    /// again, but only if something was lost.
    pub(crate) fn name_losses(
        &mut self,
        folder: &CellFolder,
        cell: &CellRecord,
    ) -> Result<(), JsonlError> {
        let mut by_op: HashMap<OpId, Vec<&mut Loss>> = HashMap::new();
        for loss in self.losses().into_iter().flatten() {
            if let Some(op) = loss.op {
                by_op.entry(op).or_default().push(loss);
            }
        }
        if by_op.is_empty() {
            return Ok(());
        }
        for ledger in ledger_files(folder)? {
            jsonl::for_each(&ledger, |line: OpRecord| {
                for loss in by_op.remove(&line.op).unwrap_or_default() {
                    loss.complete(&line, cell);
                }
            })?;
        }
        Ok(())
    }

    fn losses(&mut self) -> Vec<&mut Vec<Loss>> {
        let mut all = Vec::new();
        for step in &mut self.steps {
            all.extend(step.delivery.as_mut().map(|found| &mut found.first_lost));
            all.extend(step.stored.as_mut().map(|found| &mut found.first_missing));
            all.extend(step.deletes.as_mut().map(|found| &mut found.first_lost));
        }
        if let Some(watch) = &mut self.watch {
            all.extend(watch.rollback.as_mut().map(|found| &mut found.first_unseen));
            for group in &mut watch.groups {
                all.extend([&mut group.first_lost, &mut group.first_coalesced]);
            }
        }
        all
    }
}
