//! Splits the time of a write inside the API server into parts, using the server's trace spans.
//!
//! Each moment belongs to the innermost open span: a span's own time is its duration minus the
//! union of its children. So the parts add up to the request unless sibling spans overlap, which
//! they do not in a write.

use kab_evidence::join::{Interval, Joined, Layer, ServerSpan, Trace};
use kab_evidence::measure::Measure;
use kab_evidence::oplog::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::operations::waterfall::Segment;

/// Names of the parts of a request, in the order in which they start.
pub const PARTS: [&str; 7] =
    ["entrance", "handler", "webhook", "storage", "etcd", "answer", "other"];

/// Time of a step's acknowledged writes by part of the API server.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Inner")]
pub struct ApiServerTime {
    /// Acknowledged writes whose request's span was found.
    pub count: u64,
    /// Their share of all acknowledged writes.
    #[schemars(transform = Measure::Share, transform = Measure::Higher)]
    pub coverage: f64,
    /// Traced requests that started before the write was sent or after it was acknowledged: the
    /// clocks of the API server and kab disagree.
    pub outside: u64,
    /// The parts of a request.
    pub segments: Vec<Segment>,
    /// The whole request.
    pub whole: Segment,
}

/// Measures the step with index `step` in `joined`. Returns `None` without tracing, or without an
/// acknowledged write.
pub(crate) fn apiserver_time(joined: &Joined, step: usize) -> Option<ApiServerTime> {
    if joined.server.is_empty() && joined.other_server_spans == 0 {
        return None;
    }
    let is_acknowledged_write = |trace: &Trace| {
        usize::from(trace.step) == step && trace.kind.is_write() && trace.outcome == Outcome::Ok
    };
    let all = joined.traces.iter().filter(|trace| is_acknowledged_write(trace)).count() as u64;
    let mut lengths: [Vec<i64>; PARTS.len()] = <_>::default();
    let (mut totals, mut outside) = (Vec::new(), 0);
    for spans in joined.server.chunk_by(|a, b| a.trace == b.trace) {
        let trace = spans.first().and_then(|span| joined.traces.get(span.trace as usize));
        let Some(trace) = trace.filter(|trace| is_acknowledged_write(trace)) else { continue };
        let requests = || spans.iter().filter(|span| span.layer == Layer::Request);
        let Some(first) = requests().map(|span| span.interval.start).min() else { continue };
        outside += u64::from(
            trace.sent.is_some_and(|sent| first < sent)
                || trace.done.is_some_and(|done| first > done),
        );
        let mut own = [0; PARTS.len()];
        spans.iter().for_each(|span| own[part(span.layer)] += own_time(span, spans));
        lengths.iter_mut().zip(own).for_each(|(lengths, own)| lengths.push(own));
        totals.push(requests().map(|span| length(span.interval)).sum());
    }
    let count = totals.len() as u64;
    let segments = PARTS.iter().zip(lengths).map(|(name, lengths)| Segment::new(name, lengths));
    (all > 0).then(|| ApiServerTime {
        count,
        coverage: count as f64 / all as f64,
        outside,
        segments: segments.collect(),
        whole: Segment::new("whole", totals),
    })
}

/// Returns the index of `layer` in [`PARTS`].
const fn part(layer: Layer) -> usize {
    match layer {
        Layer::Request | Layer::Filter => 0,
        Layer::Handler => 1,
        Layer::Webhook => 2,
        Layer::Storage => 3,
        Layer::Etcd => 4,
        Layer::Answer => 5,
        Layer::Other => 6,
    }
}

fn length(of: Interval) -> i64 {
    of.end.signed_since(of.start)
}

/// Returns the duration of `span` minus the time that its children in `all` cover.
fn own_time(span: &ServerSpan, all: &[ServerSpan]) -> i64 {
    let Interval { start, end } = span.interval;
    let children = all.iter().filter(|other| other.parent == span.id && other.id != span.id);
    let mut children: Vec<Interval> = children
        .map(|other| Interval {
            start: other.interval.start.clamp(start, end.max(start)),
            end: other.interval.end.clamp(start, end.max(start)),
        })
        .collect();
    children.sort_by_key(|of| of.start);
    let (mut own, mut upto) = (length(span.interval), start);
    for of in children {
        let from = of.start.max(upto);
        if of.end > from {
            own -= of.end.signed_since(from);
            upto = of.end;
        }
    }
    own
}

#[cfg(test)]
mod tests;
