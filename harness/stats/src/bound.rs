//! One-sided confidence bounds of a percentile.
//!
//! "p99 is at most 1 s" means that at most 1 % of the samples exceed 1 s. So this module counts the
//! samples above each level, and applies a binomial test to the count.
//!
//! # Dependence
//! Slow samples come in bursts, so n of them are worth n/s independent ones. The count and n are
//! divided by the inefficiency s, as Korn and Graubard do for survey proportions (described in
//! Journal of Official Statistics 20, 2004, 705-723). s is the larger of two estimates, from the
//! samples above the percentile and from twice as many, so that no single outlier or lucky count
//! decides. Trends are removed first, because a count with varying probabilities has less variance
//! than a binomial one.
//!
//! # Few bursts
//!
//! With only a few bursts, the effective sample is too small for a count. The magnitude of the
//! samples then gives the bound: at most 1 % of any values exceed ten times their root mean square
//! (Chebyshev's inequality). The sum of squares is bounded as if all bursts equalled the largest
//! sixteenth of the run, and one more could have occurred (after Fay and Feuer, Statistics in
//! Medicine 16, 1997, 791-801). So a run with stalls of 0.4 s can still show that p99 is below 1 s.

use crate::LEVEL;
use crate::dependence::{MIN_BLOCKS, detrended_dependence};
use crate::series::{Percentile, PrefixSums, Series, to_index};

/// Bursts above the percentile that are needed to estimate their length.
const MIN_BURSTS: f64 = 8.0;

/// Below this inefficiency, samples count as nearly independent.
const NEARLY_INDEPENDENT: f64 = 2.0;

/// One-sided bounds of a percentile, each at the 95 % level by itself.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Bounds {
    /// The true percentile is at least this, in the unit of the samples.
    pub low: i64,
    /// The true percentile is at most this; `None` with too few samples.
    pub high: Option<i64>,
    /// Effective sample size; 0 if the correlation lasts too long to estimate it.
    pub effective: f64,
}

impl Series<'_> {
    /// Bounds of `percentile`; none without samples.
    pub fn bounds(&self, percentile: Percentile) -> Option<Bounds> {
        let (n, beyond) = (self.len(), percentile.beyond());
        if n == 0 {
            return None;
        }
        let inefficiency = |share: f64| {
            let level = self.at_rank(n.saturating_sub(to_index((n as f64 * share).round())));
            let found = detrended_dependence(&PrefixSums::above(self, level))?;
            Some(found.inefficiency.max(1.0))
        };
        let burstiness = inefficiency(beyond).zip(inefficiency(2.0 * beyond));
        let Some(burstiness) = burstiness.map(|(one, two)| one.max(two)) else {
            let high = self.chebyshev_bound(beyond);
            return Some(Bounds { low: self.at_rank(1), high, effective: 0.0 });
        };
        let effective = n as f64 / burstiness;
        let (lower, upper) = critical_counts(to_index(effective), beyond);
        // Convert the critical counts to ranks, counted from the largest sample.
        let reliable = burstiness < NEARLY_INDEPENDENT || effective * beyond >= MIN_BURSTS;
        let high = lower
            .filter(|_| reliable)
            .map(|lower| self.at_rank(n - to_index(lower as f64 * burstiness)));
        let high = high.or_else(|| self.chebyshev_bound(beyond));
        let from = to_index((upper as f64 * burstiness).ceil());
        // If the count exceeds the sample size, the smallest sample is the bound.
        let low = self.at_rank((n + 1).saturating_sub(from).max(1));
        Some(Bounds { low, high, effective })
    }

    /// Returns Chebyshev's upper bound on the value that the share `beyond` exceeds. `None` if even
    /// independent samples would be too few.
    fn chebyshev_bound(&self, beyond: f64) -> Option<i64> {
        let n = self.len();
        if (n as f64) < min_samples(beyond) {
            return None;
        }
        let squares = PrefixSums::squares(self);
        let length = n.div_ceil(MIN_BLOCKS);
        let largest = (0..n).map(|start| squares.block(start, length)).fold(0.0, f64::max);
        if largest <= 0.0 {
            return Some(0);
        }
        let most = largest * poisson_upper_bound(squares.block(0, n) / largest);
        let limit = (most / n as f64 / beyond).sqrt();
        Some(i64::try_from(to_index(limit.ceil())).unwrap_or(i64::MAX))
    }
}

