//! Tests the step `disturb` against correct and faulty variants of kab's small operator.

use kab_evidence::record::Verdict;
use kab_evidence::results::DisturbResults;

use crate::common::Sandbox;

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/operator-bugs.yaml");

#[test]
fn planted_bugs_are_named_and_correct_operators_pass() {
    let sandbox = Sandbox::new();
    let ended = sandbox.run(&[SCENARIO], &[]).wait();
    let record = sandbox.completed_record(&ended);
    let found = record.cells[0].steps.iter().flat_map(|step| {
        let bugs = step.results_of::<DisturbResults>().unwrap().bugs;
        bugs.into_iter().map(|bug| format!("{}: {}", step.name, bug.title))
    });
    let expected = [
        "dup: Killed after write 2 (create ConfigMap): 2 ConfigMaps instead of 1",
        "dup: Lost the response to write 2 (create ConfigMap): 2 ConfigMaps instead of 1",
        "leak: Without a fault: the delete leaves 1 ConfigMap behind",
        "stuck: Without a fault: the delete is stuck: the finalizer \"shop.example.com/config-map\" is not removed",
        "noupdate: Without a fault: the update is ignored: it does not change ConfigMap.data.text",
        "crash: Killed after write 1 (patch Coupon): 0 ConfigMaps instead of 1",
        "stale: Stale cache after write 2 (create ConfigMap): 2 ConfigMaps instead of 1",
    ];
    assert_eq!(found.collect::<Vec<_>>(), expected, "{}", ended.stderr);
    assert_eq!(record.verdicts[0].verdict, Verdict::Confirmed, "{}", ended.stderr);
    assert!(ended.stderr.contains("the limit `maxCases`: kill-3."), "{}", ended.stderr);
    for output in [ended.stderr, sandbox.read("report.md"), sandbox.read("report.html")] {
        for text in ["0 ConfigMaps instead of 1", "steps.crash.disturb.only=[kill-1]"] {
            assert!(output.contains(text), "{text} is not in {output}");
        }
    }
}
