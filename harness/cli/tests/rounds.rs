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

fn set_in_each_round(sandbox: &Sandbox, sets: &[&str]) {
    for round in 1..=3 {
        let file = format!("round-{round}/record.json");
        let mut record = read_json(sandbox, &file);
        record["scenario"]["set"] = json!(sets);
        fs::write(sandbox.out().join(file), record.to_string()).unwrap();
    }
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
    set_in_each_round(&sandbox, &["claims.it-works.problem=confirmed"]);
    let terminal = kab(&sandbox, &["report", "run"], 1);
    assert!(terminal.contains("✗ problem in 2 of 3 rounds"), "{terminal}");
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
fn rounds_of_the_first_version_resume_with_a_warning() {
    let terminal = kab(&stored(), &["resume", "run"], 1);
    assert!(terminal.contains("warning: kab 0.1.0 started"), "{terminal}");
}

#[test]
fn rounds_of_the_later_versions_resume_too() {
    for version in ["0.2.0", "0.3.0"] {
        let sandbox = with_second_round(|record| record["kabVersion"] = version.into());
        kab(&sandbox, &["resume", "run"], 0);
    }
}

#[test]
fn stored_and_published_rounds_keep_each_verdict_and_each_number() {
    let sandbox = stored();
    for folder in ["run", "pages/second-round-fails"] {
        let terminal = kab(&sandbox, &["report", folder], 1);
        assert!(terminal.contains("problem in 1 of 3 rounds: The statement fails."), "{terminal}");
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
    assert!(sandbox.read("report.md").contains("Verdicts that vary"));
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
        sandbox.read("../pages/second-round-fails/report.md").contains("problem in 1 of 3 rounds")
    );
}

#[test]
fn only_rounds_that_agree_are_green_and_one_bad_round_is_a_regression() {
    let good = with_second_round(|_| ());
    let terminal = kab(&good, &["report", "run"], 0);
    assert!(
        terminal.contains("✓ No problem found")
            && !good.read("report.md").contains("Verdicts that vary"),
        "{terminal}"
    );
    assert!(terminal.contains("combines 3 rounds") && terminal.contains("Time of a list: "));
    assert_eq!(
        [": No problem found\n", "The list works"].map(|text| terminal.matches(text).count()),
        [3, 1],
        "{terminal}"
    );
    let shown = &read_json(&good, "report.json")["record"]["round"]["number"];
    assert!(terminal.contains(&format!("3 of 3 rounds. Round {shown}:")), "{terminal}");
    assert_eq!(rounds_in_junit(&good, 0), [false; 3]);
    assert!(
        !terminal.contains("another build")
            && !kab(&good, &["compare", ".", "."], 0).contains("a round of B")
    );
    let bad = format!("{STORED}/run");
    for (a, b, code) in [("run", "run", 0), ("run", &bad, 1), ("run/round-1", &bad, 1)] {
        let comment = kab(&good, &["compare", a, b, "--fail-on", "regression"], code);
        assert!(comment.contains("the medians of 3 rounds"), "{comment}");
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
        let page = sandbox.read("report.html");
        let warnings = page.split_once("<div class=\"note\"><ul>").unwrap().1;
        assert!(warnings.split_once("</ul>").unwrap().0.contains(reason));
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

#[test]
fn rounds_that_have_not_finished_give_no_verdict() {
    let sandbox = with_second_round(|record| {
        record["state"] = json!({ "state": "interrupted" });
        record["cells"][0]["steps"].as_array_mut().unwrap().pop();
    });
    fs::remove_dir_all(sandbox.out().join("round-3")).unwrap();
    for text in [kab(&sandbox, &["report", "run"], 3), sandbox.read("report.md")] {
        assert!(text.contains("1 of 3 rounds finished"), "{text}");
        assert!(
            !["combines", "nconclusive in", "vary"].iter().any(|words| text.contains(words)),
            "{text}"
        );
    }
    let verdict = &read_json(&sandbox, "report.json")["record"]["verdicts"][1];
    assert_eq!(verdict["verdict"], "inconclusive");
    assert_eq!(verdict["rounds"], json!(["confirmed", null, null]));
}

#[test]
fn the_first_line_names_what_a_later_claim_found_in_postgresql_alone() {
    const ANY: &str = "claims.it-works.expect={}";
    const HARMLESS: &str = "claims.it-works.problem=never";
    let sandbox = stored();
    for (sets, folder, code, line) in [
        (&[ANY][..], "run/round-1", 0, "✓ No problem found: The list works"),
        (&[ANY], "run/round-2", 0, "✗ Problem found: The statement fails"),
        (&[], "run/round-2", 1, "✗ Problem found: The statement fails"),
        (
            &[HARMLESS],
            "run/round-2",
            1,
            "A claim did not come out as expected: The statement fails",
        ),
        (&[HARMLESS, ANY], "run", 0, "The rounds disagree"),
    ] {
        set_in_each_round(&sandbox, sets);
        let terminal = kab(&sandbox, &["report", folder], code);
        assert!(terminal.contains(line), "{sets:?}: {terminal}");
    }
}

#[test]
fn a_comparison_shows_the_tallies() {
    let sandbox = stored();
    for options in [&[][..], &["--all"]] {
        let text = kab(&sandbox, &[&["compare", "run", "run/round-2"], options].concat(), 0);
        assert!(text.contains("refuted in 1 of 3 rounds"), "{text}");
    }
}

#[test]
fn runs_can_be_published_without_a_suite() {
    let sandbox = stored();
    let other = format!("{STORED}/../version-2/quickstart");
    for run in ["run/round-1", &other, "run"] {
        kab(&sandbox, &["publish", run, "alone"], 0);
    }
    assert_eq!(read_json(&sandbox, "../alone/published.json")["runs"].as_array().unwrap().len(), 2);
    assert!(
        sandbox.read("../alone/README.md").contains("| – | – | problem |"),
        "in the column of PostgreSQL"
    );
    assert!(sandbox.read("../alone/index.html").contains("quickstart/report.html"));
    assert!(sandbox.read("../alone/second-round-fails/report.md").contains("in 1 of 3 rounds"));
    assert!(
        kab(&sandbox, &["publish", "run", "run/round-1", "alone"], 2).contains("two of these runs")
    );
    assert!(kab(&sandbox, &["publish", &other, "pages"], 2).contains("has no run named"));
}

#[test]
fn the_stored_scenario_can_be_run_without_a_warning_about_its_name() {
    let sandbox = stored();
    fs::write(sandbox.path().join("other.yaml"), sandbox.read("scenario.yaml")).unwrap();
    let warns = |file| kab(&sandbox, &["run", file, "--dry-run"], 0).contains("but its file");
    assert_eq!(["run/scenario.yaml", "other.yaml"].map(warns), [false, true]);
}
