//! Uses a cluster with controllers and the chart's defaults: runs an operator and kab, and deletes namespaces by mistake.

use kab_lab::local::ComponentSpec;
use kab_test_needs::needs;
use serde_json::{Value, json};

use super::{ROOT, shell_with_chart};
use crate::common::shell::{Shell, commands_of};
use crate::common::{KabProcess, Sandbox};
use crate::with_servers::design_files::order;
use crate::with_servers::existing::Cluster;

const KAB: &str = env!("CARGO_BIN_EXE_kab");
const API: &str = "/apis/shop.example.com/v1/namespaces";

#[needs(helm, kubectl, jq)]
#[test]
fn an_operator_works_and_a_deleted_namespace_keeps_its_objects() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, Some(ComponentSpec::default()));
    let shell = shell_with_chart(&sandbox, &cluster);
    shell.succeeds(&format!(
        "kubectl apply -f scenarios/design/crd.yaml -f {ROOT}/harness/cli/tests/coupons.crd.yaml
        helm install guards release/chart --set group=shop.example.com
        for name in tenant-1 abandoned empty; do kubectl create namespace $name; done"
    ));
    shell.await_success("kubectl create -f -", &order("probe").to_string());
    shell.await_error(&format!("kubectl delete --raw {API}/default/orders?dryRun=All"), "by name");

    an_operator_creates_adopts_and_deletes(&shell, &cluster);
    let before = ["tenant-1", "abandoned"].map(|namespace| fill(&cluster, namespace));
    shell.succeeds("kubectl delete namespace tenant-1 abandoned empty --wait=false");
    let rejection = await_attempts_to_delete(&shell, "abandoned");
    await_attempts_to_delete(&shell, "tenant-1");
    assert_eq!(["tenant-1", "abandoned"].map(|namespace| orders(&cluster, namespace)), before);

    assert!(rejection.contains("time for an export"), "{rejection}");
    shell.succeeds(
        r#"kubectl patch order held -n abandoned --type merge -p '{"metadata":{"finalizers":null}}'"#,
    );
    shell.follow_advice(&rejection);
    the_manual_rescues_the_orders(&shell, &cluster, &before[0]);
    kab_removes_its_own_namespace(&shell);
    shell.succeeds("kubectl wait --for delete namespace/abandoned namespace/empty --timeout 10m");
}

fn reference(owner: &Value) -> Value {
    let metadata = &owner["metadata"];
    json!({ "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": metadata["name"], "uid": metadata["uid"] })
}

