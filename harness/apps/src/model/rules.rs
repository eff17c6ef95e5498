//! The business rules for a valid Todo.
//!
//! Each system enforces them in its own way: the gateway with [`violations`], the CRD with its schema
//! and CEL, the admission policy with CEL, and PostgreSQL with constraints and a trigger. The
//! backend's tests check that all of them agree.
//!
//! The schema sees only the new state. The webhook and the policy also see the old one, and enforce how
//! far an update may postpone a Todo. CEL in the schema could do that, too, but then the webhook would have
//! nothing to do, and its cost is one of kab's questions.

use std::fmt;

use jiff::{Span, Timestamp, tz::TimeZone};
use serde::{Deserialize, Serialize};

/// Longest message, in characters: 1 MiB of ASCII, well below etcd's limit.
pub const LONGEST_MESSAGE: usize = 1 << 20;

/// Error text of the optional rule that messages are unique. [`violations`] cannot check that rule,
/// because it sees only one Todo.
pub const MESSAGE_TAKEN: &str = "message: another Todo already has this message";

/// Allowed years of `when`.
pub const YEARS: std::ops::RangeInclusive<i16> = 2000..=2099;

/// How far one update can postpone a Todo. This rule needs the old version, so it is not in the
/// schema.
pub const LONGEST_DELAY_DAYS: i64 = 3650;

/// RE2 pattern that matches any character other than Unicode white space.
pub const NOT_BLANK: &str = "[^\\t-\\r \\x{85}\\x{A0}\\x{1680}\\x{2000}-\\x{200A}\\x{2028}\\x{2029}\\x{202F}\\x{205F}\\x{3000}]";

/// Portable pattern for the subset of RFC 3339 that all systems parse alike: upper case, no leap
/// seconds, and at most nine fractional digits.
pub const TIME_PATTERN: &str = "^[0-9]{4}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$";

/// Parses `text` if it matches [`TIME_PATTERN`] and is a real date.
pub fn parse_time(text: &str) -> Option<Timestamp> {
    is_time(text).then(|| text.parse().ok()).flatten()
}

/// Returns true if `text` matches [`TIME_PATTERN`]. jiff alone accepts many more formats.
fn is_time(text: &str) -> bool {
    let digits = |text: &str, max: u8| {
        text.len() == 2
            && text.bytes().all(|b| b.is_ascii_digit())
            && text.parse().is_ok_and(|n: u8| n <= max)
    };
    let clock = |text: &str| {
        text.split_once(':').is_some_and(|(hour, minute)| digits(hour, 23) && digits(minute, 59))
    };
    // Checks only the format; jiff checks that the date exists.
    let day = |text: &str| {
        text.bytes().enumerate().all(|(at, b)| match at {
            4 | 7 => b == b'-',
            _ => b.is_ascii_digit(),
        })
    };
    let fraction = |text: &str| {
        text.strip_prefix('.').is_none_or(|digits| {
            (1..=9).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
        }) && (text.is_empty() || text.starts_with('.'))
    };
    let offset = |text: &str| text == "Z" || text.strip_prefix(['+', '-']).is_some_and(clock);
    let parts = || {
        let (date, rest) = (text.get(..10)?, text.get(10..)?.strip_prefix('T')?);
        let (time, rest) = (rest.get(..5)?, rest.get(5..)?.strip_prefix(':')?);
        let (second, rest) = (rest.get(..2)?, rest.get(2..)?);
        let zone = rest.find(['Z', '+', '-'])?;
        let (parts, zone) = rest.split_at(zone);
        Some(day(date) && clock(time) && digits(second, 59) && fraction(parts) && offset(zone))
    };
    parts().unwrap_or(false)
}

/// The fields of a Todo that the rules apply to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Content<'a> {
    pub message: &'a str,
    /// Due date (RFC 3339).
    pub when: &'a str,
}

/// A rule that is broken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Broken)]
pub enum Violation {
    /// The message contains only white space.
    BlankMessage,
    /// The message is longer than [`LONGEST_MESSAGE`].
    LongMessage,
    /// `when` is not an RFC 3339 timestamp.
    NoTime,
    /// `when` is outside [`YEARS`].
    OtherCentury,
    /// The update postpones the Todo by more than [`LONGEST_DELAY_DAYS`].
    PutOffTooFar,
}

