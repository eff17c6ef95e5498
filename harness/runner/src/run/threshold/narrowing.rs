//! Chooses the next value of a threshold search, with as few tests as possible.
//!
//! A measurement, such as the time of a LIST, usually grows like a power of the value. Two tests
//! therefore predict where it reaches its limit, and one test on each side of that point is often
//! enough. If the prediction is wrong, the search falls back to bisection.
//!
//! All searches choose from the same series, such as 1, 1.2, 1.5, 1.8, ... 10, so that runs with
//! similar thresholds report the same or adjacent values. The threshold is the highest value below
//! the first failure, so no value above a failure is tested.

/// The next value is this share of the predicted threshold, so that it should still pass.
const AIM: f64 = 0.9;

/// The largest factor between a tested value and the next.
const MAX_FACTOR: f64 = 8.0;

/// Bounds for the exponent with which the measurement grows.
const GROWTH: (f64, f64) = (1.0, 4.0);

const MAX_TESTS: usize = 14;

/// A search for the highest value that works.
#[derive(Debug, Clone)]
pub(super) struct Narrowing {
    from: u64,
    up_to: u64,
    precision: f64,
    tested: Vec<Tested>,
}

#[derive(Debug, Clone, Copy)]
struct Tested {
    value: u64,
    works: bool,
    /// What was measured, as a share of its limit.
    load: Option<f64>,
}

impl Narrowing {
    /// Starts at `from`, and goes up to `up_to`. `precision` is the relative gap between a passed
    /// and a failed value that ends the search: 0.25 means 25 %.
    pub(super) const fn new(from: u64, up_to: u64, precision: f64) -> Self {
        Self { from, up_to, precision, tested: Vec::new() }
    }

    /// Adds the result of a test. `load` is the measurement as a share of its limit, if known.
    pub(super) fn record(&mut self, value: u64, works: bool, load: Option<f64>) {
        self.tested.push(Tested { value, works, load });
    }

    /// The highest value that works.
    pub(super) fn passed(&self) -> Option<u64> {
        self.tested.iter().filter(|tested| tested.works).map(|tested| tested.value).max()
    }

    /// The lowest value that does not.
    pub(super) fn failed(&self) -> Option<u64> {
        self.tested.iter().filter(|tested| !tested.works).map(|tested| tested.value).min()
    }

    /// The next value; `None` if the threshold is known.
    // Values are far below 2^53, and never negative.
    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, clippy::cast_precision_loss)]
    pub(super) fn next(&self) -> Option<u64> {
        let (passed, failed) = (self.passed(), self.failed());
        if self.tested.is_empty() {
            return Some(self.from);
        }
        let low = passed.map_or(1.0, |passed| passed as f64);
        let high = failed.map_or(self.up_to as f64, |failed| failed as f64);
        let near = 1.0 + self.precision;
        let is_known = match (passed, failed) {
            (Some(passed), None) => passed >= self.up_to,
            (None, Some(failed)) => failed <= 1,
            _ => high <= (low * near).max(low + 1.0),
        };
        if is_known || self.tested.len() >= MAX_TESTS {
            return None;
        }
        let aim = self.predicted().map(|at| at * AIM);
        let next = match (passed, failed) {
            // Just above the highest that works, if the threshold is expected there.
            (Some(_), None) => aim.unwrap_or(low * 2.0).clamp(low * near, low * MAX_FACTOR),
            (None, _) => aim.unwrap_or(high / 2.0).clamp(high / MAX_FACTOR, high / near),
            (Some(_), Some(_)) if high <= low * near * near => (low * high).sqrt(),
            // A failure far below the prediction has another cause, such as a full disk.
            (Some(_), Some(_)) => match aim.filter(|aim| *aim < high) {
                Some(aim) => aim.clamp(low * near, high / near),
                None => (low * high).sqrt(),
            },
        };
        let next = self.in_series(next, low, high) as u64;
        let (least, most) = (passed.map_or(1, |n| n + 1), failed.map_or(self.up_to, |n| n - 1));
        Some(next.clamp(least, most))
    }

    /// Returns the member of the series nearest to `value`. If none lies between `low` and `high`,
    /// returns `value` rounded.
    fn in_series(&self, value: f64, low: f64, high: f64) -> f64 {
        // One more than needed: rounding moves the values apart.
        let steps = (10f64.ln() / self.precision.ln_1p()).ceil() + 1.0;
        let digits = if self.precision < 0.2 { 3.0 } else { 2.0 };
        let at = |place: f64| {
            let unit = 10f64.powf(place.div_euclid(steps) + 1.0 - digits);
            ((10f64.powf(place / steps) / unit).round() * unit).round()
        };
        let nearest = (value.log10() * steps).round();
        let near = [nearest, nearest - 1.0, nearest + 1.0].into_iter().map(at);
        let mut between = near.filter(|found| low < *found && *found < high);
        between.next().unwrap_or_else(|| rounded(value, low, high))
    }

    /// Where the measurement is expected to reach its limit.
    fn predicted(&self) -> Option<f64> {
        let known = self.tested.iter().filter_map(|tested| {
            let load = tested.load.filter(|load| *load > 0.0 && load.is_finite())?;
            Some(((tested.value as f64).ln(), load.ln()))
        });
        let mut known: Vec<_> = known.collect();
        known.sort_by(|one, other| one.1.abs().total_cmp(&other.1.abs()));
        let (value, load) = *known.first()?;
        let other = known.iter().find(|(other, _)| (other - value).abs() > 0.01);
        let growth = other.map_or(1.0, |(v, l)| (l - load) / (v - value));
        let growth = growth.clamp(GROWTH.0, GROWTH.1);
        Some((value - load / growth).exp())
    }
}

