//! Summarises latency samples as percentiles, cumulative curves and histograms.
//!
//! The operation log contains every operation, so percentiles are exact (nearest rank). A
//! percentile needs at least one sample above it: 100 samples for p99, 1,000 for p99.9. With fewer,
//! it would only repeat the maximum.

use kab_evidence::measure::Measure;
use kab_stats::Series;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::interval::{BOUNDED, Bound, Bounds, Intervals, Range, STATISTICS, nanos};
use crate::values::value::without_zeros;
use crate::values::value::{Nanos, to_count};

/// Seed of the bootstrap. It is fixed, so that evaluating a run again gives the same intervals.
pub(crate) const SEED: u64 = 0x6b61_6221;

/// A share as a fraction, so that ranks are computed without rounding.
type Fraction = (usize, usize);

const P50: Fraction = (1, 2);
const P90: Fraction = (9, 10);
const P99: Fraction = (99, 100);
const P999: Fraction = (999, 1000);

const BINS_PER_DECADE: u32 = 16;

/// Latency samples in nanoseconds, in ascending order.
#[derive(Debug, Default)]
pub struct Sorted(Vec<i64>);

impl From<Vec<i64>> for Sorted {
    fn from(mut samples: Vec<i64>) -> Self {
        samples.sort_unstable();
        Self(samples)
    }
}

/// The fields of a [`Summary`] that are absent if kab computes no intervals for it.
pub(crate) const NO_INTERVALS: &[&str] = &["effectiveSamples", "interval", "bound"];

/// Percentiles, maximum and mean of a latency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Summary {
    /// Number of samples.
    #[schemars(transform = Measure::Samples)]
    pub count: u64,
    /// Half are at or below it. Needs 2 samples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p50: Option<Nanos>,
    /// 90 % are at or below it. Needs 10 samples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p90: Option<Nanos>,
    /// 99 % are at or below it. Needs 100 samples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Nanos>,
    /// 99.9 % are at or below it. Needs 1,000 samples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p999: Option<Nanos>,
    /// The longest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<Nanos>,
    /// The arithmetic mean.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mean: Option<Nanos>,
    /// Effective sample size of the mean. None for values without intervals, and if
    /// samples depend on each other over too long a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effective_samples: Option<u64>,
    /// 95 % intervals; none for values without them, such as the load generator's send
    /// delay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<Intervals>,
    /// One-sided bounds of the high percentiles, for claims that ask on which
    /// side of a limit they are; none for what has no intervals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bounds>,
    /// From this value on, a statistic is only a lower bound, because the client stopped waiting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub deadline: Option<Nanos>,
}

impl Summary {
    /// Returns the 95 % interval of `statistic`, unless it shows only the client's deadline.
    pub fn range(&self, statistic: &str) -> Option<Range> {
        let range = self.interval.as_ref()?.get(statistic)?;
        self.beyond_deadline(range.low).is_none().then_some(range)
    }

    /// Returns a text such as `more than 10 s`, if the client stopped waiting at `value`.
    pub fn beyond_deadline(&self, value: Nanos) -> Option<String> {
        let text = self.deadline.filter(|deadline| value >= *deadline)?.to_string();
        Some(format!("more than {}", without_zeros(&text)))
    }
}

/// One point of a cumulative distribution.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CurvePoint {
    /// Share of the samples at or below `value`, above 0 and below 1.
    pub quantile: f64,
    /// The latency at this quantile.
    pub value: Nanos,
}

/// One bin of a histogram.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Bin {
    /// Lower end, exclusive.
    pub from: Nanos,
    /// Upper end, inclusive.
    pub to: Nanos,
    /// Number of samples.
    pub count: u64,
}

/// Returns the index of a percentile among `n` sorted samples, or `None` if `n` is too small.
fn index(n: usize, (part, whole): Fraction) -> Option<usize> {
    let enough = n * (whole - part) >= whole;
    let rank = (n * part).div_ceil(whole);
    enough.then(|| rank.saturating_sub(1))
}

