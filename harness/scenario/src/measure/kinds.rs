//! The measurements under `STEP.kinds`, which split a mixed load by kind of operation.

use super::Kind::{self, Group, Int, Old};
use super::latency::LATENCIES_AND_OK;

/// Measurements of one kind. `ops.scheduled` is known only for the whole step.
const PER_KIND: Kind = Group(&[
    (
        "ops",
        Group(&[
            ("sent", Int),
            ("ok", Int),
            ("failed", Int),
            ("indeterminate", Int),
            ("dropped", Int),
            ("missed", Old("dropped")),
        ]),
    ),
    ("response", LATENCIES_AND_OK),
    ("service", LATENCIES_AND_OK),
]);

/// Counts and latencies for each kind, as in `STEP.kinds.get.response.p99`.
pub(super) const KINDS: Kind = Group(&[
    ("create", PER_KIND),
    ("get", PER_KIND),
    ("list", PER_KIND),
    ("update", PER_KIND),
    ("patch", PER_KIND),
    ("delete", PER_KIND),
]);
