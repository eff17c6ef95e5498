//! Upgrades releases of the chart 0.2.0, and ends an uninstall of the application that the guard has blocked.

use kab_test_needs::needs;
use serde_json::json;

use super::{ROOT, shell_with_chart};
use crate::common::Sandbox;
use crate::common::shell::Shell;
use crate::with_servers::design_files::order;
use crate::with_servers::existing::Cluster;

const GROUP: &str = "--set group=shop.example.com";
const UPGRADE: &str = "helm upgrade guards release/chart";
const DELETE_ALL: &str =
    "kubectl delete --raw /apis/shop.example.com/v1/namespaces/default/orders?dryRun=All";
const LEVEL: &str = "prioritylevelconfiguration/shop.example.com-lists flowschema/shop.example.com-{lists,controllers}";
/// The runbook of that chart created the level with the chart's names, but not as objects of Helm.
const FIRST_AID: &str =
    "sed 's/shop-/shop.example.com-/' scenarios/design/priority.yaml | kubectl apply --filename -";

#[needs(helm, kubectl)]
#[test]
fn an_earlier_release_gets_the_new_defaults() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let shell = shell_with_chart(&sandbox, &cluster);
    shell.succeeds("kubectl apply -f scenarios/design/crd.yaml");
    shell.await_success("kubectl create -f -", &order("kept").to_string());

    install_earlier(&shell, "");
    let notes = shell.succeeds(&format!("{UPGRADE} --reuse-values"));
    for text in ["`guards.owners` is off", "`priority.enabled` is off", "--reset-then-reuse-values"]
    {
        assert!(notes.contains(text), "{notes}");
    }
    shell.succeeds(DELETE_ALL);
    assert!(!shell.succeeds(&format!("{UPGRADE} --reset-then-reuse-values")).contains("WARNING"));
    assert_defaults_and_uninstall(&shell);

    install_earlier(&shell, "");
    shell.succeeds(FIRST_AID);
    let notes = shell.succeeds(&format!("{UPGRADE} {GROUP}"));
    shell.follow_advice(&notes);
    shell.follow_advice(&notes);
    assert!(!shell.succeeds(&format!("{UPGRADE} {GROUP}")).contains("existed already"));
    assert_defaults_and_uninstall(&shell);

    an_upgrade_empties_the_bindings_of_each_dropped_tenant(&shell);
    a_rollback_ends_a_blocked_uninstall(&shell);
}

/// The copy of that chart has only the templates that these values render.
fn install_earlier(shell: &Shell, values: &str) {
    shell.succeeds(&format!(
        "helm install guards {ROOT}/harness/cli/tests/0d2030e1/chart {GROUP} {values}"
    ));
    shell.await_success(DELETE_ALL, "");
}

fn assert_defaults_and_uninstall(shell: &Shell) {
    shell.await_error(DELETE_ALL, "delete orders by name");
    shell.succeeds(&format!(
        "kubectl get {LEVEL} validatingadmissionpolicy/shop.example.com-owners"
    ));
    shell.succeeds("helm uninstall guards");
    assert_eq!(shell.succeeds(&format!("kubectl get {LEVEL} --ignore-not-found")), "");
}

fn an_upgrade_empties_the_bindings_of_each_dropped_tenant(shell: &Shell) {
    let values = |tenants: &[&str]| {
        let tenant = json!({ "accounts": [{ "name": "app", "role": "full" }] });
        let tenants: serde_json::Value =
            tenants.iter().map(|&name| (name, tenant.clone())).collect();
        format!(
            "--set kinds.orders.scope=Namespaced,guards.namespacesAndCollections=true,priority.enabled=true --set-json 'tenants={tenants}'"
        )
    };
    let list = |tenant: &str| {
        format!("kubectl get orders -n {tenant} --as system:serviceaccount:{tenant}:app")
    };
    shell.succeeds(
        "for name in a b c other; do kubectl create namespace $name; done
        kubectl create rolebinding shop.example.com-full -n other --clusterrole shop.example.com-full --serviceaccount other:app",
    );
    install_earlier(shell, &values(&["a", "b", "c"]));
    // The earlier chart leaves the binding of `c` in place.
    shell.succeeds(&format!(
        "helm upgrade guards {ROOT}/harness/cli/tests/0d2030e1/chart {GROUP} {}",
        values(&["a", "b"])
    ));
    shell.await_success(&list("c"), "");

    let upgrade =
        |tenants: &[&str]| shell.succeeds(&format!("{UPGRADE} {GROUP} {}", values(tenants)));
    assert!(upgrade(&["a", "b"]).contains("c is no tenant any more"));
    shell.await_error(DELETE_ALL, "delete orders by name");
    shell.await_error(&list("c"), "cannot list");
    for _ in 0..2 {
        upgrade(&["a"]);
        shell.await_error(&list("b"), "cannot list");
    }
    upgrade(&["a", "b"]);
    shell.await_success(&[list("a"), list("b"), list("other")].join("\n"), "");
    // The revision before does not mention `b`, and the second rollback returns to this one.
    shell.succeeds("helm rollback guards");
    shell.await_error(&list("b"), "cannot list");
    shell.succeeds(&[list("a"), list("other")].join("\n"));
    shell.succeeds("helm rollback guards");
    shell.await_success(&list("b"), "");
    shell.succeeds(&format!("{UPGRADE} {GROUP}"));
    for tenant in ["a", "b"] {
        shell.await_error(&list(tenant), "cannot list");
    }
    shell.succeeds(&list("other"));
}

fn a_rollback_ends_a_blocked_uninstall(shell: &Shell) {
    let with_annotation = "sed 's/order/cart/g; s/Order/Cart/' scenarios/design/crd.yaml";
    shell.succeeds(&format!(
        "mkdir -p app/templates
        echo '{{ apiVersion: v2, name: app, version: 1.0.0 }}' > app/Chart.yaml
        {with_annotation} | grep -v resource-policy > app/templates/crd.yaml
        helm install app ./app"
    ));
    shell.fails("helm uninstall app", "app");
    shell.succeeds("helm status app | grep 'STATUS: uninstalling'");
    shell.succeeds(&format!(
        "helm rollback app 1
        {with_annotation} > app/templates/crd.yaml
        helm upgrade app ./app
        helm uninstall app
        kubectl get crd carts.shop.example.com"
    ));
}
