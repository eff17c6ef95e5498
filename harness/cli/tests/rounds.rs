//! Tests the commands that read a repeated run, with a stored run of `with_servers/second-round-fails.yaml`.

use std::fs;
use std::process::Command;

use kab_scenario::Plan;
use serde_json::{Value, json};

use crate::common::{Sandbox, assert_exit};

const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures/rounds-1");

/// Copies the stored run to `run`, and its published form to `pages`.
fn stored() -> Sandbox {
    let sandbox = Sandbox::new();
    assert!(
        Command::new("cp").args(["-rT", STORED]).arg(sandbox.path()).status().unwrap().success()
    );
    sandbox
}

/// Replaces the round that failed with a copy of the first, and edits its record.
fn with_second_round(edit: impl Fn(&mut Value)) -> Sandbox {
    let sandbox = stored();
    let second = sandbox.out().join("round-2");
    fs::remove_dir_all(&second).unwrap();
    let copied =
        Command::new("cp").arg("-r").arg(sandbox.out().join("round-1")).arg(&second).status();
    assert!(copied.unwrap().success());
    let mut record = read_json(&sandbox, "round-2/record.json");
    record["round"]["number"] = 2.into();
    edit(&mut record);
    fs::write(second.join("record.json"), record.to_string()).unwrap();
    sandbox
}

fn read_json(sandbox: &Sandbox, file: &str) -> Value {
    serde_json::from_str(&sandbox.read(file)).unwrap()
}

/// Asserts the exit code, and returns all output.
#[track_caller]
fn kab(sandbox: &Sandbox, args: &[&str], code: i32) -> String {
    let output = sandbox.kab(args).current_dir(sandbox.path()).output().unwrap();
    assert_exit(&output, code) + &String::from_utf8_lossy(&output.stdout)
}

/// Makes the run the member of a suite, and returns which rounds that suite's JUnit file complains about.
#[track_caller]
fn rounds_in_junit(sandbox: &Sandbox, code: i32) -> [bool; 3] {
    let mut suite = read_json(sandbox, "../pages/published.json");
    suite["runs"][0]["name"] = "run".into();
    fs::write(sandbox.path().join("suite.json"), suite.to_string()).unwrap();
    kab(sandbox, &["report", "."], code);
    [1, 2, 3].map(|round| sandbox.read("../junit.xml").contains(&format!("run [round {round}]")))
}

#[test]
fn a_round_without_an_expected_problem_fails_the_run_but_does_not_hide_the_problem() {
    let sandbox = stored();
    for round in 1..=3 {
        let file = format!("round-{round}/record.json");
        let mut record = read_json(&sandbox, &file);
        record["scenario"]["set"] = json!(["claims.it-works.problem=confirmed"]);
        fs::write(sandbox.out().join(file), record.to_string()).unwrap();
    }
    let terminal = kab(&sandbox, &["report", "run"], 1);
    assert!(terminal.contains("✗ problem in 2 of 3 runs"), "{terminal}");
    assert!(terminal.contains("Round 2: The claim it-works was refuted"), "{terminal}");
    assert_eq!(rounds_in_junit(&sandbox, 1), [false, true, false]);
}

#[test]
fn rounds_of_two_versions_need_force_and_are_named() {
    let sandbox = with_second_round(|record| record["kabVersion"] = "0.0.1".into());
    assert!(kab(&sandbox, &["resume", "run"], 2).contains("--force"));
    assert!(kab(&sandbox, &["report", "run"], 0).contains("another build of kab"));
}

#[test]
fn stored_and_published_rounds_keep_each_verdict_and_each_number() {
    let sandbox = stored();
    for folder in ["run", "pages/second-round-fails"] {
        let terminal = kab(&sandbox, &["report", folder], 1);
        assert!(terminal.contains("problem in 1 of 3 runs: The statement fails."), "{terminal}");
    }
    let mut times = [1, 2, 3].map(|round| {
        let report = read_json(&sandbox, &format!("round-{round}/report.json"));
        report["risk"]["systems"]["conventional"]["cells"][0]["number"]["value"].as_f64().unwrap()
    });
    let number = &read_json(&sandbox, "report.json")["repeated"][0]["cells"][0]["number"];
    assert_eq!([0, 1, 2].map(|index| number["rounds"][index]["value"].as_f64().unwrap()), times);
    times.sort_by(f64::total_cmp);
    assert_eq!(number["value"], times[1]);
    assert!(sandbox.read("report.md").contains("--seed 1 --repeat 3"));
    assert!(sandbox.read("rounds.svg").contains("Time of a list"));

    let gauges = kab(&sandbox, &["export", "run", "--prometheus"], 0);
    assert_eq!(
        gauges.matches("kab_headline_seconds{scenario=\"second-round-fails/round-").count(),
        3,
        "{gauges}"
    );
    kab(&sandbox, &["export", "run"], 0);
    assert!(
        (1..=3).all(|round| sandbox.read("csv/series.csv").contains(&format!("/round-{round},")))
    );
    kab(&sandbox, &["publish", "run", "pages"], 0);
    assert!(
        sandbox.read("../pages/second-round-fails/report.md").contains("problem in 1 of 3 runs")
    );
}

