//! Tests a threshold search end to end, with a scenario whose limit is known to be 40.

use serde_json::Value;

use super::shared_cluster::SharedCluster;
use crate::common::Sandbox;

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/threshold.yaml");

#[test]
fn the_highest_number_that_works_is_found() {
    let sandbox = Sandbox::new();
    let out = sandbox.out();
    let cluster = SharedCluster::take();
    let ended = cluster.run(&sandbox, &[SCENARIO], &[]);
    sandbox.completed_record(&ended);
    let report = std::fs::read_to_string(out.join("report.json")).unwrap();
    let report: Value = serde_json::from_str(&report).unwrap();
    let found = &report["thresholds"][0];
    let at = |end: &str| found[end]["value"].as_u64().unwrap();
    let (passed, failed) = (at("passed"), at("failed"));
    assert!(passed <= 40 && 40 < failed && failed * 4 <= passed * 5, "{found:#}");
    let page = std::fs::read_to_string(out.join("report.html")).unwrap();
    assert!(page.contains("How far it scales: notes"));
}
