//! Measured values with their units: conversion to CEL for claims, and formatting for readers.

use std::fmt;
use std::time::Duration;

pub(crate) use kab_evidence::counts::counted;
pub use kab_evidence::counts::grouped;
use kab_evidence::measure::Measure;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A duration in nanoseconds; negative if the clocks of two processes disagree.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(transparent)]
#[schemars(transform = Measure::Duration)]
pub struct Nanos(pub i64);

impl Nanos {
    pub fn seconds(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Converts from seconds, saturating on overflow.
    pub fn from_seconds(seconds: f64) -> Self {
        let length = Duration::try_from_secs_f64(seconds.abs()).unwrap_or(Duration::MAX);
        let nanos = i64::try_from(length.as_nanos()).unwrap_or(i64::MAX);
        Self(if seconds < 0.0 { -nanos } else { nanos })
    }
}

/// Shortens the text of an exact quantity, such as a limit: `1 s`, and not `1.00 s`.
pub fn without_zeros(text: &str) -> String {
    text.replace(".00 ", " ").replace(".0 ", " ")
}

impl fmt::Display for Nanos {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nanos = self.0 as f64;
        let size = nanos.abs();
        let (scaled, unit) = match size {
            0.0 => return f.write_str("0 s"),
            _ if size < 999.5 => (nanos, "ns"),
            _ if size < 999.5e3 => (nanos / 1e3, "µs"),
            _ if size < 999.5e6 => (nanos / 1e6, "ms"),
            _ if size < 599.5e9 => (nanos / 1e9, "s"),
            _ => (nanos / 60e9, "min"),
        };
        write!(f, "{} {unit}", significant(scaled))
    }
}

/// Formats `number` with at least three significant digits, never in scientific notation.
pub fn significant(number: f64) -> String {
    let size = number.abs();
    if let Ok(whole) = format!("{size:.0}").parse()
        && whole >= 1000
    {
        return format!("{}{}", if number < 0.0 { "-" } else { "" }, grouped(whole));
    }
    let decimals = match size {
        0.0 => 0,
        _ if size >= 99.95 => 0,
        _ if size >= 9.995 => 1,
        _ if size >= 0.9995 => 2,
        _ if size >= 0.09995 => 3,
        _ => 4,
    };
    format!("{number:.decimals$}")
}

/// Rounds a floating-point metric to a count.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
pub fn to_count(count: f64) -> u64 {
    // The cast saturates, and maps NaN to 0.
    count.round() as u64
}

/// Formats `share` as a percentage. Adds decimals so that only exactly 0 and 1 read as 0 % and 100
/// %.
pub fn percent(share: f64) -> String {
    let exact = share == 0.0 || share == 1.0;
    let min_decimals = if exact { 0 } else { 1 };
    for decimals in min_decimals..8 {
        let text = format!("{:.decimals$}", share * 100.0);
        let rounded: f64 = text.parse().unwrap_or(f64::NAN);
        if exact || (rounded != 0.0 && rounded != 100.0) {
            return format!("{text} %");
        }
    }
    format!("{:.8} %", share * 100.0)
}

/// Formats a size with a binary unit: `1.50 MiB`.
pub fn bytes(count: i64) -> String {
    let units = [("GiB", 1i64 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    let unit = units.iter().find(|(_, size)| count.abs() >= *size);
    unit.map_or_else(
        || format!("{count} B"),
        |(name, size)| format!("{} {name}", significant(count as f64 / *size as f64)),
    )
}

/// The unit of a number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Unit {
    /// A count, share or rate.
    #[default]
    Number,
    /// Bytes.
    Bytes,
    /// Seconds.
    Seconds,
}

/// A duration within a trace, in nanoseconds; `None` if a timestamp is missing.
pub(crate) type Nanoseconds = Option<i64>;

/// One measured value.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// A CEL `int`.
    Count(u64),
    /// A share, 0 to 1: a CEL `double`.
    Ratio(f64),
    /// A rate: a CEL `double`.
    PerSecond(f64),
    /// CPU cores: a CEL `double`.
    Cores(f64),
    /// A size, or a change of size: a CEL `int`.
    Bytes(i64),
    /// A CEL `duration`.
    Duration(Nanos),
    /// A CEL `bool`.
    Flag(bool),
    /// A number without a unit: a CEL `double`.
    Number(f64),
    /// A CEL `string`.
    Text(String),
}