/// Returns the factor by which `n` samples must grow for `percentile` to have an upper bound.
pub fn times_until_bounded(percentile: Percentile, n: usize) -> f64 {
    min_samples(percentile.beyond()) / n.max(1) as f64
}

/// Returns the sample size at which an event with probability `beyond` occurs at least once, with
/// 95 % probability.
fn min_samples(beyond: f64) -> f64 {
    (1.0 - LEVEL).ln() / (-beyond).ln_1p()
}

/// Returns the upper 95 % bound of a Poisson mean after `observed` events (Wilson-Hilferty
/// approximation).
fn poisson_upper_bound(observed: f64) -> f64 {
    let mean = observed + 1.0;
    let spread = 1.0 / (9.0 * mean);
    mean * (1.0 - spread + Z95_ONE_SIDED * spread.sqrt()).powi(3)
}

/// The normal distribution's 95th percentile.
const Z95_ONE_SIDED: f64 = 1.644_853_627;

/// Returns the critical values of Binomial(`n`, `beyond`): the largest count in the lower 5 % tail,
/// if any, and the smallest in the upper one.
fn critical_counts(n: usize, beyond: f64) -> (Option<usize>, usize) {
    let odds = (beyond / (1.0 - beyond)).ln();
    // Use logarithms, because P(0) underflows for a million samples.
    let mut log_probability = n as f64 * (-beyond).ln_1p();
    let (mut at_most, mut lower) = (0.0, None);
    for count in 0..n {
        at_most += log_probability.exp();
        if at_most <= 1.0 - LEVEL {
            lower = Some(count);
        }
        if at_most >= LEVEL {
            return (lower, count + 1);
        }
        log_probability += ((n - count) as f64 / (count + 1) as f64).ln() + odds;
    }
    (lower, n + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From tables of the binomial distribution.
    #[test]
    fn counts_are_those_of_the_binomial_distribution() {
        // P(0 of 298) = 0.0500, P(0 of 299) = 0.0495.
        assert_eq!([298, 299].map(|n| critical_counts(n, 0.01).0), [None, Some(0)]);
        // P(at most 4 of 20) = 0.0059, 5: 0.0207, 6: 0.0577; at most 13: 0.9423, 14: 0.9793.
        assert_eq!(critical_counts(20, 0.5), (Some(5), 15));
        assert_eq!(critical_counts(0, 0.5), (None, 1));
        // Near the normal distribution's 10,000 +- 1.645 x 99.5.
        let (lower, upper) = critical_counts(1_000_000, 0.01);
        assert!(
            lower.unwrap().abs_diff(9_836) < 3 && upper.abs_diff(10_165) < 3,
            "{lower:?} {upper}"
        );
    }

    /// From tables of the Poisson distribution.
    #[test]
    fn poisson_bounds_match_the_tables() {
        for (observed, most) in [(0.0, 2.996), (1.0, 4.744), (10.0, 16.96)] {
            let found = poisson_upper_bound(observed);
            assert!((found / most - 1.0).abs() < 0.02, "{observed}: {found}");
        }
    }

    #[test]
    fn an_upper_bound_of_p99_takes_299_samples() {
        assert!((times_until_bounded(Percentile::P99, 299) - 1.0).abs() < 0.01);
        assert!((times_until_bounded(Percentile::P99, 100) - 3.0).abs() < 0.02);
    }
}
