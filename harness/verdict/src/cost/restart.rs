//! What it costs when all watchers get their objects again. `reports/budgets.md` has the runs behind the constants.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// API Priority and Fairness lets about this many LISTs of service accounts run at a time.
const MAX_LISTS: f64 = 50.0;

/// The same in the priority level of the recommended design, with a response that is still being sent.
const MAX_QUEUED_LISTS: f64 = 4.0;

/// A running LIST has a deep copy of all objects, which shares only their strings. Go lets the heap double.
const COPIES_PER_LIST: f64 = 2.0;

/// Filling the watch cache uses the CPU time of this many lists.
const CACHE_FILL_LISTS: f64 = 8.0;

/// Seconds per object and per byte beyond those of a single LIST, mostly for gzip and for repeated lists.
const RELIST_CPU: (f64, f64) = (70e-6, 20e-9);

/// The recovery after a restart of the API server, or after a change of the CRD.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Restart {
    /// Seconds of CPU time until all watchers are current.
    pub cpu: f64,
    /// Bytes that LISTs add to the peak memory. Streamed lists add next to none.
    pub lists: f64,
    /// The same with the priority level of the recommended design.
    pub queued_lists: f64,
}

impl Restart {
    /// `heap` and `listed` are the live heap and the CPU time in a LIST, for one object of `bytes`.
    pub(super) fn of(objects: f64, watchers: f64, bytes: f64, heap: f64, listed: f64) -> Self {
        let copy = objects * (heap - bytes);
        // The first lists end before the last ones start, so the limit is approached gradually.
        let lists =
            |watchers: f64| COPIES_PER_LIST * copy * watchers * MAX_LISTS / (watchers + MAX_LISTS);
        Self {
            cpu: (watchers + CACHE_FILL_LISTS)
                * objects
                * (listed + RELIST_CPU.0 + RELIST_CPU.1 * bytes),
            lists: lists(watchers),
            queued_lists: lists(watchers.min(MAX_QUEUED_LISTS)),
        }
    }
}
