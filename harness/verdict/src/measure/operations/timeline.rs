//! Reduces a step's latencies and outcomes to a few hundred points for charts.

use kab_evidence::clock::Mono;
use kab_evidence::join::Trace;
use kab_evidence::oplog::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::operations::delivery::acknowledged;
use crate::measure::operations::outcome;
use crate::values::distribution::{Bin, CurvePoint, Sorted};
use crate::values::value::Nanos;

/// Up to this many samples are plotted individually.
const MAX_POINTS: usize = 1_000;
/// Larger numbers of samples are grouped into this many time buckets.
const BUCKETS: u64 = 250;
const MAX_OUTCOME_BUCKETS: u64 = 60;
/// The possible widths of an outcome bucket, in nanoseconds.
const WIDTHS: [u64; 11] = {
    const MS: u64 = 1_000_000;
    [
        100 * MS,
        200 * MS,
        500 * MS,
        1_000 * MS,
        2_000 * MS,
        5_000 * MS,
        10_000 * MS,
        30_000 * MS,
        60_000 * MS,
        600_000 * MS,
        3_600_000 * MS,
    ]
};

/// A step's measurements over time, and its distributions.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Timeline {
    /// The step's first scheduled start, from which its times are counted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Mono>,
    /// Response time by scheduled start.
    pub response: Vec<Point>,
    /// Delivery latency of each write's first notification, by scheduled start.
    pub lag: Vec<Point>,
    /// Width of each bucket of `outcomes`.
    pub outcome_width: Nanos,
    /// Operations by scheduled start and outcome.
    pub outcomes: Vec<OutcomeCounts>,
    /// Cumulative distribution of response times.
    pub response_curve: Vec<CurvePoint>,
    /// Cumulative distribution of service times.
    pub service_curve: Vec<CurvePoint>,
    /// Cumulative distribution of delivery latencies.
    pub lag_curve: Vec<CurvePoint>,
    /// Histogram of response times.
    pub response_bins: Vec<Bin>,
    /// Histogram of service times.
    pub service_bins: Vec<Bin>,
}

/// One sample, or a bucket of several that follow each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Point {
    /// Since the step's first scheduled start; of a bucket, its beginning.
    pub at: Nanos,
    /// Number of samples.
    pub count: u64,
    /// Their median, or the only one.
    pub p50: Nanos,
    /// Their 99th percentile, from 100 samples on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Nanos>,
    /// The longest.
    pub max: Nanos,
    /// The outcome of at least half of them, unless that is a success. Earlier versions did not store it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Outcome>,
}

/// Operations in one time bucket, by outcome.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OutcomeCounts {
    /// Since the step's first scheduled start.
    pub at: Nanos,
    /// Acknowledged.
    pub ok: u64,
    /// Certainly not applied.
    pub failed: u64,
    /// Perhaps applied.
    pub indeterminate: u64,
    /// Dropped.
    #[serde(rename = "missed")]
    pub dropped: u64,
    /// Acknowledged, but no subscriber was notified.
    pub undelivered: u64,
    /// The 99th percentile of their response times, from 100 operations on. Earlier versions did not store it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Nanos>,
}

/// A step's sorted latencies, passed in so that they are sorted only once.
pub(crate) struct Distributions {
    /// From the scheduled start until the operation ended.
    pub response: Sorted,
    /// From sending until the operation ended.
    pub service: Sorted,
    /// From the scheduled start until a subscriber was notified; `None` if that was not expected.
    pub lag: Option<Sorted>,
}

/// Builds the chart data of a step. Returns `None` without traces.
pub(crate) fn timeline<'a, I>(traces: I, from: &Distributions) -> Option<Timeline>
where
    I: Iterator<Item = &'a Trace> + Clone,
{
    let intended = |trace: &Trace| trace.intended.nanos();
    let start = traces.clone().map(intended).min()?;
    let span = traces.clone().map(intended).max()? - start;
    let samples = |of: fn(&Trace) -> Option<i64>| {
        traces
            .clone()
            .filter_map(|trace| Some((intended(trace) - start, of(trace)?, trace.outcome)))
            .collect::<Vec<_>>()
    };
    let lag = |trace: &Trace| -> Option<i64> {
        let first = trace.receipts.first()?;
        acknowledged(&trace).then(|| first.received.signed_since(trace.intended))
    };
    let has_subscribers = from.lag.is_some();
    let (width, outcomes) = outcomes(traces.clone(), start, span, has_subscribers);
    Some(Timeline {
        origin: traces.clone().map(|trace| trace.intended).min(),
        response: points(samples(outcome::response), span),
        lag: if has_subscribers { points(samples(lag), span) } else { Vec::new() },
        outcome_width: nanos(width),
        outcomes,
        response_curve: from.response.curve(),
        service_curve: from.service.curve(),
        lag_curve: from.lag.as_ref().map(Sorted::curve).unwrap_or_default(),
        response_bins: from.response.bins(),
        service_bins: from.service.bins(),
    })
}

