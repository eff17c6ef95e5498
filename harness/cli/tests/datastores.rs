//! Runs the quickstart with each database that can replace etcd. kine takes minutes to build, so the test is skipped
//! unless `KAB_REQUIRE_KINE` is set, as in the nightly workflow.

use kab_evidence::record::Verdict;

use crate::common::Sandbox;

#[test]
fn the_quickstart_runs_on_every_database() {
    if std::env::var_os("KAB_REQUIRE_KINE").is_none() {
        eprintln!("not tested: other databases than etcd; set KAB_REQUIRE_KINE to test them");
        return;
    }
    let sandbox = Sandbox::new();
    let ended = sandbox.retry_if_late(|| {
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
