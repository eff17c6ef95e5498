//! Decides whether a time has changed, if one run or both have several rounds.
//!
//! The rounds of A and B must lie apart, and one of two tests must rule out chance. The first is the test for single runs,
//! so that rounds find what one run finds. The second uses the spread of the rounds, and needs no intervals.

use kab_stats::student::p_value;

use super::noise::{NumberKind, RUN_VARIATION, changed, error_rate};
use crate::measure::query::number::Number;

/// Of this many rounds of A and B together, one may be an outlier.
const ROUNDS_PER_OUTLIER: usize = 6;

/// The test of the spread needs this many rounds on each side.
const MIN_ROUNDS: usize = 3;
/// A few rounds of a high percentile can all have a stall, or all lack one.
const MIN_ROUNDS_OF_TAIL: usize = 5;

/// `comparisons` is the number of all comparisons, which share the rate of false alarms.
pub(super) fn have_changed(path: &str, a: &Number, b: &Number, comparisons: usize) -> bool {
    let exceeds_spread = || {
        let [a, b] = [a, b].map(|number| Vec::from_iter(values(number).into_iter().map(f64::ln)));
        p_value(&a, &b) < error_rate(comparisons)
    };
    lie_apart(a, b)
        && (medians_differ(a, b, comparisons) || are_enough(path, a, b) && exceeds_spread())
}

/// Applies the test for single runs to the medians.
pub(super) fn medians_differ(a: &Number, b: &Number, comparisons: usize) -> bool {
    changed(NumberKind::Sampled, &as_single_run(a), &as_single_run(b), comparisons)
}

/// Returns true if the rounds can show a change of the time at `path` without any interval.
pub(super) fn are_enough(path: &str, a: &Number, b: &Number) -> bool {
    let fewest = each_round(a).len().min(each_round(b).len());
    match path.rsplit('.').next() {
        Some("p50" | "p90" | "mean") => fewest >= MIN_ROUNDS,
        Some("p99" | "p999") => fewest >= MIN_ROUNDS_OF_TAIL,
        _ => false,
    }
}

pub(super) fn has_interval(number: &Number) -> bool {
    each_round(number).iter().any(|round| round.ends.is_some())
}

/// A single run is its only round.
fn each_round(number: &Number) -> Vec<&Number> {
    if number.rounds.is_empty() { vec![number] } else { number.rounds.iter().flatten().collect() }
}

/// Returns the value of each round, the lowest first.
fn values(number: &Number) -> Vec<f64> {
    let mut values: Vec<_> = each_round(number).iter().filter_map(|round| round.value).collect();
    values.sort_by(f64::total_cmp);
    values
}

/// Gives the median an interval with the median relative width of those that the rounds have.
fn as_single_run(number: &Number) -> Number {
    let moved_to_median = |round: &Number| {
        let (low, high) = round.ends?;
        let median = number.value?;
        Some((low / round.value? * median, high / round.value? * median))
    };
    let mut intervals: Vec<_> =
        each_round(number).into_iter().filter_map(moved_to_median).collect();
    intervals.sort_by(|a, b| (a.1 / a.0).total_cmp(&(b.1 / b.0)));
    let ends = intervals.get(intervals.len().saturating_sub(1) / 2).copied();
    Number { value: number.value, ends, ..Number::default() }
}

/// Returns true if each round of one run exceeds each round of the other by more than runs vary, apart from outliers.
fn lie_apart(a: &Number, b: &Number) -> bool {
    let [lower, higher] = if a.value < b.value { [a, b] } else { [b, a] }.map(values);
    let outliers = (lower.len() + higher.len()) / ROUNDS_PER_OUTLIER;
    (0..=outliers).any(|in_lower| {
        let top = lower.iter().rev().nth(in_lower);
        let bottom = higher.get(outliers - in_lower);
        top.zip(bottom).is_some_and(|(top, bottom)| *bottom > top * RUN_VARIATION)
    })
}

#[cfg(test)]
mod slow;
