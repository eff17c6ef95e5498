//! Tests server metrics on synthetic series. A period has values only if there are readings at both
//! ends.

use kab_evidence::record::Verdict;
use kab_evidence::series::{Sample, WAIT};
use kab_verdict::Nanos;
use kab_verdict::server::{SeriesStore, Servers, observed, servers};
use proptest::prelude::*;

use crate::support::servers::*;
use crate::support::*;

/// Measures the period from 10 s to 20 s.
fn ten_seconds(samples: Vec<Sample>) -> Servers {
    servers(&SeriesStore::of(samples), when(10.0), when(20.0), 100).unwrap()
}

#[test]
fn counts_use_the_readings_around_the_period() {
    let found = ten_seconds(healthy());
    // Read at 9 s and at 21 s: six times two seconds.
    let api = found.apiserver.unwrap();
    assert_eq!(api.cpu, Nanos::from_seconds(3.0));
    assert_eq!(api.cpu_per_ok, Some(Nanos::from_seconds(0.03)));
    assert!((api.cores - 0.25).abs() < 1e-9, "{}", api.cores);
    assert_eq!(api.resident_peak, 211_000_000);
    assert_eq!(api.written, Some(6 * 4096));
    let apf = found.apf.unwrap();
    assert_eq!((apf.dispatched, apf.rejected, apf.queue_peak, apf.seats_peak), (480, 0, 0, 4));
    let db = found.db.unwrap();
    assert_eq!((db.growth, db.in_use_growth), (6 * 65_536, 300_000));
    let fsync = found.wal_fsync.unwrap();
    assert_eq!((fsync.count, fsync.mean), (1_200, Some(Nanos::from_seconds(0.0015))));
    let p99 = fsync.p99.unwrap();
    assert_eq!((p99.above, p99.at_most), (Nanos(2_000_000), Some(Nanos(4_000_000))));
    let p50 = fsync.p50.unwrap();
    assert_eq!((p50.above, p50.at_most), (Nanos(0), Some(Nanos(1_000_000))));
    assert_eq!((found.scrapes.apiserver, found.scrapes.failed), (5, 0));
    // The series do not contain these metrics.
    assert_eq!((found.webhook, found.watch, found.requests), (None, None, None));
}

#[test]
fn a_scrape_requested_before_the_end_is_skipped() {
    let waited = |seconds: f64| {
        let mut samples = healthy();
        samples.push(sample(21.0, API, WAIT, seconds));
        ten_seconds(samples).apf.unwrap().dispatched
    };
    assert_eq!((waited(0.5), waited(1.5)), (480, 560));
}

#[test]
fn a_counter_that_appears_midway_was_zero_before() {
    let mut samples = healthy();
    let rejected = "apiserver_flowcontrol_rejected_requests_total";
    let labels = [("priority_level", "workload-low"), ("reason", "queue-full")];
    samples.push(labelled(sample(15.0, API, rejected, 7.0), &labels));
    assert_eq!(ten_seconds(samples).apf.unwrap().rejected, 7);
}

#[test]
fn objects_read_for_lists_are_those_from_the_cache_and_from_etcd() {
    let counter = |from: &str, what: &str, read: f64| {
        let metric = format!("apiserver_{from}_list_{what}_objects_total");
        labelled(sample(15.0, API, &metric, read), &[("group", "g"), ("resource", "todos")])
    };
    let mut samples = healthy();
    samples.extend([counter("cache", "fetched", 1000.0), counter("cache", "returned", 10.0)]);
    samples.extend([counter("storage", "fetched", 5.0), counter("storage", "returned", 5.0)]);
    let lists = ten_seconds(samples).lists.unwrap();
    assert_eq!((lists.read, lists.returned), (1005, 15));
    assert_eq!(ten_seconds(healthy()).lists, None);
}

#[test]
fn without_a_reading_after_the_end_there_is_no_number() {
    let found = ten_seconds(silent_from(API, 15.0));
    assert_eq!((&found.apiserver, &found.apf), (&None, &None));
    assert_eq!(found.scrapes.failed, 3);
    // The other server is unaffected.
    assert!(found.etcd.is_some() && found.wal_fsync.is_some());
}

#[test]
fn a_restarted_server_has_no_counts() {
    let mut samples = healthy();
    for sample in &mut samples {
        if sample.at > when(15.0) && sample.metric == "process_start_time_seconds" {
            sample.value += 100.0;
        }
    }
    let found = ten_seconds(samples);
    assert_eq!((&found.apf, &found.wal_fsync, &found.db), (&None, &None, &None));
}

