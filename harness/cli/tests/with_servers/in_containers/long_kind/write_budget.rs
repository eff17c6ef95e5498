//! Deploys the budget for a user's kind with the commands of `docs/update-loops.md`. The image is the one that kab packs for
//! kind, because that of `release/image.sh` needs a registry.

use kab_test_needs::needs;
use serde_json::json;

use crate::common::Sandbox;
use crate::common::kept_cluster::KeptCluster;
use crate::common::shell::{Shell, commands_of};
use crate::with_servers::update_loops::run_outage;

const VARIABLES: &str = "image=kab:1.0.0 group=post.example.org plural=parcels";
const WEBHOOK: &str = "scenarios/design-budget/webhook.yaml";
const USED_UP: &str = "has used up its budget";
const DOWN: &str = "failed calling webhook";

fn tenant(namespace: &str, command: &str) -> String {
    format!("kubectl --as clerk --namespace {namespace} {command}")
}

/// A create from a stream is the one request that kubectl does not retry after a 429.
fn create(namespace: &str) -> String {
    let parcel = json!({ "apiVersion": "post.example.org/v1", "kind": "Parcel", "metadata": { "generateName": "new-" } });
    let path = format!("/apis/post.example.org/v1/namespaces/{namespace}/parcels");
    tenant(namespace, &format!("create --raw {path} -f - <<< '{parcel}'"))
}

#[needs(long-kind, kubectl)]
#[test]
fn the_manual_deploys_changes_and_removes_the_budget() {
    let sandbox = Sandbox::with_containers();
    let kept = KeptCluster::start(&sandbox, "0");
    // This run also loads kab's image into the node.
    run_outage(&sandbox, &["--lab", KeptCluster::NAME]);

    let shell = Shell::new(&sandbox, kept.kubeconfig.as_ref());
    let follow = |commands: &str| shell.succeeds(&format!("{VARIABLES}\n{commands}"));
    let [start, register, change, remove, ..] = &commands_of("update-loops.md")[..] else {
        panic!("the page has changed")
    };
    assert!(
        start.contains("design-budget/certificate.cnf")
            && register.contains("design-budget/registration.yaml")
    );
    add_tenants(&shell);
    follow(start);
    follow(register);
    shell.await_success(&create("north"), "");

    shell.succeeds(&format!(
        "sed 's/: 25000,/: 1,/; s/: 3000000 /: 10000 /' {WEBHOOK} > edited.yaml"
    ));
    follow(&change.replace(WEBHOOK, "edited.yaml"));
    shell.await_error(&create("north"), USED_UP);
    shell.await_success(&create("south"), "");
    let delete = "delete parcel held --cascade=foreground --wait=false";
    let release = r#"patch parcel held --type merge -p '{"metadata":{"finalizers":null}}'"#;
    shell.succeeds(&tenant("north", delete));
    shell.succeeds("kubectl delete namespace north --wait=false");
    shell.await_success(&tenant("north", release), "");
    shell.succeeds("kubectl delete namespace north --ignore-not-found --timeout 5m");

    shell.succeeds(
        "kubectl -n write-budget scale deployment write-budget --replicas 0
        kubectl -n write-budget delete pods --all --timeout 5m",
    );
    shell.await_error(&create("south"), DOWN);
    shell.succeeds(&tenant("south", delete));
    shell.fails(&tenant("south", delete), DOWN);
    shell.fails(&tenant("south", release), DOWN);
    shell.succeeds(&format!(
        "kubectl -n south {release}; kubectl delete namespace south --timeout 5m"
    ));

    shell.fails(&create("default"), DOWN);
    follow(remove);
    shell.await_success(&create("default"), "");
    kept.assert_clean_removal();
}

/// Each of the two namespaces gets the parcel `held`, which has a finalizer.
fn add_tenants(shell: &Shell) {
    shell.run("kubectl apply -f -", include_str!("../../../parcels.yaml")).unwrap();
    let metadata = json!({ "name": "held", "finalizers": ["post.example.org/refund"] });
    let held =
        json!({ "apiVersion": "post.example.org/v1", "kind": "Parcel", "metadata": metadata });
    for namespace in ["north", "south"] {
        shell.succeeds(&format!("kubectl create namespace {namespace}"));
        shell.await_success(&format!("kubectl -n {namespace} create -f -"), &held.to_string());
    }
    shell.succeeds(
        "kubectl create clusterrole clerk --verb '*' --resource parcels.post.example.org
        kubectl create clusterrolebinding clerk --clusterrole clerk --user clerk",
    );
}