/// Rounds `value` to the fewest digits, at least two, that keep it between `low` and `high`.
fn rounded(value: f64, low: f64, high: f64) -> f64 {
    let with = |digits: f64| {
        let unit = 10f64.powf((value.log10().floor() + 1.0 - digits).max(0.0));
        (value / unit).floor() * unit
    };
    let digits = [2.0, 3.0, 4.0].into_iter();
    digits.map(with).find(|rounded| low < *rounded && *rounded < high).unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a search whose true threshold is `at`. Returns its state and the number of tests.
    fn search(
        from: u64,
        up_to: u64,
        load: impl Fn(f64) -> Option<f64>,
        at: u64,
    ) -> (Narrowing, usize) {
        let mut narrowing = Narrowing::new(from, up_to, 0.25);
        let mut tested = 0;
        while let Some(value) = narrowing.next() {
            assert!((1..=up_to).contains(&value));
            narrowing.record(value, value <= at, load(value as f64));
            tested += 1;
            assert!(tested <= MAX_TESTS);
        }
        (narrowing, tested)
    }

    #[test]
    fn the_threshold_is_between_two_near_values() {
        for at in [3, 40, 999, 1_000, 7_777, 123_456, 900_000] {
            for power in [0.5, 1.0, 2.0] {
                let load = |value: f64| Some((value / (at as f64 + 0.5)).powf(power));
                for (narrowing, most) in [
                    search(1_000, 1_000_000, load, at),
                    // It works without a prediction, too.
                    search(1_000, 1_000_000, |_| None, at),
                ] {
                    let (passed, failed) =
                        (narrowing.passed().unwrap(), narrowing.failed().unwrap());
                    assert!(passed <= at && at < failed, "{passed} {at} {failed}");
                    assert!(failed <= (passed * 5 / 4).max(passed + 1), "{passed} {failed}");
                    assert!(most <= MAX_TESTS);
                }
            }
        }
    }

    #[test]
    fn a_prediction_saves_tests() {
        let linear = |value: f64| Some(value / 40_000.0);
        let (_, with) = search(5_000, 1_000_000, linear, 40_000);
        let (_, without) = search(5_000, 1_000_000, |_| None, 40_000);
        assert!(with <= 4 && with < without, "{with} {without}");
    }

    #[test]
    fn a_failure_that_the_measurement_does_not_foresee_costs_few_tests() {
        let (narrowing, tested) = search(20_000, 1_000_000, |_| Some(0.2), 170_000);
        assert!(narrowing.passed() <= Some(170_000) && tested <= 8, "{tested}");
    }

    #[test]
    fn no_value_above_a_failure_is_tested() {
        let mut narrowing = Narrowing::new(46_000, 1_000_000, 0.25);
        narrowing.record(46_000, true, Some(0.2));
        assert!(narrowing.next() > Some(56_000));
        // It fails much earlier than the first value predicts.
        narrowing.record(56_000, false, Some(1.1));
        assert_eq!((narrowing.next(), narrowing.passed()), (None, Some(46_000)));
    }

    #[test]
    fn limits_that_differ_a_little_are_the_same_value_or_the_next() {
        let at = |limit: u64| {
            let load = |value: f64| Some(value / limit as f64);
            search(5_000, 1_000_000, load, limit).0.passed().unwrap()
        };
        assert_eq!([43_000, 45_000, 47_000, 55_000].map(at), [38_000, 38_000, 46_000, 46_000]);
        assert_eq!(
            [100_000, 119_000, 120_000, 150_000].map(at),
            [100_000, 100_000, 120_000, 150_000]
        );
    }

    #[test]
    fn a_search_ends_at_its_bounds() {
        let (all, _) = search(1_000, 50_000, |_| Some(0.01), u64::MAX);
        assert_eq!((all.passed(), all.failed()), (Some(50_000), None));
        let (none, _) = search(1_000, 50_000, |_| None, 0);
        assert_eq!((none.passed(), none.failed()), (None, Some(1)));
    }
}
