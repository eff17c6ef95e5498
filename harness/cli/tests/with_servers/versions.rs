//! Runs scenarios on the oldest and on the newest supported Kubernetes.

use kab_evidence::record::Verdict;
use kab_lab::assets::RELEASES;
use kab_test_needs::needs;

use crate::common::Sandbox;

#[needs(versions)]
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

#[needs(versions)]
#[test]
fn the_newest_version_pauses_the_slow_watchers_that_the_default_disconnects() {
    for (minor, disconnects) in [("1.37", Verdict::Confirmed), ("1.38", Verdict::Refuted)] {
        let sandbox = Sandbox::new();
        let args = ["slow-consumer-eviction", "--kubernetes", minor];
        let one_cell = ["matrix.stopsReadingAfter.values=[0s]"];
        let ended = sandbox.repeat_if_late(|| sandbox.run(&args, &one_cell).wait());
        let record = sandbox.completed_record(&ended);
        // The second claim is decided only if the API server has closed or paused a watch.
        for (claim, expected) in
            [("cut-off", disconnects), ("healthy-ones-miss-events", Verdict::Refuted)]
        {
            let result = record.verdicts.iter().find(|result| result.claim == claim).unwrap();
            assert_eq!(result.verdict, expected, "{claim} on {minor}: {}", result.reason);
        }
    }
}
