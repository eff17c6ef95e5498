//! Estimates a mean or percentile with its 95 % confidence interval. The crate documentation
//! describes the method.

use crate::bootstrap::{deviations, quantile};
use crate::dependence::{MIN_BLOCKS, dependence, from_blocks};
use crate::series::{Percentile, PrefixSums, Series, Statistic, to_index};
use crate::{LEVEL, Z95};

/// A confidence interval.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Interval {
    pub low: f64,
    pub high: f64,
}

impl Interval {
    /// Whether `value` is inside, ends included.
    pub fn contains(&self, value: f64) -> bool {
        self.low <= value && value <= self.high
    }
}

/// Why there is no interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NoInterval {
    #[error("fewer than {MIN_BLOCKS} samples")]
    TooFew,
    /// The correlation lasts too long: see [`crate::dependence`].
    #[error("neighbours depend on each other over too long a time")]
    TooDependent,
    /// The percentile may lie beyond the largest or the smallest sample. For
    /// independent samples that is so below about 370 for p99, 3,700 for p99.9.
    #[error("too few independent samples lie beyond it")]
    Unbounded,
}

/// The block length of the bootstrap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Blocks {
    /// Chosen from the samples by [`crate::dependence`].
    Chosen,
    /// A fixed length. 1 gives the ordinary bootstrap, which is wrong for correlated samples.
    Of(usize),
}

/// A statistic of one run.
#[derive(Debug, Clone, PartialEq)]
pub struct Estimate {
    /// The mean or percentile of the samples, in their unit.
    pub value: f64,
    /// Its 95 % interval, or why there is none.
    pub interval: Result<Interval, NoInterval>,
    /// Effective sample size, if it can be estimated.
    pub effective: Option<f64>,
    /// Block length in samples, if one could be chosen.
    pub block: Option<usize>,
    /// The bootstrap distribution; empty without an interval.
    pub(crate) draws: Vec<f64>,
}

impl Series<'_> {
    /// Estimates `statistic`, or returns `None` without samples. The result is deterministic for a
    /// given `seed`.
    pub fn estimate(&self, statistic: Statistic, seed: u64) -> Option<Estimate> {
        self.estimate_by(statistic, Blocks::Chosen, seed)
    }

    /// Like [`Self::estimate`], with a choice of block length.
    pub fn estimate_by(&self, statistic: Statistic, blocks: Blocks, seed: u64) -> Option<Estimate> {
        if self.is_empty() {
            return None;
        }
        let value = match statistic {
            Statistic::Mean => self.mean(),
            Statistic::Percentile(p) => self.at_rank(p.rank(self.len())) as f64,
        };
        let without_interval = |why| Estimate {
            value,
            interval: Err(why),
            effective: None,
            block: None,
            draws: Vec::new(),
        };
        if self.len() < MIN_BLOCKS {
            return Some(without_interval(NoInterval::TooFew));
        }
        let prefix = PrefixSums::of(self, statistic, seed);
        let found = match blocks {
            Blocks::Chosen => dependence(&prefix),
            Blocks::Of(length) => {
                Some(from_blocks(&prefix, length.clamp(1, self.len() / MIN_BLOCKS)))
            }
        };
        let Some(found) = found else { return Some(without_interval(NoInterval::TooDependent)) };
        let mut estimate = Estimate {
            effective: Some(found.effective(self.len())),
            block: Some(found.block),
            ..without_interval(NoInterval::Unbounded)
        };
        let drawn = deviations(&prefix, found.block, seed);
        let ends = ends(&drawn);
        match statistic {
            Statistic::Mean => {
                estimate.draws = drawn.into_iter().map(|d| value + d).collect();
                estimate.interval = Ok(Interval { low: value + ends.low, high: value + ends.high });
            }
            Statistic::Percentile(percentile) => {
                self.set_percentile_interval(&mut estimate, percentile, ends, drawn);
            }
        }
        Some(estimate)
    }

    /// Converts deviations of the share below `percentile` to sample values, and stores them in
    /// `estimate`.
    fn set_percentile_interval(
        &self,
        estimate: &mut Estimate,
        percentile: Percentile,
        ends: Interval,
        drawn: Vec<f64>,
    ) {
        let n = self.len() as f64;
        let rank = percentile.rank(self.len()) as f64;
        // If N samples are at or below the true percentile, it lies between
        // those of rank N and N + 1. N may be anything from `ends`.
        let (first, last) = ((rank + n * ends.low).round(), (rank + n * ends.high).round());
        if first < 1.0 || last + 1.0 > n {
            return;
        }
        estimate.interval = Ok(Interval {
            low: self.at_rank(to_index(first)) as f64,
            high: self.at_rank(to_index(last) + 1) as f64,
        });
        estimate.draws = drawn.into_iter().map(|d| self.at_position(rank + n * d + 0.5)).collect();
    }
}

/// Returns the factor by which the `effective` sample size must grow for `percentile` to have an
/// interval. The upper end must not exceed the largest sample.
pub fn times_until_interval(percentile: Percentile, effective: f64) -> f64 {
    let beyond = percentile.beyond();
    Z95.powi(2) * (1.0 - beyond) / beyond / effective.max(1.0)
}

/// Returns the central interval that contains [`LEVEL`] of the draws.
pub(crate) fn ends(drawn: &[f64]) -> Interval {
    let mut sorted = drawn.to_vec();
    sorted.sort_unstable_by(f64::total_cmp);
    let outside = (1.0 - LEVEL) / 2.0;
    Interval { low: quantile(&sorted, outside), high: quantile(&sorted, 1.0 - outside) }
}

impl Interval {
    /// The standard error that a normal interval of this width has.
    pub(crate) fn error(&self) -> f64 {
        (self.high - self.low) / (2.0 * Z95)
    }
}
