//! Tests steps that spread over namespaces, on a cluster that outlives the run.

use kab_evidence::record::Verdict;
use kab_test_needs::needs;
use serde_json::json;

use super::shared_cluster::SharedCluster;
use crate::common::Sandbox;

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/with_servers/tenants.yaml");

#[needs(variants)]
#[test]
fn counts_checks_and_the_cleanup_cover_all_namespaces_and_spare_those_of_the_user() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    let namespaces = || -> Vec<String> {
        let all = cluster.get("/api/v1/namespaces");
        let names = all["items"].as_array().unwrap().iter();
        let names =
            names.map(|namespace| namespace["metadata"]["name"].as_str().unwrap().to_owned());
        names.filter(|name| name.starts_with("kab")).collect()
    };

    let output = cluster.run(&sandbox, &[SCENARIO], &[]);
    let verdicts = sandbox.completed_record(&output).verdicts;
    let verdicts: Vec<_> = verdicts.iter().map(|claim| claim.verdict).collect();
    assert_eq!(verdicts, [Verdict::Confirmed; 2], "{}", output.stderr);
    assert_eq!(namespaces(), [""; 0]);

    cluster.create("/api/v1/namespaces", &json!({ "metadata": { "name": "kab01-1" } }));
    let output = cluster.run(&Sandbox::new(), &[SCENARIO], &[]);
    assert!(output.stderr.contains("namespace kab01-1 already exists"), "{}", output.stderr);
    assert_eq!(namespaces(), ["kab01-1"]);
}

#[needs(variants)]
#[test]
fn each_watcher_of_a_share_gets_only_its_objects() {
    let sandbox = Sandbox::new();
    let file = sandbox.path().join("shares.yaml");
    let scenario = "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: shares, summary: Do watchers get their share? }
spec:
  question: Six watchers select one of four shares each, and every object changes once.
  systems: [naive]
  steps:
    - { name: fill, seed: { count: 12, bulk: true, shares: 4 } }
    - { name: listen, subscribe: { count: 6, client: raw, shares: 4 } }
    - name: write
      load: { via: apiserver, arrivals: { closed: { clients: 1, until: { operations: 12 } } }, mix: { patch: 1 }, keys: { of: fill, pick: sequential } }
    - { name: first, request: { via: apiserver, path: '/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?labelSelector=kab.dev/share=0', select: /items } }
    - { name: current, wait: { until: current, atMost: 1m } }
  claims:
    - { id: a, statement: b, confirmed: first.count == 3, refuted: first.count != 3 }
";
    std::fs::write(&file, scenario).unwrap();
    let output = sandbox.run(&[file.to_str().unwrap()], &[]).wait();
    let verdict = sandbox.completed_record(&output).verdicts.remove(0);
    assert_eq!(verdict.verdict, Verdict::Confirmed, "{}", verdict.reason);
    let log = sandbox.read("cells/naive/watch/listen.jsonl");
    let mut events = [0; 6];
    for line in log.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap()) {
        for watcher in line["got"]["w"].as_array().into_iter().flatten() {
            events[usize::try_from(watcher.as_u64().unwrap()).unwrap()] += 1;
        }
    }
    assert_eq!(events, [3; 6]);
}
