//! Tests that planning rejects faults and requests whose target does not exist in a cell.

use crate::testing::scenario;
use crate::{Plan, load_text};

/// Returns the planning error for a fault, or an empty string.
fn plan_error(setting: &str, fault: &str) -> String {
    let text = scenario(&format!("{setting}, steps: [{{ name: hit, fault: {fault} }}]"));
    let loaded = load_text("a.yaml", text, None, &[]);
    let loaded = loaded.unwrap_or_else(|e| panic!("{}", e.render(crate::Style::Plain)));
    Plan::new(&loaded, 1).err().map_or_else(String::new, |error| error.to_string())
}

fn assert_accepted(setting: &str, faults: &[&str]) {
    for fault in faults {
        assert_eq!(plan_error(setting, fault), "", "{setting}: {fault}");
    }
}

fn assert_rejected(setting: &str, faults: &[(&str, &str)]) {
    for (fault, why) in faults {
        let plan_error = plan_error(setting, fault);
        assert!(
            plan_error.contains(why) && plan_error.contains("hit"),
            "{setting}: {fault}: {plan_error:?}"
        );
    }
}

#[test]
fn processes_are_those_of_the_system_and_its_control_plane() {
    let naive = "systems: [naive]";
    assert_accepted(naive, &["{ kill: webhook }", "{ restart: kube-apiserver }", "{ stop: etcd }"]);
    assert_rejected(
        naive,
        &[
            (
                "{ kill: etcd-1 }",
                "`etcd-1`; there are gateway, webhook, etcd, kube-apiserver; `cluster: { etcd",
            ),
            ("{ kill: kube-controller-manager }", "`cluster: { controllerManager: {} }`"),
            ("{ stop: postgres }", "no process is named `postgres`"),
            ("{ kill: relay }", "select other systems for the step with `systems`"),
        ],
    );
    let larger =
        "systems: [naive], cluster: { controllerManager: {}, etcd: { members: 3 } }, instances: 2";
    assert_accepted(larger, &["{ kill: etcd-2 }", "{ kill: kab02-webhook }"]);
    assert_accepted(larger, &["{ kill: kube-controller-manager }"]);
    let conventional = "systems: [conventional]";
    assert_accepted(
        conventional,
        &["{ stop: postgres }", "{ kill: nats-server }", "{ kill: relay }"],
    );
    assert_rejected(conventional, &[("{ kill: etcd }", "no process is named `etcd`")]);
    assert_rejected(conventional, &[("{ kill: webhook }", "no process is named `webhook`")]);
    assert_rejected(
        "systems: [hardenedPolicy]",
        &[("{ kill: webhook }", "no process is named `webhook`")],
    );
    assert_rejected(
        "systems: [naive], deployedBy: operator",
        &[("{ kill: webhook }", "no process is named `webhook`")],
    );
}

#[test]
fn the_api_server_index_must_exist() {
    let attempt = |cluster: &str, server: u32| {
        let text = scenario(&format!(
            "systems: [naive], cluster: {cluster}, steps: [{{ name: ask, attempt: \
             {{ via: apiserver, server: {server}, path: /version }} }}]"
        ));
        Plan::new(&load_text("a.yaml", text, None, &[]).unwrap(), 1).is_ok()
    };
    assert!(attempt("{}", 0) && attempt("{ apiserver: { replicas: 2 } }", 1));
    assert!(!attempt("{}", 1) && !attempt("{ apiserver: { replicas: 2 } }", 2));
}

#[test]
fn the_target_must_exist_in_every_system() {
    assert_rejected(
        "systems: [naive, conventional]",
        &[("{ kill: webhook }", "in cell conventional")],
    );
    assert_accepted("systems: [naive, hardened]", &["{ kill: webhook }"]);
}

#[test]
fn nodes_are_those_of_the_cluster() {
    let node =
        |name: &str, becomes: &str| format!("{{ node: {{ name: {name}, becomes: {becomes} }} }}");
    let kind = "systems: [naive], cluster: { provider: kind, workers: 2 }";
    for name in ["control-plane", "worker", "worker2", "lab-worker2", "webhook", "kubelet", "store"]
    {
        assert_accepted(kind, &[&node(name, "frozen")]);
    }
    assert_rejected(
        kind,
        &[
            (
                &node("worker3", "frozen"),
                "no node is named `worker3`; there are control-plane, worker, worker2",
            ),
            (&node("worker1", "drained"), "no node is named `worker1`"),
            (&node("informer-0", "frozen"), "no node is named `informer-0`"),
        ],
    );
    let own = "systems: [naive], cluster: { provider: kind, kind: { nodes: \
               [{ role: control-plane }, { role: worker }] } }";
    assert_accepted(own, &[&node("worker", "cut")]);
    assert_rejected(own, &[(&node("worker2", "cut"), "no node is named `worker2`")]);
}

#[test]
fn members_of_a_local_control_plane_stand_for_nodes() {
    let node =
        |name: &str, becomes: &str| format!("{{ node: {{ name: {name}, becomes: {becomes} }} }}");
    let alone = "systems: [naive], cluster: { disk: 256MiB }";
    assert_accepted(alone, &[&node("store", "full"), &node("etcd", "frozen")]);
    assert_rejected(
        alone,
        &[
            (&node("etcd-1", "frozen"), "no `etcd-1`, but etcd, kube-apiserver"),
            (&node("etcd", "cut"), "members: 3"),
            (&node("kube-apiserver", "full"), "no disk"),
        ],
    );
    assert_accepted(
        "systems: [naive], cluster: { etcd: { members: 3 } }",
        &[&node("etcd-1", "cut")],
    );
    let conventional = "systems: [conventional], cluster: { disk: 256MiB }";
    assert_accepted(conventional, &[&node("store", "full"), &node("store", "well")]);
    assert_rejected(conventional, &[(&node("store", "frozen"), "PostgreSQL")]);
}

#[test]
fn the_target_must_exist_for_every_axis_value() {
    let axis = |values: &str| {
        format!(
            "systems: [naive], matrix: {{ members: {{ path: cluster.etcd.members, values: {values} }} }}"
        )
    };
    assert_accepted(&axis("[3]"), &["{ kill: etcd-1 }"]);
    assert_rejected(&axis("[3, 1]"), &[("{ kill: etcd-1 }", "naive-members=1")]);
}

#[test]
fn bare_has_a_webhook_only_for_a_write_budget() {
    let bare = crate::testing::entity("", "").replace("names:", "scope: Namespaced, names:");
    let budget = format!("{bare}, writeBudget: {{ perSecond: 1kB, burst: 5kB }}");
    assert_accepted(&budget, &["{ kill: webhook }", "{ pause: webhook }"]);
    assert_rejected(&budget, &[("{ kill: gateway }", "no process is named `gateway`")]);
    assert_rejected(&bare, &[("{ kill: webhook }", "no process is named `webhook`")]);
}
