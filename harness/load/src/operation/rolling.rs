//! Lets a load replace its objects: each create adds one after the newest, and each delete removes the oldest.
//!
//! Creates and deletes are spread evenly instead of randomly. So the number of objects does not drift, and each worker
//! knows from an operation's index which objects exist. Objects are numbered from the oldest at the start of the load.

use std::num::NonZeroU64;

/// The oldest and the newest tenth get no other requests, because their delete or create may be in flight.
const MARGIN_DIVISOR: u64 = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rolling {
    /// How many objects exist at the start.
    pub objects: NonZeroU64,
    /// The weights in the mix. `deletes` is at most `creates`.
    pub creates: u64,
    pub deletes: u64,
    pub others: u64,
}

/// What an operation does, with the number of its object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Turn {
    Create(u64),
    Delete(u64),
    /// It picks one of the [`Rolling::active`] objects that start here.
    Other(u64),
}

impl Rolling {
    /// Returns the number of objects from which reads and updates pick.
    pub fn active(self) -> NonZeroU64 {
        NonZeroU64::new(self.objects.get() - 2 * self.margin()).unwrap_or(self.objects)
    }

    /// Returns how many of the first `operations` are creates.
    pub(crate) fn creates_in(self, operations: u64) -> u64 {
        share(operations, self.creates, self.creates + self.deletes + self.others)
    }

    pub(crate) fn turn(self, index: u64) -> Turn {
        let created = self.creates_in(index);
        if self.creates_in(index + 1) > created {
            return Turn::Create(self.objects.get() + created);
        }
        let deletes_in = |operations| share(operations, self.deletes, self.deletes + self.others);
        let deleted = deletes_in(index - created);
        if deletes_in(index - created + 1) > deleted {
            return Turn::Delete(deleted);
        }
        Turn::Other(created.max(deleted) + self.margin())
    }

    const fn margin(self) -> u64 {
        self.objects.get() / MARGIN_DIVISOR
    }
}

/// Rounds down.
fn share(operations: u64, weight: u64, total: u64) -> u64 {
    let share = u128::from(operations) * u128::from(weight) / u128::from(total.max(1));
    u64::try_from(share).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn each_request_finds_its_object_and_the_oldest_goes_first(
            objects in 20u64..200, deletes in 0u64..9, surplus in 0u64..3, others in 0u64..9,
        ) {
            let creates = deletes + surplus;
            let rolling = Rolling { objects: NonZeroU64::new(objects).unwrap(), creates, deletes, others };
            let mut stored: BTreeSet<u64> = (0..objects).collect();
            for index in 0..100 * (creates + deletes + others) {
                match rolling.turn(index) {
                    Turn::Create(object) => {
                        prop_assert!(stored.last() < Some(&object));
                        stored.insert(object);
                    }
                    Turn::Delete(object) => prop_assert_eq!(stored.pop_first(), Some(object)),
                    Turn::Other(first) => {
                        let last = first + rolling.active().get() - 1;
                        prop_assert!(stored.contains(&first) && stored.contains(&last));
                    }
                }
            }
            prop_assert_eq!(stored.len() as u64, objects + 100 * surplus);
        }
    }
}
