//! Measures the API server and etcd over a period, from their Prometheus metrics and from `/proc`.
//!
//! A count is the difference between the last reading before the period and the first after it; the
//! runner scrapes between steps. If either reading is missing, there is no value. A peak is the
//! highest reading, so it misses spikes between readings.

mod memory;
mod observed;
mod over_time;
mod series;

use kab_evidence::clock::Mono;
use kab_evidence::measure::Measure;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use memory::Memory;
pub use observed::{Between, Observed, observed};
pub use over_time::{Gap, Line, OverTime, StepSpan, over_time};
pub use series::{Increase, Labels, Reading, Series, SeriesStore, Span, Usage};

use crate::values::value::{Nanos, to_count};

/// Names of the processes in the series.
pub(crate) const APISERVER: &str = "kube-apiserver";
pub(crate) const ETCD: &str = "etcd";

const WAL_FSYNC: &str = "etcd_disk_wal_fsync_duration_seconds";
const BACKEND_COMMIT: &str = "etcd_disk_backend_commit_duration_seconds";

/// Server metrics over a period.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Servers {
    /// Resource use of the API server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub apiserver: Option<Process>,
    /// Resource use of etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etcd: Option<Process>,
    /// Memory under the limit of `cluster.memory`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory: Option<Memory>,
    /// API Priority and Fairness.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub apf: Option<Apf>,
    /// Requests for resources by all clients.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<Requests>,
    /// Admission webhooks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook: Option<Webhook>,
    /// Objects read and returned for LIST requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lists: Option<Lists>,
    /// Watches, and the cache that serves them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watch: Option<WatchCache>,
    /// Requests to etcd, measured by the API server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etcd_requests: Option<Observed>,
    /// Syncs of etcd's log to the disk, which a write waits for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wal_fsync: Option<Observed>,
    /// Commits of etcd's database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backend_commit: Option<Observed>,
    /// If etcd has several members, the one with the slowest syncs. `walFsync` and `backendCommit` describe it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub slowest_member: Option<String>,
    /// etcd's database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub db: Option<Database>,
    /// Number of metric scrapes.
    #[serde(default)]
    pub scrapes: Scrapes,
}

/// Resource use of a server process.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Process {
    /// CPU time used, user and system, kab's own scrapes included.
    #[schemars(transform = Measure::CpuTime)]
    pub cpu: Nanos,
    /// The same per acknowledged operation; none without any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::CpuTime)]
    pub cpu_per_ok: Option<Nanos>,
    /// Mean number of CPU cores used.
    #[schemars(transform = Measure::Cores, transform = Measure::Lower)]
    pub cores: f64,
    /// Peak memory (RSS), in bytes.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub resident_peak: u64,
    /// Peak number of open files and sockets.
    #[schemars(transform = Measure::Lower)]
    pub open_files_peak: u64,
    /// Bytes written to disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub written: Option<u64>,
    /// Peak size of the Go heap, in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub heap_peak: Option<u64>,
    /// Peak number of goroutines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Lower)]
    pub goroutines_peak: Option<u64>,
}

/// API Priority and Fairness, over all levels except `exempt`, which never queues.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Apf {
    /// Dispatched requests.
    pub dispatched: u64,
    /// Rejected requests.
    pub rejected: u64,
    /// Peak number of queued requests.
    #[schemars(transform = Measure::Lower)]
    pub queue_peak: u64,
    /// Peak number of seats in use.
    pub seats_peak: u64,
    /// Queue time of the dispatched requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Observed>,
}

/// Requests for resources, counted by the API server at their response.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Requests {
    /// All of them.
    pub total: u64,
    /// Responses with status 429.
    #[schemars(transform = Measure::Lower)]
    pub too_many: u64,
    /// Responses with status 5xx.
    #[schemars(transform = Measure::Lower)]
    pub server_errors: u64,
    /// Duration of POST, PUT, PATCH, APPLY and DELETE requests in the API server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writes: Option<Observed>,
}

/// Admission webhooks, measured by the API server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Webhook {
    /// Duration of their responses.
    pub duration: Observed,
    /// Requests that they rejected, or that were rejected because they failed.
    pub rejected: u64,
    /// Requests that were admitted although the webhook failed.
    #[schemars(transform = Measure::Lower)]
    pub failed_open: u64,
}

/// Objects read and returned for LIST requests, from the watch cache and etcd together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Lists {
    /// Objects that the API server read.
    pub read: u64,
    /// Objects that the API server returned.
    pub returned: u64,
}

/// Watches, and the cache that serves them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Watch")]
pub struct WatchCache {
    /// Peak number of open watches.
    pub open_peak: u64,
    /// Watches that the server ended because their reader was too slow.
    #[schemars(transform = Measure::Lower)]
    pub terminated: u64,
    /// Times that the server paused a watch because its reader was too slow. Missing before Kubernetes 1.38.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stalled: Option<u64>,
    /// Events sent, over all watches.
    pub events_sent: u64,
    /// Events that the cache received from etcd.
    pub events_received: u64,
    /// Cache initialisations, after which watchers must list again.
    pub initializations: u64,
    /// Times that a cache's window of past events was made larger or smaller.
    pub capacity_changes: u64,
}

