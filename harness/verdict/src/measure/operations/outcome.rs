//! The basic measurements of a load: operations by outcome, rates, response time and service time.

use std::collections::BTreeMap;

use kab_evidence::join::{Joined, Trace};
use kab_evidence::measure::Measure;
use kab_evidence::oplog::Outcome;
use kab_evidence::record::StepRecord;
use kab_evidence::results::LoadResults;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::step_setup::{Sending, is_closed_loop};
use crate::values::distribution::{Sorted, Summary, summarise};
use crate::values::value::{Nanos, Nanoseconds};

/// Operations of a step by how they ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Ops {
    /// Number of scheduled operations that the step recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Total)]
    pub scheduled: Option<u64>,
    /// Number of operations in the operation log.
    #[schemars(transform = Measure::Hidden)]
    pub recorded: u64,
    /// Scheduled, but not in the operation log: the cell is invalid.
    #[schemars(transform = Measure::Hidden)]
    pub unrecorded: u64,
    /// Handed to the transport.
    #[schemars(transform = Measure::Total)]
    pub sent: u64,
    /// Acknowledged.
    #[schemars(transform = Measure::Higher)]
    pub ok: u64,
    /// Acknowledged writes that changed nothing, so that etcd stored nothing and no watcher got an event.
    #[serde(default)]
    pub unchanged: u64,
    /// Certainly not applied.
    #[schemars(transform = Measure::Lower)]
    pub failed: u64,
    /// Perhaps applied.
    #[schemars(transform = Measure::Lower)]
    pub indeterminate: u64,
    /// Dropped, because too many requests were in flight.
    #[schemars(transform = Measure::Lower)]
    #[serde(rename = "missed")]
    pub dropped: u64,
}

/// Operations per second.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RateOfOps {
    /// Scheduled rate: the mean of the schedule or, without one, the rate from the first
    /// scheduled start to the last. For a closed loop, the rate that the responses
    /// allowed.
    #[schemars(transform = Measure::Rate)]
    pub intended: f64,
    /// Operations sent, divided by the scheduled duration, or by the time until the last send if
    /// that is longer.
    #[schemars(transform = Measure::Rate, transform = Measure::Higher)]
    pub achieved: f64,
    /// Whether it was a closed loop, so that neither rate describes a schedule.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = Measure::Hidden)]
    pub closed: bool,
}

/// A latency over all finished operations, and over the acknowledged ones.
///
/// The first one includes failed operations (also those rejected before they were
/// sent) and those with an unknown outcome. An operation that reached its deadline
/// counts with the time waited, which is a lower bound of its true latency. Dropped
/// operations have no latency; [`Ops::missed`] counts them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Latency {
    /// Over all operations whose end is known.
    #[serde(flatten)]
    pub all: Summary,
    /// Over the acknowledged ones only.
    pub ok: Summary,
}

/// Counts `traces` by outcome; none if there are none, and none were scheduled.
pub fn ops<'a>(traces: impl Iterator<Item = &'a Trace>, step: Option<&StepRecord>) -> Option<Ops> {
    let scheduled = step.and_then(|step| Sending::of(step).scheduled);
    let mut ops = Ops { scheduled, ..Ops::default() };
    for trace in traces {
        ops.recorded += 1;
        ops.sent += u64::from(trace.sent.is_some());
        *match trace.outcome {
            Outcome::Ok => &mut ops.ok,
            Outcome::Failed => &mut ops.failed,
            Outcome::Indeterminate => &mut ops.indeterminate,
            Outcome::Dropped => &mut ops.dropped,
        } += 1;
    }
    ops.unrecorded = scheduled.unwrap_or(0).saturating_sub(ops.recorded);
    (ops.recorded > 0 || scheduled.is_some()).then_some(ops)
}

/// Returns `None` without `traces`.
pub fn failing_for<'a>(traces: impl Iterator<Item = &'a Trace> + Clone) -> Option<Nanos> {
    traces.clone().next()?;
    let failed = traces.filter(|trace| trace.outcome != Outcome::Ok);
    let first = failed.clone().map(|trace| trace.intended).min();
    let last = failed.map(|trace| trace.done.unwrap_or(trace.intended)).max();
    Some(Nanos(first.zip(last).map_or(0, |(first, last)| last.signed_since(first))))
}

