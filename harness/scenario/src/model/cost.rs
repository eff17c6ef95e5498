//! Estimates of the time, requests and bytes that steps need. `--dry-run` shows them, and planning
//! uses them to reject absurdly large scenarios.

use std::iter::Sum;
use std::ops::Add;
use std::time::Duration;

use serde::Serialize;

use crate::model::traffic::Size;
use crate::model::unit::{Bytes, Span};

const MAX_TIME: Duration = Duration::from_secs(30 * 24 * 3600);
const MAX_REQUESTS: u64 = 1_000_000_000;
const MAX_BYTES: u64 = 1_000_000_000_000;

/// The estimated duration of a step that performs one quick action.
pub(crate) const TRIVIAL_TIME: Duration = Duration::from_secs(1);

/// The estimated cost of a step, a cell or a plan.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Cost {
    /// Expected duration, excluding cluster startup.
    pub expected: Duration,
    /// Duration if all waits and the last requests time out.
    pub worst: Duration,
    pub requests: u64,
    /// Number of requests that create, change or delete an object.
    pub writes: u64,
    /// Total payload size.
    pub bytes: u64,
}

impl Cost {
    /// Creates a cost of time only, without requests.
    pub(crate) fn between(expected: Duration, worst: Duration) -> Self {
        Self { expected, worst, ..Self::default() }
    }

    /// Returns the cost of one quick action.
    pub(crate) fn trivial() -> Self {
        Self::between(TRIVIAL_TIME, TRIVIAL_TIME)
    }

    /// Adds `requests`, of which the fraction `share` has a payload of `size`.
    #[must_use]
    pub(crate) fn sending(self, requests: u64, share: f64, size: &Size) -> Self {
        // The cast saturates, so the plan still rejects an oversized step.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let whole = |number: f64| number.round() as u64;
        let writes = if share < 1.0 { whole(approximate(requests) * share) } else { requests };
        let bytes = match size {
            Size::Fixed(size) => writes.saturating_mul(size.get()),
            Size::Drawn(_) => whole(approximate(writes) * size.mean()),
        };
        Self { requests, writes, bytes, ..self }
    }

    /// Counts the fraction `share` of the requests as writes without a payload.
    #[must_use]
    pub(crate) fn deleting(self, share: f64) -> Self {
        let deletes = self.sending(self.requests, share, &Size::Fixed(0.into())).writes;
        Self { writes: self.writes.saturating_add(deletes).min(self.requests), ..self }
    }

    /// Returns the amount and the limit, both formatted, if the cost exceeds a limit.
    pub(crate) fn excess(&self) -> Option<(String, String)> {
        if self.worst > MAX_TIME {
            return Some((format_duration(self.worst), format_duration(MAX_TIME)));
        }
        if self.requests > MAX_REQUESTS {
            return Some((format!("{} requests", self.requests), MAX_REQUESTS.to_string()));
        }
        (self.bytes > MAX_BYTES).then(|| (format_size(self.bytes), format_size(MAX_BYTES)))
    }
}

impl Add for Cost {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            expected: self.expected.saturating_add(other.expected),
            worst: self.worst.saturating_add(other.worst),
            requests: self.requests.saturating_add(other.requests),
            writes: self.writes.saturating_add(other.writes),
            bytes: self.bytes.saturating_add(other.bytes),
        }
    }
}

impl Sum for Cost {
    fn sum<I: Iterator<Item = Self>>(costs: I) -> Self {
        costs.fold(Self::default(), Add::add)
    }
}

/// For estimates: counts of a scenario are far below 2^53.
#[allow(clippy::cast_precision_loss)]
fn approximate(count: u64) -> f64 {
    count as f64
}

/// Formats a rounded duration: `28 s`, `4.5 min`, `3.0 h`, `12.0 days`.
pub(crate) fn format_duration(time: Duration) -> String {
    let seconds = time.as_secs_f64();
    match seconds {
        s if s < 1.0 => Span::from(time).to_string(),
        s if s < 120.0 => format!("{s:.0} s"),
        s if s < 7200.0 => format!("{:.1} min", s / 60.0),
        s if s < 172_800.0 => format!("{:.1} h", s / 3600.0),
        s => format!("{:.1} days", s / 86_400.0),
    }
}

/// Formats a rounded size: `512B`, `51 kB`, `2 GB`.
pub(crate) fn format_size(bytes: u64) -> String {
    match bytes {
        0..10_000 => Bytes::from(bytes).to_string(),
        10_000..10_000_000 => format!("{} kB", bytes / 1_000),
        10_000_000..10_000_000_000 => format!("{} MB", bytes / 1_000_000),
        10_000_000_000..1_000_000_000_000 => format!("{} GB", bytes / 1_000_000_000),
        _ => format!("{} TB", bytes / 1_000_000_000_000),
    }
}
