//! Tests that a run neither counts what did not happen, nor reports problems that kab itself caused.

use kab_evidence::record::Verdict;
use kab_test_needs::needs;

use super::shared_cluster::SharedCluster;
use crate::common::{Sandbox, validity_problems};

const SCENARIO: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/with_servers/what-happened.yaml");

#[needs(variants)]
#[test]
fn idle_writes_are_counted_deletes_continue_and_a_frozen_server_has_no_current_watchers() {
    let sandbox = Sandbox::new();
    let output = sandbox.run(&[SCENARIO], &[]).wait();
    let verdicts = sandbox.completed_record(&output).verdicts;
    assert!(
        verdicts.len() == 5 && verdicts.iter().all(|one| one.verdict == Verdict::Confirmed),
        "{verdicts:#?}"
    );
    assert!(output.stderr.contains("this status is always the same"), "{}", output.stderr);
    assert!(sandbox.read("report.md").contains("8 of the acknowledged writes changed nothing"));
}

#[test]
fn a_load_that_mostly_changes_nothing_is_invalid_unless_a_claim_reads_that() {
    let sandbox = Sandbox::new();
    let claims = "claims=[{ id: a, statement: b, confirmed: 'whole.ops.unchanged == 0', refuted: 'same.ops.ok == 0' }]";
    // The later steps restore etcd, which takes long and matters only to the other test.
    let text = std::fs::read_to_string(SCENARIO).unwrap();
    let file = sandbox.path().join("writes.yaml");
    std::fs::write(&file, text.split_once("    - { name: many,").unwrap().0).unwrap();
    let cluster = SharedCluster::take();
    let output = cluster.run(&sandbox, &[file.to_str().unwrap()], &[claims]);
    let record = sandbox.completed_record(&output);
    let problems: Vec<_> = validity_problems(&record.cells[0]).collect();
    assert!(
        matches!(problems[..], [only] if only.contains("8 of 10 acknowledged writes changed nothing")),
        "{problems:?}"
    );
    assert_eq!(output.code, Some(3));
}

#[needs(variants)]
#[test]
fn deletes_that_no_watcher_receives_are_expected_and_an_empty_list_has_no_attempts() {
    let sandbox = Sandbox::new();
    let output = sandbox.run(&["harness/cli/tests/with_servers/lost-events.yaml"], &[]).wait();
    let verdicts = sandbox.completed_record(&output).verdicts;
    assert_eq!(
        Vec::from_iter(verdicts.iter().map(|one| one.verdict)),
        [Verdict::Confirmed; 2],
        "{verdicts:#?}"
    );
}