#[test]
fn only_rounds_that_agree_are_green_and_one_bad_round_is_a_regression() {
    let good = with_second_round(|_| ());
    let terminal = kab(&good, &["report", "run"], 0);
    assert!(
        terminal.contains("✓ No problem found") && !terminal.contains("Verdicts that vary"),
        "{terminal}"
    );
    assert_eq!(rounds_in_junit(&good, 0), [false; 3]);
    assert!(
        !terminal.contains("another build")
            && !kab(&good, &["compare", ".", "."], 0).contains("a round of B")
    );
    let bad = format!("{STORED}/run");
    for (a, b, code) in [("run", "run", 0), ("run", &bad, 1), ("run/round-1", &bad, 1)] {
        let comment = kab(&good, &["compare", a, b, "--fail-on", "regression"], code);
        assert!(comment.contains("the medians of 3 runs"), "{comment}");
    }
}

#[test]
fn a_failed_invalid_or_missing_round_is_shown_and_leaves_the_claims_undecided() {
    let failed = with_second_round(|record| {
        record["state"] = json!({ "state": "failed", "reason": "the gateway exited" });
        record["cells"][0]["steps"].as_array_mut().unwrap().pop();
    });
    let invalid =
        with_second_round(|record| record["cells"][0]["lost"] = json!(["the disk is full"]));
    let missing = stored();
    fs::remove_dir_all(missing.out().join("round-2")).unwrap();
    for (sandbox, outcome, reason) in [
        (&failed, "failed", "Round 2: It failed: the gateway exited"),
        (&invalid, "inconclusive", "the disk is full"),
        (&missing, "noReport", "Round 2 has no report"),
    ] {
        let terminal = kab(sandbox, &["report", "run"], 3);
        assert!(terminal.contains(reason) && !terminal.contains('✓'), "{terminal}");
        assert!(sandbox.read("report.html").split_once("</header>").unwrap().0.contains(reason));
        let report = read_json(sandbox, "report.json");
        assert_eq!(report["record"]["rounds"], json!(["asExpected", outcome, "asExpected"]));
        let rounds = report["repeated"][0]["cells"][0]["number"]["rounds"].as_array().unwrap();
        assert!(rounds.iter().map(Value::is_null).eq([false, true, false]));
        kab(sandbox, &["compare", "run", "run"], 3);
        assert_eq!(rounds_in_junit(sandbox, 3), [false, true, false]);
        assert!(kab(sandbox, &["compare", ".", "."], 0).contains("a round of B"));
    }
    assert!(kab(&failed, &["resume", "run", "--force"], 3).contains("round-2 has run already"));
}

#[test]
fn each_round_starts_with_the_next_system_and_keeps_its_cells_together() {
    let sets = ["matrix.rate={path: steps.steady.load.rate, values: [10/s, 20/s]}".to_owned()];
    let plan = Plan::new(&kab_scenario::load("three-backends", &sets).unwrap(), 1).unwrap();
    let orders = [1, 2, 3, 4].map(|round| {
        let mut plan = plan.clone();
        plan.rotate_for_round(round);
        plan.cells.iter().map(|cell| &cell.id[..1]).collect::<String>()
    });
    assert_eq!(orders, ["nnhhcc", "hhccnn", "ccnnhh", "nnhhcc"]);
}

#[test]
fn a_repeat_that_cannot_work_is_rejected_before_anything_starts() {
    let sandbox = Sandbox::new();
    for (args, reason) in [
        (&["quickstart", "--repeat", "0"][..], "1..=100"),
        (&["quickstart", "--repeat", "2", "--keep"], "each round needs a new one"),
        (&["suite:rbac", "--repeat", "2", "--reference", "new"], "omit --repeat or --reference"),
    ] {
        let message = kab(&sandbox, &[&["run", "--dry-run"], args].concat(), 2);
        assert!(message.contains(reason), "{message}");
    }
}
