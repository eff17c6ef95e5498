//! Tests the examples in `docs/`: plans their `kab run` commands with `--dry-run`.

use crate::blocks;

use std::fs;

use blocks::examples;

use crate::common::Sandbox;

/// Options that name a cluster or a file which only the reader has.
const NEEDS_USER_SETUP: [&str; 3] = ["--context", "--lab", "--kind-config"];
/// Suites with many matrix cells to plan.
const SLOW: [&str; 4] = ["suite:nightly", "suite:thresholds", "suite:datastores", "suite:upgrade"];

/// Writes the manual's named YAML examples to a new sandbox.
pub fn example_files() -> Sandbox {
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
        let command = command.split(['#', '|']).next().unwrap().replace("--dry-run", "");
        let args: Vec<_> =
            ["run", "--dry-run"].into_iter().chain(command.split_whitespace()).collect();
        let output = sandbox.kab(&args).current_dir(sandbox.path()).output().unwrap();
        assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
        assert!(!output.stdout.is_empty());
    }
}