impl Violation {
    pub const ALL: [Self; 5] = [
        Self::BlankMessage,
        Self::LongMessage,
        Self::NoTime,
        Self::OtherCentury,
        Self::PutOffTooFar,
    ];
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::BlankMessage => f.write_str("message: must not be blank"),
            Self::LongMessage => {
                write!(f, "message: must have at most {LONGEST_MESSAGE} characters")
            }
            Self::NoTime => f.write_str("when: must be a date and time of RFC 3339"),
            Self::OtherCentury => {
                write!(f, "when: must be in the years {} to {}", YEARS.start(), YEARS.end())
            }
            Self::PutOffTooFar => {
                write!(
                    f,
                    "when: must not be delayed by more than {LONGEST_DELAY_DAYS} days at once"
                )
            }
        }
    }
}

/// Returns the rules that `new` violates. For an update, `old` is the stored version.
pub fn violations(new: Content<'_>, old: Option<Content<'_>>) -> Vec<Violation> {
    let mut broken = Vec::new();
    if new.message.trim().is_empty() {
        broken.push(Violation::BlankMessage);
    }
    if new.message.chars().count() > LONGEST_MESSAGE {
        broken.push(Violation::LongMessage);
    }
    let Some(when) = parse_time(new.when) else {
        broken.push(Violation::NoTime);
        return broken;
    };
    if !YEARS.contains(&when.to_zoned(TimeZone::UTC).year()) {
        broken.push(Violation::OtherCentury);
    }
    let before = old.and_then(|old| parse_time(old.when));
    let latest = before
        .and_then(|before| before.checked_add(Span::new().hours(LONGEST_DELAY_DAYS * 24)).ok());
    if latest.is_some_and(|latest| when > latest) {
        broken.push(Violation::PutOffTooFar);
    }
    broken
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content<'a>(message: &'a str, when: &'a str) -> Content<'a> {
        Content { message, when }
    }

    #[test]
    fn each_rule_fires_and_a_good_todo_passes() {
        let good = content("milk", "2030-03-06T23:52:48Z");
        assert_eq!(violations(good, None), []);
        assert_eq!(violations(good, Some(content("x", "2021-01-01T00:00:00Z"))), []);
        assert_eq!(violations(content(" \t", good.when), None), [Violation::BlankMessage]);
        let long = "x".repeat(LONGEST_MESSAGE + 1);
        assert_eq!(violations(content(&long, good.when), None), [Violation::LongMessage]);
        assert_eq!(violations(content(&long[1..], good.when), None), []);
        assert_eq!(violations(content("m", "tomorrow"), None), [Violation::NoTime]);
        assert_eq!(
            violations(content("m", "1999-12-31T23:59:59Z"), None),
            [Violation::OtherCentury]
        );
        assert_eq!(
            violations(content("m", "2100-01-01T00:00:00Z"), None),
            [Violation::OtherCentury]
        );
        let old = content("m", "2020-01-01T00:00:00Z");
        assert_eq!(violations(good, Some(old)), [Violation::PutOffTooFar]);
    }

    #[test]
    fn only_portable_timestamps_are_accepted() {
        for time in ["2030-03-06T23:52:48Z", "2030-03-06T23:52:48.123456789+01:30"] {
            assert!(parse_time(time).is_some(), "{time}");
        }
        let others = [
            "",
            "Z",
            "2030-03-06",
            "2030-03-06 23:52:48Z",
            "2030-03-06t23:52:48z",
            "2030-03-06T23:52Z",
            "2030-03-06T23:52:48",
            "2030-03-06T23:52:60Z",
            "2030-03-06T24:00:00Z",
            "2030-03-06T23:52:48.Z",
            "2030-03-06T23:52:48.1234567890Z",
            "2030-03-06T23:52:48,5Z",
            "2030-03-06T23:52:48+01",
            "2030-03-06T23:52:48+0100",
            "2030-03-06T23:52:48Z[UTC]",
            "2030-02-30T00:00:00Z",
            "+2030-03-06T23:52:48Z",
            "2030-03-06T23:52:48+24:00",
            "2030-03-06T23:52:4äZ",
            "2030-13-06T23:52:48Z",
        ];
        for other in others {
            assert_eq!(parse_time(other), None, "{other}");
        }
    }
}