/// Returns the arithmetic mean, rounded to a nanosecond.
pub(crate) fn mean(samples: &[i64]) -> Option<Nanos> {
    let n = i128::try_from(samples.len()).ok().filter(|n| *n > 0)?;
    let sum: i128 = samples.iter().map(|v| i128::from(*v)).sum();
    i64::try_from((sum + n / 2).div_euclid(n)).ok().map(Nanos)
}

/// Returns p50 and p99 by selection, which is much faster than sorting. Reorders `samples`.
pub(crate) fn select_p50_p99(samples: &mut [i64]) -> (Option<Nanos>, Option<Nanos>) {
    let n = samples.len();
    // Select the higher percentile first: the lower one is then in the part to its left.
    let mut end = n;
    let mut select = |of: Fraction| {
        let index = index(n, of).filter(|index| *index < end)?;
        let value = *samples[..end].select_nth_unstable(index).1;
        end = index + 1;
        Some(Nanos(value))
    };
    let p99 = select(P99);
    (select(P50), p99)
}

impl Sorted {
    pub fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// Returns the percentile `of`, or `None` with too few samples.
    fn percentile(&self, of: Fraction) -> Option<Nanos> {
        self.0.get(index(self.0.len(), of)?).copied().map(Nanos)
    }

    /// The median; none below 2 samples.
    pub fn p50(&self) -> Option<Nanos> {
        self.percentile(P50)
    }

    /// The 99th percentile; none below 100 samples.
    pub fn p99(&self) -> Option<Nanos> {
        self.percentile(P99)
    }

    pub fn max(&self) -> Option<Nanos> {
        self.0.last().copied().map(Nanos)
    }

    /// The arithmetic mean, to the nanosecond; none without samples.
    pub fn mean(&self) -> Option<Nanos> {
        mean(&self.0)
    }

    /// Returns percentiles, maximum and mean, without confidence intervals.
    pub fn summary(&self) -> Summary {
        Summary {
            count: self.count(),
            p50: self.p50(),
            p90: self.percentile(P90),
            p99: self.p99(),
            p999: self.percentile(P999),
            max: self.max(),
            mean: self.mean(),
            ..Summary::default()
        }
    }

    /// Returns the cumulative distribution up to p99.9, with about 20 points for each additional
    /// nine.
    pub fn curve(&self) -> Vec<CurvePoint> {
        let n = self.0.len();
        let mut points = Vec::new();
        // Samples beyond the point: a tenth fewer each time, down to a thousandth.
        let fewest = n.div_ceil(1000);
        let mut beyond = n.saturating_sub(1);
        while beyond >= fewest && beyond > 0 {
            let rank = n - beyond;
            if let Some(value) = self.0.get(rank - 1) {
                let quantile = rank as f64 / n as f64;
                points.push(CurvePoint { quantile, value: Nanos(*value) });
            }
            let next = (beyond * 9 / 10).min(beyond - 1);
            beyond = if beyond > fewest { next.max(fewest) } else { 0 };
        }
        points
    }

    /// Returns a histogram with logarithmic bins. Samples below 1 µs count as 1 µs.
    pub fn bins(&self) -> Vec<Bin> {
        let (Some(first), Some(last)) = (self.0.first(), self.0.last()) else {
            return Vec::new();
        };
        let edge = |k: u32| {
            Nanos::from_seconds(1e-6 * 10f64.powf(f64::from(k) / f64::from(BINS_PER_DECADE)))
        };
        let mut bins = Vec::new();
        let mut below = 0;
        for k in 0..16 * BINS_PER_DECADE {
            let (from, to) = (edge(k), edge(k + 1));
            if to.0 < *first {
                continue;
            }
            let up_to = self.0.partition_point(|v| *v <= to.0) as u64;
            bins.push(Bin { from, to, count: up_to - below });
            below = up_to;
            if to.0 >= *last {
                break;
            }
        }
        bins
    }
}

