//! The confidence interval of a ratio between two runs, corrected for multiple comparisons.
//!
//! At the 5 % level, 5 of 100 comparisons are false alarms. So the caller passes a lower error
//! rate, and both 95 % intervals are widened to match. They are combined on a logarithmic scale by
//! the method of variance estimates recovery (Zou and Donner 2008), which preserves skew.

use crate::Z95;
use crate::estimate::Interval;

/// A number above 0 with its 95 % interval.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Measured {
    pub value: f64,
    pub interval: Interval,
}

/// Returns the interval of `b / a` at the confidence level `1 - error`. `None` unless both
/// intervals are positive and contain their values.
pub fn ratio(a: &Measured, b: &Measured, error: f64) -> Option<Interval> {
    let is_usable = |of: &Measured| of.interval.low > 0.0 && of.interval.contains(of.value);
    if !is_usable(a) || !is_usable(b) {
        return None;
    }
    let wider = normal_quantile(error / 2.0) / Z95;
    let above = |of: &Measured| (of.interval.high / of.value).ln();
    let below = |of: &Measured| (of.value / of.interval.low).ln();
    let middle = (b.value / a.value).ln();
    Some(Interval {
        low: (middle - wider * below(b).hypot(above(a))).exp(),
        high: (middle + wider * above(b).hypot(below(a))).exp(),
    })
}

/// Returns the value that a standard normal variable exceeds with probability `beyond`, at most
/// 0.5. Accurate to 0.0005 (Abramowitz and Stegun 26.2.23).
pub fn normal_quantile(beyond: f64) -> f64 {
    let t = (-2.0 * beyond.ln()).sqrt();
    let above = t.mul_add(t.mul_add(0.010_328, 0.802_853), 2.515_517);
    let below = t.mul_add(t.mul_add(t.mul_add(0.001_308, 0.189_269), 1.432_788), 1.0);
    t - above / below
}

#[cfg(test)]
mod tests {
    use super::*;

    fn measured(value: f64, low: f64, high: f64) -> Measured {
        Measured { value, interval: Interval { low, high } }
    }

    #[test]
    fn quantiles_are_those_of_the_table() {
        for (beyond, z) in [(0.025, 1.959_964), (0.001, 3.090_232), (0.000_05, 3.890_592)] {
            assert!((normal_quantile(beyond) - z).abs() < 0.000_5, "{}", normal_quantile(beyond));
        }
    }

    #[test]
    fn more_comparisons_widen_the_interval() {
        let (a, b) = (measured(10.0, 9.0, 11.0), measured(12.5, 11.5, 13.5));
        let [usual, strict] = [0.05, 0.000_1].map(|error| ratio(&a, &b, error).unwrap());
        assert!(usual.low > 1.0 && usual.contains(1.25), "{usual:?}");
        assert!(strict.low < 1.0 && strict.high > usual.high, "{strict:?}");
    }

    #[test]
    fn unusable_intervals_give_no_ratio() {
        let one = measured(1.0, 0.9, 1.1);
        assert_eq!(ratio(&measured(1.0, 0.0, 2.0), &one, 0.05), None);
        assert_eq!(ratio(&one, &measured(3.0, 1.0, 2.0), 0.05), None);
    }
}
