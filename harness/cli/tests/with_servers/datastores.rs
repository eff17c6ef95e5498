//! Runs the quickstart with each database that can replace etcd.

use kab_evidence::record::Verdict;
use kab_test_needs::needs;

use crate::common::Sandbox;

#[needs(kine)]
#[test]
fn the_quickstart_runs_on_every_database() {
    let sandbox = Sandbox::new();
    let ended = sandbox.repeat_if_late(|| {
        let kab = sandbox.quickstart(&[
            "steps.write.load={arrivals: {closed: {clients: 4, until: {operations: 400}}}}",
            "steps.settle.wait.atMost=5m",
            "matrix.datastore={path: cluster.datastore, values: [sqlite, postgres, nats]}",
        ]);
        kab.wait()
    });
    let record = sandbox.completed_record(&ended);
    let lossless: Vec<_> =
        record.verdicts.iter().filter(|one| one.claim.contains("exactly-once")).collect();
    assert_eq!(lossless.len(), 3);
    for verdict in lossless {
        assert_eq!(verdict.verdict, Verdict::Confirmed, "{}: {}", verdict.cell, verdict.reason);
    }
    assert!(record.conditions.versions["kine"].starts_with("v0."));
}
