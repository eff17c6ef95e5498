//! Compares a step's creates with the final contents of the store, to find lost writes and rejected
//! writes that were stored anyway.

use kab_evidence::join::{OpIndex, StoredOps, Trace};
use kab_evidence::oplog::{OpKind, Outcome};
use kab_evidence::record::CellRecord;
use kab_evidence::results::CheckResults;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::loss::Loss;

/// A step's creates, by whether the store contains them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Stored {
    /// Acknowledged writes, which should all be stored.
    pub expected: u64,
    /// Of these, found in the store.
    pub present: u64,
    /// Of these, missing from the store.
    pub missing: u64,
    /// The first of these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_missing: Vec<Loss>,
    /// Writes with an unknown outcome that are in the store.
    pub indeterminate_present: u64,
    /// Failed writes that are in the store, although they were rejected.
    pub failed_present: u64,
}

/// Returns what the last `check` of `step` found. The lists of other checks must not count, because an object can be lost
/// between two of them.
pub(crate) fn found_by_check(cell: &CellRecord, step: &str, store: &StoredOps) -> Option<OpIndex> {
    let checks = cell
        .steps
        .iter()
        .filter_map(|step| Some((step.ended?, step.results_of::<CheckResults>()?)));
    let mut checks = Vec::from_iter(checks);
    checks.sort_by_key(|(ended, _)| *ended);
    let last = checks.iter().rposition(|(_, check)| check.stored.as_deref() == Some(step))?;
    let skipped: usize = checks[..last].iter().filter_map(|(_, check)| check.entities).sum();
    let lines = store.iter().skip(skipped).take(checks[last].1.entities.unwrap_or(usize::MAX));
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
            Outcome::Failed | Outcome::Missed => stored.failed_present += u64::from(is_stored),
        }
    }
    stored.missing = stored.expected - stored.present;
    (writes > 0).then_some(stored)
}
