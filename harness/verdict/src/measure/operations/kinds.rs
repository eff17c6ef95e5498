//! Measures each kind of operation in a mixed load separately, because a percentile over GETs and
//! LISTs together describes neither.

use std::collections::BTreeMap;

use kab_evidence::join::Trace;
use kab_evidence::measure::Measure;
use kab_evidence::oplog::OpKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::operations::outcome::{self, Latency, Ops};

/// Measurements of one kind of operation in a mixed load.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "OfKind")]
pub struct KindMeasurements {
    /// The kind of operation.
    #[schemars(transform = Measure::Hidden)]
    pub kind: OpKind,
    /// Operations by outcome. `scheduled` is absent, because a load sets only the share of each
    /// kind.
    pub ops: Ops,
    /// From the scheduled start until the operation ended.
    pub response: Latency,
    /// From sending until the operation ended.
    pub service: Latency,
}

/// Measures each kind in `traces`, which must be ordered by scheduled start. Returns nothing for a
/// single kind, which the step's own measurements cover.
pub(crate) fn kinds<'a>(traces: impl Iterator<Item = &'a Trace>) -> Vec<KindMeasurements> {
    let mut by_kind: BTreeMap<OpKind, Vec<&Trace>> = BTreeMap::new();
    traces.for_each(|trace| by_kind.entry(trace.kind).or_default().push(trace));
    if by_kind.len() < 2 {
        return Vec::new();
    }
    let measured = by_kind.into_iter().map(|(kind, traces)| {
        let traces = || traces.iter().copied();
        KindMeasurements {
            kind,
            ops: outcome::ops(traces(), None).unwrap_or_default(),
            response: outcome::latency(traces(), outcome::response).0,
            service: outcome::latency(traces(), outcome::service).0,
        }
    });
    let mut measured: Vec<_> = measured.collect();
    // Reports show creates and lists first.
    measured.sort_by_key(|of| !matches!(of.kind, OpKind::Create | OpKind::List));
    measured
}
