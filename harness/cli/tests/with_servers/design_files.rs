//! Installs the files of the recommended design with kubectl and the commands of its manual, and uses them as a tenant.

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::existing::Cluster;
use crate::common::Sandbox;
use crate::common::shell::{Shell, commands_of};

pub(super) const TENANT: &str =
    "kubectl --namespace tenant-1 --as system:serviceaccount:tenant-1:app";
pub(super) const PAY: &str =
    r#"patch order daily --subresource status --type merge -p '{"status":{"phase":"Paid"}}'"#;

/// The largest order, as docs/costs.md states it.
const MAX_ORDER_BYTES: usize = 24_000;

/// Installs the design and the tenant `tenant-1`, but not the quota, which needs a controller manager.
pub(super) fn install(shop: &Shell) {
    shop.succeeds(&commands_of("design-files.md")[..2].concat());
    shop.succeeds("kubectl delete resourcequota orders --namespace tenant-1");
    // The API server loads policies, roles and the end of the quota in the background.
    shop.await_error(
        "kubectl delete --dry-run=server -f scenarios/design/crd.yaml",
        "would delete all its objects",
    );
    shop.await_success(
        &format!("{TENANT} create --dry-run=server -f -"),
        &order("first").to_string(),
    );
}

pub(super) fn order(name: &str) -> Value {
    json!({
        "apiVersion": "shop.example.com/v1", "kind": "Order", "metadata": { "name": name },
        "spec": { "number": name, "customer": "ann", "quantity": 1, "note": "n".repeat(1000) },
    })
}

#[needs(kubectl, variants)]
#[test]
fn kubectl_works_with_the_files_of_the_manual() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let shop = Shell::new(&sandbox, cluster.local.kubeconfig());
    install(&shop);
    shop.succeeds("kubectl apply --server-side --field-manager gitops -f scenarios/design-guards/");
    a_tenant_applies_edits_labels_restores_and_deletes(&shop);
    no_order_exceeds_the_stated_size(&shop, &cluster);
    the_role_without_patch_allows_replace(&shop);
    the_split_accounts_replace_the_default_one(&shop);
    an_upgrade_undoes_a_choice_only_on_request(&shop);
    a_crd_that_is_not_served_can_be_changed(&shop);
    the_folder_of_the_application_contains_no_guard(&shop, &cluster);
}

