//! A flag with which another thread stops the engine early. It is atomic, because the engine checks
//! it in every iteration.

use std::sync::atomic::{AtomicU8, Ordering};

/// The requested stop level: 0 to keep running, or one of the constants. It can only increase.
#[derive(Debug, Default)]
pub(crate) struct StopSignal(AtomicU8);

impl StopSignal {
    /// Start no more operations, and wait for those in flight.
    pub(crate) const FINISH: u8 = 1;
    /// Start no more operations, and log those in flight as abandoned.
    pub(crate) const ABANDON: u8 = 2;

    /// Requests the stop `level`, unless a higher one is already set.
    pub(crate) fn raise(&self, level: u8) {
        self.0.fetch_max(level, Ordering::Release);
    }

    pub(super) fn level(&self) -> u8 {
        self.0.load(Ordering::Acquire)
    }
}
