//! Compatibility by behaviour: the examples of each release's manual, and the `--set` paths of its scenarios, ended
//! with exit code 0, and must still do so. `releases/record.py` writes the files.

use std::fs;

use kab_test_needs::needs;

use crate::blocks::{Block, add_project_files, blocks_in, completed};
use crate::common::{KabProcess, Sandbox, assert_exit, files_below};

const CRATE: &str = env!("CARGO_MANIFEST_DIR");

/// Calls `test` for each block of `language`, with a folder that has the example files of its release.
fn assert_each(language: &str, test: impl Fn(&Sandbox, &Block) -> String) {
    let mut releases = files_below(format!("{CRATE}/tests/releases").as_ref());
    releases.retain(|file| file.extension() == Some("txt".as_ref()));
    releases.sort();
    let sandbox = Sandbox::new();
    let mut results = Vec::new();
    for file in releases {
        let text = fs::read_to_string(&file).unwrap();
        let blocks = |language| blocks_in(&text, file.to_str().unwrap(), language);
        for block in blocks("yaml") {
            if let Some(name) = block.title() {
                fs::write(sandbox.path().join(name), &block.text).unwrap();
            }
        }
        add_project_files(sandbox.path());
        results.extend(blocks(language).iter().map(|block| test(&sandbox, block)));
    }
    assert!(results.len() > 5 && results.concat().is_empty(), "{}", results.concat());
}

/// Returns nothing if the dry run of `args` ends with 0, and otherwise its errors.
fn errors(sandbox: &Sandbox, block: &Block, args: &[&str]) -> String {
    let mut command = sandbox.kab(&["run", "--dry-run"]);
    let output = command.args(args).current_dir(sandbox.path()).output().unwrap();
    match output.status.success() {
        true => String::new(),
        false => {
            format!("{}: {}\n{}\n", block.place, args[0], String::from_utf8_lossy(&output.stderr))
        }
    }
}

fn errors_of_sets(sandbox: &Sandbox, block: &Block) -> String {
    let sets = block.text.lines().flat_map(|set| ["--set", set]);
    errors(sandbox, block, &Vec::from_iter([&*block.info].into_iter().chain(sets)))
}

fn scenario_file(block: &Block) -> Option<&str> {
    block.title().filter(|_| block.text.contains("\nkind: Scenario\n"))
}

#[needs(variants)]
#[test]
fn the_scenarios_and_fragments_of_each_manual_pass_a_dry_run() {
    assert_each("yaml", |sandbox, block| {
        if block.title().is_some() {
            return scenario_file(block)
                .map(|file| errors(sandbox, block, &[file]))
                .unwrap_or_default();
        }
        fs::write(sandbox.path().join("fragment.yaml"), completed(block)).unwrap();
        errors(sandbox, block, &["fragment.yaml"])
    });
}

/// The night tries the other scenarios, too.
#[needs(variants)]
#[test]
fn old_paths_pass_a_dry_run_if_their_step_is_gone_or_has_another_verb() {
    assert_each("sets", |sandbox, block| {
        let text =
            fs::read_to_string(format!("{CRATE}/../../scenarios/{}.yaml", block.info)).unwrap();
        let current = kab_scenario::parse_yaml(&block.info, text).unwrap();
        let steps = current["spec"]["steps"].as_array().unwrap();
        let is_gone = |set: &str| match Vec::from_iter(set.split(['.', '=']))[..] {
            ["steps", name, key, ..] => {
                let key = kab_scenario::renamed::current(key);
                !steps.iter().any(|step| step["name"] == name && step.get(key).is_some())
            }
            _ => false,
        };
        if block.text.lines().any(is_gone) { errors_of_sets(sandbox, block) } else { String::new() }
    });
}

#[needs(nightly)]
#[test]
fn all_old_paths_pass_a_dry_run() {
    assert_each("sets", errors_of_sets);
}

#[needs(nightly)]
#[test]
fn the_commands_of_each_manual_pass_a_dry_run() {
    assert_each("sh", |sandbox, block| {
        if !sandbox.path().join("operator.yaml").exists() {
            let mut init = sandbox.kab(&[
                "init",
                "coupon-crd.yaml",
                "--operator",
                "bin/manager",
                "--out",
                "operator.yaml",
            ]);
            assert_exit(&init.current_dir(sandbox.path()).output().unwrap(), 0);
        }
        let commands = block.text.lines().map(|line| Vec::from_iter(line.split(' ').skip(2)));
        commands.map(|args| errors(sandbox, block, &args)).collect()
    });
}

#[needs(nightly)]
#[test]
fn the_scenarios_of_each_manual_run() {
    assert_each("yaml", |sandbox, block| {
        let Some(file) = scenario_file(block) else { return String::new() };
        let ended = sandbox.repeat_if_late(|| {
            let mut command = sandbox.kab(&["run", file, "--seed", "1", "--out"]);
            command.arg(sandbox.out()).current_dir(sandbox.path());
            KabProcess::start(command).wait()
        });
        if ended.code == Some(0) {
            String::new()
        } else {
            format!("{}\n{}\n", block.place, ended.stderr)
        }
    });
}
