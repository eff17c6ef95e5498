//! Tests the two ways to a second API server: a replica behind a load balancer, and an aggregated one for the CRD.

use std::path::PathBuf;

use kab_evidence::record::Verdict::{self, Confirmed, Refuted};
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::{KabProcess, Sandbox, assert_exit};

const CRD: &str = include_str!("../../../../scenarios/crds/shipments.yaml");

const SCENARIO: &str = "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: second, summary: Which server has the watchers and the objects? }
spec:
  question: Which server has the watchers and the objects?
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  entity: { manifest: crd.yaml, template: { spec: { note: '{text}' } } }
  steps:
    - { name: fill, seed: { count: 3 } }
    - { name: listen, subscribe: { count: 6, client: raw } }
    - { name: watches, request: { via: apiserver, as: admin, server: 0, path: /metrics, select: /apiserver_longrunning_requests/resource=shipments } }
    - { name: crd, request: { via: apiserver, as: admin, path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/shipments.shop.example.com } }
    - { name: crash, fault: { kill: kube-apiserver } }
    - { name: objects, request: { via: apiserver, as: admin, path: '/apis/shop.example.com/v1/namespaces/{namespace}/shipments' } }
    - { name: cluster, request: { via: apiserver, as: admin, path: /api/v1/namespaces } }
  claims:
    - { id: first-has-all, statement: It has., confirmed: watches.number == 6, refuted: watches.number < 6 }
    - { id: cluster-has-crd, statement: It has., confirmed: crd.status == 200, refuted: crd.status == 404 }
    - { id: objects-survive, statement: They do., confirmed: objects.outcomes.applied == 1, refuted: objects.outcomes.applied == 0 }
    - { id: cluster-survives, statement: It does., confirmed: cluster.outcomes.applied == 1, refuted: cluster.outcomes.applied == 0 }
";

const AGGREGATED: &str = "cluster.aggregated=true";

fn start(sandbox: &Sandbox, sets: &[&str]) -> KabProcess {
    let file = sandbox.path().join("second.yaml");
    std::fs::write(&file, SCENARIO).unwrap();
    std::fs::write(sandbox.path().join("crd.yaml"), CRD).unwrap();
    sandbox.run(&[file.to_str().unwrap()], sets)
}

fn verdicts(sets: &[&str]) -> Vec<Verdict> {
    let sandbox = Sandbox::new();
    let ended = start(&sandbox, sets).wait();
    let record = sandbox.completed_record(&ended);
    record.verdicts.iter().map(|found| found.verdict).collect()
}

#[needs(variants)]
#[test]
fn only_a_load_balancer_spreads_the_watchers_and_hides_a_crash() {
    let replicas = "cluster.apiserver.replicas=2";
    assert_eq!(verdicts(&[replicas]), [Confirmed, Confirmed, Refuted, Refuted]);
    assert_eq!(
        verdicts(&[replicas, "cluster.apiserver.loadBalancer=true"]),
        [Refuted, Confirmed, Confirmed, Confirmed]
    );
}

#[needs(go, nightly)]
#[test]
fn an_aggregated_server_takes_only_its_kind_down() {
    let crash = "steps.crash.fault.kill=apiextensions-apiserver";
    assert_eq!(verdicts(&[AGGREGATED, crash])[1..], [Refuted, Refuted, Confirmed]);
}

#[needs(go, nightly)]
#[test]
fn no_aggregated_server_outlives_kab() {
    for signal in [Signal::INT, Signal::KILL] {
        let sandbox = Sandbox::new();
        let wait = "steps.crash={name: crash, wait: {until: elapsed, atMost: 5m}}";
        let mut kab = start(&sandbox, &[AGGREGATED, wait]);
        kab.await_line(r#"step "crash""#);
        assert!(sandbox.processes().iter().any(|line| line.contains("apiextensions-apiserver")));
        let ports = sandbox.ports();
        kab.signal(signal);
        kab.wait();
        sandbox.assert_nothing_left(&ports);
        assert_exit(&sandbox.output(&["clean"]), 0);
        assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
    }
}
