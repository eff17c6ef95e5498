//! The names and types of the measurements of a `history` step.

use super::Kind::{self, Bool, Duration, Group, Int, Share};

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

const OPS: Kind = Group(&[
    ("sent", Int),
    ("checked", Int),
    ("rejected", Int),
    ("unknown", Int),
    ("writes", Int),
    ("lists", Int),
    ("events", Int),
]);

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
