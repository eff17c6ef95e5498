//! Converts rates and durations to integers, so that schedules are free of floating-point errors.

use std::time::Duration;

use super::ScheduleError;

/// Nanoseconds per second, and also the [`NanoRate`] of one operation per second.
pub const GIGA: u64 = 1_000_000_000;

/// A rate in units of 10^-9 operations per second, from 0 to 10^9 per second.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct NanoRate(u64);

impl NanoRate {
    /// Rounds `per_second` to the nearest unit. Accepts zero, but not a positive rate that rounds
    /// to it.
    pub fn new(per_second: f64) -> Result<Self, ScheduleError> {
        let bad = ScheduleError::Rate { per_second };
        // `Duration` rounds to nine decimals, and rejects negative and non-finite numbers.
        let rate = Duration::try_from_secs_f64(per_second).map_err(|_| bad)?.as_nanos();
        if rate > u128::from(GIGA) * u128::from(GIGA) || (rate == 0 && per_second > 0.0) {
            return Err(bad);
        }
        u64::try_from(rate).map(Self).map_err(|_| bad)
    }

    /// Like [`Self::new`], but rejects zero.
    pub fn positive(per_second: f64) -> Result<Self, ScheduleError> {
        Self::new(per_second)
            .ok()
            .filter(|rate| rate.0 > 0)
            .ok_or(ScheduleError::Rate { per_second })
    }

    pub const fn get(self) -> u64 {
        self.0
    }
}

/// Converts `duration` to nanoseconds, and fails on overflow.
pub fn nanos(duration: Duration) -> Result<u64, ScheduleError> {
    u64::try_from(duration.as_nanos()).map_err(|_| ScheduleError::Overflow)
}
