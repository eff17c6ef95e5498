//! Installs the files of the recommended design with kubectl and the commands of its manual, and uses them as a tenant.

use std::io::Write;
use std::process::{Command, Stdio};

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::existing::Cluster;
use crate::common::Sandbox;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const TENANT: &str = "kubectl --namespace tenant-1 --as system:serviceaccount:tenant-1:app";

/// The largest order, as docs/design.md states it.
const MAX_ORDER_BYTES: usize = 24_000;

/// A cluster with the design and the tenant `tenant-1`, but without the quota, which needs a controller manager.
struct Shop<'a> {
    cluster: Cluster,
    sandbox: &'a Sandbox,
}

impl<'a> Shop<'a> {
    fn install(sandbox: &'a Sandbox) -> Self {
        let shop = Self { cluster: Cluster::start(sandbox, None), sandbox };
        let manual = std::fs::read_to_string(format!("{ROOT}/docs/design.md")).unwrap();
        shop.succeeds(manual.split("```text\n").nth(1).unwrap().split("```").next().unwrap());
        shop.succeeds("kubectl delete resourcequota orders --namespace tenant-1");
        // The API server loads policies, roles and the end of the quota in the background.
        shop.await_error(
            "kubectl delete --dry-run=server -f scenarios/design/crd.yaml",
            "would delete all its objects",
        );
        let create = format!("{TENANT} create --dry-run=server -f -");
        assert!((0..1000).any(|_| shop.run(&create, &order("first").to_string()).is_ok()));
        shop
    }

    /// Returns the output of a shell script, or its errors.
    fn run(&self, script: &str, input: &str) -> Result<String, String> {
        let mut shell = Command::new("bash");
        shell.args(["-euo", "pipefail", "-c", script]).current_dir(ROOT);
        shell.env("KUBECONFIG", self.cluster.local.kubeconfig());
        shell.env("KUBECACHEDIR", self.sandbox.path().join("cache"));
        shell.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = shell.spawn().unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        let output = child.wait_with_output().unwrap();
        match output.status.success() {
            true => Ok(String::from_utf8(output.stdout).unwrap()),
            false => Err(String::from_utf8(output.stderr).unwrap()),
        }
    }

    fn succeeds(&self, script: &str) -> String {
        self.run(script, "").unwrap_or_else(|error| panic!("{script}: {error}"))
    }

    fn await_error(&self, script: &str, text: &str) {
        let fails = |_| self.run(script, "").is_err_and(|error| error.contains(text));
        assert!((0..1000).any(fails), "{script}");
    }
}

fn order(name: &str) -> Value {
    json!({
        "apiVersion": "shop.example.com/v1", "kind": "Order", "metadata": { "name": name },
        "spec": { "number": name, "customer": "ann", "quantity": 1, "note": "n".repeat(1000) },
    })
}

#[needs(kubectl)]
#[test]
fn kubectl_works_with_the_files_of_the_manual() {
    let sandbox = Sandbox::new();
    let shop = Shop::install(&sandbox);
    the_withdrawn_policy_replaces_the_old_one(&shop);
    a_tenant_applies_edits_labels_restores_and_deletes(&shop);
    no_order_exceeds_the_stated_size(&shop);
    the_role_without_patch_allows_replace(&shop);
    a_crd_that_is_not_served_can_be_changed(&shop);
    the_folder_of_the_application_contains_no_guard(&shop);
}

fn the_withdrawn_policy_replaces_the_old_one(shop: &Shop<'_>) {
    shop.succeeds("kubectl apply -f harness/cli/tests/54ab5b6e/update-interval.yaml");
    shop.run(&format!("{TENANT} apply -f -"), &order("old").to_string()).unwrap();
    let removal = format!(
        r#"{TENANT} patch order old --dry-run=server --type merge -p '{{"spec":{{"note":null}}}}'"#
    );
    shop.await_error(&removal, "try again later");
    shop.succeeds("kubectl apply -f scenarios/design-optional/update-interval.yaml");
    assert!((0..1000).any(|_| shop.run(&removal, "").is_ok()));
}

fn a_tenant_applies_edits_labels_restores_and_deletes(shop: &Shop<'_>) {
    let mut daily = order("daily");
    shop.run(&format!("{TENANT} apply -f -"), &daily.to_string()).unwrap();
    daily["spec"]["note"] = Value::Null;
    shop.run(&format!("{TENANT} apply -f -"), &daily.to_string()).unwrap();
    let restored = shop.succeeds(&format!(
        "KUBE_EDITOR='sed -i s/customer:.ann/customer:\\ bob/' {TENANT} edit order daily >&2
        {TENANT} label order daily paid=no >&2
        {TENANT} label order daily paid- >&2
        exported=$({TENANT} get order daily -o yaml --show-managed-fields)
        {TENANT} delete order daily >&2
        {TENANT} create -f - -o jsonpath={{.spec}} <<< \"$exported\""
    ));
    assert_eq!(restored, r#"{"customer":"bob","number":"daily","quantity":1}"#);
}

/// Enlarges each field as far as the API server accepts.
fn no_order_exceeds_the_stated_size(shop: &Shop<'_>) {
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
    let replace = format!(
        "{TENANT} replace --raw /apis/shop.example.com/v1/namespaces/tenant-1/orders/{name}?dryRun=All -f -"
    );
    let mut size = 0;
    for (field, value) in fields {
        let mut accepted = 0;
        for step in [1 << 16, 8192, 4096, 2048, 1024, 512, 256, 128, 64] {
            let mut larger = largest.clone();
            larger["metadata"][field] = value(accepted + step);
            if let Ok(stored) = shop.run(&replace, &larger.to_string()) {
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

fn the_role_without_patch_allows_replace(shop: &Shop<'_>) {
    shop.succeeds("kubectl apply -f scenarios/design-optional/role-without-patch.yaml");
    shop.await_error(&format!("{TENANT} label order daily a=b --dry-run=server"), "cannot patch");
    shop.succeeds(&format!(
        "{TENANT} get order daily -o yaml | sed s/bob/eve/ | {TENANT} replace -f -"
    ));
}

fn a_crd_that_is_not_served_can_be_changed(shop: &Shop<'_>) {
    let served = |served| {
        format!(
            r#"kubectl patch crd orders.shop.example.com --type json -p '[{{"op":"replace","path":"/spec/versions/0/served","value":{served}}}]'"#
        )
    };
    let rejection = shop.run(&served(false), "").unwrap_err();
    shop.succeeds(rejection.split_once("run: ").unwrap().1);
    shop.succeeds(&served(false));
    shop.succeeds("kubectl annotate crd orders.shop.example.com shop.example.com/may-lose-data-");
    shop.succeeds(&served(true));
}

/// `design-operations` names each file, so it would not notice a guard in the application's folder.
fn the_folder_of_the_application_contains_no_guard(shop: &Shop<'_>) {
    for _ in 0..2 {
        let errors = shop.run("kubectl delete --recursive -f scenarios/design/", "").unwrap_err();
        assert!(errors.contains("would delete all its objects"), "{errors}");
    }
    let bindings =
        shop.cluster.get("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings");
    // Those of the guards, and the withdrawn one.
    assert_eq!(bindings["items"].as_array().unwrap().len(), 6);
}
