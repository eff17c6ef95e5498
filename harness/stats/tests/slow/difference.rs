//! Tests the false positive rate and the power of comparisons between two runs.
#![allow(clippy::cast_possible_truncation)]

use kab_stats::{Difference, Series, Statistic};
use kab_test_needs::needs;

use crate::support::*;

const PAIRS: u64 = 400;

/// Compares pairs of runs of 10,000 autocorrelated samples, where B is slower by `shift`.
fn differences(statistic: Statistic, shift: f64) -> Vec<Difference> {
    let run = |seed, shift: f64| -> Vec<i64> {
        let samples = autocorrelated_of(seed, 10_000, 0.9);
        samples.into_iter().map(|x| x + (shift * UNIT).round() as i64).collect()
    };
    let pair = |i: u64| {
        let (a, b) = (run(2 * i, 0.0), run(2 * i + 1, shift));
        let of = |samples: &[i64]| Series::new(samples).estimate(statistic, 7).unwrap();
        Difference::of(&of(&a), &of(&b))
    };
    (0..PAIRS).filter_map(pair).collect()
}

fn share(of: &[Difference], what: impl Fn(&Difference) -> bool) -> f64 {
    of.iter().filter(|d| what(d)).count() as f64 / of.len() as f64
}

/// Asserts a false positive rate of 5 ± 4 %, and a power of 80 ± 8 % at the reported minimum
/// detectable effect.
fn assert_error_rate_and_power(statistic: Statistic) {
    let same = differences(statistic, 0.0);
    assert!(same.len() as u64 > PAIRS * 95 / 100);
    let shown = share(&same, Difference::is_significant);
    let mut effects: Vec<f64> = same.iter().map(|d| d.detectable / UNIT).collect();
    effects.sort_by(f64::total_cmp);
    let effect = effects[effects.len() / 2];
    let shifted = differences(statistic, effect);
    let power = share(&shifted, Difference::is_significant);
    let covered = share(&shifted, |d| d.interval.contains(effect * UNIT));
    assert!((0.01..=0.09).contains(&shown), "{statistic:?}: {shown:.3} shown where nothing is");
    assert!((0.72..=0.88).contains(&power), "{statistic:?}: power {power:.3}");
    assert!((0.91..=0.99).contains(&covered), "{statistic:?}: coverage {covered:.3}");
}

#[test]
fn differences_of_medians() {
    assert_error_rate_and_power(P50);
}

#[needs(nightly)]
#[test]
fn differences_of_99th_percentiles() {
    assert_error_rate_and_power(P99);
}

#[needs(nightly)]
#[test]
fn differences_of_means() {
    assert_error_rate_and_power(Statistic::Mean);
}

#[test]
fn a_run_does_not_differ_from_itself_and_a_doubled_one_is_twice_as_slow() {
    let samples = autocorrelated_of(1, 10_000, 0.9);
    let doubled: Vec<i64> = samples.iter().map(|x| 2 * x).collect();
    let of = |samples: &[i64]| Series::new(samples).estimate(P99, 7).unwrap();
    let itself = Difference::of(&of(&samples), &of(&samples)).unwrap();
    assert_eq!((itself.difference, itself.ratio), (0.0, Some(1.0)));
    assert!(!itself.is_significant() && itself.interval.low < 0.0 && itself.interval.high > 0.0);
    let twice = Difference::of(&of(&samples), &of(&doubled)).unwrap();
    assert!(twice.is_significant() && twice.ratio == Some(2.0));
    assert!(
        twice.ratio_interval.unwrap().contains(2.0) && !twice.ratio_interval.unwrap().contains(1.0)
    );
}

#[test]
fn without_an_interval_nothing_is_compared() {
    let (few, many) = (vec![1; 10], autocorrelated_of(1, 2_000, 0.0));
    let of = |samples: &[i64]| Series::new(samples).estimate(P50, 7).unwrap();
    assert_eq!(Difference::of(&of(&few), &of(&many)), None);
    assert_eq!(Difference::of(&of(&many), &of(&few)), None);
}
