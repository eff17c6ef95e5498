//! Tests that an error shows its cause once, and only advice that fits the cause.

use crate::common::{Sandbox, assert_exit};

#[test]
fn a_cause_below_a_context_is_printed_once() {
    let sandbox = Sandbox::new();
    let file = sandbox.path().join("earlier.json");
    let error = || assert_exit(&sandbox.output(&["bench", "--against", file.to_str().unwrap()]), 2);
    let missing = error();
    assert_eq!(missing.matches("No such file or directory").count(), 1, "{missing}");
    std::fs::write(&file, "{").unwrap();
    let invalid = error();
    assert!(invalid.contains("is not a result of `kab bench --out`: invalid type"), "{invalid}");
}

#[test]
fn make_manifests_is_suggested_only_for_a_missing_folder() {
    let sandbox = Sandbox::new();
    std::fs::write(sandbox.path().join("PROJECT"), "").unwrap();
    let error = || assert_exit(&sandbox.output(&["init", sandbox.path().to_str().unwrap()]), 2);
    let missing = error();
    assert!(missing.contains("make manifests"), "{missing}");
    assert_eq!(missing.matches("No such file or directory").count(), 1, "{missing}");
    // Root may read everything, so a file in place of the folder stands for other causes.
    std::fs::write(sandbox.path().join("config"), "").unwrap();
    let other = error();
    assert!(other.contains("Not a directory") && !other.contains("make manifests"), "{other}");
}

#[test]
fn an_unreadable_run_is_not_reported_as_missing() {
    let sandbox = Sandbox::new();
    let error = || assert_exit(&sandbox.output(&["report", sandbox.path().to_str().unwrap()]), 2);
    assert!(error().contains("it has no record.json"));
    std::os::unix::fs::symlink("record.json", sandbox.path().join("record.json")).unwrap();
    let looped = error();
    assert!(looped.contains("symbolic links") && !looped.contains("it has no"), "{looped}");
}
