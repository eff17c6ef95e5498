//! Start times for periodic loads: bursts of simultaneous operations, and a rate that switches on
//! and off.

use std::num::NonZeroU64;
use std::time::Duration;

use super::ScheduleError;
use super::rate::{GIGA, NanoRate, nanos};

/// The area of one operation, in [`NanoRate`] · nanoseconds.
const OPERATION_AREA: u128 = GIGA as u128 * GIGA as u128;

/// `size` operations at once, every `period` nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Burst {
    size: NonZeroU64,
    period: NonZeroU64,
    count: u64,
}

impl Burst {
    pub fn new(
        size: NonZeroU64,
        every: Duration,
        duration: Duration,
    ) -> Result<Self, ScheduleError> {
        let period = NonZeroU64::new(nanos(every)?).ok_or(ScheduleError::NoPeriod)?;
        let bursts = nanos(duration)?.div_ceil(period.get());
        let count = bursts.checked_mul(size.get()).ok_or(ScheduleError::Overflow)?;
        Ok(Self { size, period, count })
    }

    /// Returns the number of operations in all bursts.
    pub const fn count(&self) -> u64 {
        self.count
    }

    /// Returns the start of operation `index` in nanoseconds.
    pub const fn offset(&self, index: u64) -> u64 {
        (index / self.size.get()).saturating_mul(self.period.get())
    }
}

/// A constant rate for `on`, then nothing for the rest of `period`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pulse {
    rate: NonZeroU64,
    on: NonZeroU64,
    period: NonZeroU64,
    count: u64,
}

impl Pulse {
    pub fn new(
        rate: NanoRate,
        on: Duration,
        off: Duration,
        duration: Duration,
    ) -> Result<Self, ScheduleError> {
        let rate = NonZeroU64::new(rate.get()).ok_or(ScheduleError::Rate { per_second: 0.0 })?;
        let on = NonZeroU64::new(nanos(on)?).ok_or(ScheduleError::NoPeriod)?;
        let period = on.checked_add(nanos(off)?).ok_or(ScheduleError::Overflow)?;
        let duration = nanos(duration)?;
        let mut pulse = Self { rate, on, period, count: 0 };
        // The active time: all complete periods, plus the start of the last one.
        let whole = u128::from(duration / period) * u128::from(on.get());
        let time_on = whole + u128::from((duration % period).min(on.get()));
        let area = u128::from(rate.get()).checked_mul(time_on).ok_or(ScheduleError::Overflow)?;
        pulse.count =
            u64::try_from(area.div_ceil(OPERATION_AREA)).map_err(|_| ScheduleError::Overflow)?;
        Ok(pulse)
    }

    pub const fn count(&self) -> u64 {
        self.count
    }

    /// Returns the start of operation `index` in nanoseconds, rounded down: after `index / rate` of
    /// active time. A start at the very end of an active phase moves to the next period.
    pub fn offset(&self, index: u64) -> u64 {
        let area = u128::from(index) * OPERATION_AREA;
        let rate = u128::from(self.rate.get());
        let area_per_period = rate * u128::from(self.on.get());
        let offset = (area / area_per_period) * u128::from(self.period.get())
            + (area % area_per_period) / rate;
        u64::try_from(offset).unwrap_or(u64::MAX)
    }
}
