//! Tests metric scraping from real servers. The metrics must agree with the operation log, and show a gap when a
//! server is down.

use kab_evidence::event::EventKind;
use kab_evidence::folder::RunFolder;
use kab_evidence::jsonl;
use kab_evidence::series::{Sample, UP};
use kab_verdict::CellMeasurements;

use crate::common::Sandbox;

fn measured(sandbox: &Sandbox) -> CellMeasurements {
    let folder = RunFolder::open(&sandbox.out()).unwrap();
    kab_verdict::evaluate(&folder).unwrap().cells.remove(0)
}

fn series(sandbox: &Sandbox) -> Vec<Sample> {
    let folder = RunFolder::open(&sandbox.out()).unwrap();
    jsonl::read(&folder.cell(&sandbox.record().cells[0].id).series_path()).unwrap().values
}

/// Returns for each scrape of a server whether it succeeded.
fn scrape_results(server: &str, series: &[Sample]) -> Vec<bool> {
    let up = series.iter().filter(|sample| sample.of == server && sample.metric == UP);
    up.map(|sample| sample.value > 0.0).collect()
}

#[test]
fn server_metrics_agree_with_the_operation_log() {
    let sandbox = Sandbox::new();
    // A closed loop gets every write acknowledged, even on a busy machine.
    let writes = "steps.write.load={arrivals: {closed: {clients: 4, until: {operations: 240}}}}";
    let ended = sandbox.short_quickstart(&[writes]).wait();
    assert!(ended.stdout.contains("run"), "{}", ended.stderr);
    sandbox.completed_record(&ended);
    let series = series(&sandbox);
    for server in ["kube-apiserver", "etcd"] {
        let scrape_results = scrape_results(server, &series);
        // Once before the first step, and once after each.
        assert!(
            scrape_results.len() > sandbox.record().cells[0].steps.len(),
            "{server}: {scrape_results:?}"
        );
        assert!(scrape_results.iter().all(|up| *up), "{server}: {scrape_results:?}");
    }
    assert!(!series.iter().any(|sample| sample.metric == "scrape_bad_lines"));

    let cell = measured(&sandbox);
    let step = cell.step("write").unwrap();
    let (ops, servers) = (step.ops.clone().unwrap(), step.servers.clone().unwrap());
    assert_eq!(ops.ok, ops.recorded, "{ops:?}");
    // Each write causes one POST and one admission review, and nothing else calls the webhook.
    assert_eq!(servers.webhook.unwrap().duration.count, ops.ok);
    assert!(servers.requests.clone().unwrap().writes.unwrap().count >= ops.ok);
    assert_eq!(servers.requests.unwrap().server_errors, 0);
    assert!(servers.etcd_requests.unwrap().count >= ops.ok);
    assert!(servers.apf.clone().unwrap().dispatched >= ops.ok);
    assert_eq!(servers.apf.unwrap().rejected, 0);
    assert!(servers.wal_fsync.unwrap().count > 0);
    let (api, etcd) = (servers.apiserver.unwrap(), servers.etcd.unwrap());
    assert!(api.cpu_per_ok.unwrap().0 > 0 && etcd.cpu.0 > 0);
    assert!(api.resident_peak > 20 << 20 && api.goroutines_peak.unwrap() > 10);
    assert!(servers.db.unwrap().quota_used.unwrap() > 0.0);

    // The totals of the cell include the seed step.
    let all = cell.servers.unwrap();
    assert!(all.webhook.unwrap().duration.count >= ops.ok + 20);
    // A watch event arrives shortly after the response, so check events only in the totals.
    assert!(all.watch.unwrap().events_received >= ops.ok + 20);
    assert!(all.apiserver.unwrap().cpu >= api.cpu);
    assert!(all.scrapes.cpu.unwrap().0 > 0);
    let report = sandbox.read("report.md");
    assert!(report.contains("What the servers did"), "{report}");
    super::tracing::assert_off(&sandbox);
}

/// Asserts that the metrics of a run whose API server was killed during the step `write` have a gap.
pub fn assert_gap(sandbox: &Sandbox) {
    let series = series(sandbox);
    let api = scrape_results("kube-apiserver", &series);
    assert!(api[0] && !api.last().unwrap(), "{api:?}");
    assert!(scrape_results("etcd", &series).iter().all(|up| *up));
    let is_scrape_warning = |event: &kab_evidence::event::Event| match &event.what {
        EventKind::Warning { text } => text.contains("metrics of kube-apiserver"),
        _ => false,
    };
    assert_eq!(sandbox.events().iter().filter(|event| is_scrape_warning(event)).count(), 1);

    let cell = measured(sandbox);
    let servers = cell.step("write").unwrap().servers.clone().unwrap();
    assert_eq!((&servers.apiserver, &servers.apf, &servers.watch), (&None, &None, &None));
    // Whether etcd synced anything depends on when the API server was killed.
    assert!(servers.etcd.is_some() && servers.db.is_some(), "{servers:?}");
    assert!(servers.scrapes.failed > 0);
    let gaps = cell.servers_over_time.unwrap().gaps;
    assert_eq!((gaps.len(), gaps[0].of.as_str(), gaps[0].to), (1, "kube-apiserver", None));
}