/// etcd's database.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Database {
    /// Its size on disk at the end, in bytes.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub size: u64,
    /// By how much that grew; negative after a defragmentation.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub growth: i64,
    /// How much of it is in use at the end, in bytes.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub in_use: u64,
    /// By how much that grew; negative after a compaction.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub in_use_growth: i64,
    /// Size on disk as a share of the quota at which etcd rejects writes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Share, transform = Measure::Lower)]
    pub quota_used: Option<f64>,
}

/// Number of metric scrapes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Scrapes {
    /// Responses of the API server.
    pub apiserver: u64,
    /// Responses of etcd.
    pub etcd: u64,
    /// Failed scrapes of either server.
    #[schemars(transform = Measure::Lower)]
    pub failed: u64,
    /// CPU time that kab used to read the responses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::CpuTime)]
    pub cpu: Option<Nanos>,
}

/// Measures the servers between `from` and `to`, for `ok` acknowledged operations. Returns `None`
/// without any series.
pub fn servers(all: &SeriesStore, from: Mono, to: Mono, ok: u64) -> Option<Servers> {
    if all.is_empty() {
        return None;
    }
    let api = all.scraped(APISERVER, from, to);
    let etcd = all.scraped(ETCD, from, to);
    let observed = |of: &str, metric: &str, span: Option<Span>| {
        observed(all, of, metric, span?, |_| true).filter(|observed| observed.count > 0)
    };
    let of_member = |member: &str, metric| observed(member, metric, all.scraped(member, from, to));
    let members: Vec<_> =
        all.processes().filter(|process| !all.get(process, WAL_FSYNC).is_empty()).collect();
    let slowest = members.iter().copied().max_by_key(|member| {
        [WAL_FSYNC, BACKEND_COMMIT].map(|metric| of_member(member, metric)?.mean)
    });
    let slowest = slowest.unwrap_or(ETCD);
    Some(Servers {
        apiserver: process(all, APISERVER, from, to, ok),
        etcd: process(all, ETCD, from, to, ok),
        memory: None,
        apf: api.and_then(|span| apf(all, span)),
        requests: api.and_then(|span| requests(all, span)),
        webhook: api.and_then(|span| webhook(all, span)),
        lists: api.and_then(|span| lists(all, span)),
        watch: api.and_then(|span| watch(all, span)),
        etcd_requests: observed(APISERVER, "etcd_request_duration_seconds", api),
        wal_fsync: of_member(slowest, WAL_FSYNC),
        backend_commit: of_member(slowest, BACKEND_COMMIT),
        slowest_member: (members.len() > 1).then(|| slowest.to_owned()),
        db: etcd.and_then(|span| database(all, span)),
        scrapes: scrapes(all, from, to),
    })
}

fn process(all: &SeriesStore, of: &str, from: Mono, to: Mono, ok: u64) -> Option<Process> {
    let span = all.sampled(of, from, to)?;
    let any = |_: &Labels| true;
    let cpu = all.growth(of, "cpu_seconds_total", span, any)?;
    let peak = |metric| all.peak(of, metric, span, any).map(to_count);
    let scraped_peak = |metric| all.peak(of, metric, all.scraped(of, from, to)?, any).map(to_count);
    Some(Process {
        cpu: Nanos::from_seconds(cpu),
        cpu_per_ok: (ok > 0).then(|| Nanos::from_seconds(cpu / ok as f64)),
        cores: cpu / span.seconds().max(f64::EPSILON),
        resident_peak: peak("resident_bytes")?,
        open_files_peak: peak("open_files")?,
        written: all.growth(of, "written_bytes_total", span, any).map(to_count),
        heap_peak: scraped_peak("go_memstats_heap_alloc_bytes"),
        goroutines_peak: scraped_peak("go_goroutines"),
    })
}

/// Selects the priority levels that can queue or reject requests.
fn limited(labels: &Labels) -> bool {
    labels.get("priority_level").is_some_and(|level| level != "exempt")
}

fn apf(all: &SeriesStore, span: Span) -> Option<Apf> {
    let name = |what: &str| format!("apiserver_flowcontrol_{what}");
    let growth = |what: &str| all.growth(APISERVER, &name(what), span, limited).map(to_count);
    let peak = |what: &str| all.peak(APISERVER, &name(what), span, limited).map_or(0, to_count);
    let wait = observed(all, APISERVER, &name("request_wait_duration_seconds"), span, |labels| {
        limited(labels) && labels.get("execute").is_some_and(|executed| executed == "true")
    });
    Some(Apf {
        // Labelled counters appear at their first increment. This one always exists, so the others
        // default to 0.
        dispatched: growth("dispatched_requests_total")?,
        rejected: growth("rejected_requests_total").unwrap_or(0),
        queue_peak: peak("current_inqueue_requests"),
        seats_peak: peak("current_executing_seats"),
        wait: wait.filter(|wait| wait.count > 0),
    })
}

