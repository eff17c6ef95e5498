//! Runs tests in a second test runner, to see what its user sees.

use std::process::Command;

use super::{DESCRIPTIONS, NAMES, Need, engine_runs_as_root};

/// Tells a test that it is in the second runner.
const NESTED: &str = "NESTED_TEST";

/// Runs the current test with only these variables. Returns whether it passed, and its output.
fn run_again(variables: &[(&str, &str)]) -> (bool, String) {
    let mut runner = Command::new(std::env::current_exe().unwrap());
    runner.args(["--exact", std::thread::current().name().unwrap()]);
    runner.env_clear().env(NESTED, "1").envs(variables.iter().copied());
    let output = runner.output().unwrap();
    (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn read(file: &str) -> String {
    std::fs::read_to_string(format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

#[test]
fn a_skip_is_shown_or_fails() {
    if std::env::var_os(NESTED).is_some() {
        assert!(Need::Root.is_met(true) && !Need::Go.is_installed());
        assert_eq!(Need::Kind.check(Err::<(), _>("no socket")), None);
        return;
    }
    let (passed, output) = run_again(&[("KAB_REQUIRE", "root")]);
    let line = "SKIPPED tests::a_skip_is_shown_or_fails: needs a container engine that runs as root: no socket\n";
    assert!(passed && output.contains(line), "{output}");
    assert_eq!(output.matches("SKIPPED").count(), 2, "{output}");
    for (variable, message) in [
        (("KAB_REQUIRE", "root,go"), "`go` is required"),
        (("KAB_REQUIRE_KIND", "1"), "`kind` is required"),
        (("KAB_REQUIRE", "knid"), "unknown need \"knid\""),
    ] {
        let (passed, output) = run_again(&[variable]);
        assert!(!passed && output.contains(message), "{output}");
    }
}

#[test]
fn a_slow_test_runs_only_on_request() {
    if std::env::var_os(NESTED).is_some() {
        assert!(!Need::Kine.is_requested(), "the slow part ran");
        return;
    }
    let (passed, output) = run_again(&[]);
    assert!(passed && output.contains("set KAB_REQUIRE=kine"), "{output}");
    assert!(run_again(&[("KAB_REQUIRE", "kine")]).1.contains("the slow part ran"));
}

#[test]
fn each_need_is_documented_and_required_by_a_ci_job() {
    let jobs = read(".ci/run") + &read(".github/workflows/nightly.yaml");
    let lists = jobs.split_whitespace().filter_map(|word| word.strip_prefix("KAB_REQUIRE"));
    let required: Vec<_> = lists.flat_map(|list| list.split(['=', ','])).collect();
    let guide = read("CONTRIBUTING.md");
    for (name, description) in NAMES.iter().zip(DESCRIPTIONS) {
        assert!(required.contains(name), "no CI job has `{name}` in KAB_REQUIRE");
        let row = format!("| `{name}` | {description} |");
        assert!(guide.contains(&row), "add to CONTRIBUTING.md: {row}");
    }
}

#[test]
fn a_rootless_engine_is_recognised() {
    assert!(engine_runs_as_root("  security:\n    rootless: false\n"));
    assert!(!engine_runs_as_root("  security:\n    rootless: true\n"));
    assert!(!engine_runs_as_root(" Security Options:\n  rootless\n"));
}
