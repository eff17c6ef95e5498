//! Latency histograms (HDR) with three significant digits, from 1 ns to 10 minutes. All use the
//! same buckets, so the histograms of several workers merge without loss.

mod text;

use std::time::Duration;

use hdrhistogram::Histogram;

pub use text::BadHistogram;

/// Longer latencies are recorded as this value.
pub const MAX_LATENCY: Duration = Duration::from_secs(600);

const SIGNIFICANT_DIGITS: u8 = 3;

/// A distribution of durations.
#[derive(Debug, Clone, PartialEq)]
pub struct Latencies(Histogram<u64>);

impl Default for Latencies {
    fn default() -> Self {
        Self::new()
    }
}

impl Latencies {
    pub fn new() -> Self {
        let max = u64::try_from(MAX_LATENCY.as_nanos()).unwrap_or(u64::MAX);
        Self(
            Histogram::new_with_bounds(1, max, SIGNIFICANT_DIGITS)
                .unwrap_or_else(|_| unreachable!("constant bounds are valid")),
        )
    }

    /// Counts one duration. One above [`MAX_LATENCY`] counts as that limit.
    pub fn record_nanos(&mut self, nanos: u64) {
        self.0.saturating_record(nanos);
    }

    /// Adds every count of `other`.
    pub fn merge(&mut self, other: &Self) {
        // Same bounds on both sides, so this cannot fail.
        let _ = self.0.add(&other.0);
    }

    /// How many durations were counted.
    pub fn count(&self) -> u64 {
        self.0.len()
    }

    /// Returns the latency at `quantile` (0 to 1), or `None` if the histogram is empty.
    pub fn quantile(&self, quantile: f64) -> Option<Duration> {
        (self.count() > 0).then(|| Duration::from_nanos(self.0.value_at_quantile(quantile)))
    }

    pub fn max(&self) -> Option<Duration> {
        (self.count() > 0).then(|| Duration::from_nanos(self.0.max()))
    }

    pub fn mean(&self) -> Option<Duration> {
        (self.count() > 0).then(|| Duration::from_secs_f64(self.0.mean() / 1e9))
    }

    /// Returns the cumulative distribution: one (latency, quantile) point for each used bucket.
    pub fn curve(&self) -> Vec<(Duration, f64)> {
        self.0
            .iter_recorded()
            .map(|step| (Duration::from_nanos(step.value_iterated_to()), step.quantile()))
            .collect()
    }
}

impl FromIterator<u64> for Latencies {
    fn from_iter<I: IntoIterator<Item = u64>>(nanos: I) -> Self {
        let mut latencies = Self::new();
        nanos.into_iter().for_each(|n| latencies.record_nanos(n));
        latencies
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn an_empty_distribution_has_no_percentiles() {
        let none = Latencies::new();
        assert_eq!((none.quantile(0.5), none.max(), none.mean()), (None, None, None));
    }

    proptest! {
        #[test]
        fn merging_equals_counting_together(a: Vec<u32>, b: Vec<u32>) {
            let of = |v: &[u32]| v.iter().map(|&n| u64::from(n)).collect::<Latencies>();
            let mut merged = of(&a);
            merged.merge(&of(&b));
            let together = of(&[a, b].concat());
            prop_assert_eq!(merged.0, together.0);
        }

        #[test]
        fn quantiles_are_within_a_thousandth(mut nanos in prop::collection::vec(1u64..600_000_000_000, 1..200), q in 0.0f64..=1.0) {
            let got = nanos.iter().copied().collect::<Latencies>().quantile(q).unwrap();
            nanos.sort_unstable();
            // Definition of a quantile: a share q lies at or below it, and no
            // smaller value has that property; a thousandth is the resolution.
            let got = got.as_nanos() as f64;
            let share = |limit: f64| nanos.iter().filter(|&&n| n as f64 <= limit).count() as f64 / nanos.len() as f64;
            prop_assert!(share(got * 1.001) >= q - 1e-9, "{got} is too small");
            prop_assert!(share(got * 0.998) < q + 1.0 / nanos.len() as f64 + 1e-9, "{got} is too large");
        }
    }
}
