//! Tests the false alarm rate and the power of suites with many comparisons.

use kab_stats::ratio::{Measured, ratio};
use kab_stats::{Percentile, Series, Statistic};
use kab_test_needs::needs;

use crate::support::autocorrelated_of;

/// Suites, and comparisons in each of them.
const SUITES: u64 = 200;
const COMPARED: u64 = 50;
/// The chance of any false alarm in a suite.
const ALARMS: f64 = 0.01;

fn measured(samples: &[i64], statistic: Statistic) -> Option<Measured> {
    let found = Series::new(samples).estimate(statistic, 7)?;
    Some(Measured { value: found.value, interval: found.interval.ok()? })
}

/// Counts the suites that report any difference when B takes `times` as long.
fn alarms(statistic: Statistic, times: f64) -> usize {
    let differs = |i: u64| {
        let b: Vec<i64> = autocorrelated_of(2 * i + 1, 600, 0.5);
        #[allow(clippy::cast_possible_truncation)]
        let b: Vec<i64> = b.into_iter().map(|x| (x as f64 * times) as i64).collect();
        let a = measured(&autocorrelated_of(2 * i, 600, 0.5), statistic);
        let found = a
            .zip(measured(&b, statistic))
            .and_then(|(a, b)| ratio(&a, &b, ALARMS / COMPARED as f64));
        found.is_some_and(|found| !found.contains(1.0))
    };
    (0..SUITES).filter(|suite| (0..COMPARED).any(|n| differs(suite * COMPARED + n))).count()
}

/// At the promised rate of 1 %, more than 6 alarms in 200 suites have a probability below 0.5 %.
#[needs(nightly)]
#[test]
fn equal_suites_hardly_ever_raise_an_alarm() {
    for statistic in [Statistic::Percentile(Percentile::P50), Statistic::Mean] {
        let alarms = alarms(statistic, 1.0);
        assert!(alarms <= 6, "{statistic:?}: {alarms} of {SUITES}");
    }
}

#[test]
fn doubled_latencies_always_raise_an_alarm() {
    assert_eq!(alarms(Statistic::Percentile(Percentile::P50), 2.0), 200);
}
