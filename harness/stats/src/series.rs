//! The input of all estimates: samples in time order and in sorted order, and prefix sums that give
//! the sum of any block in constant time.

use std::borrow::Cow;

use rand::rngs::ChaCha12Rng;
use rand::{Rng, SeedableRng};

/// A percentile as a fraction, so that ranks are computed without rounding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Percentile {
    part: usize,
    whole: usize,
}

impl Percentile {
    pub const P50: Self = Self { part: 1, whole: 2 };
    pub const P90: Self = Self { part: 9, whole: 10 };
    pub const P99: Self = Self { part: 99, whole: 100 };
    pub const P999: Self = Self { part: 999, whole: 1000 };

    /// Returns the share of samples above the percentile.
    pub(crate) fn beyond(self) -> f64 {
        (self.whole - self.part) as f64 / self.whole as f64
    }

    /// Its nearest rank among `n` samples, from 1.
    pub(crate) fn rank(self, n: usize) -> usize {
        (n * self.part).div_ceil(self.whole).max(1)
    }
}

/// The statistic to estimate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Statistic {
    Mean,
    /// A percentile, by nearest rank.
    Percentile(Percentile),
}

/// Samples of one run, in any one unit (kab's are nanoseconds).
#[derive(Debug, Clone)]
pub struct Series<'a> {
    ordered: &'a [i64],
    sorted: Cow<'a, [i64]>,
}

impl<'a> Series<'a> {
    /// Creates a series from samples that are ordered by scheduled start.
    pub fn new(ordered: &'a [i64]) -> Self {
        let mut sorted = ordered.to_vec();
        sorted.sort_unstable();
        Self { ordered, sorted: sorted.into() }
    }

    /// Like [`Self::new`], but avoids sorting. `sorted` must contain the same samples in ascending
    /// order.
    pub fn with_sorted(ordered: &'a [i64], sorted: &'a [i64]) -> Self {
        assert_eq!(ordered.len(), sorted.len());
        Self { ordered, sorted: sorted.into() }
    }

    pub fn len(&self) -> usize {
        self.ordered.len()
    }

    pub fn is_empty(&self) -> bool {
        self.ordered.is_empty()
    }

    /// Returns the sample with the 1-based `rank`, clamped to the series.
    pub(crate) fn at_rank(&self, rank: usize) -> i64 {
        let last = self.sorted.len().saturating_sub(1);
        self.sorted.get(rank.saturating_sub(1).min(last)).copied().unwrap_or(0)
    }

    /// The value at a position between ranks, by linear interpolation.
    pub(crate) fn at_position(&self, position: f64) -> f64 {
        let position = position.clamp(1.0, self.len() as f64);
        let below = to_index(position);
        let (low, high) = (self.at_rank(below) as f64, self.at_rank(below + 1) as f64);
        low + (high - low) * (position - below as f64)
    }

    /// The arithmetic mean; 0 without samples.
    pub(crate) fn mean(&self) -> f64 {
        let sum: i128 = self.ordered.iter().map(|x| i128::from(*x)).sum();
        sum as f64 / self.len().max(1) as f64
    }
}

/// Prefix sums of each sample's *influence* on a statistic. For the mean, that is the deviation
/// from it. For a percentile, it is 1 at or below it and 0 above, minus the mean of that.
/// Influences add up to 0.
#[derive(Debug)]
pub(crate) struct PrefixSums {
    sums: Vec<f64>,
    /// Mean square of an influence.
    pub variance: f64,
}