fn a_tenant_applies_edits_labels_restores_and_deletes(shop: &Shell) {
    let mut daily = order("daily");
    shop.run(&format!("{TENANT} apply -f -"), &daily.to_string()).unwrap();
    daily["spec"]["note"] = Value::Null;
    shop.run(&format!("{TENANT} apply -f -"), &daily.to_string()).unwrap();
    let restored = shop.succeeds(&format!(
        "KUBE_EDITOR='sed -i s/customer:.ann/customer:\\ bob/' {TENANT} edit order daily >&2
        {TENANT} label order daily paid=no >&2
        {TENANT} label order daily paid- >&2
        {TENANT} {PAY} >&2
        exported=$({TENANT} get order daily -o yaml --show-managed-fields)
        {TENANT} delete order daily >&2
        {TENANT} create -f - -o jsonpath={{.spec}} <<< \"$exported\""
    ));
    assert_eq!(restored, r#"{"customer":"bob","number":"daily","quantity":1}"#);
}

/// Enlarges each field as far as the API server accepts.
fn no_order_exceeds_the_stated_size(shop: &Shell, cluster: &Cluster) {
    let name = "n".repeat(63);
    let escaped = |length| "<".repeat(length);
    let mut largest = order(&name);
    largest["spec"] = json!({
        "number": name, "customer": escaped(63), "quantity": i64::MAX, "express": false, "note": escaped(1000),
        "address": { "street": escaped(100), "city": escaped(100) },
    });
    let created = shop.run(&format!("{TENANT} create -f - -o json"), &largest.to_string()).unwrap();
    let mut largest: Value = serde_json::from_str(&created).unwrap();
    let managed = |length: usize| {
        json!([{
            "manager": "a", "operation": "Apply", "apiVersion": "shop.example.com/v1", "fieldsType": "FieldsV1",
            "fieldsV1": { format!("f:{}", "x".repeat(length)): {} },
        }])
    };
    let label = |(index, length): (usize, usize)| {
        (format!("{}{index}/a", "x".repeat(length / 8)), json!("x".repeat(63)))
    };
    let fields: [(&str, &dyn Fn(usize) -> Value); 6] = [
        ("generateName", &|length| "x".repeat(length).into()),
        ("finalizers", &|length| vec!["a.b/c"; length / 8].into()),
        ("labels", &|length| Value::Object((0..8).map(|index| label((index, length))).collect())),
        (
            "annotations",
            &|length| json!({ "a-configuration": escaped(length / 12), "b-configuration": escaped(length / 12) }),
        ),
        (
            "ownerReferences",
            &|length| json!([{ "apiVersion": "v1", "kind": "A", "uid": "a", "name": "x".repeat(length) }]),
        ),
        ("managedFields", &managed),
    ];
    // A kubectl for each of these requests would need more CPU time than the API server.
    let client =
        cluster.runtime.block_on(kab_cluster::client::connect(cluster.local.kubeconfig())).unwrap();
    let path = format!(
        "/apis/shop.example.com/v1/namespaces/tenant-1/orders/{name}?dryRun=All&fieldManager=kubectl"
    );
    let replace = |order: &Value| {
        let request = hyper::Request::put(&path)
            .header("content-type", "application/json")
            .header("impersonate-user", "system:serviceaccount:tenant-1:app")
            .body(order.to_string().into_bytes());
        cluster.runtime.block_on(client.request_text(request.unwrap()))
    };
    let mut size = 0;
    for (field, value) in fields {
        let mut accepted = 0;
        for step in [1 << 16, 8192, 4096, 2048, 1024, 512, 256, 128, 64] {
            let mut larger = largest.clone();
            larger["metadata"][field] = value(accepted + step);
            if let Ok(stored) = replace(&larger) {
                accepted += step;
                size = size.max(stored.len());
                largest = larger;
            }
        }
        assert!(accepted > 0, "{field}");
    }
    eprintln!("the largest order has {size} bytes");
    assert!((MAX_ORDER_BYTES * 9 / 10..=MAX_ORDER_BYTES).contains(&size), "{size}");
}

fn the_role_without_patch_allows_replace(shop: &Shell) {
    shop.succeeds("kubectl apply -f scenarios/design-optional/role-without-patch.yaml");
    shop.await_error(&format!("{TENANT} label order daily a=b --dry-run=server"), "cannot patch");
    shop.succeeds(&format!(
        "{TENANT} get order daily -o yaml | sed s/bob/eve/ | {TENANT} replace -f -"
    ));
}

fn the_split_accounts_replace_the_default_one(shop: &Shell) {
    shop.succeeds("kubectl apply -n tenant-1 -f scenarios/design-templates/split-accounts.yaml");
    shop.await_error(&format!("{TENANT} get orders"), "cannot list");
    let [checkout, payments] = [":checkout", ":payments"].map(|name| TENANT.replace(":app", name));
    shop.succeeds(&format!("{checkout} label order daily a=b; {payments} {PAY}"));
    shop.fails(&format!("{checkout} {PAY}"), "Forbidden");
}

fn an_upgrade_undoes_a_choice_only_on_request(shop: &Shell) {
    let account = "kubectl apply -n tenant-1 -f scenarios/design/tenant/account.yaml";
    let separate = "sed 's/{namespace}/tenant-1/' scenarios/design-templates/separate-account.yaml | kubectl apply -f -";
    for options in ["", "--server-side --force-conflicts"] {
        shop.fails(
            &format!("kubectl apply -f scenarios/design/role.yaml {options}"),
            "undo role-without-patch.yaml",
        );
        shop.fails(&format!("{account} {options}"), "undo split-accounts.yaml");
    }
    shop.follow_advice(&shop.fails(account, "undo split-accounts.yaml"));
    shop.succeeds(&[account, separate, separate].join("\n"));
    shop.fails(account, "undo separate-account.yaml");
}

fn a_crd_that_is_not_served_can_be_changed(shop: &Shell) {
    let served = |served| {
        format!(
            r#"kubectl patch crd orders.shop.example.com --type json -p '[{{"op":"replace","path":"/spec/versions/0/served","value":{served}}}]'"#
        )
    };
    let rejection = shop.fails(&served(false), "deploy the older application with the current CRD");
    shop.follow_advice(&rejection);
    shop.succeeds(&served(false));
    shop.succeeds("kubectl annotate crd orders.shop.example.com shop.example.com/may-lose-data-");
    shop.succeeds(&served(true));
}

/// `design-operations` names each file, so it would not notice a guard in the application's folder.
fn the_folder_of_the_application_contains_no_guard(shop: &Shell, cluster: &Cluster) {
    for _ in 0..2 {
        let errors = shop.run("kubectl delete --recursive -f scenarios/design/", "").unwrap_err();
        assert!(errors.contains("would delete all its objects"), "{errors}");
    }
    let bindings =
        cluster.get("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings");
    // Those of the guards.
    assert_eq!(bindings["items"].as_array().unwrap().len(), 6);
}
