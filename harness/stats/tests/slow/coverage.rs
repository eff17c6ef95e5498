//! Tests that 95 % intervals contain the true value about 95 % of the time, on series with known
//! distributions.
//!
//! The tolerance is 3 points: 400 simulated runs give a margin of 2.2 points, and a block bootstrap
//! of a finite run is off by one or two. All seeds are fixed.

use kab_stats::{Blocks, Series, Statistic};
use kab_test_needs::needs;

use crate::support::*;

const RUNS: u64 = 400;
const TOLERANCE: std::ops::RangeInclusive<f64> = 0.92..=0.98;

struct Coverage {
    /// Share of the intervals that contain the true value.
    share: f64,
    /// Share of the runs that have an interval.
    available: f64,
}

fn coverage(
    make: impl Fn(u64) -> Vec<i64>,
    truth: f64,
    statistic: Statistic,
    blocks: Blocks,
) -> Coverage {
    let (mut covered, mut available) = (0u64, 0u64);
    for run in 0..RUNS {
        let samples = make(1_000 + run);
        let estimate = Series::new(&samples).estimate_by(statistic, blocks, run).unwrap();
        if let Ok(interval) = estimate.interval {
            available += 1;
            covered += u64::from(interval.contains(truth * UNIT));
        }
    }
    Coverage { share: covered as f64 / available as f64, available: available as f64 / RUNS as f64 }
}

/// Asserts the coverage of the mean and the percentiles. Only long series can have p99.9.
fn assert_coverage(known: &Distribution, with_p999: bool) {
    let statistics =
        [(P50, known.p50), (P90, known.p90), (P99, known.p99), (Statistic::Mean, known.mean)];
    for (statistic, truth) in statistics.into_iter().chain(with_p999.then_some((P999, known.p999)))
    {
        let found = coverage(known.make, truth, statistic, Blocks::Chosen);
        let of =
            format!("{}, {statistic:?}: {:.3} of {:.3}", known.name, found.share, found.available);
        assert!(TOLERANCE.contains(&found.share) && found.available > 0.95, "{of}");
    }
}

#[test]
fn independent_exponential() {
    assert_coverage(&exponential(), false);
}

#[needs(nightly)]
#[test]
fn independent_lognormal() {
    assert_coverage(&lognormal(), false);
}

#[needs(nightly)]
#[test]
fn autocorrelated_lognormal() {
    assert_coverage(&autocorrelated(), true);
}

#[needs(nightly)]
#[test]
fn bursts_of_stalls() {
    assert_coverage(&stalls(), true);
}

/// A run as short as the quickstart's: eight samples lie beyond its p99.
#[test]
fn a_short_run_covers_its_p99() {
    let known = autocorrelated();
    for rho in [0.0, 0.3] {
        let make = |seed| autocorrelated_of(seed, 800, rho);
        let found = coverage(make, known.p99, P99, Blocks::Chosen);
        assert!((0.92..=1.0).contains(&found.share), "{rho}: {:.3}", found.share);
    }
}

/// The ordinary bootstrap assumes independent samples, and covers the median in less than 70 % of
/// the runs.
#[needs(nightly)]
#[test]
fn the_ordinary_bootstrap_fails_on_autocorrelated_samples() {
    let known = autocorrelated();
    let make = |seed| autocorrelated_of(seed, 2_000, 0.9);
    let naive = coverage(make, known.p50, P50, Blocks::Of(1));
    let blocks = coverage(make, known.p50, P50, Blocks::Chosen);
    assert!(naive.share < 0.70, "{:.3}", naive.share);
    assert!(blocks.share > 0.90, "{:.3} of {:.3}", blocks.share, blocks.available);
}
