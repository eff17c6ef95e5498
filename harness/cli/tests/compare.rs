//! `kab compare` as a pull request's pipeline calls it.
#![allow(clippy::unwrap_used)]

use crate::common::Place;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures/version-2");

fn fixture(name: &str) -> String {
    format!("{FIXTURES}/{name}")
}

/// A copy of the suite with one verdict that became bad.
fn worse(place: &Place) -> PathBuf {
    let to = place.path().join("worse");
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
    // The risk itself does not show in the hardened system.
    let risk = verdicts
        .iter_mut()
        .find(|verdict| verdict["system"] == "hardened" && verdict["verdict"] == "refuted");
    risk.unwrap()["verdict"] = "confirmed".into();
    fs::write(&report, json.to_string()).unwrap();
    to
}

#[test]
fn only_fail_on_turns_a_regression_into_an_exit_code() {
    let place = Place::new();
    let (good, bad) = (fixture("suite"), worse(&place));
    let bad = bad.to_str().unwrap();
    let junit = place.path().join("compare.xml");
    let fail_on = ["--fail-on", "regression", "--junit", junit.to_str().unwrap()];
    let code = |args: &[&str]| {
        let out = place.output(&[&["compare"], args].concat());
        (out.status.code(), String::from_utf8(out.stdout).unwrap())
    };
    assert_eq!(code(&[&good, bad]).0, Some(0));
    let (ended, said) = code(&[&[good.as_str(), bad], fail_on.as_slice()].concat());
    assert_eq!(ended, Some(1), "{said}");
    assert!(said.starts_with("**Worse: 1 verdict.**"), "{said}");
    assert!(fs::read_to_string(&junit).unwrap().contains("failures=\"1\""));
    // What became better is no regression, nor is nothing.
    assert_eq!(code(&[&[bad, good.as_str()], fail_on.as_slice()].concat()).0, Some(0));
    assert_eq!(code(&[&[good.as_str(), &good], fail_on.as_slice()].concat()).0, Some(0));
}

#[test]
fn single_runs_keep_their_fields_and_get_the_answer_first() {
    let place = Place::new();
    let run = fixture("quickstart");
    let out = place.output(&["compare", &run, &run, "--json"]);
    assert_eq!(out.status.code(), Some(0), "{}", String::from_utf8_lossy(&out.stderr));
    let json: serde_json::Value = serde_json::from_slice(&out.stdout).unwrap();
    for field in ["a", "b", "conditions", "steps", "unmatched", "regression", "numbers"] {
        assert!(json.get(field).is_some(), "{field}");
    }
    assert_eq!(json["regression"], false);
    let out = place.output(&["compare", &run, &run]);
    let said = String::from_utf8(out.stdout).unwrap();
    assert!(said.starts_with("**No change beyond noise**"), "{said}");
    assert!(said.contains("<summary>All latencies of both runs</summary>"), "{said}");
}

#[test]
fn a_suite_and_a_run_are_told_apart() {
    let place = Place::new();
    let (suite, run) = (fixture("suite"), fixture("suite/write-anatomy"));
    let refused = |args: [&str; 2]| {
        let out = place.output(&["compare", args[0], args[1]]);
        assert_eq!(out.status.code(), Some(2));
        String::from_utf8(out.stderr).unwrap()
    };
    for args in [[suite.as_str(), &run], [&run, &suite]] {
        let said = refused(args);
        assert!(said.contains(&format!("`kab compare {run} {run}`")), "{said}");
    }
    // The suite has no run of that scenario.
    assert!(refused([&suite, &fixture("watch-fan-out")]).contains("compare two suites"));
    assert!(refused([&suite, place.path().to_str().unwrap()]).contains("not a run folder"));
}

#[test]
fn a_suite_without_reports_is_evaluated_from_its_evidence() {
    let place = Place::new();
    let (whole, bare) = (fixture("../e29a8d0"), place.path().join("bare"));
    assert!(Command::new("cp").args(["-r", &whole]).arg(&bare).status().unwrap().success());
    let compare = || place.output(&["compare", &whole, bare.to_str().unwrap()]);
    let with_reports = compare();
    for run in ["threshold", "unlabelled"] {
        fs::remove_file(bare.join(run).join("report.json")).unwrap();
    }
    assert!(with_reports.status.success());
    assert_eq!(compare(), with_reports);
}
