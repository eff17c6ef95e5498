//! Open-loop schedules: the start time of every operation, as an offset from the start of the load.
//!
//! A schedule is fixed in advance, and responses never move or skip an operation. A stalled server
//! thus shows in every operation that it delayed, which avoids coordinated omission.
//!
//! Offsets are computed from the operation's index and rounded down to nanoseconds, so they do not
//! drift. Only Poisson arrivals add up gaps, with exact integers. Offsets never decrease, and stay
//! below the duration. Rates have a resolution of 10^-9 per second.

mod curve;
mod cycle;
mod poisson;
mod rate;
mod replay;
mod wide;

#[cfg(test)]
mod tests;

use std::num::NonZeroU64;
use std::time::Duration;

use kab_evidence::clock::Mono;

use crate::draw::Draws;
use curve::Curve;
use cycle::{Burst, Pulse};
use poisson::{Arrivals, Poisson};
use rate::NanoRate;
pub use replay::{Between, Series, SeriesError};

/// The start times of a load, or of one worker's [slice](Self::slice) of it.
#[derive(Debug, Clone, PartialEq)]
pub struct Schedule {
    shape: Shape,
    duration: Duration,
    /// The first operation of the slice.
    first: u64,
    /// The distance between the indices of the slice; 1 for a complete schedule.
    step: NonZeroU64,
}

#[derive(Debug, Clone, PartialEq)]
enum Shape {
    Curve(Curve),
    Burst(Burst),
    Pulse(Pulse),
    Poisson(Poisson),
}

/// The parameters of a schedule are invalid.
#[derive(Debug, Clone, Copy, PartialEq, thiserror::Error)]
pub enum ScheduleError {
    #[error(
        "invalid rate {per_second}/s: it must be from 0.000000001/s to 1000000000/s (or 0/s for a \
         pause)"
    )]
    Rate { per_second: f64 },
    #[error("invalid schedule: its period is 0 s")]
    NoPeriod,
    #[error(
        "invalid schedule with more than 2^64 requests or nanoseconds (584 years): reduce a rate \
         or a duration"
    )]
    Overflow,
    #[error("invalid part {slice} of a schedule with {of} parts, numbered from 0")]
    Slice { slice: u64, of: u64 },
}

/// The scheduled start of one operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    /// The index in the complete schedule, even when iterating over a slice.
    pub index: u64,
    /// Counted from the start.
    pub offset: Duration,
}

impl Schedule {
    fn whole(shape: Shape, duration: Duration) -> Self {
        Self { shape, duration, first: 0, step: NonZeroU64::MIN }
    }

    /// A constant rate: operation i starts at i / rate, as long as that is below `duration`.
    ///
    /// # Errors
    /// If the rate is not between 10^-9 and 10^9.
    pub fn constant(per_second: f64, duration: Duration) -> Result<Self, ScheduleError> {
        let rate = NanoRate::positive(per_second)?;
        let curve = Curve::new([(duration, rate, rate)])?;
        Ok(Self::whole(Shape::Curve(curve), duration))
    }

    /// A linearly changing rate, with (from + to) / 2 · duration operations.
    ///
    /// # Errors
    /// If a rate is out of bounds, or both are zero.
    pub fn ramp(from: f64, to: f64, duration: Duration) -> Result<Self, ScheduleError> {
        let (first, last) = (NanoRate::new(from)?, NanoRate::new(to)?);
        NanoRate::positive(from.max(to))?;
        let curve = Curve::new([(duration, first, last)])?;
        Ok(Self::whole(Shape::Curve(curve), duration))
    }

    /// A sequence of (rate, duration) steps. A rate may be zero. Fractions of an operation carry
    /// over, so the total is the sum of rate · duration.
    ///
    /// # Errors
    /// If a rate is out of bounds.
    pub fn steps(steps: &[(f64, Duration)]) -> Result<Self, ScheduleError> {
        let mut pieces = Vec::with_capacity(steps.len());
        for &(rate, length) in steps {
            let rate = NanoRate::new(rate)?;
            pieces.push((length, rate, rate));
        }
        let curve = Curve::new(pieces)?;
        let duration = Duration::from_nanos(curve.length());
        Ok(Self::whole(Shape::Curve(curve), duration))
    }

    /// `size` operations at once every `every`, the first at the start.
    ///
    /// # Errors
    /// If `every` is zero.
    pub fn burst(
        size: NonZeroU64,
        every: Duration,
        duration: Duration,
    ) -> Result<Self, ScheduleError> {
        Ok(Self::whole(Shape::Burst(Burst::new(size, every, duration)?), duration))
    }

