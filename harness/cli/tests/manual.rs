//! Tests the examples in `docs/`: plans their `kab run` commands with `--dry-run`, and runs some of their scenarios.

use crate::blocks;

use std::fs;

use blocks::examples;
use kab_evidence::record::Verdict;

use crate::common::{KabProcess, Sandbox, assert_exit};

/// Options that name a cluster or a file which only the reader has.
const NEEDS_USER_SETUP: [&str; 3] = ["--context", "--lab", "--kind-config"];
/// Suites with many matrix cells to plan.
const SLOW: [&str; 4] = ["suite:nightly", "suite:thresholds", "suite:datastores", "suite:upgrade"];

/// Writes the manual's named YAML examples to a new sandbox.
fn example_files() -> Sandbox {
    let sandbox = Sandbox::new();
    for block in examples("yaml") {
        if let Some(name) = block.title() {
            fs::write(sandbox.path().join(name), &block.text).unwrap();
        }
    }
    sandbox
}

#[test]
fn documented_commands_pass_a_dry_run() {
    let sandbox = example_files();
    let init = "init coupon-crd.yaml --operator bin/manager --out operator.yaml";
    let mut init = sandbox.kab(&init.split(' ').collect::<Vec<_>>());
    assert!(init.current_dir(sandbox.path()).output().unwrap().status.success());
    let blocks = examples("sh");
    let lines = blocks.iter().flat_map(|block| block.text.lines());
    let commands: Vec<_> = lines.filter_map(|line| line.strip_prefix("kab run ")).collect();
    assert!(commands.len() > 3);
    for command in commands {
        if NEEDS_USER_SETUP.iter().chain(&SLOW).any(|word| command.contains(word)) {
            continue;
        }
        let command = command.split('#').next().unwrap().replace("--dry-run", "");
        let args: Vec<_> =
            ["run", "--dry-run"].into_iter().chain(command.split_whitespace()).collect();
        let output = sandbox.kab(&args).current_dir(sandbox.path()).output().unwrap();
        assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
        assert!(!output.stdout.is_empty());
    }
}

/// Runs `scenario` of the manual, and expects that every claim is confirmed.
fn run(sandbox: &Sandbox, scenario: &str, extra_args: &[&str]) {
    let out = sandbox.out();
    let args =
        [&["run", scenario, "--seed", "1", "--out", out.to_str().unwrap()], extra_args].concat();
    let ended = sandbox.repeat_if_late(|| {
        let mut kab = sandbox.kab(&args);
        kab.current_dir(sandbox.path());
        KabProcess::start(kab).wait()
    });
    let record = sandbox.completed_record(&ended);
    assert!(!record.verdicts.is_empty());
    let confirmed = record.verdicts.iter().all(|verdict| verdict.verdict == Verdict::Confirmed);
    assert!(confirmed, "{:#?}\n{}", record.verdicts, ended.stderr);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
}

#[test]
fn the_smallest_scenario_runs() {
    let sandbox = example_files();
    run(&sandbox, "smallest.yaml", &[]);
}

/// Uses two workers, which learn about the CRD only from the coordinator's messages.
#[test]
fn a_custom_crd_runs_and_is_evaluated_again_without_its_manifest() {
    let sandbox = example_files();
    run(&sandbox, "coupons.yaml", &["--workers", "2"]);
    fs::remove_file(sandbox.path().join("coupon-crd.yaml")).unwrap();
    let before = sandbox.record().verdicts;
    let output = sandbox.output(&["report", sandbox.out().to_str().unwrap()]);
    assert_exit(&output, 0);
    assert_eq!(sandbox.record().verdicts, before);
}