/// Counts `traces` by the reason for their outcome, such as `http-201` or `deadline`.
pub fn classes<'a>(
    joined: &Joined,
    traces: impl Iterator<Item = &'a Trace>,
) -> BTreeMap<String, u64> {
    let mut counts = vec![0u64; joined.classes.len()];
    for trace in traces {
        if let Some(count) = counts.get_mut(usize::from(trace.class)) {
            *count += 1;
        }
    }
    let named = joined.classes.iter().cloned().zip(counts);
    named.filter(|(_, count)| *count > 0).collect()
}

/// The rates of `traces`, sent by `step`; none below two operations.
pub fn rate<'a>(
    traces: impl Iterator<Item = &'a Trace>,
    step: Option<&StepRecord>,
) -> Option<RateOfOps> {
    let (mut n, mut sent) = (0u64, 0u64);
    let (mut first, mut last, mut last_sent) = (u64::MAX, 0, 0);
    for trace in traces {
        n += 1;
        first = first.min(trace.intended.nanos());
        last = last.max(trace.intended.nanos());
        if let Some(at) = trace.sent {
            sent += 1;
            last_sent = last_sent.max(at.nanos());
        }
    }
    if n < 2 || last <= first {
        return None;
    }
    let closed = step.is_some_and(is_closed_loop);
    // The recorded mean rate applies only if the schedule ran to its end.
    let complete = step.and_then(|step| Sending::of(step).scheduled) == Some(n) && !closed;
    let mean = step.and_then(|step| step.results_of::<LoadResults>()?.intended_rate);
    let mean = mean.filter(|mean| complete && *mean > 0.0);
    let interval = mean.map_or((last - first) as f64 / (n - 1) as f64, |mean| 1e9 / mean);
    // A burst at the end leaves the rest of the schedule's time empty.
    let scheduled_span = match mean {
        Some(_) => (n as f64 * interval).max((last - first) as f64),
        None => (last - first) as f64 + interval,
    };
    let span =
        scheduled_span.max(last_sent.saturating_sub(first) as f64 + interval.min(scheduled_span));
    let achieved = sent as f64 * 1e9 / span;
    Some(RateOfOps { intended: 1e9 / interval, achieved, closed })
}

/// Summarises the send delay. It has no confidence intervals, because it describes kab and not the
/// system.
pub(crate) fn send_delay<'a>(traces: impl Iterator<Item = &'a Trace>) -> Summary {
    Sorted::from(traces.filter_map(lateness).collect::<Vec<_>>()).summary()
}

/// Summarises the latency that `of` extracts from each trace, and returns the sorted samples.
/// `traces` must be ordered by scheduled start.
pub(crate) fn latency<'a>(
    traces: impl Iterator<Item = &'a Trace>,
    of: impl Fn(&Trace) -> Nanoseconds,
) -> (Latency, Sorted) {
    let (mut all, mut ok) = (Vec::new(), Vec::new());
    for trace in traces {
        if let Some(nanos) = of(trace) {
            all.push(nanos);
            if trace.outcome == Outcome::Ok {
                ok.push(nanos);
            }
        }
    }
    let (summary, sorted) = summarise(&all);
    // Usually all operations are acknowledged, which saves the second bootstrap.
    let ok = if ok.len() == all.len() { summary.clone() } else { summarise(&ok).0 };
    (Latency { all: summary, ok }, sorted)
}

/// Response time: from the scheduled start until the operation ended.
pub(crate) fn response(trace: &Trace) -> Nanoseconds {
    Some(trace.done?.signed_since(trace.intended))
}

/// Service time: from sending until the operation ended.
pub(crate) fn service(trace: &Trace) -> Nanoseconds {
    Some(trace.done?.signed_since(trace.sent?))
}

/// Send delay: from the scheduled start until sending.
fn lateness(trace: &Trace) -> Nanoseconds {
    Some(trace.sent?.signed_since(trace.intended))
}