#[test]
fn without_series_there_is_nothing() {
    assert_eq!(servers(&SeriesStore::default(), when(0.0), when(1.0), 1), None);
    let measured = measured(&Synthetic::flawless(100));
    assert_eq!((measured.servers, measured.servers_over_time), (None, None));
}

fn verdict(series: Vec<Sample>, confirmed: &str, refuted: &str) -> (Verdict, String) {
    let mut run = Synthetic::flawless(200);
    run.series = series;
    let record = crate::support::verdict(&run, confirmed, refuted);
    (record.verdict, record.reason)
}

#[test]
fn claims_read_server_metrics_per_step_and_per_cell() {
    let fast = "write.server.walFsync.p99.atMost <= duration('4ms') && server.apf.rejected == 0";
    let slow = "write.server.walFsync.p99.above >= duration('4ms') || server.apf.rejected > 0";
    assert_eq!(verdict(healthy(), fast, slow).0, Verdict::Confirmed);
    // The bucket contains 3 ms, so neither condition is true.
    let between = |text: &str| text.replace("4ms", "3ms");
    let (undecided, why) = verdict(healthy(), &between(fast), &between(slow));
    assert_eq!(undecided, Verdict::Inconclusive, "{why}");
}

#[test]
fn an_unresponsive_server_confirms_nothing() {
    let (undecided, why) =
        verdict(silent_from(API, 30.0), "server.apf.rejected == 0", "server.apf.rejected > 0");
    assert_eq!(undecided, Verdict::Inconclusive);
    assert!(why.contains("no data for server.apf.rejected"), "{why}");
}

#[test]
fn over_time_knows_steps_and_gaps() {
    let mut run = Synthetic::flawless(100);
    run.series = silent_from(API, 30.0);
    let time = measured(&run).servers_over_time.unwrap();
    assert_eq!(time.steps.len(), 4);
    assert_eq!(time.gaps.len(), 1);
    assert_eq!((time.gaps[0].of.as_str(), time.gaps[0].to), (API, None));
    let names: Vec<_> = time.cpu.iter().map(|line| line.name.as_str()).collect();
    assert_eq!(names, [ETCD, API]);
    assert!(time.cpu[0].points.iter().all(|(_, cores)| (cores - 0.25).abs() < 1e-9));
    assert_eq!(time.disk.len(), 1);
    assert!(time.disk[0].points.iter().all(|(_, p99)| *p99 == 0.004));
}

proptest! {
    #[test]
    fn a_percentile_lies_in_its_bucket(
        before in prop::collection::vec(0u32..20_000, 0..300),
        during in prop::collection::vec(0u32..20_000, 100..300),
    ) {
        let bounds = [1_000u32, 2_000, 4_000, 8_000, 16_000];
        let reading = |seconds: f64, seen: &[u32]| {
            let at_most = |bound: u32| seen.iter().filter(|v| **v <= bound).count() as u64;
            let mut all: Vec<_> =
                bounds.iter().map(|b| (f64::from(*b) / 1e6, at_most(*b))).collect();
            all.push((f64::INFINITY, seen.len() as u64));
            let sum = seen.iter().map(|v| f64::from(*v) / 1e6).sum();
            histogram(seconds, ETCD, "took", sum, &all)
        };
        let both = [before.clone(), during.clone()].concat();
        let all = SeriesStore::of([reading(1.0, &before), reading(3.0, &both)]);
        let span = kab_verdict::server::Span { from: when(1.0), to: when(3.0) };
        let found = observed(&all, ETCD, "took", span, |_| true).unwrap();
        prop_assert_eq!(found.count, during.len() as u64);
        let mut sorted = during;
        sorted.sort_unstable();
        let exact = |part: usize, of: usize| {
            let rank = (sorted.len() * part).div_ceil(of);
            Nanos(i64::from(sorted[rank - 1]) * 1_000)
        };
        for (between, exact) in [(found.p50, exact(1, 2)), (found.p99, exact(99, 100))] {
            let between = between.unwrap();
            // 0 is in the first bucket, whose lower end is 0.
            prop_assert!(between.above < exact || exact == Nanos(0));
            prop_assert!(between.at_most.is_none_or(|most| exact <= most));
            prop_assert!(between.at_most.is_some() || exact > Nanos(16_000_000));
        }
    }
}
