//! Estimates how much longer a run must be to decide a claim about a confidence interval. The
//! reason of an inconclusive verdict includes this advice.

use kab_stats::bound::times_until_bounded;
use kab_stats::estimate::times_until_interval;

use crate::measure::query::expression::{Expression, Truth};
use crate::measure::query::interval_end::{IntervalEnd, IntervalKind};
use crate::measure::query::path::Paths;
use crate::values::interval::BOUNDED;
use crate::values::value::Value;

impl IntervalEnd<'_> {
    /// Returns the factor by which the run must be longer for this end to have a value.
    pub fn times_until_available(&self, paths: &Paths) -> Option<String> {
        let count = |path: &str| match paths.get(&format!("{}.{path}", self.group)) {
            Some(Value::Count(count)) => usize::try_from(count).ok(),
            _ => None,
        };
        let n = count("count")?;
        let percentile = BOUNDED.iter().find(|(name, _)| *name == self.statistic);
        let known = count(&format!("bound.{}.effectiveSamples", self.statistic));
        let effective = known.unwrap_or(n) as f64;
        let times = percentile.map_or(0.0, |(_, percentile)| match self.kind {
            IntervalKind::Interval => times_until_interval(*percentile, effective),
            IntervalKind::Bound => times_until_bounded(*percentile, n),
        });
        // Without an effective sample size, the run is far too short: at least double it.
        Some(format_factor(times.max(if known.is_some() { 1.1 } else { 2.0 })))
    }
}

/// The run lengths to try, as multiples of this run.
const FACTORS: [f64; 5] = [1.5, 2.0, 3.0, 5.0, 10.0];

/// Returns the smallest of [`FACTORS`] with which `confirmed` or `refuted` would be true, if any.
/// Assumes that percentiles stay the same, and that intervals shrink with the square root of the
/// run length.
pub(crate) fn times_until_decided(
    confirmed: &Expression,
    refuted: &Expression,
    paths: &Paths,
) -> Option<String> {
    let decides = |times: &f64| {
        let paths = paths.as_if_longer(*times);
        [confirmed, refuted].iter().any(|one| one.evaluate(&paths) == Truth::True)
    };
    FACTORS.into_iter().find(decides).map(format_factor)
}

/// Formats a factor, rounded up: `1.5`, `2`, `12`.
fn format_factor(times: f64) -> String {
    let tenths = (times * 10.0).ceil();
    if tenths < 100.0 { format!("{}", tenths / 10.0) } else { format!("{}", times.ceil()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rounded_up() {
        assert_eq!([1.41, 2.0, 9.91, 100.0].map(format_factor), ["1.5", "2", "10", "100"]);
    }
}
