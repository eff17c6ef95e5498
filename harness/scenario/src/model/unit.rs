//! Rates, durations and sizes with units, such as `40/s`, `250ms` and `64MiB`.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

/// The error when parsing a quantity fails.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not {expected}")]
pub struct BadQuantity {
    text: String,
    expected: &'static str,
}

/// Implements serde and `JsonSchema` for a quantity through its `FromStr` and `Display`.
macro_rules! impl_quantity {
    ($type:ident, $pattern:literal, $format:literal, $expected:literal) => {
        impl $type {
            const EXPECTED: &'static str = $expected;

            /// The schema format that validates with `FromStr`. It also catches what a pattern
            /// cannot: zero and overflow.
            pub(crate) const FORMAT: &'static str = $format;

            fn bad(text: &str) -> BadQuantity {
                BadQuantity { text: text.to_owned(), expected: Self::EXPECTED }
            }
        }

        impl Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
                s.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
                Cow::<'de, str>::deserialize(d)?.parse().map_err(serde::de::Error::custom)
            }
        }

        impl JsonSchema for $type {
            fn schema_name() -> Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!({
                    "type": "string",
                    "format": $format,
                    "pattern": $pattern,
                    "description": $expected
                })
            }
        }
    };
}

/// A positive rate of operations: `40/s`, `0.5/s`, `600/m`.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
pub struct Rate(f64);

impl_quantity!(
    Rate,
    r"^[0-9]+(\.[0-9]+)?/(s|sec|second|m|min|minute|h|hr|hour)$",
    "kab-rate",
    "a rate such as 40/s, 0.5/s or 600/m"
);

impl Rate {
    /// Returns `None` unless `per_second` is finite and positive.
    pub fn of(per_second: f64) -> Option<Self> {
        (per_second.is_finite() && per_second > 0.0).then_some(Self(per_second))
    }

    /// Always finite and positive.
    pub const fn per_second(self) -> f64 {
        self.0
    }
}

impl FromStr for Rate {
    type Err = BadQuantity;

    fn from_str(s: &str) -> Result<Self, Self::Err> {
        per_second(s).and_then(Self::of).ok_or_else(|| Self::bad(s))
    }
}

fn per_second(rate: &str) -> Option<f64> {
    let (number, period) = rate.split_once('/')?;
    let seconds = match period {
        "s" | "sec" | "second" => 1.0,
        "m" | "min" | "minute" => 60.0,
        "h" | "hr" | "hour" => 3600.0,
        _ => return None,
    };
    Some(decimal(number)? / seconds).filter(|rate| rate.is_finite())
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/s", self.0)
    }
}

/// Like [`Rate`], but may be zero: `40/s`, `0/s`.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
pub struct Level(f64);

impl_quantity!(
    Level,
    r"^[0-9]+(\.[0-9]+)?/(s|sec|second|m|min|minute|h|hr|hour)$",
    "kab-level",
    "a rate such as 40/s, or 0/s for none"
);

impl Level {
    /// Always finite and not negative.
    pub const fn per_second(self) -> f64 {
        self.0
    }
}

impl FromStr for Level {
    type Err = BadQuantity;

    fn from_str(s: &str) -> Result<Self, Self::Err> {
        per_second(s).map(Self).ok_or_else(|| Self::bad(s))
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/s", self.0)
    }
}

/// A span of time: `20s`, `250ms`, `5m`, `1h`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Span(Duration);

impl_quantity!(
    Span,
    r"^[0-9]+(\.[0-9]+)?(us|ms|s|m|h)$",
    "kab-span",
    "a duration such as 20s, 250ms, 5m or 1h"
);

impl Span {
    pub const fn duration(self) -> Duration {
        self.0
    }

    pub const fn is_zero(&self) -> bool {
        self.0.is_zero()
    }
}

impl From<Duration> for Span {
    fn from(duration: Duration) -> Self {
        Self(duration)
    }
}

impl FromStr for Span {
    type Err = BadQuantity;

    fn from_str(s: &str) -> Result<Self, Self::Err> {
        let unit = s.find(|c: char| c.is_ascii_alphabetic()).ok_or_else(|| Self::bad(s))?;
        let seconds = match &s[unit..] {
            "us" => 1e-6,
            "ms" => 1e-3,
            "s" => 1.0,
            "m" => 60.0,
            "h" => 3600.0,
            _ => return Err(Self::bad(s)),
        };
        let number = decimal(&s[..unit]).ok_or_else(|| Self::bad(s))?;
        Duration::try_from_secs_f64(number * seconds).map(Self).map_err(|_| Self::bad(s))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let micros = self.0.as_micros();
        for (unit, size) in
            [("h", 3_600_000_000), ("m", 60_000_000), ("s", 1_000_000), ("ms", 1_000)]
        {
            if micros > 0 && micros.is_multiple_of(size) {
                return write!(f, "{}{unit}", micros / size);
            }
        }
        write!(f, "{micros}us")
    }
}

/// A number of bytes: `256B`, `20kB`, `64MiB`, or `1.5Gi` as in Kubernetes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bytes(u64);

