//! Runs the quickstart on the oldest supported Kubernetes.

use kab_evidence::record::Verdict;
use kab_lab::assets::RELEASES;
use kab_test_needs::needs;

use crate::common::Sandbox;

#[needs(oldest)]
#[test]
fn the_quickstart_runs_on_the_oldest_version() {
    let sandbox = Sandbox::new();
    let oldest = RELEASES[0].kubernetes;
    let (minor, _) = oldest.trim_start_matches('v').rsplit_once('.').unwrap();
    let version = format!("cluster.kubernetes={minor}");
    let few = "steps.write.load={arrivals: {closed: {clients: 4, until: {operations: 400}}}}";
    let ended = sandbox.repeat_if_late(|| {
        sandbox.quickstart(&[few, "steps.settle.wait.atMost=5m", &version]).wait()
    });
    let record = sandbox.completed_record(&ended);
    assert_eq!(record.conditions.versions["kubernetes"], oldest);
    let lossless = record.verdicts.iter().find(|v| v.claim.contains("exactly-once")).unwrap();
    assert_eq!(lossless.verdict, Verdict::Confirmed, "{}", lossless.reason);
}
