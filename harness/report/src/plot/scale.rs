//! The axes of all charts as one coordinate type: plotters' linear and logarithmic scales, with units.

use std::ops::Range;

use kab_verdict::number::Unit;
use kab_verdict::value::{Value, grouped, without_zeros};
use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, ValueFormatter};
use plotters::coord::types::RangedCoordf64;
use plotters::prelude::{IntoLogRange, LogCoord, Ranged};

use crate::display::numbers::{amount, rough_time};

/// The range of values that an axis covers, and how it places and labels its ticks.
#[derive(Debug, Clone)]
pub(super) struct Axis(pub Range<f64>, pub Scale);

#[derive(Debug, Clone)]
pub(super) enum Scale {
    /// The divisor and the suffix of the tick labels.
    Linear(f64, &'static str),
    /// Linear, with ticks at whole numbers.
    Count,
    /// Linear, with exactly these ticks.
    Named(Vec<(f64, String)>),
    Log(Unit),
}

impl Axis {
    /// Returns an axis from 0 to `high`, or to 1 if `high` is not positive and finite.
    pub fn up_to(high: f64, scale: Scale) -> Self {
        Self(0.0..if high > 0.0 && high.is_finite() { high } else { 1.0 }, scale)
    }

    pub fn without_ticks(high: f64) -> Self {
        Self::up_to(high, Scale::Named(Vec::new()))
    }

    /// Returns a linear time axis from 0 to `seconds`.
    pub fn elapsed(seconds: f64) -> Self {
        Self::up_to(seconds, Scale::Linear(1.0, " s"))
    }

    /// Returns a logarithmic axis that covers `values` and at least two ticks. Clamps values below 1e-6.
    pub fn log(values: impl Iterator<Item = f64>, unit: Unit) -> Self {
        let values = values.filter(|value| value.is_finite()).map(|value| value.clamp(1e-6, 1e9));
        let ends = values.map(|value| (value, value)).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
        let (low, high) = ends.unwrap_or((1e-3, 1.0));
        if unit == Unit::Number && high > low * 5.0 {
            // Rates are often round numbers, so extending to the next tick would leave empty space.
            return Self(low / 1.2..high * 1.2, Scale::Log(unit));
        }
        let round = round_numbers(&(low..high));
        let from = round.iter().rfind(|at| **at < low * 0.98).unwrap_or(&low).max(1e-6);
        let to = round.iter().find(|at| **at > high * 1.02).unwrap_or(&high);
        // Rounding must not push the outer ticks off the axis.
        Self(from * 0.999..to * 1.001, Scale::Log(unit))
    }

    /// Returns the pixel of `value`, if the axis reaches over `pixels`.
    pub fn position(&self, value: f64, pixels: &Range<f64>) -> f64 {
        const PARTS: i32 = 1_000_000;
        let share = f64::from(self.map(&value, (0, PARTS)));
        pixels.start + share * (pixels.end - pixels.start) / f64::from(PARTS)
    }

    /// Returns up to `max` round values with their labels.
    pub fn ticks(&self, max: usize) -> Vec<(f64, String)> {
        self.key_points(max).into_iter().map(|at| (at, self.format_ext(&at))).collect()
    }

    /// Chooses a y axis for `values`, and appends its unit to `title` if needed.
    pub fn of_values(values: &[f64], unit: Unit, title: &str) -> (Self, String) {
        let finite = || values.iter().copied().filter(|value| value.is_finite());
        let max = finite().fold(0.0, f64::max);
        let (size, name) = match unit {
            Unit::Seconds => return (Self::log(finite(), unit), title.to_owned()),
            Unit::Number => (1, ""),
            Unit::Bytes if max >= 4e9 => (1 << 30, ", GiB"),
            Unit::Bytes if max >= 2e6 => (1 << 20, ", MiB"),
            Unit::Bytes => (1 << 10, ", KiB"),
        };
        let size = f64::from(size);
        let range = finite().fold(0.0, f64::min)..if max > 0.0 { max * 1.25 } else { size };
        (Self(range, Scale::Linear(size, "")), format!("{title}{name}"))
    }
}

/// Formats a value for a label, with two significant digits and without trailing zeros: `7.7 ms`, `1 s`, `32 MiB`.
pub(super) fn rough_value(value: f64, unit: Unit) -> String {
    let rounded: f64 = format!("{value:.1e}").parse().unwrap_or(value);
    let text = match unit {
        _ if value == 0.0 => return "0".to_owned(),
        Unit::Seconds => rough_time(value),
        #[allow(clippy::cast_possible_truncation, reason = "whole bytes, far below 2^53")]
        Unit::Bytes => Value::Bytes(value as i64).to_string(),
        Unit::Number if value.abs() >= 10.0 => amount(value.round()),
        Unit::Number => rounded.to_string(),
    };
    without_zeros(&text)
}

/// 1, 2 and 5 times each power of ten in and around `range`.
fn round_numbers(range: &Range<f64>) -> Vec<f64> {
    let wider = LogCoord::from((range.start / 20.0..range.end * 20.0).log_scale());
    // With room for 20 ticks, plotters would divide the decades into ten.
    wider.key_points(19_usize).into_iter().flat_map(|at| [at, at * 2.0, at * 5.0]).collect()
}

impl Ranged for Axis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn range(&self) -> Range<f64> {
        self.0.clone()
    }

    fn map(&self, value: &f64, limit: (i32, i32)) -> i32 {
        let value = value.max(self.0.start).min(self.0.end);
        match self.1 {
            Scale::Log(_) => LogCoord::from(self.range().log_scale()).map(&value, limit),
            _ => RangedCoordf64::from(self.range()).map(&value, limit),
        }
    }

    fn key_points<Hint: KeyPointHint>(&self, hint: Hint) -> Vec<f64> {
        let max = hint.bold_points();
        let linear = |unit: f64| {
            let scale = RangedCoordf64::from(self.0.start / unit..self.0.end / unit);
            scale.key_points(max).into_iter().map(move |at| at * unit)
        };
        match &self.1 {
            Scale::Linear(unit, _) => linear(*unit).collect(),
            Scale::Count => linear(1.0).filter(|at| at.fract() == 0.0).collect(),
            Scale::Named(ticks) => ticks.iter().map(|(at, _)| *at).collect(),
            Scale::Log(_) => {
                let decades = LogCoord::from(self.range().log_scale()).key_points(max);
                let mut round = round_numbers(&self.0);
                round.retain(|at| self.0.contains(at));
                match round.len().div_ceil(max) {
                    2.. if decades.len() > 2 => decades,
                    step => round.into_iter().step_by(step.max(1)).collect(),
                }
            }
        }
    }
}

impl ValueFormatter<f64> for Axis {
    fn format_ext(&self, at: &f64) -> String {
        let (unit, suffix) = match &self.1 {
            Scale::Named(ticks) => {
                return ticks.iter().filter(|tick| tick.0 == *at).map(|tick| &*tick.1).collect();
            }
            Scale::Linear(unit, suffix) => (*unit, *suffix),
            Scale::Log(Unit::Seconds) if *at < 0.9e-3 => (1e-6, " µs"),
            Scale::Log(Unit::Seconds) if *at < 0.9 => (1e-3, " ms"),
            Scale::Log(Unit::Seconds) => (1.0, " s"),
            Scale::Log(_) | Scale::Count => (1.0, ""),
        };
        let number = ((at / unit * 1e6).round() / 1e6 + 0.0).to_string();
        number.parse().map_or(number, grouped) + suffix
    }
}
