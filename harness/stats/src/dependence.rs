//! Estimates the correlation between consecutive samples, and chooses the block length of the
//! bootstrap.
//!
//! The measure is the *statistical inefficiency* s: by how much the variance
//! of a mean exceeds that of as many independent samples. It is taken from
//! batch means, s = B var(mean of B neighbours) / var(sample), with B doubled
//! until B^3 > 2 n s^2 (Lee et al., Phys. Rev. E 83, 066706, 2011, after
//! Flyvbjerg and Petersen 1989); the block is the cube root of 2 n s^2. That is
//! the n^(1/3) rule which also minimises the error of a block bootstrap's
//! variance (Hall, Horowitz and Jing 1995): shorter blocks cut dependence off,
//! longer ones leave too few.
//!
//! Batch means need one pass, however long the correlation lasts, and the batches are the blocks
//! that get resampled. Summing autocorrelations (Geyer 1992) would take a billion products for a
//! million samples that correlate over thousands.

use crate::series::{PrefixSums, Series, Statistic, to_index};

/// With 16 blocks, the variance is known to about a third. Fewer are not useful.
pub const MIN_BLOCKS: usize = 16;

/// More blocks only cost time, so longer series get longer blocks.
pub const MAX_BLOCKS: usize = 1_000;

/// The correlation of a series.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Dependence {
    /// Block length for the bootstrap, in samples.
    pub block: usize,
    /// The statistical inefficiency; 1 for independent samples.
    pub inefficiency: f64,
}

impl Dependence {
    /// Returns the effective size of `n` samples. It is capped at `n`, so that a lucky estimate
    /// adds no confidence.
    pub fn effective(&self, n: usize) -> f64 {
        n as f64 / self.inefficiency.max(1.0)
    }
}

impl Series<'_> {
    /// Returns the effective sample size of the mean. `None` if there are too few samples, or the
    /// correlation lasts too long.
    pub fn effective_samples(&self) -> Option<f64> {
        let prefix = PrefixSums::of(self, Statistic::Mean, 0);
        dependence(&prefix).map(|found| found.effective(self.len()))
    }
}

/// Estimates the dependence. Returns `None` if fewer than [`MIN_BLOCKS`] blocks would remain:
/// the series is too short, or its correlation looks like a trend.
pub(crate) fn dependence(prefix: &PrefixSums) -> Option<Dependence> {
    choose_block(prefix, from_blocks)
}

/// Like [`dependence`], but ignores a trend: it compares each block with its neighbour instead of
/// the overall mean.
pub(crate) fn detrended_dependence(prefix: &PrefixSums) -> Option<Dependence> {
    choose_block(prefix, from_adjacent_blocks)
}

/// Doubles the block length until it is long enough for the inefficiency that `estimator` returns.
fn choose_block(
    prefix: &PrefixSums,
    estimator: fn(&PrefixSums, usize) -> Dependence,
) -> Option<Dependence> {
    let n = prefix.len();
    let mut block = 1;
    // Half as many blocks are enough to see whether shorter ones would do.
    while n / block >= MIN_BLOCKS / 2 {
        let found = estimator(prefix, block);
        let enough = (2.0 * n as f64 * found.inefficiency.powi(2)).cbrt();
        if block as f64 > enough {
            let length = to_index(enough.ceil()).max(n.div_ceil(MAX_BLOCKS)).max(1);
            let inefficiency = estimator(prefix, length).inefficiency.max(found.inefficiency);
            let choose_block = Dependence { block: length, inefficiency };
            return (n / length >= MIN_BLOCKS).then_some(choose_block);
        }
        block *= 2;
    }
    None
}

/// Estimates the inefficiency from the variance of block sums.
pub(crate) fn from_blocks(prefix: &PrefixSums, block: usize) -> Dependence {
    let count = prefix.len() / block;
    let squares: f64 = (0..count).map(|i| prefix.block(i * block, block).powi(2)).sum();
    // The influences' mean is 0 by construction, at the price of one degree of freedom.
    against_independent(prefix, block, squares / (count.max(2) - 1) as f64)
}

/// Estimates the inefficiency from differences of adjacent block sums, whose mean square is twice
/// the variance.
fn from_adjacent_blocks(prefix: &PrefixSums, block: usize) -> Dependence {
    let pairs = (prefix.len() / block).saturating_sub(1);
    let sum = |i: usize| prefix.block(i * block, block);
    let squares: f64 = (0..pairs).map(|i| (sum(i + 1) - sum(i)).powi(2)).sum();
    against_independent(prefix, block, squares / (2 * pairs.max(1)) as f64)
}

/// Divides the variance of a block's sum by that for independent samples.
fn against_independent(prefix: &PrefixSums, block: usize, sum_variance: f64) -> Dependence {
    let independent = prefix.variance * block as f64;
    let inefficiency = if independent > 0.0 { sum_variance / independent } else { 1.0 };
    Dependence { block, inefficiency }
}
