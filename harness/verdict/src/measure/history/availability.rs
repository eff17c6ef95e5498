//! Measures which requests of a history worked during each fault, and the time to recover.
//!
//! Each client waits for its response, so an unresponsive server receives few requests. A share of
//! requests would hide that. Availability is therefore a share of time.

use std::collections::BTreeMap;
use std::ops::Range;

use kab_evidence::measure::Measure;
use kab_evidence::results::{FaultWindow, HistoryResults};
use kab_history::{Consistency, Operation, Request};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::value::Nanos;

/// A longer time without an acknowledged write is an outage.
pub const MAX_GAP: Nanos = Nanos(500_000_000);

// How much of the time the system accepted writes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Availability {
    /// The share of time outside outages.
    #[schemars(transform = Measure::Share)]
    pub overall: Option<f64>,
    // The same share, over only the time in which a fault was in place.
    #[schemars(transform = Measure::Share)]
    pub during_faults: Option<f64>,
    pub faults: Vec<FaultImpact>,
}

/// What the clients saw of one fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FaultImpact {
    // The name in the scenario, such as `killLeader`.
    pub fault: String,
    // The affected processes, such as `etcd-1`.
    pub targets: Vec<String>,
    // When the fault was in place, in nanoseconds on the run's clock.
    pub start: u64,
    // When kab began to revert it, on the same clock.
    pub end: u64,
    /// What proves that the fault took effect.
    pub effect: Option<String>,
    pub writes: Answered,
    /// GETs and LISTs of the latest state.
    pub consistent_reads: Answered,
    /// GETs and LISTs with a `resourceVersion`.
    pub other_reads: Answered,
    /// The longest time without an acknowledged write, from the fault's start until the recovery.
    pub longest_gap: Nanos,
    /// From the fault's end until every server has acknowledged a write that was sent after it. None
    /// if that did not happen before the next fault.
    pub recovery: Option<Nanos>,
}

/// The requests that were sent during a fault.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Answered {
    pub sent: u64,
    /// Those with a response about the data before the fault ended.
    pub answered: u64,
}

impl Availability {
    /// Compares the times of the recorded `operations` with those of the faults in `results`.
    pub(super) fn new(results: &HistoryResults, operations: &[Operation]) -> Self {
        let acknowledged = operations.iter().filter(|operation| operation.is_acknowledged_write());
        let mut times: Vec<_> =
            acknowledged.map(|write| write.end).chain([results.start, results.end]).collect();
        times.sort_unstable();
        let gaps: Vec<_> = times.windows(2).map(|pair| pair[0]..pair[1]).collect();
        let outages: Vec<_> = gaps.iter().filter(|gap| length(gap) > MAX_GAP).cloned().collect();
        let next_starts =
            results.faults.iter().skip(1).map(|fault| fault.start).chain([results.end]);
        let faults = results.faults.iter().zip(next_starts);
        Self {
            overall: share_outside(&outages, std::iter::once(results.start..results.end)),
            during_faults: share_outside(
                &outages,
                results.faults.iter().map(|fault| fault.start..fault.end),
            ),
            faults: faults
                .map(|(fault, next_start)| impact(fault, next_start, operations, &gaps))
                .collect(),
        }
    }
}

fn length(period: &Range<u64>) -> Nanos {
    Nanos(period.end.saturating_sub(period.start).cast_signed())
}

fn overlap(a: &Range<u64>, b: &Range<u64>) -> Nanos {
    length(&(a.start.max(b.start)..a.end.min(b.end)))
}

fn share_outside(outages: &[Range<u64>], periods: impl Iterator<Item = Range<u64>>) -> Option<f64> {
    let (mut total, mut lost) = (0, 0);
    for period in periods {
        total += length(&period).0;
        lost += outages.iter().map(|outage| overlap(outage, &period).0).sum::<i64>();
    }
    (total > 0).then(|| (total - lost) as f64 / total as f64)
}

fn impact(
    fault: &FaultWindow,
    next_start: u64,
    operations: &[Operation],
    gaps: &[Range<u64>],
) -> FaultImpact {
    let FaultWindow { fault, targets, start, end, effect } = fault.clone();
    let [mut writes, mut consistent_reads, mut other_reads] = [Answered::default(); 3];
    for operation in operations.iter().filter(|operation| (start..end).contains(&operation.start)) {
        // Such a request may have been held up by the fault, or just sent late.
        if operation.end > end && length(&(operation.start..end)) <= MAX_GAP {
            continue;
        }
        let counts = match operation.request {
            Request::Watch { .. } => continue,
            Request::Get(Consistency::Latest) | Request::List(Consistency::Latest) => {
                &mut consistent_reads
            }
            Request::Get(_) | Request::List(_) => &mut other_reads,
            _ => &mut writes,
        };
        counts.sent += 1;
        counts.answered += u64::from(operation.is_answered() && operation.end <= end);
    }
    let recovered = recovered_at(end, operations).filter(|time| *time <= next_start);
    let disturbed = start..recovered.unwrap_or(next_start);
    let longest_gap = gaps.iter().map(|gap| overlap(gap, &disturbed)).max().unwrap_or_default();
    let recovery = recovered.map(|time| length(&(end..time)));
    FaultImpact {
        fault,
        targets,
        start,
        end,
        effect,
        writes,
        consistent_reads,
        other_reads,
        longest_gap,
        recovery,
    }
}

/// When every server had acknowledged a write that was sent at `time` or later; `u64::MAX` if never.
fn recovered_at(time: u64, operations: &[Operation]) -> Option<u64> {
    let mut first_by_server = BTreeMap::new();
    for write in operations.iter().filter(|operation| operation.request.is_write()) {
        let first = first_by_server.entry(write.server).or_insert(u64::MAX);
        if write.start >= time && write.is_acknowledged_write() {
            *first = write.end.min(*first);
        }
    }
    first_by_server.into_values().max()
}
