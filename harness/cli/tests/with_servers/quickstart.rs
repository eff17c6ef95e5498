//! Runs `kab run quickstart` end to end, and checks its verdicts, report files, exit code and cleanup.

use kab_evidence::record::{RunState, Verdict};
use kab_test_needs::needs;

use super::shared_cluster::SharedCluster;
use crate::common::{SHORT_QUICKSTART, Sandbox};

/// Rate and claims are those of the built-in scenario, and the load is just long enough for the claims. The timeouts are
/// longer, because the informer of a debug build can fall a minute behind on an overloaded machine.
const SETTINGS: [&str; 4] = [
    "steps.write.load.duration=12s",
    "steps.write.load.deadline=5m",
    "steps.filled.wait.atMost=5m",
    "steps.settle.wait.atMost=5m",
];

#[test]
fn the_quickstart_ends_with_a_report_and_leaves_nothing() {
    let sandbox = Sandbox::new();
    let ended = sandbox.repeat_if_late(|| {
        let mut kab = sandbox.quickstart(&SETTINGS);
        kab.await_line(r#"step "write""#);
        let ports = sandbox.ports();
        assert!(ports.len() >= 4, "etcd, apiserver, gateway and webhook listen: {ports:?}");
        let ended = kab.wait();
        sandbox.assert_nothing_left(&ports);
        ended
    });

    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(ended.stdout.lines().last(), sandbox.out().canonicalize().unwrap().to_str());
    let progress = ended.stderr.lines().find(|line| line.contains(r#"load "write": "#)).unwrap();
    assert!(
        [" s left, ", " ops/s, ", ", 0 failed"].iter().all(|part| progress.contains(part)),
        "{progress}"
    );
    let record = sandbox.record();
    assert_eq!(record.state, RunState::Complete);
    assert!(record.validity.is_valid(), "{:?}", record.validity);
    assert!(!record.verdicts.is_empty());
    let exactly_once = record.verdicts.iter().find(|v| v.claim.contains("exactly-once")).unwrap();
    assert_eq!(exactly_once.verdict, Verdict::Confirmed, "{}", exactly_once.reason);

    for (instance, schema) in [("record.json", "record"), ("report.json", "report")] {
        let read = |path: std::path::PathBuf| -> serde_json::Value {
            serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
        };
        let schemas = concat!(env!("CARGO_MANIFEST_DIR"), "/../../schemas");
        let schema = read(format!("{schemas}/{schema}.schema.json").into());
        let instance = read(sandbox.out().join(instance));
        let errors: Vec<_> = jsonschema::validator_for(&schema)
            .unwrap()
            .iter_errors(&instance)
            .map(|e| format!("{}: {e}", e.instance_path()))
            .collect();
        assert_eq!(errors, Vec::<String>::new());
    }

    // The informer's watch was checked against the watch guarantees.
    let report = sandbox.read("report.json");
    let report: serde_json::Value = serde_json::from_str(&report).unwrap();
    let watch = &report["measurements"][0]["watch"];
    assert_eq!(watch["account"]["delivered"], watch["account"]["expected"], "{watch:#}");
    for guarantee in watch["guarantees"].as_array().unwrap() {
        assert_ne!(guarantee["standing"], "broken", "{guarantee:#}");
    }
    assert_eq!(watch["guarantees"][3]["guarantee"], "reliable");
    assert_eq!(watch["guarantees"][3]["standing"], "held");

    // `kab report` reproduces the same verdicts and page.
    let html = std::fs::read(sandbox.out().join("report.html")).unwrap();
    let again = sandbox.output(&["report", sandbox.out().to_str().unwrap()]);
    assert!(again.status.code().is_some_and(|code| Some(code) == ended.code));
    assert_eq!(sandbox.record().verdicts, record.verdicts);
    assert_eq!(std::fs::read(sandbox.out().join("report.html")).unwrap(), html);
}

#[test]
fn a_dry_run_starts_nothing() {
    let sandbox = Sandbox::new();
    let out = sandbox.output(&[
        "run",
        "quickstart",
        "--dry-run",
        "--out",
        sandbox.out().to_str().unwrap(),
    ]);
    assert_eq!(out.status.code(), Some(0));
    let text = String::from_utf8(out.stdout).unwrap();
    assert!(text.contains("write") && text.contains("2000"), "{text}");
    assert!(!sandbox.out().exists());
}

#[needs(variants)]
#[test]
fn too_few_samples_are_inconclusive_and_exit_3() {
    let sandbox = Sandbox::new();
    let few = ["steps.fill.seed.count=5", "steps.write.load.duration=500ms"];
    let sets = [&SHORT_QUICKSTART[..], &few].concat();
    let cluster = SharedCluster::take();
    let ended = sandbox.repeat_if_late(|| cluster.run(&sandbox, &["quickstart"], &sets));
    assert_eq!(ended.code, Some(3), "{}", ended.stderr);
    // Only the control check is decided: it detects deleted objects with any number of samples.
    let verdicts = sandbox.record().verdicts;
    let (control, others): (Vec<_>, Vec<_>) =
        verdicts.iter().partition(|v| v.claim == "a-loss-is-found");
    assert!(control.iter().all(|v| v.verdict == Verdict::Confirmed));
    assert!(others.iter().all(|v| v.verdict == Verdict::Inconclusive));
    sandbox.assert_nothing_left(&std::collections::BTreeSet::new());
}