/// Converts (time since the start, latency, outcome) to points, in buckets if there are many.
fn points(mut samples: Vec<(u64, i64, Outcome)>, span: u64) -> Vec<Point> {
    samples.sort_unstable_by_key(|(at, ..)| *at);
    let width = if samples.len() <= MAX_POINTS { 1 } else { span / BUCKETS + 1 };
    let same =
        |a: &(u64, i64, Outcome), b: &(u64, i64, Outcome)| width > 1 && a.0 / width == b.0 / width;
    let point = |bucket: &[(u64, i64, Outcome)]| {
        let at = bucket.first()?.0 / width * width;
        let values = Sorted::from(bucket.iter().map(|(_, value, _)| *value).collect::<Vec<_>>());
        let max = values.max()?;
        let p50 = values.p50().unwrap_or(max);
        let is_usual = |of: &Outcome| {
            bucket.iter().filter(|sample| sample.2 == *of).count() * 2 >= bucket.len()
        };
        let outcome = [Outcome::Failed, Outcome::Indeterminate].into_iter().find(is_usual);
        Some(Point { at: nanos(at), count: values.count(), p50, p99: values.p99(), max, outcome })
    };
    samples.chunk_by(same).filter_map(point).collect()
}

fn outcomes<'a>(
    traces: impl Iterator<Item = &'a Trace>,
    start: u64,
    span: u64,
    has_subscribers: bool,
) -> (u64, Vec<OutcomeCounts>) {
    let fits = |width: &&u64| span / **width < MAX_OUTCOME_BUCKETS;
    let width = WIDTHS.iter().find(fits).copied().unwrap_or(span / MAX_OUTCOME_BUCKETS + 1);
    let mut buckets: Vec<OutcomeCounts> = (0..=span / width)
        .map(|i| OutcomeCounts { at: nanos(i * width), ..OutcomeCounts::default() })
        .collect();
    let mut times: Vec<Vec<i64>> = vec![Vec::new(); buckets.len()];
    for trace in traces {
        let Ok(index) = usize::try_from((trace.intended.nanos() - start) / width) else { continue };
        let Some(bucket) = buckets.get_mut(index) else { continue };
        times[index].extend(outcome::response(trace));
        *match trace.outcome {
            Outcome::Ok => &mut bucket.ok,
            Outcome::Failed => &mut bucket.failed,
            Outcome::Indeterminate => &mut bucket.indeterminate,
            Outcome::Dropped => &mut bucket.dropped,
        } += 1;
        let undelivered = has_subscribers && acknowledged(&trace) && trace.receipts.is_empty();
        bucket.undelivered += u64::from(undelivered);
    }
    for (bucket, times) in buckets.iter_mut().zip(times) {
        bucket.p99 = Sorted::from(times).p99();
    }
    (width, buckets)
}

fn nanos(n: u64) -> Nanos {
    Nanos(i64::try_from(n).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_samples_are_points_and_many_are_buckets_that_lose_none() {
        let few: Vec<_> = (0..1_000).map(|i| (i * 7, 5, Outcome::Ok)).collect();
        assert_eq!(points(few, 7_000).len(), 1_000);
        let many: Vec<_> =
            (0..100_000u64).map(|i| (i, i64::try_from(i % 10).unwrap(), Outcome::Ok)).collect();
        let buckets = points(many, 99_999);
        assert!(buckets.len() <= 251, "{}", buckets.len());
        assert_eq!(buckets.iter().map(|b| b.count).sum::<u64>(), 100_000);
        assert!(buckets.iter().all(|b| b.max == Nanos(9) && b.p99.is_some()));
    }
}
