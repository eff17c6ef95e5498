//! Derives latencies over a period from the increase of a Prometheus histogram.
//!
//! A histogram only gives the bucket of an observation, so a percentile is reported as the two
//! bounds of its bucket, without interpolation. A claim is confirmed by the upper bound and refuted
//! by the lower.

use kab_evidence::measure::Measure;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::series::{Labels, SeriesStore, Span};
use crate::values::value::{Nanos, to_count};

/// Durations that a server measured during a period.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    /// How many observations.
    #[schemars(transform = Measure::Samples)]
    pub count: u64,
    /// Their mean, exactly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mean: Option<Nanos>,
    /// Where the median lies. Needs 2 observations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p50: Option<Between>,
    /// Where the 99th percentile lies. Needs 100 observations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Between>,
}

/// The bucket in which a percentile lies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Between {
    /// It is above this.
    pub above: Nanos,
    /// It is at most this; none if it lies above the histogram's last bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_most: Option<Nanos>,
}

/// Summarises the increase of the histogram `metric` of `of` within `span`, over the series that
/// match `filter`. Returns `None` if the metric does not exist.
/// `of` is the name of a process, such as `etcd`.
pub fn observed(
    store: &SeriesStore,
    of: &str,
    metric: &str,
    span: Span,
    filter: impl Fn(&Labels) -> bool,
) -> Option<Observed> {
    let series = Some(store.get(of, metric)).filter(|series| !series.is_empty())?;
    let (mut count, mut sum) = (0.0, 0.0);
    let mut pairs = Vec::new();
    for series in series.iter().filter(|series| filter(&series.labels)) {
        let Some(last) = series.at(span.to) else { continue };
        let first = series.at(span.from);
        count += last.value - first.map_or(0.0, |reading| reading.value);
        let Some(after) = &last.buckets else { continue };
        let before = first.and_then(|reading| reading.buckets.as_ref());
        sum += after.sum - before.map_or(0.0, |buckets| buckets.sum);
        pairs.push((before, after));
    }
    let mut bounds: Vec<f64> =
        pairs.iter().flat_map(|(_, after)| after.at_most.iter().map(|(at, _)| *at)).collect();
    bounds.sort_by(f64::total_cmp);
    bounds.dedup();
    let increase = |bound: f64| -> u64 {
        let of = |(before, after): &(Option<&kab_evidence::series::Buckets>, &_)| {
            let before = before.map_or(0, |buckets| buckets.at_or_below(bound));
            kab_evidence::series::Buckets::at_or_below(after, bound).saturating_sub(before)
        };
        pairs.iter().map(of).sum()
    };
    let count = to_count(count);
    let between = |part: u64, of: u64| -> Option<Between> {
        // At least one observation must be expected beyond it.
        if count * (of - part) < of {
            return None;
        }
        let rank = (count * part).div_ceil(of);
        let index = bounds.iter().position(|bound| increase(*bound) >= rank);
        let below = index.unwrap_or(bounds.len()).checked_sub(1);
        let above = below.map_or(0.0, |below| bounds[below]);
        let at_most = index.map(|index| Nanos::from_seconds(bounds[index]));
        Some(Between { above: Nanos::from_seconds(above), at_most })
    };
    Some(Observed {
        count,
        mean: (count > 0).then(|| Nanos::from_seconds(sum / count as f64)),
        p50: between(1, 2),
        p99: between(99, 100),
    })
}
