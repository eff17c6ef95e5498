//! Start times for piecewise linear rates: constant, ramp, steps and replay.
//!
//! Let Λ(t) be the area under the rate from 0 to t: the expected number of operations by then.
//! Operation i starts at the last instant with Λ(t) = i. That is i / rate for a constant rate, and
//! the root of a quadratic for a ramp. Areas are integers, so floating-point rounding affects
//! neither counts nor offsets.

use std::sync::Arc;
use std::time::Duration;

use super::ScheduleError;
use super::rate::{GIGA, NanoRate, nanos};
use super::wide::U192;

/// The area of one operation. The unit is half of [`NanoRate`] · nanosecond, so that triangles have
/// integer areas.
const OPERATION_AREA: u128 = 2 * GIGA as u128 * GIGA as u128;

/// A rate over time, linear in each segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Curve {
    segments: Arc<[Segment]>,
    area: u128,
}

/// A period in which the rate changes linearly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Segment {
    /// Nanoseconds from the schedule's start.
    start: u64,
    /// Nanoseconds.
    length: u64,
    from: u64,
    to: u64,
    /// The total area of all earlier segments.
    area_before: u128,
}

impl Curve {
    /// Builds a curve from `(length, start rate, end rate)` triples.
    pub fn new(
        pieces: impl IntoIterator<Item = (Duration, NanoRate, NanoRate)>,
    ) -> Result<Self, ScheduleError> {
        let (mut start, mut area) = (0u64, 0u128);
        let mut segments = Vec::new();
        for (length, from, to) in pieces {
            let length = nanos(length)?;
            let (from, to) = (from.get(), to.get());
            segments.push(Segment { start, length, from, to, area_before: area });
            let segment_area = (u128::from(from) + u128::from(to)) * u128::from(length);
            area = area.checked_add(segment_area).ok_or(ScheduleError::Overflow)?;
            start = start.checked_add(length).ok_or(ScheduleError::Overflow)?;
        }
        let curve = Self { segments: segments.into(), area };
        // The number of operations must fit in a `u64`.
        u64::try_from(area.div_ceil(OPERATION_AREA)).map_err(|_| ScheduleError::Overflow)?;
        Ok(curve)
    }

    /// Returns the number of operations. It rounds the area up, because the first one starts at
    /// area 0.
    pub fn count(&self) -> u64 {
        u64::try_from(self.area.div_ceil(OPERATION_AREA)).unwrap_or(u64::MAX)
    }

    /// Nanoseconds from the start to the end.
    pub fn length(&self) -> u64 {
        self.segments.last().map_or(0, |last| last.start + last.length)
    }

    /// Returns the start of operation `index` in nanoseconds, rounded down. `hint` caches the
    /// current segment between calls with ascending indices.
    pub fn offset(&self, index: u64, hint: &mut usize) -> u64 {
        let area = u128::from(index) * OPERATION_AREA;
        let after = |segment: &Segment| segment.area_before > area;
        while self.segments.get(*hint + 1).is_some_and(|next| !after(next)) {
            *hint += 1;
        }
        self.segments.get(*hint).map_or(0, |s| s.start + s.time_at_area(area - s.area_before))
    }
}

impl Segment {
    /// Nanoseconds into the segment, rounded down, at which its area is `area`:
    /// the largest whole x with 2·from·x + (to - from)·x²/length <= area.
    fn time_at_area(&self, area: u128) -> u64 {
        if self.from == self.to {
            return match self.from {
                0 => 0,
                rate => u64::try_from(area / (2 * u128::from(rate))).unwrap_or(u64::MAX),
            };
        }
        // The floating-point estimate is within a few nanoseconds. Widen the bounds until they
        // enclose the exact result, then bisect.
        let guess = self.estimate(area).min(self.length);
        let (mut low, mut high, mut step) = (guess, guess, 1);
        while low > 0 && !self.within(low, area) {
            low = low.saturating_sub(step);
            step *= 2;
        }
        step = 1;
        while high < self.length && self.within(high, area) {
            high = high.saturating_add(step).min(self.length);
            step *= 2;
        }
        while high - low > 1 {
            let middle = low + (high - low) / 2;
            if self.within(middle, area) {
                low = middle;
            } else {
                high = middle;
            }
        }
        if high > low && self.within(high, area) { high } else { low }
    }

    /// Solves the quadratic in a numerically stable form:
    /// x = area / (from + sqrt(from² + (to - from)·area/length)).
    #[allow(clippy::cast_precision_loss)] // an estimate
    fn estimate(&self, area: u128) -> u64 {
        let (from, area) = (self.from as f64, area as f64);
        let slope = (self.to as f64 - from) / self.length as f64;
        let root = area / (from + slope.mul_add(area, from * from).max(0.0).sqrt());
        // The cast saturates, and maps NaN to 0.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let root = root as u64;
        root
    }

    /// Returns true if the first `x` nanoseconds have at most `area`. Both sides are multiplied by
    /// `length`, and arranged to avoid negative terms.
    fn within(&self, x: u64, area: u128) -> bool {
        let rectangle = U192::product(2 * u128::from(self.from) * u128::from(x), self.length);
        let triangle = u128::from(self.to.abs_diff(self.from)) * u128::from(x);
        let triangle = U192::product(triangle, x);
        let area = U192::product(area, self.length);
        if self.to > self.from {
            rectangle.plus(triangle) <= area
        } else {
            rectangle <= area.plus(triangle)
        }
    }
}
