//! Tests the memory limit of `local` with a real storm: kills are measurements, and no server outlives kab.

use kab_evidence::record::{RunState, Verdict};
use kab_test_needs::needs;
use rustix::process::Signal;
use serde_json::Value;

use crate::common::{KabProcess, Sandbox, assert_exit};

/// One LIST needs tens of MiB in the API server. After the crash, the watchers cannot resume.
const SCENARIO: &str = "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: limited, summary: Is the server killed? }
spec:
  question: Is the server killed?
  systems: [naive]
  cluster: { memory: { limit: 900MiB, maxBackoff: 1s }, etcd: { fsync: false } }
  steps:
    - { name: fill, seed: { count: 40, bulk: true, payload: { records: 2500 } } }
    - { name: listen, subscribe: { count: 3, client: raw, relist: list } }
    - { name: others, seed: { count: 3, resource: lease } }
    - name: hit
      request: { via: apiserver, path: '/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?pretty=true', deadline: 5m }
    - { name: crash, fault: { kill: kube-apiserver } }
    - { name: up, request: { via: apiserver, as: admin, path: /readyz, until: { status: 200, atMost: 5m } } }
    - { name: current, wait: { until: current, atMost: 5m } }
  claims:
    - { id: killed, statement: It is., confirmed: server.memory.kills > 0, refuted: server.memory.kills == 0 }
    - id: back
      statement: All list again.
      confirmed: current.missing == 0 && watch.relists >= 3
      refuted: current.missing > 0
";

const FLOOD: [&str; 2] = ["steps.hit.request.repeat=60", "steps.hit.request.inFlight=60"];

fn start(sandbox: &Sandbox, sets: &[&str]) -> KabProcess {
    let file = sandbox.path().join("limited.yaml");
    std::fs::write(&file, SCENARIO).unwrap();
    sandbox.run(&[file.to_str().unwrap()], sets)
}

/// Returns the verdicts of a valid run, and its report.
fn run(sets: &[&str]) -> (Vec<Verdict>, Value) {
    let sandbox = Sandbox::new();
    let ended = start(&sandbox, sets).wait();
    let record = sandbox.completed_record(&ended);
    assert!(record.cells[0].validity.is_valid(), "{}", ended.stderr);
    assert!(record.conditions.fidelity.contains("kab enforces the memory limit itself"));
    let verdicts = record.verdicts.iter().map(|one| one.verdict).collect();
    (verdicts, serde_json::from_str(&sandbox.read("report.json")).unwrap())
}

#[test]
fn a_server_above_its_limit_is_killed_and_started_again() {
    let crash = "steps.crash={name: crash, wait: {until: elapsed, atMost: 1s}}";
    assert_eq!(run(&[FLOOD[0], FLOOD[1], crash]).0, [Verdict::Confirmed; 2]);
}

#[needs(variants)]
#[test]
fn a_server_below_its_limit_is_not_and_watchers_return_with_streamed_lists() {
    let (verdicts, report) =
        run(&["cluster.memory.limit=2GiB", "steps.listen.subscribe.relist=stream"]);
    assert_eq!(verdicts, [Verdict::Refuted, Verdict::Confirmed]);
    assert_eq!(report["record"]["cells"][0]["steps"][1]["results"]["relist"], "stream");
}

#[needs(nightly)]
#[test]
fn a_kill_that_ends_the_steps_is_a_result_and_confirms_nothing_else() {
    let sandbox = Sandbox::new();
    // The flood ends when the server is killed, so `settle` starts while it is down.
    let sets = [
        "memory=900MiB",
        "steps.priority={name: priority, seed: {count: 40, bulk: true, payload: {records: 2500}}}",
        "steps.moreVersions={name: moreVersions, request: {via: apiserver, path: '/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?pretty=true', deadline: 5m, repeat: 60, inFlight: 60}}",
        "steps.settle={name: settle, apply: {manifests: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]}}",
    ];
    let ended = sandbox.run(&["budgets"], &sets).wait();
    let record = sandbox.completed_record(&ended);
    assert!(
        record.cells[0].validity.is_valid() && record.cells[0].cut_short.is_some(),
        "{}",
        ended.stderr
    );
    assert_eq!(
        (&*record.verdicts[0].claim, record.verdicts[0].verdict),
        ("memory-suffices", Verdict::Refuted)
    );
    assert!(record.verdicts.iter().all(|one| one.verdict != Verdict::Confirmed));
    assert!(ended.stderr.contains("runs out of memory"), "{}", ended.stderr);
    assert!(sandbox.read("report.md").contains("could evaluate these control checks"));
}

#[needs(nightly)]
#[test]
fn a_wrong_manifest_after_a_kill_is_not_blamed_on_the_memory() {
    let sandbox = Sandbox::new();
    let pause = "steps.crash={name: crash, wait: {until: current, atMost: 5m}}";
    let wrong = "steps.current={name: current, apply: {manifests: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: nowhere}}]}}";
    let claims = "claims=[{id: a, statement: b, confirmed: server.memory.kills > 0, refuted: server.memory.kills == 0}]";
    let ended = start(&sandbox, &[FLOOD[0], FLOOD[1], pause, wrong, claims]).wait();
    let record = sandbox.record();
    assert!(!record.cells[0].memory_kills.is_empty(), "{}", ended.stderr);
    assert!(
        matches!(&record.state, RunState::Failed { reason } if reason.contains("404")),
        "{}",
        ended.stderr
    );
}

/// The first API server rejects the manifest while the second one waits for its restart.
#[needs(nightly)]
#[test]
fn an_invalid_request_counts_even_during_an_outage() {
    let sandbox = Sandbox::new();
    let sets = [
        "cluster.apiserver.replicas=2",
        "cluster.memory.maxBackoff=5m",
        // Until its cache is filled, the second server rejects each LIST.
        "steps.others={name: others, request: {via: apiserver, server: 1, path: '/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos', deadline: 5m, until: {status: 200, atMost: 5m}}}",
        "steps.hit.request.server=1",
        "steps.crash={name: crash, apply: {manifests: [{apiVersion: v1, kind: ConfigMap, metadata: {name: No_Name}}]}}",
    ];
    let ended = start(&sandbox, &[&FLOOD[..], &sets].concat()).wait();
    let record = sandbox.record();
    assert!(!record.cells[0].memory_kills.is_empty(), "{}", ended.stderr);
    assert!(
        matches!(&record.state, RunState::Failed { reason } if reason.contains("422")),
        "{}",
        ended.stderr
    );
}

#[needs(nightly)]
#[test]
fn no_server_outlives_kab_after_a_kill() {
    for signal in [Signal::INT, Signal::KILL] {
        let sandbox = Sandbox::new();
        let mut kab = start(&sandbox, &FLOOD);
        kab.await_line(r#"step "hit""#);
        let ports = sandbox.ports();
        kab.await_line("killed kube-apiserver");
        kab.await_line(r#"step "up""#);
        kab.signal(signal);
        kab.wait();
        sandbox.assert_nothing_left(&ports);
    }
}

#[test]
fn a_limit_that_does_not_fit_the_machine_is_rejected_before_anything_starts() {
    let sandbox = Sandbox::new();
    let output =
        sandbox.output(&["run", "quick-watches", "--set", "cluster.memory.limit=100000GiB"]);
    assert!(assert_exit(&output, 4).contains("lower the limit"));
}