impl_quantity!(
    Bytes,
    r"^[0-9]+(B|(\.[0-9]+)?(k|M|G|Ki|Mi|Gi)B?)$",
    "kab-bytes",
    "a size such as 256B, 20kB (1000) or 64MiB (1024)"
);

const BYTE_UNITS: [(&str, u64); 7] = [
    ("GiB", 1 << 30),
    ("GB", 1_000_000_000),
    ("MiB", 1 << 20),
    ("MB", 1_000_000),
    ("KiB", 1 << 10),
    ("kB", 1_000),
    ("B", 1),
];

impl Bytes {
    pub const fn get(self) -> u64 {
        self.0
    }
}

impl From<u64> for Bytes {
    fn from(bytes: u64) -> Self {
        Self(bytes)
    }
}

impl FromStr for Bytes {
    type Err = BadQuantity;

    fn from_str(s: &str) -> Result<Self, Self::Err> {
        let unit = s.find(|c: char| c.is_ascii_alphabetic()).ok_or_else(|| Self::bad(s))?;
        let (number, unit) = s.split_at(unit);
        // Kubernetes writes its units without the B.
        let is_unit = |name: &str| name == unit || name.strip_suffix('B') == Some(unit);
        let (_, size) =
            BYTE_UNITS.iter().find(|(name, _)| is_unit(name)).ok_or_else(|| Self::bad(s))?;
        times(number, *size).map(Self).ok_or_else(|| Self::bad(s))
    }
}

/// Multiplies `size` by a `number` that can have a fraction. Rounds up, as Kubernetes does.
fn times(number: &str, size: u64) -> Option<u64> {
    let Some((whole, fraction)) = number.split_once('.') else {
        return number.parse::<u64>().ok()?.checked_mul(size);
    };
    if size == 1 || whole.is_empty() || fraction.is_empty() {
        return None;
    }
    let scale = 10_u128.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    let digits: u128 = format!("{whole}{fraction}").parse().ok()?;
    u64::try_from(digits.checked_mul(size.into())?.div_ceil(scale)).ok()
}

impl fmt::Display for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fits = |size: u64| self.0 > 0 && self.0.is_multiple_of(size);
        let (unit, size) = BYTE_UNITS.iter().find(|(_, size)| fits(*size)).unwrap_or(&("B", 1));
        write!(f, "{}{unit}", self.0 / size)
    }
}

/// Parses digits with an optional point. Rejects signs, exponents and `inf`.
fn decimal(s: &str) -> Option<f64> {
    let plain = !s.is_empty() && s.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    plain.then(|| s.parse().ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn parses_units() {
        for rate in ["10/sec", "600/m", "600/min", "36000/h", "36000/hour"] {
            assert_eq!(rate.parse::<Rate>().unwrap().per_second(), 10.0);
            let steps = format!(
                "{{ name: a, load: {{ arrivals: {{ ramp: {{ from: 0/min, to: {rate}, duration: 2s }} }} }} }}, {{ name: b, load: {{ rate: {rate}, duration: 1s }} }}"
            );
            assert_eq!(crate::testing::with_steps(&steps), "");
        }
        assert_eq!("250ms".parse::<Span>().unwrap().duration(), Duration::from_millis(250));
        for (size, bytes) in [
            ("64MiB", 64 << 20),
            ("4Gi", 4 << 30),
            ("1.5Gi", 3 << 29),
            ("512M", 512_000_000),
            ("0.5kB", 500),
            ("2k", 2_000),
        ] {
            assert_eq!(size.parse::<Bytes>().unwrap().get(), bytes);
            let step = format!("{{ name: a, request: {{ path: /a, filler: {size} }} }}");
            assert!(!crate::testing::with_steps(&step).contains("a size such as"), "{size}");
        }
    }

    #[test]
    fn rejects_invalid_quantities() {
        for bad in ["", "40", "0/s", "-1/s", "1e3/s", "inf/s", "40/ms", "40 /s", "4é/s"] {
            assert!(bad.parse::<Rate>().is_err(), "{bad}");
        }
        for bad in ["", "20", "-1s", "1d", "s", "99999999999999999999h", "é5s"] {
            assert!(bad.parse::<Span>().is_err(), "{bad}");
        }
        for bad in ["", "1", "1.5B", "1.Gi", "1.2.3Gi", "500m", "1KB", "99999999999999GiB"] {
            assert!(bad.parse::<Bytes>().is_err(), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn round_trips(micros in 0u64..1 << 40, bytes: u64) {
            let span = Span::from(Duration::from_micros(micros));
            prop_assert_eq!(span.to_string().parse::<Span>().unwrap(), span);
            let bytes = Bytes::from(bytes);
            prop_assert_eq!(bytes.to_string().parse::<Bytes>().unwrap(), bytes);
        }

        #[test]
        fn never_panics(s in "\\PC*") {
            let _ = (s.parse::<Rate>(), s.parse::<Span>(), s.parse::<Bytes>());
        }
    }
}
