//! Estimates how far the monotonic clock of another machine is ahead of this one's.
//!
//! The other machine read its clock after kab sent the request, and before kab received the response.
//! That bounds the offset without any assumption about the network, as in Cristian's algorithm.

use std::time::Duration;

use kab_evidence::clock::Mono;

/// The true offset is between `low` and `high` nanoseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Offset {
    low: i64,
    high: i64,
}

impl Offset {
    /// `read` is on the other clock.
    pub fn of_round_trip(sent: Mono, read: Mono, received: Mono) -> Self {
        Self { low: read.signed_since(received), high: read.signed_since(sent) }
    }

    /// Combines two round trips that directly followed each other.
    pub fn intersect(self, other: Self) -> Self {
        let (low, high) = (self.low.max(other.low), self.high.min(other.high));
        // They cross if the clocks drifted by more than a round trip.
        Self { low: low.min(high), high: low.max(high) }
    }

    /// The estimate, in nanoseconds.
    pub fn ahead(self) -> i64 {
        self.low.midpoint(self.high)
    }

    /// Returns the maximum error of the estimate at any time until `later` was measured, unless the
    /// clocks drifted further apart and back in between.
    pub fn error_until(self, later: Self) -> Duration {
        let (low, high) = (self.low.min(later.low), self.high.max(later.high));
        Duration::from_nanos(self.ahead().abs_diff(low).max(self.ahead().abs_diff(high)))
    }

    pub fn error(self) -> Duration {
        self.error_until(self)
    }

    pub fn on_other_clock(self, own: Mono) -> Mono {
        Mono::from_nanos(own.nanos().saturating_add_signed(self.ahead()))
    }

    pub fn on_own_clock(self, other: Mono) -> Mono {
        Mono::from_nanos(other.nanos().saturating_add_signed(-self.ahead()))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const NOW: u64 = 1 << 50;

    fn measured(ahead: i64, trips: &[(u64, u64)]) -> Offset {
        let trip = |&(there, back): &(u64, u64)| {
            let read = Mono::from_nanos((NOW + there).strict_add_signed(ahead));
            Offset::of_round_trip(Mono::from_nanos(NOW), read, Mono::from_nanos(NOW + there + back))
        };
        trips.iter().map(trip).reduce(Offset::intersect).unwrap()
    }

    proptest! {
        #[test]
        fn the_bound_covers_asymmetric_delays_and_drift(
            ahead in -(1i64 << 45)..1 << 45,
            drift in -1_000_000i64..1_000_000,
            trips in prop::collection::vec((0u64..100_000_000, 0u64..1_000_000), 1..10),
        ) {
            let (before, after) = (measured(ahead, &trips), measured(ahead + drift, &trips));
            for truth in [ahead, ahead + drift / 2, ahead + drift] {
                let error = Duration::from_nanos(before.ahead().abs_diff(truth));
                prop_assert!(error <= before.error_until(after));
            }
            let fastest = trips.iter().map(|(there, back)| there + back).min().unwrap();
            prop_assert!(before.error() <= Duration::from_nanos(fastest / 2 + 1));
            let now = Mono::from_nanos(NOW);
            prop_assert_eq!(before.on_own_clock(before.on_other_clock(now)), now);
        }
    }
}
