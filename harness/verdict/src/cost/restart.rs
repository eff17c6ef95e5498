//! What it costs when all watchers get their objects again. `reports/budgets.md` has the runs behind the constants.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{RULES, Workload};

/// API Priority and Fairness lets about this many LISTs of service accounts run at a time, with its default seats.
const MAX_LISTS: f64 = 50.0;

/// The same until the restarted server has counted the objects: it then takes each LIST for a small one. It only
/// applies to LISTs of a share, to which it is fitted.
const MAX_UNCOUNTED_LISTS: f64 = 400.0;

/// The priority level of the recommended design has one of this many shares of the seats.
const SHARES: f64 = 246.0;

/// A LIST makes one deep copy of the objects, which shares only their strings, and a little garbage while it sends them.
const COPIES_PER_LIST: f64 = 1.1;

/// If LISTs follow each other, the copies of the ended ones stay until the heap has doubled.
const COPIES_PER_RUNNING_LIST: f64 = 2.0;

/// Streamed lists make no such copy. They leave garbage, of about this share of the objects' heap.
const STREAMED_COPIES: f64 = 0.6;
const COPIES_PER_STREAM: f64 = 0.025;

/// Until the API server is ready, and the first watchers have tried again.
const START_SECONDS: f64 = 3.0;

/// Loading an object into a watch cache needs these seconds of CPU time, and those of listing it twice.
const LOAD_CPU: f64 = 180e-6;
const LISTS_PER_LOAD: f64 = 2.0;

/// Seconds per byte to compress the response to a LIST.
const GZIP_CPU: f64 = 20e-9;

/// Seconds that a streamed list needs on top of listing an object, because it sends each one as an event.
const STREAM_CPU_PER_OBJECT: f64 = 150e-6;
const STREAM_CPU_PER_BYTE: f64 = 70e-9;

/// Seconds that a list needs for an object which its selector rejects.
const SKIP_CPU: f64 = 0.5e-6;

/// The CPU times of a machine, as factors of the constants above.
#[derive(Clone, Copy)]
struct Machine {
    /// Of loading and listing an object.
    objects: f64,
    /// Of compressing and streaming it.
    sending: f64,
}

const XEON: Machine = Machine { objects: 1.0, sending: 1.0 };
const EPYC: Machine = Machine { objects: 0.65, sending: 0.3 };

/// The times of a recovery on the faster of our two machines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FasterTimes {
    /// Seconds until all watchers are current.
    pub seconds: f64,
    /// Seconds for one LIST, while the others run beside it.
    pub list_seconds: f64,
}

/// The recovery after a restart of the API server, or after a change of the CRD. Its times are those of the slower machine.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Restart {
    /// Peak memory (RSS) of the API server, in bytes.
    pub memory: f64,
    /// The part of it that the watchers' lists add.
    pub lists: f64,
    /// Seconds of CPU time until all watchers are current.
    pub cpu: f64,
    /// Seconds until then.
    pub seconds: f64,
    /// The first of these seconds, in which the API server loads its caches and rejects all lists.
    pub load_seconds: f64,
    /// Seconds for one LIST, while the others run beside it. It is 0 for streamed lists, which have no timeout.
    pub list_seconds: f64,
    /// Two of these times on the faster machine.
    pub faster: FasterTimes,
}

/// What the rest of the model predicts for a workload.
#[derive(Clone, Copy)]
pub(super) struct Basis {
    /// Live heap of one object.
    pub heap: f64,
    /// CPU time to list one object.
    pub listed: f64,
    /// Peak memory of an API server that has loaded the objects.
    pub loaded: f64,
    /// CPU cores that the writes use.
    pub busy_cores: f64,
}

impl Restart {
    pub(super) fn of(workload: &Workload, basis: Basis) -> Self {
        let Self { seconds, list_seconds, .. } = Self::on(EPYC, workload, basis);
        Self { faster: FasterTimes { seconds, list_seconds }, ..Self::on(XEON, workload, basis) }
    }

    fn on(machine: Machine, workload: &Workload, basis: Basis) -> Self {
        let Workload { objects, bytes, subscribers, streamed, .. } = *workload;
        let Basis { heap, listed, loaded, busy_cores } = basis;
        let share = workload.selected.unwrap_or(1.0);
        let whole_watchers = workload.whole_watchers();
        let running = whole_lists(workload);
        let copies = (COPIES_PER_LIST * whole_watchers).min(COPIES_PER_RUNNING_LIST * running);
        let mut lists = copies * objects * (heap - bytes);
        if streamed {
            let streams = if workload.priority_level { running } else { whole_watchers };
            lists = lists.min((STREAMED_COPIES + COPIES_PER_STREAM * streams) * objects * heap);
        }

        let cores = workload.cores();
        let per_loaded = machine.objects * (LOAD_CPU + LISTS_PER_LOAD * listed);
        let load_cpu = workload.caches() * objects * per_loaded;
        // We have not seen whether further cores load a cache faster.
        let load_cores = RULES.idle_cores(cores.min(RULES.machine_cores), busy_cores);
        let load_seconds = START_SECONDS + load_cpu / load_cores;

        let sent = if streamed {
            STREAM_CPU_PER_OBJECT + STREAM_CPU_PER_BYTE * bytes
        } else {
            GZIP_CPU * bytes
        };
        let per_object = machine.objects * listed + machine.sending * sent;
        let one_list = objects * (share * per_object + (1.0 - share) * SKIP_CPU);
        // A list uses one core at most.
        let at_once = (running / share).max(1.0);
        let list_cores = RULES.idle_cores(cores, busy_cores).min(at_once);
        let has_timeout = !streamed && subscribers > 0.0;
        Self {
            memory: loaded + lists,
            lists,
            cpu: load_cpu + subscribers * one_list,
            seconds: load_seconds + subscribers * one_list / list_cores,
            load_seconds,
            list_seconds: if has_timeout { at_once * one_list / list_cores } else { 0.0 },
            faster: FasterTimes::default(),
        }
    }
}

/// Returns how many lists run at a time. Ten lists of a tenth count as one.
fn whole_lists(workload: &Workload) -> f64 {
    // The first lists end before the last ones start, so a limit is approached gradually.
    let running = |watchers: f64, limit: f64| watchers * limit / (watchers + limit);
    let share = workload.selected.unwrap_or(1.0);
    let limit =
        (MAX_LISTS / share).min(MAX_UNCOUNTED_LISTS) * workload.seats() / RULES.default_seats;
    let unqueued = share * running(workload.subscribers, limit);
    if !workload.priority_level {
        return unqueued;
    }
    // One more response is still being sent.
    let max_queued = (workload.seats() / SHARES).ceil() + 1.0;
    // With a level for each tenant, more of the small lists run at a time.
    unqueued.min(running(workload.whole_watchers().min(max_queued), MAX_LISTS))
}
