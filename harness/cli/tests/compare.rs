//! Tests the output and exit codes of `kab compare` on stored runs, as a CI pipeline uses it.

use crate::common::{Sandbox, assert_exit};

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures/version-2");

fn fixture(name: &str) -> String {
    format!("{FIXTURES}/{name}")
}

/// Copies the stored suite, and changes one verdict from good to bad.
fn regressed_suite(sandbox: &Sandbox) -> PathBuf {
    let to = sandbox.path().join("worse");
    for run in ["write-anatomy", "object-size-ceiling", "cluster-admin-operator", "no-transactions"]
    {
        fs::create_dir_all(to.join(run)).unwrap();
        for file in ["record.json", "report.json", "scenario.yaml"] {
            let from = Path::new(&fixture("suite")).join(run).join(file);
            fs::copy(from, to.join(run).join(file)).unwrap();
        }
    }
    fs::copy(fixture("suite/suite.json"), to.join("suite.json")).unwrap();
    let report = to.join("cluster-admin-operator/report.json");
    let mut json: serde_json::Value = serde_json::from_slice(&fs::read(&report).unwrap()).unwrap();
    let verdicts = json["record"]["verdicts"].as_array_mut().unwrap();
    // In the stored run, the risk is refuted for the hardened system.
    let risk = verdicts
        .iter_mut()
        .find(|verdict| verdict["system"] == "hardened" && verdict["verdict"] == "refuted");
    risk.unwrap()["verdict"] = "confirmed".into();
    fs::write(&report, json.to_string()).unwrap();
    to
}

#[test]
fn only_fail_on_turns_a_regression_into_an_exit_code() {
    let sandbox = Sandbox::new();
    let (good, bad) = (fixture("suite"), regressed_suite(&sandbox));
    let bad = bad.to_str().unwrap();
    let junit = sandbox.path().join("compare.xml");
    let fail_on = ["--fail-on", "regression", "--junit", junit.to_str().unwrap()];
    let code = |args: &[&str]| {
        let out = sandbox.output(&[&["compare"], args].concat());
        (out.status.code(), String::from_utf8(out.stdout).unwrap())
    };
    assert_eq!(code(&[&good, bad]).0, Some(0));
    let (ended, message) = code(&[&[good.as_str(), bad], fail_on.as_slice()].concat());
    assert_eq!(ended, Some(1), "{message}");
    assert!(message.starts_with("**Worse: 1 verdict.**"), "{message}");
    assert!(fs::read_to_string(&junit).unwrap().contains("failures=\"1\""));
    // Neither an improvement nor an unchanged suite is a regression.
    assert_eq!(code(&[&[bad, good.as_str()], fail_on.as_slice()].concat()).0, Some(0));
    assert_eq!(code(&[&[good.as_str(), &good], fail_on.as_slice()].concat()).0, Some(0));
}

#[test]
fn single_runs_keep_their_fields_and_get_the_answer_first() {
    let sandbox = Sandbox::new();
    let run = fixture("quickstart");
    let out = sandbox.output(&["compare", &run, &run, "--json"]);
    assert_exit(&out, 0);
    let json: serde_json::Value = serde_json::from_slice(&out.stdout).unwrap();
    for field in ["a", "b", "conditions", "steps", "unmatched", "regression", "numbers"] {
        assert!(json.get(field).is_some(), "{field}");
    }
    assert_eq!(json["regression"], false);
    let out = sandbox.output(&["compare", &run, &run]);
    let message = String::from_utf8(out.stdout).unwrap();
    assert!(message.starts_with("**No change beyond noise**"), "{message}");
    assert!(message.contains("<summary>All latencies of both runs</summary>"), "{message}");
}

#[test]
fn comparing_a_suite_with_a_run_is_a_usage_error() {
    let sandbox = Sandbox::new();
    let (suite, run) = (fixture("suite"), fixture("suite/write-anatomy"));
    let usage_error = |args: [&str; 2]| {
        let out = sandbox.output(&["compare", args[0], args[1]]);
        assert_exit(&out, 2)
    };
    for args in [[suite.as_str(), &run], [&run, &suite]] {
        let message = usage_error(args);
        assert!(message.contains(&format!("`kab compare {run} {run}`")), "{message}");
    }
    // The suite has no run of that scenario.
    assert!(usage_error([&suite, &fixture("watch-fan-out")]).contains("compare two suites"));
    assert!(usage_error([&suite, sandbox.path().to_str().unwrap()]).contains("not a run folder"));
}

#[test]
fn a_suite_without_reports_is_evaluated_from_its_evidence() {
    let sandbox = Sandbox::new();
    let (whole, bare) = (fixture("../e29a8d0"), sandbox.path().join("bare"));
    assert!(Command::new("cp").args(["-r", &whole]).arg(&bare).status().unwrap().success());
    let compare = || sandbox.output(&["compare", &whole, bare.to_str().unwrap()]);
    let with_reports = compare();
    for run in ["threshold", "unlabelled"] {
        fs::remove_file(bare.join(run).join("report.json")).unwrap();
    }
    assert!(with_reports.status.success());
    assert_eq!(compare(), with_reports);
}
