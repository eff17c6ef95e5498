//! Tests `kab list`, which does not load the scenarios that are built in.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use crate::common::{Sandbox, assert_exit};

fn stdout(command: &mut Command, code: i32) -> String {
    let output = command.output().unwrap();
    assert_exit(&output, code);
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn each_entry_is_what_loading_its_scenario_gives() {
    let listed = stdout(&mut Sandbox::new().kab(&["list", "--json"]), 0);
    let listed: Vec<Value> = serde_json::from_str(&listed).unwrap();
    assert!(listed.len() > 100);
    for entry in listed {
        let name = entry["name"].as_str().unwrap();
        let scenario = kab_scenario::load(name, &[]).unwrap().scenario;
        let expected = json!({
            "name": name, "path": format!("scenarios/{name}.yaml"), "summary": scenario.metadata.summary,
            "tier": scenario.spec.tier, "risk": scenario.spec.risk,
        });
        assert_eq!(entry, expected);
    }
}

#[test]
fn a_copy_is_validated_if_it_or_a_manifest_has_changed() {
    let sandbox = Sandbox::new();
    let original = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios");
    stdout(Command::new("cp").args(["-r", original]).arg(sandbox.path()), 0);
    let folder = sandbox.path().join("scenarios");
    for path in fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_file() && !path.ends_with("design-size.yaml") {
            fs::remove_file(path).unwrap();
        }
    }
    let list = |code| stdout(sandbox.kab(&["list"]).current_dir(sandbox.path()), code);
    assert!(!list(0).contains("is invalid"));
    for file in ["design-size.yaml", "design/crd.yaml"].map(|name| folder.join(name)) {
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, format!("{text}broken: [\n")).unwrap();
        assert!(list(2).contains("is invalid; `kab run design-size --dry-run`"));
        fs::write(&file, text).unwrap();
    }
}

#[test]
fn the_suites_come_first_and_then_each_scenario_in_its_group_of_the_index() {
    let listed = stdout(&mut Sandbox::new().kab(&["list"]), 0);
    let rows = listed.lines().filter(|line| line.starts_with("  "));
    let names = Vec::from_iter(rows.map(|row| row.split_whitespace().next().unwrap()));
    let suites = ["quick", "load", "etcd", "watches", "rbac", "conflicts", "your-crd", "operator"];
    assert_eq!(names[..suites.len()], suites.map(|suite| format!("suite:{suite}")));

    let index = include_str!("../../../../scenarios/README.md");
    let in_index =
        index.lines().filter_map(|line| Some(line.strip_prefix("| [")?.split_once(']')?.0));
    assert_eq!(names[suites.len()..], Vec::from_iter(in_index));
    for heading in index.lines().filter_map(|line| line.strip_prefix("## ")) {
        assert!(listed.contains(&format!("\n\n{heading}\n")), "{heading}");
    }
    let storm = listed.lines().find(|line| line.starts_with("  watch-storm ")).unwrap();
    assert!(storm.contains(" min  Does the API server survive") && storm.ends_with('?'), "{storm}");
}

#[test]
fn each_name_of_the_first_run_can_be_run() {
    let sandbox = Sandbox::new();
    for run in kab_scenario::suite::list_suite("quick").unwrap() {
        stdout(&mut sandbox.kab(&["run", &run.name, "--dry-run"]), 0);
    }
}

#[test]
fn a_terminal_gets_the_same_words_within_its_width() {
    let in_terminal = |columns: usize| {
        let line = format!("stty cols {columns} rows 24; {} list", env!("CARGO_BIN_EXE_kab"));
        stdout(
            Command::new("script").args(["--quiet", "--return", "--command", &line, "/dev/null"]),
            0,
        )
    };
    let narrow = in_terminal(60);
    let piped = stdout(&mut Sandbox::new().kab(&["list"]), 0);
    assert_eq!(narrow.lines().find(|line| line.chars().count() > 60), None);
    assert!(narrow.split_whitespace().eq(piped.split_whitespace()));
}
