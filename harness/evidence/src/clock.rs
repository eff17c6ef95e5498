//! The clocks of a run. All other code reads the time through this module.
//!
//! All processes of a host share `CLOCK_MONOTONIC`, so their timestamps can be compared to the
//! nanosecond without synchronisation. Wall-clock time only anchors a run to a date, and never
//! measures a duration.

use std::fmt;
use std::num::NonZeroU64;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An instant on the host's `CLOCK_MONOTONIC`, in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema)]
#[schemars(transparent)]
// Stores nanoseconds + 1, so that `Option<Mono>` fits in 8 bytes. A run has millions of traces,
// with a dozen timestamps each.
pub struct Mono(#[schemars(with = "u64")] NonZeroU64);

impl Mono {
    pub fn now() -> Self {
        let t = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
        let secs = u64::try_from(t.tv_sec).unwrap_or(0);
        let nanos = u64::try_from(t.tv_nsec).unwrap_or(0);
        Self::from_nanos(secs * 1_000_000_000 + nanos)
    }

    pub const fn from_nanos(nanos: u64) -> Self {
        Self(NonZeroU64::MIN.saturating_add(nanos))
    }

    /// Nanoseconds since the clock's origin (the host's boot).
    pub const fn nanos(self) -> u64 {
        self.0.get() - 1
    }

    /// Time from `earlier` to `self`; zero if `earlier` is later.
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.nanos().saturating_sub(earlier.nanos()))
    }

    /// Returns the nanoseconds from `earlier` to `self`, which may be negative. Trace segments use
    /// this, because a negative duration is a finding that must stay visible.
    pub fn signed_since(self, earlier: Self) -> i64 {
        let (a, b) = (i128::from(self.nanos()), i128::from(earlier.nanos()));
        i64::try_from(a - b).unwrap_or(if a > b { i64::MAX } else { i64::MIN })
    }

    /// Subtracts a duration, saturating at zero.
    pub fn minus(self, before: Duration) -> Self {
        let nanos = u64::try_from(before.as_nanos()).unwrap_or(u64::MAX);
        Self::from_nanos(self.nanos().saturating_sub(nanos))
    }

    /// Adds a duration, saturating on overflow.
    pub fn plus(self, after: Duration) -> Self {
        let nanos = u64::try_from(after.as_nanos()).unwrap_or(u64::MAX);
        Self(self.0.saturating_add(nanos))
    }
}

impl fmt::Debug for Mono {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Mono").field(&self.nanos()).finish()
    }
}

impl Serialize for Mono {
    fn serialize<S: serde::Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        self.nanos().serialize(s)
    }
}

impl<'de> Deserialize<'de> for Mono {
    fn deserialize<D: serde::Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        u64::deserialize(d).map(Self::from_nanos)
    }
}

/// Maps the monotonic clock of a run to wall-clock time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClockAnchor {
    /// The monotonic reading.
    pub monotonic: Mono,
    /// The wall-clock time at that reading, RFC 3339 in UTC.
    #[schemars(with = "String")]
    pub wall: jiff::Timestamp,
}

impl ClockAnchor {
    /// Reads both clocks, one directly after the other.
    pub fn now() -> Self {
        Self { monotonic: Mono::now(), wall: wall() }
    }
}

/// The offset between the wall clock and the monotonic clock at one moment. Converts the timestamps
/// of servers that report only wall-clock time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WallOffset {
    /// Nanoseconds since 1970 minus nanoseconds of the monotonic clock.
    pub ahead: i64,
    /// The maximum error in nanoseconds: half the duration of the reading.
    pub error: u64,
}

impl WallOffset {
    /// Reads the wall clock between two monotonic readings, and keeps the fastest of five tries.
    pub fn measure() -> Self {
        let once = || {
            let (before, wall, after) = (Mono::now(), wall(), Mono::now());
            let width = after.nanos().saturating_sub(before.nanos());
            let middle = before.nanos() + width / 2;
            let ahead = wall.as_nanosecond() - i128::from(middle);
            Self { ahead: i64::try_from(ahead).unwrap_or(i64::MAX), error: width / 2 + 1 }
        };
        let tries = (0..4).map(|_| once());
        tries.fold(once(), |best, found| if found.error < best.error { found } else { best })
    }

