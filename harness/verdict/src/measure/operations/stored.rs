//! Compares a step's creates with the final contents of the store, to find lost writes and rejected
//! writes that were stored anyway.

use kab_evidence::join::{OpIndex, StoredOps, Trace};
use kab_evidence::measure::Measure;
use kab_evidence::oplog::{OpKind, Outcome};
use kab_evidence::record::{CellRecord, StepOutcome};
use kab_evidence::results::CheckResults;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::loss::Loss;

/// A step's creates, by whether the store contains them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Stored {
    /// Acknowledged writes, which should all be stored.
    #[schemars(transform = Measure::Total)]
    pub expected: u64,
    /// Of these, found in the store.
    #[schemars(transform = Measure::Higher)]
    pub present: u64,
    /// Of these, missing from the store.
    #[schemars(transform = Measure::Loss)]
    pub missing: u64,
    /// The first of these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_missing: Vec<Loss>,
    /// Writes with an unknown outcome that are in the store.
    pub indeterminate_present: u64,
    /// Failed writes that are in the store, although they were rejected.
    #[schemars(transform = Measure::Lower)]
    pub failed_present: u64,
}

/// Returns what the last `check` of `step` found, or `None` if it could not read. The lists of other checks must not count,
/// because an object can be lost between two of them.
pub(crate) fn found_by_check(cell: &CellRecord, step: &str, store: &StoredOps) -> Option<OpIndex> {
    let mut steps = Vec::from_iter(&cell.steps);
    steps.sort_by_key(|step| step.ended);
    // The file has the lists of all checks, in the order in which they ended.
    let mut skipped = 0;
    let mut last = None;
    for other in steps {
        let Some(check) = other.results_of::<CheckResults>() else { continue };
        if check.may_cover(step) {
            match cell.outcome_of(other) {
                StepOutcome::Done => last = Some((skipped, check.entities)),
                StepOutcome::Unreadable { .. } => last = None,
                // Such a cell gives no good news, but a loss that an earlier check found still counts.
                StepOutcome::Cancelled => {}
            }
        }
        skipped += check.entities.unwrap_or(0);
    }
    let (first_line, count) = last?;
    let lines = store.iter().skip(first_line).take(count.unwrap_or(usize::MAX));
    Some(lines.flatten().copied().collect())
}

/// Looks up each create of `traces` in `store`. Returns `None` without creates.
pub(crate) fn compare<'a>(
    traces: impl Iterator<Item = &'a Trace>,
    store: &OpIndex,
) -> Option<Stored> {
    let mut stored = Stored::default();
    let mut writes = 0u64;
    for trace in traces.filter(|trace| trace.kind == OpKind::Create) {
        writes += 1;
        let is_stored = store.contains(trace.op);
        match trace.outcome {
            Outcome::Ok => {
                stored.expected += 1;
                stored.present += u64::from(is_stored);
                if !is_stored {
                    Loss::note(&mut stored.first_missing, trace.op);
                }
            }
            Outcome::Indeterminate => stored.indeterminate_present += u64::from(is_stored),
            Outcome::Failed | Outcome::Dropped => stored.failed_present += u64::from(is_stored),
        }
    }
    stored.missing = stored.expected - stored.present;
    (writes > 0).then_some(stored)
}
