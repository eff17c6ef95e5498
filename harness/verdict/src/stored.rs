//! The ledger compared with what the store holds in the end.

use kab_evidence::join::{OpIndex, Trace};
use kab_evidence::ledger::{OpKind, Outcome};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::loss::Loss;

/// What the store holds of a step's writes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Stored {
    /// Acknowledged writes: each ought to be there.
    pub expected: u64,
    /// Of these, there.
    pub present: u64,
    /// Of these, not there.
    pub missing: u64,
    /// The first of these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_missing: Vec<Loss>,
    /// Writes with an unknown outcome that are in the store.
    pub indeterminate_present: u64,
    /// Failed writes that are in the store, although they were rejected.
    pub failed_present: u64,
}

/// Holds `traces` against `store`; none if no write was recorded.
pub(crate) fn compare<'a>(
    traces: impl Iterator<Item = &'a Trace>,
    store: &OpIndex,
) -> Option<Stored> {
    let mut stored = Stored::default();
    let mut writes = 0u64;
    for trace in traces.filter(|trace| trace.kind == OpKind::Create) {
        writes += 1;
        let there = store.contains(trace.op);
        match trace.outcome {
            Outcome::Ok => {
                stored.expected += 1;
                stored.present += u64::from(there);
                if !there {
                    Loss::note(&mut stored.first_missing, trace.op);
                }
            }
            Outcome::Indeterminate => stored.indeterminate_present += u64::from(there),
            Outcome::Failed | Outcome::Missed => stored.failed_present += u64::from(there),
        }
    }
    stored.missing = stored.expected - stored.present;
    (writes > 0).then_some(stored)
}