/// kab's operator adds its finalizer and a ConfigMap to each Coupon. Its account also gives the Coupon an order.
fn an_operator_creates_adopts_and_deletes(shell: &Shell, cluster: &Cluster) {
    let rule = json!({ "apiGroups": ["shop.example.com", ""], "resources": ["*"], "verbs": ["*"] });
    cluster.grant("operator", "operator", &[rule]);
    shell.succeeds(r#"jq '.users[0].user.as = "operator"' "$KUBECONFIG" > operator.json"#);
    let _operator = KabProcess::start(shell.command(&format!(
        "FAULT=children exec '{KAB}' app coupon-operator --config operator.json"
    )));
    let kubectl = "kubectl --as operator";
    let coupon = json!({ "apiVersion": "shop.example.com/v1", "kind": "Coupon", "metadata": { "name": "tea" }, "spec": { "text": "free" } });
    shell.await_success(&format!("{kubectl} create -f -"), &coupon.to_string());
    shell.succeeds("kubectl wait --for jsonpath={.status.phase}=Ready coupon/tea --timeout 10m");
    let maps = "kubectl get configmaps --selector shop.example.com/coupon -o name";
    assert_ne!(shell.succeeds(maps), "");

    let owner = reference(&cluster.get(&format!("{API}/default/coupons/tea")));
    let adopt = json!({ "metadata": { "ownerReferences": [owner] } });
    shell.succeeds(&format!(
        "{kubectl} patch order probe --type merge -p '{adopt}'
        {kubectl} delete coupon tea
        kubectl wait --for delete order/probe --timeout 10m"
    ));
    assert_eq!(shell.succeeds(maps), "");
}

/// Creates an order with a finalizer, one that a ConfigMap owns, and one that this order owns.
fn fill(cluster: &Cluster, namespace: &str) -> Value {
    let create = |name: &str, field: &str, value: Value| {
        let mut order = order(name);
        order["metadata"][field] = json!([value]);
        cluster.create(&format!("{API}/{namespace}/orders"), &order)
    };
    let basket = json!({ "metadata": { "name": "basket" } });
    let basket = cluster.create(&format!("/api/v1/namespaces/{namespace}/configmaps"), &basket);
    create("held", "finalizers", "shop.example.com/refund".into());
    let owned = create("owned", "ownerReferences", reference(&basket));
    create("part", "ownerReferences", reference(&owned));
    orders(cluster, namespace)
}

fn orders(cluster: &Cluster, namespace: &str) -> Value {
    cluster.get(&format!("{API}/{namespace}/orders"))["items"].take()
}

/// Returns the rejection that the namespace controller has received.
fn await_attempts_to_delete(shell: &Shell, namespace: &str) -> String {
    let condition = "NamespaceDeletionContentFailure";
    let rejection = shell.succeeds(&format!(
        r#"kubectl wait --for condition={condition} namespace/{namespace} --timeout 10m >&2
        kubectl get namespace {namespace} -o 'jsonpath={{.status.conditions[?(@.type=="{condition}")].message}}'"#
    ));
    shell.fails(&format!("kubectl get configmap basket -n {namespace}"), "NotFound");
    // The garbage collector is the only client that deletes an order by name and gets 403.
    let attempts = r#"kubectl get --raw /metrics | grep '^apiserver_request_total{code="403",.*dry_run="",group="shop.example.com",.*scope="resource".*verb="DELETE"'"#;
    shell.await_success(attempts, "");
    rejection
}

fn the_manual_rescues_the_orders(shell: &Shell, cluster: &Cluster, before: &Value) {
    let [.., rescue] = &commands_of("design.md")[..] else { panic!("the page has changed") };
    // A rescue that could not remove the references must not look finished.
    shell.run(&format!("xargs() {{ false; }}\n{rescue}"), "").unwrap_err();
    for _ in 0..2 {
        shell.succeeds(rescue);
        let namespace = cluster.get("/api/v1/namespaces/tenant-1");
        assert_eq!(namespace["status"]["phase"], "Active");
        assert_eq!(namespace["spec"]["finalizers"], json!(["kubernetes"]));
        shell.await_error("kubectl delete namespace tenant-1 --dry-run=server", "keep-tenants");

        let after = orders(cluster, "tenant-1");
        assert_eq!([&after[0], &after[2]], [&before[0], &before[2]]);
        assert_eq!(after[1]["metadata"]["uid"], before[1]["metadata"]["uid"]);
        assert_eq!(after[1]["metadata"]["ownerReferences"], Value::Null);
    }
}

fn kab_removes_its_own_namespace(shell: &Shell) {
    let errors = shell.succeeds(&format!(
        "'{KAB}' init {ROOT}/harness/cli/tests/coupons.crd.yaml --out coupons.yaml >&2
        KAB_STATE=$PWD/state '{KAB}' run coupons.yaml --provider existing --context kab --out run \
          --use-installed-crd coupons.shop.example.com --set 'steps=[{{ name: write, seed: {{ count: 2 }} }}]' \
          --set 'claims=[{{ id: a, statement: b, confirmed: write.ops.ok == 2, refuted: write.ops.ok < 2 }}]' 2>&1"
    ));
    assert!(errors.contains("deleted from the cluster: "), "{errors}");
}
