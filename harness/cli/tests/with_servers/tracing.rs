//! Tests that kab collects the trace spans of a real API server, and matches them with its own writes.

use kab_evidence::folder::RunFolder;

use crate::common::Sandbox;

#[test]
fn every_write_has_the_spans_of_its_request() {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.short_quickstart(&["cluster.apiserver.tracing=true"]);
    kab.await_line(r#"step "write""#);
    let ports = sandbox.ports();
    let ended = super::up_down::assert_down_spares_run(&sandbox, kab);
    sandbox.assert_nothing_left(&ports);
    let record = sandbox.completed_record(&ended);
    assert!(record.conditions.apiserver_tracing);
    let tracing = record.cells[0].tracing.clone().unwrap();
    assert!(tracing.complete && tracing.refused == 0 && tracing.spans > 0, "{tracing:?}");

    let folder = RunFolder::open(&sandbox.out()).unwrap();
    let cell = kab_verdict::evaluate(&folder).unwrap().cells.remove(0);
    let step = cell.step("write").unwrap();
    let (ops, breakdown) = (step.ops.clone().unwrap(), step.apiserver.clone().unwrap());
    // Each acknowledged write is matched with exactly one request.
    assert_eq!((breakdown.count, breakdown.coverage), (ops.ok, 1.0));
    // The system's service accounts are not privileged, so their traces are matched through span links.
    let mean = |name: &str| {
        breakdown.segments.iter().find(|part| part.name == name).unwrap().mean.unwrap().0
    };
    assert!(["entrance", "handler", "webhook", "storage", "etcd"].iter().all(|n| mean(n) > 0));
    // The time inside the API server is a part of the response time.
    let chain = &step.waterfall.clone().unwrap().acknowledgement;
    assert!(breakdown.whole.mean.unwrap() < chain.whole.mean.unwrap());
    let report = sandbox.read("report.md");
    assert!(report.contains("Inside the API server, by part"), "{report}");
}

/// Asserts that a completed quickstart without the setting has no traces.
pub fn assert_off(sandbox: &Sandbox) {
    let record = sandbox.record();
    assert!(!record.conditions.apiserver_tracing && record.cells[0].tracing.is_none());
    let folder = RunFolder::open(&sandbox.out()).unwrap();
    let cell = &record.cells[0].id;
    assert!(!folder.cell(cell).spans_dir().join("apiserver.jsonl").exists());
    let cells = kab_verdict::evaluate(&folder).unwrap().cells;
    assert!(cells[0].step("write").unwrap().apiserver.is_none());
    let report = sandbox.read("report.md");
    assert!(!report.contains("Inside the API server, by part"));
}
