//! Tests loads with protobuf and CBOR against a real API server, which falls back to JSON if it does not support the
//! requested encoding for a kind.

use kab_evidence::folder::RunFolder;
use kab_evidence::jsonl;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_test_needs::needs;
use kab_verdict::CellMeasurements;

use super::shared_cluster::SharedCluster;
use crate::common::{KabOutput, Sandbox};

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/encodings.yaml");

/// Returns the measurements and the operation log of a completed run.
fn results(sandbox: &Sandbox, ended: &KabOutput) -> (CellMeasurements, Vec<OpRecord>) {
    sandbox.completed_record(ended);
    let folder = RunFolder::open(&sandbox.out()).unwrap();
    let ops = folder.cell(&sandbox.record().cells[0].id).ops_path();
    let ops = jsonl::read(&ops).unwrap().values;
    (kab_verdict::evaluate(&folder).unwrap().cells.remove(0), ops)
}

/// Asserts that kab decoded the UID and resourceVersion from each successful response. Lists and deletes are exempt,
/// because they need not return a single object.
fn assert_decoded(ops: &[OpRecord], step: &str) {
    let own = ops.iter().filter(|op| op.step == step && op.outcome == Outcome::Ok);
    let own: Vec<_> = own.filter(|op| !matches!(op.kind, OpKind::List | OpKind::Delete)).collect();
    assert!(own.iter().any(|op| op.kind == OpKind::Update), "{step}");
    assert!(own.iter().all(|op| op.uid.is_some() && op.rv.is_some()), "{step}");
}

#[needs(variants)]
#[test]
fn built_in_kinds_use_protobuf_and_cbor_falls_back_to_json() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    let (cell, ops) = results(&sandbox, &cluster.run(&sandbox, &[SCENARIO], &[]));
    let media = |step: &str| cell.step(step).unwrap().media.unwrap();
    for step in ["mapsProtobuf", "leasesProtobuf"] {
        assert!(media(step).protobuf > 0 && media(step).json == 0, "{:?}", media(step));
    }
    assert!(media("todosCbor").json > 0 && media("todosCbor").cbor == 0);
    for step in ["mapsProtobuf", "leasesProtobuf", "todosCbor"] {
        assert_decoded(&ops, step);
    }
    // Built-in objects cause no notifications, so none count as lost.
    assert!(cell.step("mapsProtobuf").unwrap().delivery.is_none());
    assert_eq!(cell.step("todosCbor").unwrap().delivery.as_ref().unwrap().lost, 0);
    let report = sandbox.read("report.md");
    assert!(report.contains("Responses by encoding"), "{report}");
    assert!(report.contains("requests with format cbor"), "{report}");
}

#[needs(variants)]
#[test]
fn cbor_works_with_its_feature_gate() {
    let sandbox = Sandbox::new();
    let gate = "cluster.apiserver.flags={feature-gates: CBORServingAndStorage=true}";
    let (cell, ops) = results(&sandbox, &sandbox.run(&[SCENARIO], &[gate]).wait());
    let media = cell.step("todosCbor").unwrap().media.unwrap();
    assert!(media.cbor > 0 && media.json == 0, "{media:?}");
    assert_decoded(&ops, "todosCbor");
}