/// Summarises samples with confidence intervals and bounds, and returns them sorted as well.
/// `ordered` must be ordered by scheduled start, because neighbouring samples are correlated.
pub(crate) fn summarise(ordered: &[i64]) -> (Summary, Sorted) {
    let sorted = Sorted::from(ordered.to_vec());
    let mut summary = sorted.summary();
    let series = Series::with_sorted(ordered, &sorted.0);
    let range = |statistic, value: Option<Nanos>| {
        value?;
        let found = series.estimate(statistic, SEED)?.interval.ok()?;
        Some(Range { low: nanos(found.low), high: nanos(found.high) })
    };
    let [p50, p90, p99, p999, mean] = STATISTICS.map(|(_, statistic)| statistic);
    let found = Intervals {
        p50: range(p50, summary.p50),
        p90: range(p90, summary.p90),
        p99: range(p99, summary.p99),
        p999: range(p999, summary.p999),
        mean: range(mean, summary.mean),
    };
    summary.interval = (found != Intervals::default()).then_some(found);
    let bound = |percentile, value: Option<Nanos>| {
        value?;
        let found = series.bounds(percentile)?;
        let effective_samples = to_count(found.effective.floor());
        let (low, high) = (Some(Nanos(found.low)), found.high.map(Nanos));
        Some(Bound { low, high, effective_samples })
    };
    let [p90, p99, p999] = BOUNDED.map(|(_, percentile)| percentile);
    let found = Bounds {
        p90: bound(p90, summary.p90),
        p99: bound(p99, summary.p99),
        p999: bound(p999, summary.p999),
    };
    summary.bound = (found != Bounds::default()).then_some(found);
    summary.effective_samples = series.effective_samples().map(|n| to_count(n.floor()));
    (summary, sorted)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn sorted(samples: impl IntoIterator<Item = i64>) -> Sorted {
        Sorted::from(samples.into_iter().collect::<Vec<_>>())
    }

    #[test]
    fn no_samples_no_numbers() {
        let none = sorted([]);
        assert_eq!(none.summary(), Summary::default());
        assert!(none.curve().is_empty() && none.bins().is_empty());
    }

    #[test]
    fn a_percentile_needs_samples_beyond_it() {
        assert_eq!(sorted(1..=99).p99(), None);
        assert_eq!(sorted(1..=100).p99(), Some(Nanos(99)));
        assert_eq!(sorted(1..=999).summary().p999, None);
        assert_eq!(sorted(1..=1000).summary().p999, Some(Nanos(999)));
        assert_eq!(
            sorted([7]).summary(),
            Summary { count: 1, max: Some(Nanos(7)), mean: Some(Nanos(7)), ..Summary::default() }
        );
    }

    #[test]
    fn negative_samples_are_kept() {
        assert_eq!(sorted([-3, 1, 5]).mean(), Some(Nanos(1)));
    }

    #[test]
    fn the_curve_reaches_the_last_percentile_it_can() {
        let last = |n| sorted(1..=n).curve().last().map(|p| p.quantile);
        assert_eq!(last(100), Some(0.99));
        assert_eq!(last(100_000), Some(0.999));
        assert!(sorted(0..1_000_000).curve().len() < 100);
    }

    proptest! {
        #[test]
        fn a_share_lies_at_or_below_its_percentile(samples in prop::collection::vec(0i64..1 << 40, 100..400)) {
            let n = samples.len();
            let p99 = sorted(samples.clone()).p99().unwrap().0;
            let at_or_below = samples.iter().filter(|v| **v <= p99).count();
            let below = samples.iter().filter(|v| **v < p99).count();
            prop_assert!(at_or_below * 100 >= n * 99);
            prop_assert!(below * 100 < n * 99);
        }

        #[test]
        fn selection_agrees_with_sorting(mut samples in prop::collection::vec(-50i64..1000, 0..300)) {
            let all = sorted(samples.clone());
            prop_assert_eq!(select_p50_p99(&mut samples), (all.p50(), all.p99()));
        }

        #[test]
        fn every_sample_is_in_one_bin(samples in prop::collection::vec(0i64..1 << 50, 0..200)) {
            let n = samples.len() as u64;
            let bins = sorted(samples).bins();
            prop_assert_eq!(bins.iter().map(|b| b.count).sum::<u64>(), n);
            prop_assert!(bins.windows(2).all(|pair| pair[0].to == pair[1].from));
        }
    }
}
