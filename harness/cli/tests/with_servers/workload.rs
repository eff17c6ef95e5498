//! Tests bulk seeding and raw subscribers, which the scenario `workload` uses to give all systems the same load.

use kab_evidence::record::Verdict;
use kab_test_needs::needs;

use crate::common::{KabProcess, Sandbox};

/// Each object is patched once, so each must exist. 101 subscribers need two connections.
const SCENARIO: &str = "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: same, summary: Do all systems get the same load? }
spec:
  question: Do all systems get the same load?
  systems: [hardened, conventional]
  steps:
    - { name: fill, seed: { count: 30, bulk: true, payload: { records: 5 } } }
    - { name: listen, subscribe: { count: 101, client: raw } }
    - name: write
      load:
        arrivals: { closed: { clients: 4, until: { operations: 30 } } }
        mix: { patch: 1 }
        payload: { records: 7 }
        keys: { of: fill, pick: sequential }
    - { name: settle, wait: { until: delivered, atMost: 2m } }
    - { name: read, request: { path: '/api/todo?limit=50', select: /items/29/records/6/count } }
  claims:
    - { id: stored, statement: All exist with their records., confirmed: write.ops.ok == 30 && read.number >= 10.0, refuted: write.ops.ok < 30 }
    - id: received
      statement: All arrive.
      confirmed: watch.expected == 3030 && watch.lag.count == 3030 && settle.missing == 0
      refuted: watch.delivered < watch.expected
";

/// Runs the scenario, asserts that all verdicts are confirmed, and returns their claim IDs.
fn confirmed(extra_args: &[&str]) -> Vec<String> {
    let sandbox = Sandbox::new();
    let (file, out) = (sandbox.path().join("same.yaml"), sandbox.out());
    std::fs::write(&file, SCENARIO).unwrap();
    let args =
        [&["run", file.to_str().unwrap(), "--out", out.to_str().unwrap()], extra_args].concat();
    let ended = sandbox.repeat_if_late(|| KabProcess::start(sandbox.kab(&args)).wait());
    let verdicts = sandbox.record().verdicts;
    assert!(verdicts.iter().all(|one| one.verdict == Verdict::Confirmed), "{}", ended.stderr);
    verdicts.into_iter().map(|one| one.claim).collect()
}

#[test]
fn each_system_has_all_objects_and_each_subscriber_receives_every_change() {
    assert_eq!(confirmed(&[]), ["stored", "stored", "received", "received"]);
}

#[needs(variants)]
#[test]
fn nats_accepts_more_subscribers_than_its_default_limit() {
    let (count, all) = ("steps.listen.subscribe.count=1001", "watch.delivered == 30030");
    let claim = format!("claims.received.confirmed={all}");
    let extra_args = ["--system", "conventional", "--set", count, "--set", &claim];
    assert_eq!(confirmed(&extra_args), ["stored", "received"]);
}

#[test]
fn without_subscribers_claims_about_them_are_left_out() {
    let extra_args = ["--system", "conventional", "--set", "steps.listen.subscribe.count=0"];
    assert_eq!(confirmed(&extra_args), ["stored"]);
}
