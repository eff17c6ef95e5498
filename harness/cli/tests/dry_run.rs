//! Tests what kab says before a run about its duration, and about what the machine lacks.

use std::fs;
use std::process::Command;

use kab_test_needs::needs;
use serde_json::Value;

use crate::common::{Sandbox, assert_exit};

fn dry_run(sandbox: &Sandbox, args: &[&str]) -> String {
    let output = sandbox.output(&[&["run", "--dry-run"], args].concat());
    assert_exit(&output, 0);
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn only_an_unchanged_scenario_announces_its_recorded_duration() {
    let sandbox = Sandbox::new();
    let recorded: Value =
        serde_json::from_str(include_str!("../src/commands/durations.json")).unwrap();
    let minutes = recorded["nightly"]["watch-storm"].as_f64().unwrap() / 60.0;
    let text = dry_run(&sandbox, &["watch-storm"]);
    assert!(text.contains(&format!("about {minutes:.1} min, as in the published run")), "{text}");

    let copy = sandbox.path().join("watch-storm.yaml");
    let changed =
        include_str!("../../../scenarios/watch-storm.yaml").replace("tier: nightly", "tier: quick");
    fs::write(&copy, changed).unwrap();
    for folder in ["crds", "design", "design-templates"] {
        let original = format!("{}/../../scenarios/{folder}", env!("CARGO_MANIFEST_DIR"));
        std::os::unix::fs::symlink(original, sandbox.path().join(folder)).unwrap();
    }
    for args in [&["watch-storm", "--set", "tier=quick"][..], &[copy.to_str().unwrap()]] {
        assert!(!dry_run(&sandbox, args).contains("as in the published run"), "{args:?}");
    }
}

/// In a user namespace of its own, kab is not root, but can still read its files.
#[needs(root)]
#[test]
fn without_root_kab_prints_the_command_for_sudo() {
    let sandbox = Sandbox::new();
    let suite = "{ apiVersion: kab.dev/v1alpha1, kind: Suite, metadata: { name: disks, summary: Disks }, \
                 spec: { parts: [{ title: Disks, run: [{ scenario: full-disk }] }] } }";
    fs::write(sandbox.path().join("disks.yaml"), suite).unwrap();
    let kab = fs::canonicalize(env!("CARGO_BIN_EXE_kab")).unwrap();
    let resume = format!("resume '{}/my run'", sandbox.path().display());
    for (args, code, advised) in [
        (&["full-disk", "--dry-run"][..], 0, "run full-disk"),
        (&["full-disk"], 4, "run full-disk"),
        (&["suite:./disks.yaml", "--out", "my run"], 3, resume.as_str()),
    ] {
        let mut command = Command::new("unshare");
        command.arg("--user").arg(&kab).arg("run").args(args).current_dir(sandbox.path());
        let output = command.env("KAB_STATE", sandbox.path().join("state")).output().unwrap();
        let text = assert_exit(&output, code) + &String::from_utf8_lossy(&output.stdout);
        let line = text.lines().find(|line| line.starts_with("  sudo --preserve-env=PATH"));
        assert!(
            line.is_some_and(|line| line.ends_with(&format!(" {} {advised}", kab.display()))),
            "{text}"
        );
    }
    assert!(!dry_run(&sandbox, &["full-disk"]).contains("sudo"));
}
