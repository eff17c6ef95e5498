//! The Prometheus metrics that kab keeps, and why. A full page has megabytes, most of which no
//! verdict needs.

/// A metric that is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Metric {
    pub name: &'static str,
    /// The labels to keep. Series that differ only in other labels are summed.
    pub by: &'static [&'static str],
    pub histogram: bool,
}

const fn plain(name: &'static str, by: &'static [&'static str]) -> Metric {
    Metric { name, by, histogram: false }
}

const fn histogram(name: &'static str, by: &'static [&'static str]) -> Metric {
    Metric { name, by, histogram: true }
}

/// The metrics of the API server.
///
/// Omitted on purpose: `apiserver_watch_cache_resource_version` changes for every resource with
/// every write, and `process_network_*` covers the whole host.
pub const APISERVER: &[Metric] = &[
    // API Priority and Fairness: queueing and rejections. By level, as only some levels serve
    // users.
    plain("apiserver_flowcontrol_current_inqueue_requests", &["priority_level"]),
    plain("apiserver_flowcontrol_current_executing_seats", &["priority_level"]),
    plain("apiserver_flowcontrol_nominal_limit_seats", &["priority_level"]),
    plain("apiserver_flowcontrol_current_limit_seats", &["priority_level"]),
    // The peak demand within 10 s, which a scrape every 2 s would miss.
    plain("apiserver_flowcontrol_demand_seats_high_watermark", &["priority_level"]),
    plain("apiserver_flowcontrol_rejected_requests_total", &["priority_level", "reason"]),
    plain("apiserver_flowcontrol_dispatched_requests_total", &["priority_level"]),
    histogram(
        "apiserver_flowcontrol_request_wait_duration_seconds",
        &["priority_level", "execute"],
    ),
    // The peak of concurrent requests within a second.
    plain("apiserver_current_inflight_requests", &["request_kind"]),
    // Requests as the server counts them. `subresource` separates kab's own scrapes.
    plain("apiserver_request_total", &["verb", "resource", "subresource", "code"]),
    histogram("apiserver_request_duration_seconds", &["verb", "resource", "subresource"]),
    plain("apiserver_request_terminations_total", &["code"]),
    plain("apiserver_request_aborts_total", &["verb", "resource"]),
    // Watches: open streams, events sent, and streams closed because the client was too slow.
    plain("apiserver_longrunning_requests", &["verb", "resource"]),
    plain("apiserver_terminated_watchers_total", &["resource"]),
    // Since 1.38, the watch cache pauses such a stream first.
    plain("apiserver_watch_cache_watcher_stalls_total", &["resource"]),
    plain("apiserver_watch_events_total", &["resource"]),
    histogram("apiserver_watch_events_sizes", &["resource"]),
    // The watch cache. Its capacity limits how far back a watch can resume, and each initialization
    // makes the resource's watchers list again.
    plain("apiserver_watch_cache_events_received_total", &["resource"]),
    plain("apiserver_watch_cache_events_dispatched_total", &["resource"]),
    plain("apiserver_watch_cache_initializations_total", &["resource"]),
    plain("watch_cache_capacity", &["resource"]),
    plain("watch_cache_capacity_increase_total", &["resource"]),
    plain("watch_cache_capacity_decrease_total", &["resource"]),
    // A consistent read waits until the cache is as fresh as the store.
    histogram("apiserver_watch_cache_read_wait_seconds", &["resource"]),
    plain("apiserver_watch_cache_consistent_read_total", &["resource", "success", "fallback"]),
    // Objects that lists read and returned, from the cache and from etcd.
    plain("apiserver_cache_list_fetched_objects_total", &["group", "resource"]),
    plain("apiserver_cache_list_returned_objects_total", &["group", "resource"]),
    // Since 1.37, these two include the cache, and `storage` tells it from etcd.
    plain("apiserver_storage_list_fetched_objects_total", &["group", "resource", "storage"]),
    plain("apiserver_storage_list_returned_objects_total", &["group", "resource", "storage"]),
    // etcd as the API server sees it, including network and queueing.
    histogram("etcd_request_duration_seconds", &["operation", "resource"]),
    plain("etcd_request_errors_total", &["operation", "resource"]),
    plain("apiserver_storage_objects", &["resource"]),
    // The same since 1.37.
    plain("apiserver_resource_objects", &["resource"]),
    // Latency and rejections of admission webhooks.
    histogram("apiserver_admission_webhook_admission_duration_seconds", &["name", "operation"]),
    plain("apiserver_admission_webhook_rejection_count", &["name", "error_type", "rejection_code"]),
    plain("apiserver_admission_webhook_fail_open_count", &["name"]),
    // The same two since 1.38.
    plain("apiserver_admission_webhook_rejection_total", &["name", "error_type", "rejection_code"]),
    plain("apiserver_admission_webhook_fail_open_total", &["name"]),
    plain("apiserver_admission_webhook_request_total", &["name", "code", "rejected"]),
    // The process: garbage and leaked goroutines.
    plain("go_goroutines", &[]),
    plain("go_memstats_heap_alloc_bytes", &[]),
    plain("go_gc_duration_seconds_sum", &[]),
    plain("process_cpu_seconds_total", &[]),
    plain("process_resident_memory_bytes", &[]),
    plain("process_open_fds", &[]),
    // A new start time means that all counters were reset.
    plain("process_start_time_seconds", &[]),
];

/// The metrics of etcd.
pub const ETCD: &[Metric] = &[
    // A write is acknowledged after an fsync of the log; a commit of the
    // database holds up reads and writes.
    histogram("etcd_disk_wal_fsync_duration_seconds", &[]),
    histogram("etcd_disk_backend_commit_duration_seconds", &[]),
    plain("etcd_disk_wal_write_bytes_total", &[]),
    // Size on disk against the quota, and how much of it a defragmentation
    // would keep.
    plain("etcd_mvcc_db_total_size_in_bytes", &[]),
    plain("etcd_mvcc_db_total_size_in_use_in_bytes", &[]),
    plain("etcd_server_quota_backend_bytes", &[]),
    plain("etcd_debugging_mvcc_current_revision", &[]),
    plain("etcd_debugging_mvcc_compact_revision", &[]),
    // Consensus: whether there is a leader, and whether proposals pile up.
    plain("etcd_server_has_leader", &[]),
    plain("etcd_server_leader_changes_seen_total", &[]),
    plain("etcd_server_proposals_pending", &[]),
    plain("etcd_server_proposals_committed_total", &[]),
    plain("etcd_server_proposals_failed_total", &[]),
    plain("etcd_server_slow_apply_total", &[]),
    plain("etcd_server_slow_read_indexes_total", &[]),
    histogram("etcd_server_apply_duration_seconds", &["op"]),
    // The API server's watches on etcd, and how far they lag.
    plain("etcd_debugging_mvcc_watcher_total", &[]),
    plain("etcd_debugging_mvcc_slow_watcher_total", &[]),
    plain("etcd_debugging_mvcc_pending_events_total", &[]),
    // The process, as above.
    plain("go_goroutines", &[]),
    plain("go_memstats_heap_alloc_bytes", &[]),
    plain("go_gc_duration_seconds_sum", &[]),
    plain("process_cpu_seconds_total", &[]),
    plain("process_resident_memory_bytes", &[]),
    plain("process_open_fds", &[]),
    plain("process_start_time_seconds", &[]),
];

/// The further members of etcd have the same data as the first, but disks of their own.
pub const ETCD_DISK: &[Metric] = &[
    histogram("etcd_disk_wal_fsync_duration_seconds", &[]),
    histogram("etcd_disk_backend_commit_duration_seconds", &[]),
    plain("process_start_time_seconds", &[]),
];
