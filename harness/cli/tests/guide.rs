//! The manual, followed to the letter: its commands are understood, and some of its
//! scenarios are run.

#![allow(clippy::unwrap_used)]

use crate::blocks;
use crate::common;

use std::fs;

use blocks::examples;
use common::{Place, Running};
use kab_evidence::record::{RunState, Verdict};

/// Options that name a cluster or a file which only the reader has.
const READERS_OWN: [&str; 3] = ["--context", "--lab", "--kind-config"];
/// Suites with many matrix cells to plan.
const SLOW: [&str; 4] = ["suite:nightly", "suite:thresholds", "suite:datastores", "suite:upgrade"];

/// A folder with the manual's files.
fn example_files() -> Place {
    let place = Place::new();
    for block in examples("yaml") {
        if let Some(name) = block.title() {
            fs::write(place.path().join(name), &block.text).unwrap();
        }
    }
    place
}

#[test]
fn its_commands_are_understood() {
    let place = example_files();
    let init = "init coupon-crd.yaml --operator bin/manager --out operator.yaml";
    let mut init = place.kab(&init.split(' ').collect::<Vec<_>>());
    assert!(init.current_dir(place.path()).output().unwrap().status.success());
    let blocks = examples("sh");
    let lines = blocks.iter().flat_map(|block| block.text.lines());
    let commands: Vec<_> = lines.filter_map(|line| line.strip_prefix("kab run ")).collect();
    assert!(commands.len() > 3);
    for command in commands {
        if READERS_OWN.iter().chain(&SLOW).any(|word| command.contains(word)) {
            continue;
        }
        let command = command.split('#').next().unwrap().replace("--dry-run", "");
        let args: Vec<_> =
            ["run", "--dry-run"].into_iter().chain(command.split_whitespace()).collect();
        let output = place.kab(&args).current_dir(place.path()).output().unwrap();
        assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
        assert!(!output.stdout.is_empty());
    }
}

/// Runs `scenario` of the manual, and expects that every claim is confirmed.
fn run(place: &Place, scenario: &str, more: &[&str]) {
    let out = place.out();
    let args = [&["run", scenario, "--seed", "1", "--out", out.to_str().unwrap()], more].concat();
    let ended = place.judged(|| {
        let mut kab = place.kab(&args);
        kab.current_dir(place.path());
        Running::start(kab).end()
    });
    let record = place.record();
    assert_eq!(record.state, RunState::Complete, "{}", ended.stderr);
    assert!(!record.verdicts.is_empty());
    let confirmed = record.verdicts.iter().all(|verdict| verdict.verdict == Verdict::Confirmed);
    assert!(confirmed, "{:#?}\n{}", record.verdicts, ended.stderr);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
}

#[test]
fn the_smallest_scenario_runs() {
    let place = example_files();
    run(&place, "smallest.yaml", &[]);
}

/// By two workers, who know the entity from their orders alone; and judged again when
/// the manifest is gone.
#[test]
fn a_crd_of_ones_own_runs_and_is_judged_again_without_its_manifest() {
    let place = example_files();
    run(&place, "coupons.yaml", &["--workers", "2"]);
    fs::remove_file(place.path().join("coupon-crd.yaml")).unwrap();
    let before = place.record().verdicts;
    let output = place.output(&["report", place.out().to_str().unwrap()]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(place.record().verdicts, before);
}
