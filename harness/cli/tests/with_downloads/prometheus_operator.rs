//! Wraps the alerts with the command of the manual, and decodes the result with the Go types of the Prometheus operator.

use std::fs;
use std::process::{Command, Output};

use kab_test_needs::needs;

use crate::common::assert_exit;

const RULES: &str = include_str!("../../../../scenarios/design-monitoring/alerts.yaml");
const MANUAL: &str = include_str!("../../../../docs/monitoring.md");
const DECODER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/alerts/operator");

fn decode(rules: &str) -> Output {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("alerts.yaml"), rules).unwrap();
    let command = MANUAL.split("```text\n").nth(1).unwrap().split("```").next().unwrap();
    let command = command.replace(
        "kubectl apply --filename -",
        &format!("go run -C '{DECODER}' -trimpath -gcflags=all=-dwarf=false -buildvcs=false ."),
    );
    let mut shell = Command::new("bash");
    shell.args(["-c", &command]).current_dir(&folder);
    // As in kab's own builds, so that they share Go's cache.
    shell.env("GOFLAGS", "").env("GOWORK", "off").env("CGO_ENABLED", "0").output().unwrap()
}

#[needs(go, prometheus)]
#[test]
fn the_operator_can_decode_the_alerts() {
    let decoded = decode(RULES);
    assert_exit(&decoded, 0);
    let rules = RULES.matches("alert: ").count() + RULES.matches("record: ").count();
    assert_eq!(String::from_utf8(decoded.stdout).unwrap().trim(), rules.to_string());
    assert!(assert_exit(&decode(&RULES.replace("\"4e9\"", "4e9")), 1).contains("int32"));
}