    /// A constant rate for `on`, then nothing for `off`, and so on.
    ///
    /// # Errors
    /// If the rate is out of bounds, or `on` is zero.
    pub fn pulse(
        per_second: f64,
        on: Duration,
        off: Duration,
        duration: Duration,
    ) -> Result<Self, ScheduleError> {
        let pulse = Pulse::new(NanoRate::positive(per_second)?, on, off, duration)?;
        Ok(Self::whole(Shape::Pulse(pulse), duration))
    }

    /// Poisson arrivals with a mean rate, reproducible from `draws`. Generates all arrivals once to
    /// count them, at a few nanoseconds each.
    ///
    /// # Errors
    /// If the rate is out of bounds.
    pub fn poisson(
        per_second: f64,
        duration: Duration,
        draws: Draws,
    ) -> Result<Self, ScheduleError> {
        let poisson = Poisson::new(NanoRate::positive(per_second)?, duration, draws)?;
        Ok(Self::whole(Shape::Poisson(poisson), duration))
    }

    /// Replays a recorded series of rates.
    ///
    /// # Errors
    /// If a rate is out of bounds.
    pub fn replay(series: &Series) -> Result<Self, ScheduleError> {
        let curve = Curve::new(series.pieces()?)?;
        let duration = Duration::from_nanos(curve.length());
        Ok(Self::whole(Shape::Curve(curve), duration))
    }

    /// Selects the operations `slice`, `slice + of`, `slice + 2·of`, …, with unchanged indices and
    /// offsets. `of` workers then send together what one would send.
    ///
    /// # Errors
    /// If `slice` is not below `of`.
    pub fn slice(&self, slice: u64, of: u64) -> Result<Self, ScheduleError> {
        let error = ScheduleError::Slice { slice, of };
        let parts = NonZeroU64::new(of).filter(|_| slice < of).ok_or(error)?;
        // `self` may already be a slice.
        let first =
            slice.checked_mul(self.step.get()).and_then(|more| self.first.checked_add(more));
        Ok(Self {
            first: first.ok_or(error)?,
            step: self.step.checked_mul(parts).ok_or(error)?,
            ..self.clone()
        })
    }

    /// Returns the number of operations in this slice.
    pub fn count(&self) -> u64 {
        self.total().saturating_sub(self.first).div_ceil(self.step.get())
    }

    /// Returns the number of operations in the complete schedule.
    pub fn total(&self) -> u64 {
        match &self.shape {
            Shape::Curve(curve) => curve.count(),
            Shape::Burst(burst) => burst.count(),
            Shape::Pulse(pulse) => pulse.count(),
            Shape::Poisson(poisson) => poisson.count(),
        }
    }

    pub const fn duration(&self) -> Duration {
        self.duration
    }

    /// Iterates over the operations in order, in constant memory.
    pub fn offsets(&self) -> Offsets {
        let cursor = match &self.shape {
            Shape::Curve(curve) => Cursor::Curve { curve: curve.clone(), segment: 0 },
            Shape::Burst(burst) => Cursor::Burst(*burst),
            Shape::Pulse(pulse) => Cursor::Pulse(*pulse),
            Shape::Poisson(poisson) => Cursor::Poisson(poisson.arrivals()),
        };
        Offsets { cursor, next: self.first, left: self.count(), step: self.step }
    }

    /// Iterates over the index and absolute start time of each operation.
    pub fn from(&self, start: Mono) -> impl Iterator<Item = (u64, Mono)> + Send + use<> {
        self.offsets().map(move |due| (due.index, start.plus(due.offset)))
    }
}

/// The iterator of [`Schedule::offsets`].
#[derive(Debug, Clone)]
pub struct Offsets {
    cursor: Cursor,
    next: u64,
    left: u64,
    step: NonZeroU64,
}

#[derive(Debug, Clone)]
enum Cursor {
    Curve { curve: Curve, segment: usize },
    Burst(Burst),
    Pulse(Pulse),
    Poisson(Arrivals),
}

impl Iterator for Offsets {
    type Item = Due;

    fn next(&mut self) -> Option<Due> {
        self.left = self.left.checked_sub(1)?;
        let index = self.next;
        self.next = index.saturating_add(self.step.get());
        let nanos = match &mut self.cursor {
            Cursor::Curve { curve, segment } => curve.offset(index, segment),
            Cursor::Burst(burst) => burst.offset(index),
            Cursor::Pulse(pulse) => pulse.offset(index),
            Cursor::Poisson(arrivals) => arrivals.offset(index),
        };
        Some(Due { index, offset: Duration::from_nanos(nanos) })
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let left = usize::try_from(self.left);
        (left.unwrap_or(usize::MAX), left.ok())
    }
}
