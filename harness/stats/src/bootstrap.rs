//! The circular moving-block bootstrap. It resamples blocks of consecutive samples, which preserves
//! their correlation.

use rand::SeedableRng;
use rand::rngs::ChaCha12Rng;

use crate::Z95;
use crate::series::{PrefixSums, random_index};

/// Number of resamples. Two times out of three, the estimated 2.5 % quantile is then between the
/// true 2.2 % and 2.8 % quantiles.
pub const DRAWS: usize = 2_000;

/// Blocks start at multiples of an eighth of their length. They still overlap, and their sums fit
/// in the CPU cache.
const STARTS_PER_BLOCK: usize = 8;

/// Returns the deviation of the mean in each of [`DRAWS`] resamples. Each draws, with replacement,
/// as many blocks of `block` samples as fit in the series.
///
/// They are widened for a small number K of blocks by sqrt(K / (K - 1)) and by
/// Student's t over the normal quantile with K - 1 degrees of freedom.
pub(crate) fn deviations(prefix: &PrefixSums, block: usize, seed: u64) -> Vec<f64> {
    let n = prefix.len();
    let count = n / block;
    let step = (block / STARTS_PER_BLOCK).max(1);
    let sums: Vec<f64> = (0..n).step_by(step).map(|start| prefix.block(start, block)).collect();
    let drawn = (count * block) as f64;
    // Correct for a resample being slightly shorter than the series.
    let scale = (drawn / n as f64).sqrt() * small_sample_factor(count) / drawn;
    let mut random = ChaCha12Rng::seed_from_u64(seed);
    let mut draw = || {
        let total: f64 = (0..count).map(|_| sums[random_index(&mut random, sums.len())]).sum();
        total * scale
    };
    (0..DRAWS).map(|_| draw()).collect()
}

/// Returns the factor by which only `count` blocks underestimate the spread.
fn small_sample_factor(count: usize) -> f64 {
    let degrees = count.saturating_sub(1).max(1) as f64;
    // Student's quantile from the normal one: Abramowitz and Stegun 26.7.5.
    let z = Z95;
    let student = z
        + (z.powi(3) + z) / (4.0 * degrees)
        + (5.0 * z.powi(5) + 16.0 * z.powi(3) + 3.0 * z) / (96.0 * degrees.powi(2));
    (count as f64 / degrees).sqrt() * student / z
}

/// Returns the quantile `share` of `sorted`, rounded away from the median.
pub(crate) fn quantile(sorted: &[f64], share: f64) -> f64 {
    let last = sorted.len().saturating_sub(1);
    let at = share * last as f64;
    let index = crate::series::to_index(if share < 0.5 { at.floor() } else { at.ceil() });
    sorted.get(index.min(last)).copied().unwrap_or(f64::NAN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_blocks_are_widened_as_students_t_says() {
        // t(0.975, 15) = 2.131; 16 blocks.
        let expected = 2.131_45 / Z95 * (16.0f64 / 15.0).sqrt();
        assert!((small_sample_factor(16) - expected).abs() < 1e-3, "{}", small_sample_factor(16));
        assert!(small_sample_factor(1_000) < 1.002);
    }

    #[test]
    fn quantiles_round_outwards() {
        let values = [0.0, 1.0, 2.0, 3.0, 4.0];
        assert_eq!([0.1, 0.25, 0.9].map(|share| quantile(&values, share)), [0.0, 1.0, 4.0]);
    }
}