impl PrefixSums {
    /// Sums the influences on `statistic`. Ties at a percentile are split at random so that exactly
    /// its rank is below; otherwise they would hide the sampling error.
    pub fn of(series: &Series<'_>, statistic: Statistic, seed: u64) -> Self {
        match statistic {
            Statistic::Mean => {
                let mean = series.mean();
                Self::sum(series.ordered.iter().map(|x| *x as f64 - mean))
            }
            Statistic::Percentile(percentile) => {
                let rank = percentile.rank(series.len());
                let value = series.at_rank(rank);
                let below = series.sorted.partition_point(|x| *x < value);
                let mut ties = series.sorted.partition_point(|x| *x <= value) - below;
                let mut remaining = rank - below;
                let share = rank as f64 / series.len().max(1) as f64;
                let mut random = ChaCha12Rng::seed_from_u64(seed);
                // Selection sampling (Knuth, TAOCP 2, 3.4.2, algorithm S).
                let mut taken = || {
                    let take = random_index(&mut random, ties) < remaining;
                    ties -= 1;
                    remaining -= usize::from(take);
                    take
                };
                Self::sum(series.ordered.iter().map(|x| {
                    let at_or_below = *x < value || (*x == value && taken());
                    f64::from(u8::from(at_or_below)) - share
                }))
            }
        }
    }

    /// Sums the influences on the share of samples above `level`.
    pub fn above(series: &Series<'_>, level: i64) -> Self {
        let above = series.len() - series.sorted.partition_point(|x| *x <= level);
        let share = above as f64 / series.len().max(1) as f64;
        Self::sum(series.ordered.iter().map(|x| f64::from(u8::from(*x > level)) - share))
    }

    /// Sums the squared samples, which do not add up to 0.
    pub fn squares(series: &Series<'_>) -> Self {
        Self::sum(series.ordered.iter().map(|x| (*x as f64).powi(2)))
    }

    fn sum(influences: impl ExactSizeIterator<Item = f64>) -> Self {
        let n = influences.len();
        let mut sums = Vec::with_capacity(n + 1);
        let (mut sum, mut squares) = (0.0, 0.0);
        sums.push(0.0);
        for influence in influences {
            sum += influence;
            squares += influence * influence;
            sums.push(sum);
        }
        Self { sums, variance: squares / n.max(1) as f64 }
    }

    /// Returns the number of samples.
    pub fn len(&self) -> usize {
        self.sums.len() - 1
    }

    /// Returns the sum of `length` values from `start`, wrapping around at the end.
    pub fn block(&self, start: usize, length: usize) -> f64 {
        let n = self.len();
        let end = start + length;
        if end <= n {
            self.sums[end] - self.sums[start]
        } else {
            self.sums[n] - self.sums[start] + self.sums[end - n]
        }
    }
}

/// Draws an index below `bound`, uniform to within 2^-32.
pub(crate) fn random_index(random: &mut ChaCha12Rng, bound: usize) -> usize {
    let scaled = (u64::from(random.next_u32()) * bound as u64) >> 32;
    usize::try_from(scaled).unwrap_or(0)
}

/// Truncates a rank or position to an integer. Negative values become 0.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // Saturates at both ends.
pub(crate) fn to_index(position: f64) -> usize {
    position.max(0.0) as usize
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn positions_lie_between_ranks() {
        let series = Series::new(&[30, 10, 20]);
        assert_eq!(
            [0.2, 1.0, 1.5, 3.0, 9.0].map(|at| series.at_position(at)),
            [10.0, 10.0, 15.0, 30.0, 30.0]
        );
    }

    proptest! {
        #[test]
        fn influences_add_up_to_zero_despite_ties(
            samples in prop::collection::vec(0i64..5, 20..200), seed: u64
        ) {
            let series = Series::new(&samples);
            for statistic in [Statistic::Mean, Statistic::Percentile(Percentile::P90)] {
                let prefix = PrefixSums::of(&series, statistic, seed);
                prop_assert!(prefix.block(0, samples.len()).abs() < 1e-9);
                // So do a block that wraps around and its complement.
                let (start, length) = (samples.len() - 3, 7);
                let rest = prefix.block(4, samples.len() - length);
                prop_assert!((prefix.block(start, length) + rest).abs() < 1e-9);
            }
        }
    }
}
