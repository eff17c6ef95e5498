//! Kills components, or kab itself, during a run. The record and the exit code must show it, and no process may leak.

use std::path::PathBuf;

use kab_evidence::event::EventKind;
use kab_evidence::record::{RunState, Verdict};
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::{Sandbox, assert_exit, kill, validity_problems};

/// Leaves time for the fault after the message that the step has begun, also on a busy machine.
const LOAD: &str = "steps.write.load.duration=4s";

/// The notifications of a killed component never arrive.
const SETTLE: &str = "steps.settle.wait.atMost=500ms";

fn assert_kill_invalidates_run(components: &[&str]) -> Sandbox {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.short_quickstart(&[LOAD, SETTLE]);
    kab.await_line(r#"step "write""#);
    let ports = sandbox.ports();
    for component in components {
        kill(sandbox.pid_of(component), Signal::KILL);
    }
    let ended = kab.wait();
    sandbox.assert_nothing_left(&ports);

    assert_eq!(ended.code, Some(3), "{}", ended.stderr);
    let record = sandbox.record();
    assert_eq!(record.state, RunState::Complete);
    assert!(!record.cells[0].validity.is_valid());
    assert!(record.verdicts.iter().all(|v| v.verdict == Verdict::Inconclusive));
    let report = sandbox.read("report.md");
    for component in components {
        let died = sandbox.events().into_iter().any(
        |event| matches!(event.what, EventKind::ChildDied { name, .. } if name.starts_with(component)),
    );
        assert!(died, "the record does not say that {component} died");
        assert!(ended.stderr.contains(component), "{}", ended.stderr);
        assert!(report.contains(component), "{report}");
        let problem = format!("Process {component}");
        assert!(
            validity_problems(&record.cells[0]).any(|text| text.contains(&problem)),
            "{component}"
        );
    }
    sandbox
}

#[test]
fn killed_apiserver() {
    super::server_metrics::assert_gap(&assert_kill_invalidates_run(&["kube-apiserver"]));
}

#[needs(variants)]
#[test]
fn an_apiserver_that_may_exit_is_started_again() {
    let sandbox = Sandbox::new();
    // On a busy machine, the restart takes longer than the load.
    let ready = "steps.linger={name: linger, request: {via: apiserver, as: admin, path: /readyz, \
                 until: {status: 200, atMost: 5m}}}";
    let mut kab = sandbox.short_quickstart(&[LOAD, SETTLE, ready, "toleratedExits=[apiserver]"]);
    kab.await_line(r#"step "write""#);
    let ports = sandbox.ports();
    kill(sandbox.pid_of("kube-apiserver"), Signal::KILL);
    kab.await_line("kube-apiserver started again");
    let ended = kab.wait();
    sandbox.assert_nothing_left(&ports);

    let record = sandbox.completed_record(&ended);
    assert!(record.cells[0].validity.is_valid(), "{:?}", record.cells[0].validity);
    let report = sandbox.read("report.json");
    let report: serde_json::Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["measurements"][0]["died"]["apiserver"], 1);
}

#[needs(nightly)]
#[test]
fn killed_etcd() {
    assert_kill_invalidates_run(&["etcd"]);
}

#[needs(variants)]
#[test]
fn killed_webhook_gateway_and_informer() {
    assert_kill_invalidates_run(&["webhook", "gateway", "informer"]);
}

fn assert_signal_interrupts_run(signal: Signal) {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.short_quickstart(&[LOAD, SETTLE]);
    kab.await_line(r#"step "write""#);
    let ports = sandbox.ports();
    kab.signal(signal);
    let ended = kab.wait();
    sandbox.assert_nothing_left(&ports);

    assert_eq!(ended.code, Some(130), "{}", ended.stderr);
    let record = sandbox.record();
    assert_eq!(record.state, RunState::Interrupted);
    assert!(record.verdicts.iter().all(|v| v.verdict == Verdict::Inconclusive));
    assert!(sandbox.out().join("report.html").exists());
    assert_eq!(ended.stdout.lines().last(), sandbox.out().canonicalize().unwrap().to_str());
}

#[test]
fn interrupted() {
    assert_signal_interrupts_run(Signal::INT);
}

#[needs(variants)]
#[test]
fn terminated() {
    assert_signal_interrupts_run(Signal::TERM);
}

#[test]
fn killed_kab() {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.short_quickstart(&[LOAD, SETTLE]);
    kab.await_line(r#"step "write""#);
    let ports = sandbox.ports();
    assert!(!ports.is_empty());
    kab.signal(Signal::KILL);
    assert_eq!(kab.wait().code, None);
    sandbox.assert_nothing_left(&ports);

    // The partial evidence still yields a report, marked as incomplete.
    assert_eq!(sandbox.record().state, RunState::Running);
    let report = sandbox.output(&["report", sandbox.out().to_str().unwrap()]);
    assert_exit(&report, 3);
    let text = sandbox.read("report.md");
    assert!(text.contains("incomplete"), "{text}");

    // `kab clean` removes the leftover files.
    assert_ne!(sandbox.lab_files(), Vec::<PathBuf>::new());
    assert_eq!(sandbox.output(&["clean"]).status.code(), Some(0));
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
}

#[needs(variants)]
#[test]
fn interrupted_while_the_cluster_starts() {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.short_quickstart(&[LOAD, SETTLE]);
    kab.await_line("starting");
    kab.signal(Signal::INT);
    let ended = kab.wait();
    assert_eq!(ended.code, Some(130), "{}", ended.stderr);
    sandbox.assert_nothing_left(&std::collections::BTreeSet::new());
}