    /// Converts Unix nanoseconds to monotonic time, saturating at zero.
    pub fn monotonic(self, unix_nanos: u64) -> Mono {
        let nanos = i128::from(unix_nanos) - i128::from(self.ahead);
        Mono::from_nanos(u64::try_from(nanos).unwrap_or(0))
    }

    /// Converts an RFC 3339 timestamp to monotonic time. Returns `None` if `text` is invalid.
    pub fn monotonic_of(self, text: &str) -> Option<Mono> {
        let nanos = text.parse::<jiff::Timestamp>().ok()?.as_nanosecond();
        Some(self.monotonic(u64::try_from(nanos).ok()?))
    }
}

/// CPU time that the calling thread has used, user and system.
pub fn thread_cpu() -> Duration {
    cpu_time(rustix::time::ClockId::ThreadCPUTime)
}

/// CPU time that all threads of this process have used, user and system.
pub fn process_cpu() -> Duration {
    cpu_time(rustix::time::ClockId::ProcessCPUTime)
}

fn cpu_time(clock: rustix::time::ClockId) -> Duration {
    let used = rustix::time::clock_gettime(clock);
    Duration::new(u64::try_from(used.tv_sec).unwrap_or(0), u32::try_from(used.tv_nsec).unwrap_or(0))
}

/// Identifies this process's monotonic clock by boot id and the offset of its time namespace.
/// Timestamps of two processes are comparable only if this value is equal. The namespace itself may
/// differ: since Docker 29.5, each container has its own, with an offset of zero.
pub fn origin() -> String {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let offsets = std::fs::read_to_string("/proc/self/timens_offsets").unwrap_or_default();
    let monotonic = offsets.lines().find_map(|line| line.strip_prefix("monotonic"));
    let offset: Vec<_> = monotonic.unwrap_or("0 0").split_whitespace().collect();
    format!("boot {} offset {}", boot.trim(), offset.join(" s + ") + " ns")
}

/// Returns the wall-clock time. Use it for display, never for measuring.
pub fn wall() -> jiff::Timestamp {
    jiff::Timestamp::now()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_is_monotonic() {
        let readings: Vec<_> = (0..1000).map(|_| Mono::now()).collect();
        assert!(readings.is_sorted());
    }

    #[test]
    fn option_adds_no_space() {
        assert_eq!(size_of::<Option<Mono>>(), size_of::<u64>());
        let first = Mono::from_nanos(0);
        assert_eq!((first.nanos(), format!("{first:?}")), (0, "Mono(0)".to_owned()));
        let text = serde_json::to_string(&first).unwrap();
        assert_eq!((text.as_str(), serde_json::from_str(&text).unwrap()), ("0", first));
    }

    #[test]
    fn converts_wall_clock_times() {
        let offset = WallOffset { ahead: 1_000, error: 1 };
        assert_eq!(offset.monotonic(1_500), Mono::from_nanos(500));
        assert_eq!(offset.monotonic(900), Mono::from_nanos(0));
        let text = "1970-01-01T00:00:00.000002Z";
        assert_eq!(offset.monotonic_of(text), Some(Mono::from_nanos(1_000)));
        assert_eq!(offset.monotonic_of("noon"), None);
        let (before, offset, after) = (Mono::now(), WallOffset::measure(), Mono::now());
        assert!(offset.error <= after.nanos() - before.nanos() + 1);
    }

    #[test]
    fn only_signed_since_is_negative() {
        let (a, b) = (Mono::from_nanos(5), Mono::from_nanos(8));
        assert_eq!(b.since(a), Duration::from_nanos(3));
        assert_eq!(a.since(b), Duration::ZERO);
        assert_eq!(a.signed_since(b), -3);
        assert_eq!(a.plus(Duration::from_nanos(3)), b);
    }
}
