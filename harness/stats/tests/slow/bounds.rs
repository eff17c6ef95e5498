//! Tests that each one-sided bound is wrong about 5 % of the time, on series with known
//! distributions. That is the worst error rate of a claim such as "p99 is at most 1 s", reached
//! when the true p99 is close to 1 s.

use kab_stats::{Percentile, Series};
use kab_test_needs::needs;

use crate::support::*;

const RUNS: u64 = 400;

/// With 400 runs, a true rate of 5 % measures up to 7.2 %. The method adds a point or two: a run
/// with unusually few stalls underestimates both the tail and the correlation (8 % of the runs with
/// bursts).
const MAX_ERROR_RATE: f64 = 0.09;

/// Shares of the simulated runs.
#[derive(Debug, Default)]
struct Rates {
    /// An upper bound exists.
    available: f64,
    /// The true value lies above it.
    above: f64,
    /// The true value lies below the lower bound.
    below: f64,
}

fn rates(make: impl Fn(u64) -> Vec<i64>, truth: f64, percentile: Percentile) -> Rates {
    let mut rates = Rates::default();
    let each = 1.0 / RUNS as f64;
    for run in 0..RUNS {
        let samples = make(5_000 + run);
        let Some(bounds) = Series::new(&samples).bounds(percentile) else { continue };
        let share = |is: bool| if is { each } else { 0.0 };
        rates.available += share(bounds.high.is_some());
        rates.above += share(bounds.high.is_some_and(|high| (high as f64) < truth * UNIT));
        rates.below += share(bounds.low as f64 > truth * UNIT);
    }
    rates
}

fn assert_bounds(
    name: &str,
    make: impl Fn(u64) -> Vec<i64>,
    truth: f64,
    percentile: Percentile,
    available: f64,
) {
    let rates = rates(make, truth, percentile);
    assert!(rates.above <= MAX_ERROR_RATE && rates.below <= MAX_ERROR_RATE, "{name}: {rates:?}");
    assert!(rates.available >= available, "{name}: {rates:?}");
}

#[needs(nightly)]
#[test]
fn bounds_hold_for_long_series() {
    for known in [exponential(), lognormal(), autocorrelated(), stalls()] {
        assert_bounds(known.name, known.make, known.p90, Percentile::P90, 0.99);
        assert_bounds(known.name, known.make, known.p99, Percentile::P99, 0.99);
    }
    let known = autocorrelated();
    assert_bounds(known.name, known.make, known.p999, Percentile::P999, 0.9);
}

/// Series as short as the quickstart, with 16 samples above p99.
#[test]
fn bounds_hold_for_short_series() {
    let known = autocorrelated();
    for (rho, available) in [(0.0, 0.99), (0.5, 0.99), (0.9, 0.8)] {
        let make = |seed| autocorrelated_of(seed, 1_600, rho);
        assert_bounds(&format!("AR(1) {rho}"), make, known.p99, Percentile::P99, available);
    }
    // Tails so heavy that there is no variance.
    let make = |seed| heavy_tailed_of(seed, 1_600, 0.5);
    assert_bounds("heavy tails", make, heavy_tailed_at(0.01), Percentile::P99, 0.99);
}

/// A trend, as when a store fills up or its caches warm up, must not count as correlation.
#[test]
fn bounds_hold_with_a_trend() {
    type Trend = fn(f64) -> f64;
    let trends: [(&str, Trend); 2] =
        [("filling up", |t| 1.0 + 2.0 * t), ("warming up", |t| 1.0 + 3.0 * (-20.0 * t).exp())];
    for (name, trend) in trends {
        let make = |seed| trending(seed, 1_600, trend);
        // There is no formula for the true value, so take it from a very long series.
        let mut long = trending(1, 2_000_000, trend);
        long.sort_unstable();
        let truth = long[1_980_000] as f64 / UNIT;
        assert_bounds(name, make, truth, Percentile::P99, 0.95);
    }
}

/// A run may have fewer or shorter stalls than usual. Its bound may then be too low, but rarely by
/// more than a fifth.
#[test]
fn bounds_nearly_hold_with_a_few_stalls() {
    // In seconds: the mean length, and the mean time between two starts.
    for (length, every) in [(0.1, 10.0), (0.1, 3.0), (0.3, 10.0)] {
        let mut long = stalling(1, 2_000_000, length, every);
        long.sort_unstable();
        let truth = long[1_980_000] as f64 / UNIT;
        let rates =
            rates(|seed| stalling(seed, 3_200, length, every), 0.8 * truth, Percentile::P99);
        assert!(
            rates.above <= 0.05 && rates.available >= 0.99,
            "{length} s each {every} s: {rates:?}"
        );
    }
}

/// With a 100 ms stall every 5 s at 40 writes/s, 40 s must be enough to show that p99 is below 1 s.
#[test]
fn a_limit_far_above_all_samples_is_confirmed() {
    let decided = (0..RUNS).filter(|run| {
        let mut samples = autocorrelated_of(*run, 1_600, 0.0);
        for hiccup in samples.chunks_mut(200) {
            let at = usize::try_from(run % 190).unwrap();
            hiccup[at..at + 4].iter_mut().zip(1..).for_each(|(x, n)| *x += 100_000_000 / n);
        }
        let bounds = Series::new(&samples).bounds(Percentile::P99).unwrap();
        bounds.high.is_some_and(|high| high < 1_000_000_000)
    });
    let decided = decided.count();
    assert!(decided >= 399, "{decided} of {RUNS}");
}

#[test]
fn one_outlier_changes_nothing() {
    let mut samples = autocorrelated_of(3, 1_600, 0.0);
    let before = Series::new(&samples).bounds(Percentile::P99).unwrap();
    samples[800] *= 10_000;
    let after = Series::new(&samples).bounds(Percentile::P99).unwrap();
    assert!(after.effective > 0.8 * before.effective, "{before:?} {after:?}");
    assert!(after.high.unwrap() < samples[800]);
}

/// A single stall shows how long one takes, not how often one comes.
#[test]
fn one_long_stall_leaves_a_bound_above_it() {
    let mut samples = autocorrelated_of(3, 1_600, 0.0);
    samples[800..832].iter_mut().for_each(|x| *x += 1_000_000_000);
    let high = Series::new(&samples).bounds(Percentile::P99).unwrap().high.unwrap();
    assert!(high > 2_500_000_000, "{high}");
}

#[test]
fn fewer_than_299_independent_samples_have_no_upper_bound_of_p99() {
    let high = |n| {
        let bounds = Series::new(&vec![5; n]).bounds(Percentile::P99);
        bounds.and_then(|bounds| bounds.high)
    };
    assert_eq!((high(0), high(298), high(299)), (None, None, Some(5)));
}
