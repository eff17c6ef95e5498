//! Tests the output and exit codes of `kab compare` on stored runs, as a CI pipeline uses it.

use crate::common::{Sandbox, assert_exit};

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures/version-2");

fn fixture(name: &str) -> String {
    format!("{FIXTURES}/{name}")
}

/// Copies the stored suite, and changes one good verdict to `verdict`.
fn suite_with(sandbox: &Sandbox, verdict: &str) -> PathBuf {
    let to = sandbox.path().join(verdict);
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
    risk.unwrap()["verdict"] = verdict.into();
    fs::write(&report, json.to_string()).unwrap();
    to
}

#[test]
fn only_fail_on_turns_a_regression_into_an_exit_code() {
    let sandbox = Sandbox::new();
    let (good, bad) = (fixture("suite"), suite_with(&sandbox, "confirmed"));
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
fn all_counts_as_agreeing_only_equal_verdicts_that_are_decided() {
    let sandbox = Sandbox::new();
    let all = |a: &Path, b: &Path| {
        let out = sandbox.output(&["compare", a.to_str().unwrap(), b.to_str().unwrap(), "--all"]);
        assert_exit(&out, 0);
        String::from_utf8(out.stdout).unwrap()
    };
    let [same, opposite, undecided] =
        ["refuted", "confirmed", "inconclusive"].map(|verdict| suite_with(&sandbox, verdict));
    let page = all(&same, &same);
    assert!(page.starts_with("**26 of 26 verdicts agree.** Opposite verdicts: 0."), "{page}");
    assert!(!page.contains("## Verdicts that do not agree"), "{page}");
    assert!(page.contains("\n| write-anatomy | mean time of a write |"), "{page}");
    let page = all(&same, &opposite);
    assert!(page.starts_with("**25 of 26 verdicts agree.** Opposite verdicts: 1."), "{page}");
    let row = page.lines().find(|line| line.starts_with("| cluster-admin-operator |")).unwrap();
    assert!(row.contains("| refuted: ") && row.contains("| confirmed: "), "{row}");
    let page = all(&undecided, &undecided);
    let counts = "**25 of 26 verdicts agree.** Opposite verdicts: 0. Inconclusive on one side or on both: 1.";
    assert!(page.starts_with(counts), "{page}");
}

#[test]
fn published_pages_equal_the_suite_that_they_were_made_from() {
    let sandbox = Sandbox::new();
    let (suite, pages) = (fixture("suite"), sandbox.path().join("pages"));
    let pages = pages.to_str().unwrap();
    assert_exit(&sandbox.output(&["publish", &suite, pages]), 0);
    let first_line = |a: &str, b: &str| {
        let out = sandbox.output(&["compare", a, b]);
        assert_exit(&out, 0);
        String::from_utf8(out.stdout).unwrap().lines().next().unwrap().to_owned()
    };
    assert_eq!(first_line(pages, &suite), first_line(&suite, &suite));
    let worse = suite_with(&sandbox, "confirmed");
    assert!(first_line(pages, worse.to_str().unwrap()).starts_with("**Worse: 1 verdict.**"));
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
