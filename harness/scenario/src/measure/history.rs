//! The names and types of the measurements of a `history` step.
//!
//! The step records random requests under random faults. kab then checks whether a correct database
//! could have returned the responses.

use super::Kind::{self, Bool, Duration, Group, Int, Share};

/// The number of consistency violations of each kind.
const ANOMALIES: Kind = Group(&[
    ("ignoredFinalizer", Int),
    ("ignoredPrecondition", Int),
    ("repeatedRemoval", Int),
    ("wrongRevision", Int),
    ("lostWrite", Int),
    ("deletedObjectReturns", Int),
    ("tornList", Int),
    ("staleRead", Int),
    ("droppedEvent", Int),
    ("wrongEvent", Int),
    ("phantomWrite", Int),
    ("ambiguousRevision", Int),
    ("revisionWentBack", Int),
    ("notLinearizable", Int),
]);

/// Counts of the recorded requests, and of the events that watches delivered.
const OPS: Kind = Group(&[
    ("sent", Int),
    ("checked", Int),
    ("rejected", Int),
    ("unknown", Int),
    ("writes", Int),
    ("lists", Int),
    ("events", Int),
]);

/// All that a scenario can read under the step's name, as in `STEP.anomalies.lostWrite`.
pub const HISTORY: Kind = Group(&[
    ("valid", Bool),
    ("violated", Bool),
    ("undecided", Bool),
    ("violations", Int),
    ("anomalies", ANOMALIES),
    ("ops", OPS),
    ("objects", Group(&[("checked", Int), ("undecided", Int)])),
    ("faults", Group(&[("injected", Int), ("effective", Int), ("unrecovered", Int)])),
    ("availability", Group(&[("overall", Share), ("duringFaults", Share)])),
    ("recovery", Group(&[("p50", Duration), ("max", Duration)])),
]);
