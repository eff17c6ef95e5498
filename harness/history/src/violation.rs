//! The result of checking a history.

use std::collections::HashSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::Key;

/// The kinds of violation, the most specific first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Anomaly {
    /// A delete removed an object that had a finalizer.
    IgnoredFinalizer,
    /// A write succeeded although the object had a newer revision than the write required.
    IgnoredPrecondition,
    /// Two requests both reported that they removed the same object.
    RepeatedRemoval,
    /// A write was stored, but its response has another revision than the stored object.
    WrongRevision,
    /// An acknowledged write is missing where it had to show, and no other operation saw it.
    LostWrite,
    /// A response contains an object after its removal was acknowledged.
    DeletedObjectReturns,
    /// The items of a LIST are not the objects at its revision.
    TornList,
    /// A read returned an older state than it promised.
    StaleRead,
    /// A watch skipped a change.
    DroppedEvent,
    /// A watch delivered an event twice, out of order, or with the wrong type.
    WrongEvent,
    /// A response shows a change that no request can have made.
    PhantomWrite,
    /// Two changes have one revision, or one write has two.
    AmbiguousRevision,
    /// A write got a revision below one that a client had seen before it began.
    RevisionWentBack,
    /// No order of the operations on an object explains their responses.
    NotLinearizable,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    pub anomaly: Anomaly,
    /// The affected object, if the violation concerns a single one.
    pub key: Option<Key>,
    /// The ids of the operations that contradict each other. The most suspect comes first.
    pub operations: Vec<u64>,
    /// Selects the events to show, if one of the operations is a watch.
    pub revision: Option<u64>,
}

impl Violation {
    pub(crate) fn new(
        anomaly: Anomaly,
        key: impl Into<Option<Key>>,
        operations: impl IntoIterator<Item = u64>,
    ) -> Self {
        let mut seen = HashSet::new();
        let operations = operations.into_iter().filter(|id| seen.insert(*id)).collect();
        Self { anomaly, key: key.into(), operations, revision: None }
    }

    /// Sets the revision at which the violation shows.
    pub(crate) fn at(self, revision: u64) -> Self {
        Self { revision: Some(revision), ..self }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Validity {
    Valid,
    Violated,
    /// No violation was found, but the check is incomplete.
    Undecided,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    /// The number of keys in the history.
    pub objects: usize,
    /// Sorted by anomaly. A lower bound: one violation can hide another that directly follows it.
    pub violations: Vec<Violation>,
    /// The objects for which the search for an order reached its limit.
    pub undecided: Vec<Key>,
}

impl Findings {
    pub const fn validity(&self) -> Validity {
        match (self.violations.is_empty(), self.undecided.is_empty()) {
            (false, _) => Validity::Violated,
            (true, false) => Validity::Undecided,
            (true, true) => Validity::Valid,
        }
    }

    /// One fault often fails several checks. Keeps the most specific violation for each suspect
    /// operation, and drops what follows from a lost write.
    pub(crate) fn merge_repeats(&mut self) {
        self.violations.sort_by_key(|violation| violation.anomaly);
        let (mut suspects, mut objects, mut lost) =
            (HashSet::new(), HashSet::new(), HashSet::new());
        self.violations.retain(|violation| {
            let suspect = violation.operations.first().copied();
            let is_repeat = match violation.anomaly {
                Anomaly::LostWrite => return lost.insert(suspect),
                // A watch lasts long, so it counts once for each object.
                Anomaly::DroppedEvent | Anomaly::WrongEvent | Anomaly::PhantomWrite => {
                    objects.contains(&(suspect, violation.key))
                }
                _ => suspects.contains(&suspect),
            };
            if is_repeat || violation.operations.iter().any(|id| lost.contains(&Some(*id))) {
                return false;
            }
            suspects.insert(suspect);
            objects.insert((suspect, violation.key))
        });
    }
}
