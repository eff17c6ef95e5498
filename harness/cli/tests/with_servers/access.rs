//! Tests the `access` step against a real API server. It must find each permission that `access.yaml` grants, by
//! any mechanism, and no others.

use kab_evidence::record::Verdict;

use crate::common::Sandbox;

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/access.yaml");

#[test]
fn every_permission_is_found_and_nothing_else() {
    let sandbox = Sandbox::new();
    let ended = sandbox.run(&[SCENARIO], &[]).wait();
    let record = sandbox.completed_record(&ended);
    let unconfirmed = record.verdicts.iter().filter(|one| one.verdict != Verdict::Confirmed);
    let unconfirmed: Vec<_> =
        unconfirmed.map(|one| (&one.claim, one.verdict, &one.reason)).collect();
    assert!(
        unconfirmed.is_empty() && record.verdicts.len() == 7,
        "{unconfirmed:#?}\n{}",
        ended.stderr
    );
    assert!(ended.stderr.contains("gone.example.com/v1"), "{}", ended.stderr);
}