fn requests(all: &SeriesStore, span: Span) -> Option<Requests> {
    let of_resource = |labels: &Labels| labels.contains_key("resource");
    let count_by_code = |wanted: fn(&str) -> bool| {
        all.growth(APISERVER, "apiserver_request_total", span, |labels| {
            of_resource(labels) && labels.get("code").is_some_and(|code| wanted(code))
        })
        .map(to_count)
    };
    let writes = observed(all, APISERVER, "apiserver_request_duration_seconds", span, |labels| {
        let verb = labels.get("verb").map_or("", String::as_str);
        of_resource(labels) && ["POST", "PUT", "PATCH", "APPLY", "DELETE"].contains(&verb)
    });
    Some(Requests {
        total: count_by_code(|_| true)?,
        too_many: count_by_code(|code| code == "429")?,
        server_errors: count_by_code(|code| code.starts_with('5'))?,
        writes: writes.filter(|writes| writes.count > 0),
    })
}

fn webhook(all: &SeriesStore, span: Span) -> Option<Webhook> {
    let name = |what: &str| format!("apiserver_admission_webhook_{what}");
    let any = |_: &Labels| true;
    // 1.38 renames `_count` to `_total`, and serves both.
    let growth = |what: &str| {
        let named = |end| {
            all.growth(APISERVER, &name(&format!("{what}_{end}")), span, any).map_or(0, to_count)
        };
        named("total").max(named("count"))
    };
    let duration = observed(all, APISERVER, &name("admission_duration_seconds"), span, any)?;
    Some(Webhook {
        duration: Some(duration).filter(|duration| duration.count > 0)?,
        rejected: growth("rejection"),
        failed_open: growth("fail_open"),
    })
}

fn lists(all: &SeriesStore, span: Span) -> Option<Lists> {
    let sum = |what: &str| {
        let of = |from: &str| {
            let metric = format!("apiserver_{from}_list_{what}_objects_total");
            all.growth(APISERVER, &metric, span, |_| true).map(to_count)
        };
        let (cache, storage) = (of("cache"), of("storage"));
        (cache.is_some() || storage.is_some()).then(|| cache.unwrap_or(0) + storage.unwrap_or(0))
    };
    Some(Lists { read: sum("fetched")?, returned: sum("returned")? })
}

fn watch(all: &SeriesStore, span: Span) -> Option<WatchCache> {
    let any = |_: &Labels| true;
    let growth = |metric: &str| all.growth(APISERVER, metric, span, any).map(to_count);
    let open = all.peak(APISERVER, "apiserver_longrunning_requests", span, |labels| {
        labels.get("verb").is_some_and(|verb| verb == "WATCH")
    });
    let changed = |metric: &str| growth(metric).unwrap_or(0);
    Some(WatchCache {
        // These always exist, unlike the counters of rare events.
        events_received: growth("apiserver_watch_cache_events_received_total")?,
        events_sent: growth("apiserver_watch_events_total")?,
        open_peak: open.map(to_count)?,
        terminated: changed("apiserver_terminated_watchers_total"),
        stalled: growth("apiserver_watch_cache_watcher_stalls_total"),
        initializations: growth("apiserver_watch_cache_initializations_total")?,
        capacity_changes: changed("watch_cache_capacity_increase_total")
            + changed("watch_cache_capacity_decrease_total"),
    })
}

fn database(all: &SeriesStore, span: Span) -> Option<Database> {
    let at = |metric: &str, at: Mono| Some(all.get(ETCD, metric).first()?.at(at)?.value);
    let (size, used) =
        ("etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes");
    let last = |metric: &str| at(metric, span.to).map(to_count);
    let increase = |metric: &str| {
        let [before, after] = [at(metric, span.from)?, at(metric, span.to)?].map(to_count);
        i64::try_from(i128::from(after) - i128::from(before)).ok()
    };
    let quota = at("etcd_server_quota_backend_bytes", span.to).filter(|quota| *quota > 0.0);
    Some(Database {
        size: last(size)?,
        growth: increase(size)?,
        in_use: last(used)?,
        in_use_growth: increase(used)?,
        quota_used: at(size, span.to).zip(quota).map(|(size, quota)| size / quota),
    })
}

fn scrapes(all: &SeriesStore, from: Mono, to: Mono) -> Scrapes {
    let count = |of: &str, wanted: bool| {
        let within = |(at, up): &(Mono, bool)| *at >= from && *at <= to && *up == wanted;
        all.scrapes(of).filter(within).count() as u64
    };
    Scrapes {
        apiserver: count(APISERVER, true),
        etcd: count(ETCD, true),
        failed: count(APISERVER, false) + count(ETCD, false),
        cpu: all.sampled("kab", from, to).and_then(|span| {
            let cpu = all.growth("kab", "scrape_cpu_seconds_total", span, |_| true);
            cpu.map(Nanos::from_seconds)
        }),
    }
}
