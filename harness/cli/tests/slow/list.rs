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
    let json = stdout(sandbox.kab(&["list", "--json"]).current_dir(sandbox.path()), 0);
    let scenarios: Vec<Value> = serde_json::from_str(&json).unwrap();
    let names = scenarios.iter().map(|scenario| scenario["name"].as_str());
    assert!(
        list(0).lines().map(|line| line.split(' ').next()).eq(names),
        "a pipe gets only scenarios"
    );
    for file in ["design-size.yaml", "design/crd.yaml"].map(|name| folder.join(name)) {
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, format!("{text}broken: [\n")).unwrap();
        assert!(list(2).contains("is invalid; `kab run design-size --dry-run`"));
        fs::write(&file, text).unwrap();
    }
}

#[test]
fn a_terminal_gets_the_families_first_and_only_whole_words() {
    let in_terminal = |columns: usize| {
        let line = format!("stty cols {columns} rows 24; {} list", env!("CARGO_BIN_EXE_kab"));
        stdout(
            Command::new("script").args(["--quiet", "--return", "--command", &line, "/dev/null"]),
            0,
        )
    };
    let narrow = in_terminal(60);
    let wide = in_terminal(300);
    assert_eq!(narrow.lines().find(|line| line.chars().count() > 60), None);
    assert!(narrow.split_whitespace().eq(wide.split_whitespace()));
    let suites: Vec<_> =
        wide.lines().take(11).filter_map(|line| line.strip_prefix("  suite:")).collect();
    assert_eq!(suites, ["load", "etcd", "watches", "rbac", "conflicts"]);
}
