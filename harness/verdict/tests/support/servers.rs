//! Synthetic metrics of the API server and etcd.

use kab_evidence::clock::Mono;
use kab_evidence::series::{Buckets, Sample, UP};

use super::at;

pub const API: &str = "kube-apiserver";
pub const ETCD: &str = "etcd";

/// Returns the time `seconds` after the start of the run; negative values are before it.
pub fn when(seconds: f64) -> Mono {
    let nanos = std::time::Duration::from_secs_f64(seconds.abs()).as_nanos();
    let nanos = u64::try_from(nanos).unwrap();
    if seconds < 0.0 { Mono::from_nanos(super::START - nanos) } else { at(nanos) }
}

pub fn sample(seconds: f64, process: &str, metric: &str, value: f64) -> Sample {
    Sample::new(when(seconds), process, metric, value)
}

pub fn labelled(mut sample: Sample, labels: &[(&str, &str)]) -> Sample {
    sample.labels = labels.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
    sample
}

/// Returns a histogram sample. `all` has the upper bound and cumulative count of each bucket.
pub fn histogram(
    seconds: f64,
    process: &str,
    metric: &str,
    sum: f64,
    all: &[(f64, u64)],
) -> Sample {
    let count = all.last().map_or(0, |(_, count)| *count);
    let mut sample = sample(seconds, process, metric, f64::from(u32::try_from(count).unwrap()));
    sample.histogram = Some(Buckets::new(sum, all.to_vec(), count));
    sample
}

/// Returns samples of both servers every 2 s throughout the run, with steadily rising counters.
pub fn healthy() -> Vec<Sample> {
    let mut all = Vec::new();
    for i in 0..=32u32 {
        let seconds = f64::from(i) * 2.0 - 1.0;
        let n = f64::from(i);
        for process in [API, ETCD] {
            all.extend([
                sample(seconds, process, UP, 1.0),
                sample(seconds, process, "process_start_time_seconds", 1e9),
                sample(seconds, process, "cpu_seconds_total", n * 0.5),
                sample(seconds, process, "resident_bytes", 2e8 + n * 1e6),
                sample(seconds, process, "open_files", 50.0),
                sample(seconds, process, "written_bytes_total", n * 4096.0),
            ]);
        }
        let level = |level| [("priority_level", level)];
        let apf = |what: &str, value: f64| {
            sample(seconds, API, &format!("apiserver_flowcontrol_{what}"), value)
        };
        all.extend([
            labelled(apf("dispatched_requests_total", n * 80.0), &level("workload-low")),
            labelled(apf("dispatched_requests_total", n), &level("exempt")),
            labelled(apf("current_executing_seats", n % 5.0), &level("workload-low")),
            labelled(apf("current_executing_seats", 9.0), &level("exempt")),
            labelled(apf("current_inqueue_requests", 0.0), &level("workload-low")),
        ]);
        let count = u64::from(i) * 200;
        all.push(histogram(
            seconds,
            ETCD,
            "etcd_disk_wal_fsync_duration_seconds",
            n * 0.3,
            &[(0.001, count / 2), (0.002, count * 95 / 100), (0.004, count), (0.008, count)],
        ));
        all.extend([
            sample(seconds, ETCD, "etcd_mvcc_db_total_size_in_bytes", 1e6 + n * 65_536.0),
            sample(seconds, ETCD, "etcd_mvcc_db_total_size_in_use_in_bytes", 8e5 + n * 50_000.0),
            sample(seconds, ETCD, "etcd_server_quota_backend_bytes", 2_147_483_648.0),
        ]);
    }
    all
}

/// Like [`healthy`], but scrapes of `process` fail from `seconds` on.
pub fn silent_from(process: &str, seconds: f64) -> Vec<Sample> {
    let mut all = healthy();
    all.retain(|sample| sample.of != process || sample.at < when(seconds));
    let mut scrape_time = seconds;
    while scrape_time < 62.0 {
        all.push(sample(scrape_time, process, UP, 0.0));
        scrape_time += 2.0;
    }
    all
}
