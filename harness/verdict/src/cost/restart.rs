//! What it costs when all watchers get their objects again. `reports/budgets.md` has the runs behind the constants.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Workload;

/// API Priority and Fairness lets about this many LISTs of service accounts run at a time.
const MAX_LISTS: f64 = 50.0;

/// The same until the restarted server has counted the objects: it then takes each LIST for a small one. It only
/// applies to LISTs of a share, to which it is fitted.
const MAX_UNCOUNTED_LISTS: f64 = 400.0;

/// The same in the priority level of the recommended design, with a response that is still being sent.
const MAX_QUEUED_LISTS: f64 = 4.0;

/// A running LIST has a deep copy of all objects, which shares only their strings. Go lets the heap double.
const COPIES_PER_LIST: f64 = 2.0;

/// Filling the watch cache uses the CPU time of this many lists. That of a further version adds less.
const CACHE_FILL_LISTS: f64 = 8.0;
const FURTHER_CACHE_LISTS: f64 = 2.0;

/// Seconds per object and per byte beyond those of a single LIST, mostly for gzip and for repeated lists.
const RELIST_CPU: (f64, f64) = (70e-6, 20e-9);

/// Seconds that a LIST needs for an object which its selector rejects.
const SKIP_CPU: f64 = 0.5e-6;

/// The recovery after a restart of the API server, or after a change of the CRD.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Restart {
    /// Seconds of CPU time until all watchers are current.
    pub cpu: f64,
    /// Bytes that LISTs add to the peak memory. The model assumes that streamed lists add none.
    pub lists: f64,
    /// The same if the API server has counted the objects in time. It is lower only if the watchers select a share.
    #[serde(default)]
    pub counted_lists: f64,
    /// The same with the priority level of the recommended design.
    pub queued_lists: f64,
}

impl Restart {
    /// `heap` and `listed` are the live heap and the CPU time in a LIST, for one object.
    pub(super) fn of(workload: &Workload, heap: f64, listed: f64) -> Self {
        let Workload { objects, bytes, subscribers, .. } = *workload;
        let whole_watchers = workload.whole_watchers();
        let fill = CACHE_FILL_LISTS + (workload.caches() - 1.0) * FURTHER_CACHE_LISTS;
        let sent = (whole_watchers + fill) * (listed + RELIST_CPU.0 + RELIST_CPU.1 * bytes);
        let share = workload.selected.unwrap_or(1.0);
        // The first lists end before the last ones start, so the limit is approached gradually.
        let memory = |share: f64, watchers: f64, limit: f64| {
            COPIES_PER_LIST * share * objects * (heap - bytes) * watchers * limit
                / (watchers + limit)
        };
        let lists = memory(share, subscribers, (MAX_LISTS / share).min(MAX_UNCOUNTED_LISTS));
        // With a level for each tenant, more of the small LISTs run at a time.
        let queued = memory(1.0, whole_watchers.min(MAX_QUEUED_LISTS), MAX_LISTS);
        Self {
            cpu: objects * (sent + (subscribers - whole_watchers) * SKIP_CPU),
            lists,
            counted_lists: memory(share, subscribers, MAX_LISTS),
            queued_lists: queued.min(lists),
        }
    }
}
