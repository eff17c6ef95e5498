//! Records histories on real servers: faults must take effect, and correct databases must pass.

use std::collections::HashSet;
use std::mem::discriminant;

use kab_evidence::jsonl;
use kab_evidence::record::Verdict;
use kab_history::{Operation, Response};
use kab_test_needs::needs;

use crate::common::{KabProcess, Sandbox};

/// Runs the step `h`, asserts that `condition` holds, and returns the operations.
fn record(setup: &str, faults: &str, condition: &str) -> Vec<Operation> {
    let sandbox = Sandbox::new();
    let path = sandbox.path().join("history.yaml");
    let scenario = format!(
        "{{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: {{ name: a, summary: b }}, \
         spec: {{ question: c, {setup}, steps: [{{ name: h, history: {{ operations: 500, \
         clients: 4, faults: [{faults}], faultDuration: 100ms, deadline: 5s }} }}], \
         claims: [{{ id: d, statement: e, confirmed: '{condition}', refuted: h.violated }}] }} }}"
    );
    std::fs::write(&path, scenario).unwrap();
    let mut kab = sandbox.kab(&["run", path.to_str().unwrap(), "--seed", "1", "--out"]);
    kab.arg(sandbox.out()).env_remove("KAB_POSTGRES_URL");
    let ended = KabProcess::start(kab).wait();
    let record = sandbox.completed_record(&ended);
    let verdict = &record.verdicts[0];
    assert_eq!(verdict.verdict, Verdict::Confirmed, "{}\n{}", verdict.reason, ended.stderr);
    assert_eq!(sandbox.processes(), Vec::<String>::new());
    jsonl::read(&sandbox.out().join("cells").join(&verdict.cell).join("history-h.jsonl"))
        .unwrap()
        .values
}

#[needs(variants)]
#[test]
fn etcd_is_valid_under_faults_and_each_api_server_gets_each_kind_of_request() {
    let history = record(
        "systems: [bare], cluster: { etcd: { members: 3 }, apiserver: { replicas: 2 } }",
        "blockFromLeader, pauseFollower, compact",
        "h.valid && h.faults.effective == 3",
    );
    let answered = history
        .iter()
        .filter(|one| !matches!(one.response, Response::Rejected | Response::Unknown));
    let kinds: HashSet<_> = answered.map(|one| (one.server, discriminant(&one.request))).collect();
    assert_eq!(kinds.len(), 2 * 7);
}

#[test]
fn postgresql_is_valid_after_a_crash() {
    record("systems: [conventional]", "killDatabase", "h.valid && h.faults.effective == 1");
}
