//! Checks that the committed schemas of `record.json` and `report.json` match the types and the written files.
//! `just regenerate` updates them.

use std::path::PathBuf;

use kab_evidence::record::RunRecord;
use kab_report::output::document::Document;
use serde_json::Value;

use crate::files::read_json;
use crate::support::*;

fn path(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../schemas").join(name)
}

fn assert_up_to_date(name: &str, schema: schemars::Schema) {
    let generated = serde_json::to_string_pretty(&schema).unwrap() + "\n";
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(path(name), &generated).unwrap();
    }
    let stored = std::fs::read_to_string(path(name)).unwrap();
    assert!(stored == generated, "{name} is not what the types say: run just regenerate");
}

#[test]
fn the_record_schema_is_up_to_date() {
    assert_up_to_date("record.schema.json", schemars::schema_for!(RunRecord));
}

#[test]
fn the_report_schema_is_up_to_date() {
    assert_up_to_date("report.schema.json", kab_report::output::document::schema());
}

fn written(run: &Synthetic) -> [(&'static str, Value); 2] {
    let dir = tempfile::tempdir().unwrap();
    let folder = run.save(dir.path());
    let evaluation = kab_verdict::evaluate_claims(&folder, &claims()).unwrap();
    folder.write_record(&evaluation.record).unwrap();
    let rendered = kab_report::render(&folder, evaluation).unwrap();
    [
        ("record.schema.json", read_json(&folder.record_path())),
        ("report.schema.json", read_json(&rendered.json)),
    ]
}

fn valid(schema: &str, value: &Value) -> Result<(), String> {
    let schema: Value = read_json(&path(schema));
    let validator = jsonschema::validator_for(&schema).unwrap();
    validator.validate(value).map_err(|error| error.to_string())
}

#[test]
fn written_files_match_their_schemas() {
    let mut nothing = Synthetic::new(1);
    nothing.record.cells.clear();
    let mut dead = Synthetic::flawless(200);
    dead.died("etcd", 1);
    for run in [Synthetic::flawless(200), nothing, dead] {
        for (schema, value) in written(&run) {
            valid(schema, &value).unwrap();
        }
    }
}

#[test]
fn the_schemas_reject_invalid_values() {
    let [record, report] = written(&Synthetic::flawless(200));
    for (schema, value, pointer) in [
        (record.0, record.1.clone(), "/verdicts/0/verdict"),
        (record.0, record.1, "/conditions/fsync"),
        (report.0, report.1.clone(), "/measurements/0/steps/0/ops/ok"),
        (report.0, report.1, "/measurements/0/steps/0/response/p50"),
    ] {
        let mut value = value;
        *value.pointer_mut(pointer).expect(pointer) = Value::String("perhaps".into());
        assert!(valid(schema, &value).is_err(), "{schema}: {pointer}");
    }
}

#[test]
fn a_report_round_trips() {
    let [_, (_, report)] = written(&Synthetic::flawless(200));
    let document: Document<'_> = serde_json::from_value(report.clone()).unwrap();
    assert_eq!(serde_json::to_value(&document).unwrap(), report);
}
