//! Tests the schema versions of `record.json`: older records are evaluated, and newer ones get a clear error.

use std::fs;
use std::path::Path;

use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::record::{RunState, SCHEMA_VERSION, SchemaVersion, Verdict};

use crate::files::copy_fixture;

fn set_version(record: &Path, version: u32) {
    let mut value: serde_json::Value = serde_json::from_slice(&fs::read(record).unwrap()).unwrap();
    value["schemaVersion"] = version.into();
    fs::write(record, value.to_string()).unwrap();
}

#[test]
fn a_version_1_run_is_evaluated_and_rendered() {
    // A real run in version 1 of the format, with local paths removed.
    let dir = copy_fixture("version-1");
    let folder = RunFolder::open(dir.path()).unwrap();
    let record = folder.read_record().unwrap();
    assert_eq!(record.schema_version, SchemaVersion(1));
    assert_eq!(record.state, RunState::Complete);
    let stored = record.verdicts;

    let rendered = crate::files::report(&folder).unwrap();
    let evaluation = &rendered.evaluation;
    assert!(evaluation.record.validity.is_valid(), "{:?}", evaluation.record.validity);
    assert!(
        evaluation.record.cells[0].validity.is_valid(),
        "{:?}",
        evaluation.record.cells[0].validity
    );
    // The verdicts and measurements are the same as when the run was stored.
    let verdicts = |of: &[kab_evidence::record::VerdictRecord]| -> Vec<(String, Verdict)> {
        of.iter().map(|v| (v.claim.clone(), v.verdict)).collect()
    };
    assert_eq!(verdicts(&evaluation.record.verdicts), verdicts(&stored));
    let write = evaluation.cells[0].step("write").unwrap();
    let ops = write.ops.as_ref().unwrap();
    assert_eq!((ops.scheduled, ops.ok), (Some(20), 20));
    let delivery = write.delivery.as_ref().unwrap();
    assert_eq!((delivery.expected, delivery.delivered, delivery.lost), (20, 20, 0));
    assert_eq!(write.coverage.as_ref().unwrap().complete, 1.0);
    assert_eq!(write.stored.as_ref().unwrap().missing, 0);
    for file in [&rendered.html, &rendered.markdown, &rendered.json] {
        assert!(fs::read_to_string(file).unwrap().contains("version-1"));
    }
}

#[test]
fn a_record_of_a_newer_version_says_so() {
    let dir = copy_fixture("version-1");
    let folder = RunFolder::open(dir.path()).unwrap();
    set_version(&folder.record_path(), SCHEMA_VERSION.0 + 1);
    let error = folder.read_record().unwrap_err();
    assert!(matches!(error, FolderError::Newer { .. }));
    let message = error.to_string();
    assert!(
        message.contains("newer kab") && message.contains(&SCHEMA_VERSION.to_string()),
        "{message}"
    );
    // The current version and all earlier ones are accepted.
    for version in 1..=SCHEMA_VERSION.0 {
        set_version(&folder.record_path(), version);
        folder.read_record().unwrap();
    }
}