impl Value {
    pub fn to_cel(self) -> cel::Value {
        match self {
            Self::Count(n) => cel::Value::Int(i64::try_from(n).unwrap_or(i64::MAX)),
            Self::Bytes(n) => cel::Value::Int(n),
            Self::Ratio(x) | Self::PerSecond(x) | Self::Cores(x) | Self::Number(x) => {
                cel::Value::Float(x)
            }
            Self::Duration(d) => cel::Value::Duration(chrono::Duration::nanoseconds(d.0)),
            Self::Flag(b) => cel::Value::Bool(b),
            Self::Text(text) => text.into(),
        }
    }

    /// Returns the numeric value, with durations in seconds. `None` for flags and text.
    pub fn number(&self) -> Option<f64> {
        match self {
            Self::Count(n) => Some(*n as f64),
            Self::Bytes(n) => Some(*n as f64),
            Self::Ratio(x) | Self::PerSecond(x) | Self::Cores(x) | Self::Number(x) => Some(*x),
            Self::Duration(length) => Some(length.seconds()),
            Self::Flag(_) | Self::Text(_) => None,
        }
    }

    /// Returns the unit of [`Self::number`].
    pub const fn unit(&self) -> Unit {
        match self {
            Self::Duration(_) => Unit::Seconds,
            Self::Bytes(_) => Unit::Bytes,
            _ => Unit::Number,
        }
    }

    /// Formats the value, and adds the exact byte count to sizes, because size limits are exact.
    pub fn exact(&self) -> String {
        match self {
            Self::Bytes(count @ 1024..) => {
                format!("{self} ({} B)", grouped(count.unsigned_abs()))
            }
            value => value.to_string(),
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Count(n) => f.write_str(&grouped(*n)),
            Self::Ratio(x) => f.write_str(&percent(*x)),
            Self::Cores(x) => write!(f, "{} CPU cores", significant(*x)),
            Self::PerSecond(x) if x.is_infinite() => f.write_str("none of the rates tried"),
            Self::PerSecond(x) => write!(f, "{}/s", significant(*x)),
            Self::Bytes(n) => f.write_str(&bytes(*n)),
            Self::Duration(d) => d.fmt(f),
            Self::Flag(b) => b.fmt(f),
            Self::Number(x) if x.fract() == 0.0 => x.fmt(f),
            Self::Number(x) => f.write_str(&significant(*x)),
            Self::Text(text) => write!(f, "{text:?}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exact_sizes_have_their_bytes() {
        assert_eq!(Value::Bytes(1_048_629).exact(), "1.00 MiB (1,048,629 B)");
        assert_eq!(Value::Bytes(1_000).exact(), "1000 B");
        assert_eq!(Value::Count(1_048_629).exact(), "1,048,629");
    }

    #[test]
    fn durations_have_three_digits_and_the_unit_people_use() {
        let text = |nanos| Nanos(nanos).to_string();
        assert_eq!(text(0), "0 s");
        assert_eq!(text(999), "999 ns");
        assert_eq!(text(1_234), "1.23 µs");
        assert_eq!(text(999_600), "1.00 ms");
        assert_eq!(text(12_345_678), "12.3 ms");
        assert_eq!(text(-12_345_678), "-12.3 ms");
        assert_eq!(text(90_000_000_000), "90.0 s");
        assert_eq!(text(1_200_000_000_000), "20.0 min");
    }

    #[test]
    fn counts_are_grouped() {
        assert_eq!(grouped(0), "0");
        assert_eq!(grouped(999), "999");
        assert_eq!(grouped(1_000), "1,000");
        assert_eq!(grouped(12_345_678), "12,345,678");
        assert_eq!(
            [999.4, 999.6, 3200.0, -1234.0].map(significant),
            ["999", "1,000", "3,200", "-1,234"]
        );
    }

    #[test]
    fn a_share_below_one_never_reads_as_all() {
        assert_eq!(percent(1.0), "100 %");
        assert_eq!(percent(0.0), "0 %");
        assert_eq!(percent(0.9975), "99.8 %");
        assert_eq!(percent(0.999_99), "99.999 %");
        assert_eq!(percent(0.000_01), "0.001 %");
    }

    #[test]
    fn sizes_have_the_unit_people_use() {
        assert_eq!(
            [0, 1023, -2048, 3 << 29].map(bytes),
            ["0 B", "1023 B", "-2.00 KiB", "1.50 GiB"]
        );
    }

    #[test]
    fn seconds_and_back() {
        assert_eq!(Nanos::from_seconds(0.25), Nanos(250_000_000));
        assert_eq!(Nanos::from_seconds(-1.5).seconds(), -1.5);
        assert_eq!(Nanos::from_seconds(1e300), Nanos(i64::MAX));
    }
}
