//! The fields of latency measurements: percentiles, with or without confidence intervals.

use super::Kind::{self, Duration, Group, Int, Samples};

/// Name and type of a measurement.
pub(super) type Field = (&'static str, Kind);

/// Concatenates two arrays at compile time. `ALL` must be `N + M`.
pub(super) const fn concat<const N: usize, const M: usize, const ALL: usize>(
    first: [Field; N],
    second: [Field; M],
) -> [Field; ALL] {
    assert!(N + M == ALL, "as many names as there are");
    let mut all = [("", Int); ALL];
    let mut at = 0;
    while at < ALL {
        all[at] = if at < N { first[at] } else { second[at - N] };
        at += 1;
    }
    all
}

/// A 95 % interval.
const INTERVAL: Kind = Group(&[("low", Duration), ("high", Duration)]);

/// 95 % confidence intervals. An interval is absent if there are too few independent samples.
const INTERVALS: Kind = Group(&[
    ("p50", INTERVAL),
    ("p90", INTERVAL),
    ("p99", INTERVAL),
    ("p999", INTERVAL),
    ("mean", INTERVAL),
]);

/// One-sided 95 % bounds: for a claim that asks only on which side of a limit the
/// percentile is. They need fewer samples than an interval does.
const BOUND: Kind = Group(&[("low", Duration), ("high", Duration), ("effectiveSamples", Int)]);

const BOUNDS: Kind = Group(&[("p90", BOUND), ("p99", BOUND), ("p999", BOUND)]);

const STATISTICS: [Field; 7] = [
    ("count", Samples),
    ("p50", Duration),
    ("p90", Duration),
    ("p99", Duration),
    ("p999", Duration),
    ("max", Duration),
    ("mean", Duration),
];

const WITH_INTERVALS: [Field; 10] =
    concat(STATISTICS, [("effectiveSamples", Int), ("interval", INTERVALS), ("bound", BOUNDS)]);

const WITH_INTERVALS_AND_OK: [Field; 11] = concat(WITH_INTERVALS, [("ok", SAMPLED)]);

/// A distribution of durations.
pub(super) const LATENCIES: Kind = Group(&STATISTICS);

/// A distribution with confidence intervals.
pub(super) const SAMPLED: Kind = Group(&WITH_INTERVALS);

/// A distribution over all completed operations, with `ok` for the acknowledged ones.
pub(super) const LATENCIES_AND_OK: Kind = Group(&WITH_INTERVALS_AND_OK);
