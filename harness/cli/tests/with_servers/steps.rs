//! Runs the steps that no other test runs without containers.

use kab_evidence::record::Verdict;
use kab_test_needs::needs;

use super::shared_cluster::SharedCluster;
use crate::common::Sandbox;

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/with_servers/steps.yaml");

#[test]
fn each_step_finds_what_is_known() {
    let sandbox = Sandbox::new();
    let output = sandbox.repeat_if_late(|| sandbox.run(&[SCENARIO], &[]).wait());
    let record = sandbox.completed_record(&output);
    let verdicts: Vec<_> = record.verdicts.iter().map(|found| found.verdict).collect();
    assert_eq!(verdicts, [Verdict::Confirmed; 5], "{}", output.stderr);
}

#[needs(variants)]
#[test]
fn an_own_crd_keeps_its_status_its_counter_and_its_restored_objects() {
    let sandbox = Sandbox::new();
    let output = sandbox.run(&["harness/cli/tests/with_servers/plain-status.yaml"], &[]).wait();
    let record = sandbox.completed_record(&output);
    let verdicts: Vec<_> = record.verdicts.iter().map(|found| found.verdict).collect();
    assert_eq!(verdicts, [Verdict::Confirmed; 4], "{}", output.stderr);
}

const ROLLING: &str = "harness/cli/tests/with_servers/rolling.yaml";

#[needs(variants)]
#[test]
fn loads_replace_their_objects_and_requests_send_their_fields() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    let output = sandbox.repeat_if_late(|| cluster.run(&sandbox, &[ROLLING], &[]));
    let record = sandbox.completed_record(&output);
    let verdicts: Vec<_> = record.verdicts.iter().map(|found| found.verdict).collect();
    assert_eq!(verdicts, [Verdict::Confirmed; 2], "{}", output.stderr);
}

#[needs(variants)]
#[test]
fn a_field_that_an_item_lacks_stops_the_run() {
    let sandbox = Sandbox::new();
    let set = "steps.old.request.path=/{item:spec.colour}";
    let cluster = SharedCluster::take();
    let output = cluster.run(&sandbox, &[ROLLING], &[set]);
    assert!(
        output.stderr.contains("has no text, number or boolean at spec.colour"),
        "{}",
        output.stderr
    );
}
