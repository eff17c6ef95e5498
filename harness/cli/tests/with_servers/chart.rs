//! Installs the chart with Helm and the commands of the manual, for a namespaced and a cluster-scoped kind in two groups.

mod advice;
mod calculator;
mod defaults;
mod fields;
mod rendered;
mod upgrade;

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::design_files::{self, PAY, TENANT, order};
use super::existing::Cluster;
use crate::blocks::blocks;
use crate::common::shell::{Shell, commands_of};
use crate::common::{KabProcess, Sandbox};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// The recipe runs in this namespace, because the copied files create `tenant-1` in the same cluster.
const NAMESPACE: &str = "north";
const APP: &str = "kubectl -n north --as system:serviceaccount:north:app";
const UPGRADE: &str = "helm upgrade orders-guards release/chart --values guards.yaml";
const DELETE_ORDERS_CRD: &str = "kubectl delete crd orders.shop.example.com --dry-run=server";
/// The second group has the same first label.
const DEPOTS: &str = "depots-guards release/chart --set group=shop.example.org";
const DELETE_DEPOTS_CRD: &str = "kubectl delete crd depots.shop.example.org --dry-run=server";
const ADOPT: &str = r#"--dry-run=server --type merge -p '{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"a","uid":"a"}]}}'"#;
const HOLD: &str = r#"--dry-run=server --type merge -p '{"metadata":{"finalizers":["a.b/c"]}}'"#;

/// Returns a shell whose folder also has the chart.
pub(super) fn shell_with_chart(sandbox: &Sandbox, cluster: &Cluster) -> Shell {
    std::os::unix::fs::symlink(format!("{ROOT}/release"), sandbox.path().join("release")).unwrap();
    Shell::new(sandbox, cluster.local.kubeconfig())
}

#[needs(helm, kubectl)]
#[test]
fn helm_installs_upgrades_rolls_back_and_uninstalls_the_guards() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let shell = shell_with_chart(&sandbox, &cluster);
    let page = commands_of("design.md");
    let page: Vec<_> = page.iter().map(|block| block.replace("tenant-1", NAMESPACE)).collect();
    let [crd, install, upgrade, proofs, _remove, _lend, _rescue] = &page[..] else {
        panic!("the page has changed")
    };
    let values = blocks("design.md", "yaml")[0].text.replace("tenant-1", NAMESPACE);
    std::fs::write(sandbox.path().join("guards.yaml"), values).unwrap();

    shell.fails(install, "no CRD of the group shop.example.com");
    shell.succeeds(crd);
    let notes = shell.succeeds(install);
    for text in [DELETE_ORDERS_CRD, "stays Terminating", "watch storm", "A backup", "A quota"] {
        assert!(notes.contains(text) && !notes.contains("WARNING"), "{text}: {notes}");
    }
    the_defaults_protect_the_crd_and_its_objects(&shell);
    shell.fails(&format!("{UPGRADE} --set kinds.order.scope=Namespaced"), "no plural order,");
    shell.fails(UPGRADE, "the namespace north does not exist");
    let notes = shell.succeeds(upgrade);
    assert!(!notes.contains("WARNING") && !notes.contains("A quota"), "{notes}");
    for proof in proofs.lines() {
        shell.await_error(proof, "shop.example.com-keep-");
    }
    a_second_quota_gets_a_warning(&shell);
    a_tenant_works_within_the_guards(&shell);
    an_upgrade_splits_the_roles(&shell);
    inspect_counts_only_a_guard_that_rejects(&shell, &cluster);
    a_cluster_scoped_kind_gets_guards_of_its_own(&shell);

    shell.succeeds("helm uninstall orders-guards");
    shell.await_success(DELETE_ORDERS_CRD, "");
    shell.succeeds(&format!("kubectl -n north get serviceaccount app; {APP} get order daily"));
    let removed = "kubectl get validatingadmissionpolicies,flowschemas,quota -A -o name";
    assert!(!shell.succeeds(removed).contains("shop"));
    the_chart_replaces_copied_files(&shell);
}

fn labels(count: usize) -> String {
    format!("--dry-run=server app.example.com/label-{{1..{count}}}=a")
}

fn the_defaults_protect_the_crd_and_its_objects(shell: &Shell) {
    shell.await_error(DELETE_ORDERS_CRD, "all its objects of the kind Order");
    let change = |operation: &str, field: &str| {
        let path =
            format!("/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/{field}");
        let patch = json!([{ "op": operation, "path": path, "value": { "type": "string" } }]);
        format!(
            "kubectl patch crd orders.shop.example.com --dry-run=server --type json -p '{patch}'"
        )
    };
    shell.await_error(&change("remove", "note"), "stored data of the kind Order");
    shell.succeeds(&change("add", "currency"));
    shell.await_success("kubectl create -f -", &order("free").to_string());
    shell.succeeds(&format!(
        "kubectl label order free {}
        kubectl patch order free {HOLD}
        kubectl create role patcher --verb get,list,patch --resource orders
        kubectl create rolebinding patcher --role patcher --user eve",
        labels(100)
    ));
    shell.await_error(&format!("kubectl --as eve patch order free {ADOPT}"), "owner references");
    await_level(shell, "kubectl --as eve", "shop.example.com-lists");
    let delete_all = "kubectl delete --raw /apis/shop.example.com/v1/namespaces/default/orders";
    shell.await_error(&format!("{delete_all}?dryRun=All"), "delete orders by name");
    shell.succeeds("kubectl label namespace default shop.example.com/disposable=true");
    shell.await_success(delete_all, "");
    shell.fails("kubectl get order free", "NotFound");
}

fn a_second_quota_gets_a_warning(shell: &Shell) {
    let notes = || shell.succeeds(&format!("{UPGRADE} --dry-run=server | sed -n '/^NOTES/,$p'"));
    assert!(!notes().contains("WARNING"));
    shell.succeeds("kubectl create quota platform -n north --hard pods=10");
    assert!(notes().contains("north also has the ResourceQuota platform"));
    shell.succeeds("kubectl delete quota platform -n north");
}

fn a_tenant_works_within_the_guards(shell: &Shell) {
    shell.await_success(&format!("{APP} apply -f -"), &order("daily").to_string());
    shell.await_error(&format!("{APP} label order daily {}", labels(33)), "each Order can have 32");
    shell.fails(
        &format!("{APP} annotate order daily a={}", "x".repeat(2049)),
        "this Order can have 2048 characters",
    );
    shell.fails(
        &format!("{APP} annotate order daily a{{1..9}}={}", "x".repeat(2048)),
        "metadata.annotations of this Order can have 16384 bytes",
    );
    shell.fails(
        "kubectl delete --raw /apis/shop.example.com/v1/namespaces/north/orders",
        "delete orders by name",
    );
    shell.fails(&format!("{APP} get orders -n default"), "cannot list");
    shell.succeeds(&format!(
        "{APP} label order daily {}
        {APP} {PAY}
        {APP} patch order daily {ADOPT}
        {APP} patch order daily {HOLD}
        {APP} delete order daily --dry-run=server
        kubectl create namespace backup
        kubectl delete namespace backup --dry-run=server",
        labels(32)
    ));
    await_level(shell, APP, "shop.example.com-lists.north");

    let reports = APP.replace(":app", ":reports");
    shell.succeeds(&format!("{reports} get orders; {reports} get order daily"));
    for write in ["label order daily a=b", "delete order daily", PAY] {
        shell.fails(&format!("{reports} {write}"), "Forbidden");
    }
}

/// The header of a response has the UID of its priority level.
fn await_level(shell: &Shell, kubectl: &str, level: &str) {
    let uid = shell.succeeds(&format!(
        "kubectl get prioritylevelconfiguration {level} -o jsonpath={{.metadata.uid}}"
    ));
    shell.await_success(&format!("{kubectl} get orders -v 8 2>&1 | grep {uid}"), "");
}

fn an_upgrade_splits_the_roles(shell: &Shell) {
    let accounts =
        json!([{ "name": "checkout", "role": "spec" }, { "name": "payments", "role": "status" }]);
    let notes = shell.succeeds(&format!(
        "{UPGRADE} --set-json 'tenants.north.accounts={accounts}' --set tenants.default.priorityLevel=north \
        --set 'guards.finalizersAtCreation=true,backup.account=backup,backup.namespaces={{backup}}'"
    ));
    assert!(notes.contains("WARNING: default lacks the label"), "{notes}");
    shell.follow_advice(&notes[notes.find("WARNING: default").unwrap()..]);
    shell.succeeds("kubectl get namespaces -l shop.example.com/tenant -o name | grep default");
    let checkout = APP.replace(":app", ":checkout");
    let payments = APP.replace(":app", ":payments");
    let backup = APP.replace("north:app", "backup:backup");
    shell.await_error(&format!("{APP} get orders"), "cannot list");
    shell.await_error(&format!("{checkout} patch order daily {HOLD}"), "when you create the Order");
    shell.fails(&format!("{checkout} patch order daily {ADOPT}"), "owner references of this Order");
    shell.fails(&format!("{checkout} {PAY}"), "Forbidden");
    shell.await_success(&format!("{checkout} label order daily a=b; {payments} {PAY}"), "");
    let mut held = order("held");
    held["metadata"]["finalizers"] = json!(["a.b/c"]);
    shell.run(&format!("{checkout} create --dry-run=server -f -"), &held.to_string()).unwrap();
    shell.await_success(&format!("{backup} label order daily {}", labels(33)), "");
    await_level(shell, &backup, "shop.example.com-backup-lists");

    shell.succeeds("helm rollback orders-guards");
    shell.await_error(&format!("{checkout} get orders"), "cannot list");
    shell.await_success(&format!("{APP} patch order daily {HOLD}"), "");
}

fn inspect_counts_only_a_guard_that_rejects(shell: &Shell, cluster: &Cluster) {
    let rule = json!({ "apiGroups": ["apiextensions.k8s.io"], "resources": ["customresourcedefinitions"], "verbs": ["delete"] });
    cluster.grant("ann", "delete-crds", &[rule]);
    let mut watcher = KabProcess::start(shell.command("exec kubectl get orders -A --watch -v 6"));
    watcher.await_line("watch=true");
    // With so little memory, one watcher is a storm.
    let inspect = format!(
        "out=$(mktemp -d); '{}' inspect --context kab --memory-limit 10KiB --out $out >&2 || true; cat $out/inspection.json",
        env!("CARGO_BIN_EXE_kab")
    );
    let found = shell.succeeds(&inspect);
    assert!(!found.contains("crd-deletion/User/ann"), "{found}");
    assert!(found.contains("has a priority level already"), "{found}");

    shell.succeeds(
        "helm upgrade orders-guards release/chart --set group=shop.example.com,warnOnly=true,priority.enabled=false",
    );
    // That upgrade has dropped the tenant.
    shell.await_error(&format!("{APP} get orders"), "cannot list");
    shell.await_success(&format!("{DELETE_ORDERS_CRD} 2>&1 | grep 'Warning.*keep-crds'"), "");
    let found = shell.succeeds(&inspect);
    for text in
        ["crd-deletion/User/ann", "release/chart --set group=GROUP", "Apply the priority level"]
    {
        assert!(found.contains(text), "{text}: {found}");
    }
    shell.succeeds(UPGRADE);
    shell.await_error(DELETE_ORDERS_CRD, "shop.example.com-keep-crds");
}

fn a_cluster_scoped_kind_gets_guards_of_its_own(shell: &Shell) {
    let rename =
        "sed 's/order/depot/g; s/Order/Depot/; s/Namespaced/Cluster/; s/example.com/example.org/'";
    shell.succeeds(&format!(
        "helm install {DEPOTS} --set crdComesLater=true,kinds.depots.scope=Cluster
        {rename} scenarios/design/crd.yaml | kubectl apply -f -"
    ));
    shell.await_error(DELETE_DEPOTS_CRD, "of the kind Depot");
    shell.fails(DELETE_ORDERS_CRD, "of the kind Order");
    shell.fails(&format!("helm upgrade {DEPOTS},kinds.depots.scope=Namespaced"), "is Cluster");
    shell.succeeds(&format!(
        "helm upgrade {DEPOTS},kinds.depots.scope=Cluster,metadata.enabled=true
        kubectl create clusterrole depots --verb get,patch --resource '*.shop.example.org'
        kubectl create clusterrolebinding depots --clusterrole depots --user bob"
    ));
    shell.await_success(&format!("{rename} | kubectl create -f -"), &order("main").to_string());
    let delete_all = "kubectl delete --raw '/apis/shop.example.org/v1/depots?dryRun=All'";
    shell.await_error(delete_all, "denied request: delete depots by name");
    shell.await_error(&format!("kubectl label depot main {}", labels(33)), "each Depot can have");
    shell.await_error(&format!("kubectl --as bob patch depot main {ADOPT}"), "of this Depot");
    shell.succeeds(&format!(
        "kubectl --as bob label depot main {}; kubectl delete depot main --dry-run=server",
        labels(9)
    ));

    shell.succeeds("helm rollback depots-guards");
    shell.await_success(&format!("kubectl label depot main {}", labels(33)), "");
    shell.fails(DELETE_DEPOTS_CRD, "of the kind Depot");
    shell.succeeds("helm uninstall depots-guards; kubectl get depot main");
    shell.await_success(DELETE_DEPOTS_CRD, "");
    shell.fails(DELETE_ORDERS_CRD, "of the kind Order");
}

fn the_chart_replaces_copied_files(shell: &Shell) {
    let [_, _, install, prove, remove] = &commands_of("design-files.md")[..] else {
        panic!("the page has changed")
    };
    design_files::install(shell);
    shell.run(&format!("{TENANT} create -f -"), &order("daily").to_string()).unwrap();
    shell.succeeds(
        "kubectl apply -f scenarios/design-optional/role-without-patch.yaml -f scenarios/design-backup/
        kubectl apply -n tenant-1 -f scenarios/design/tenant/quota.yaml",
    );
    let kept = || -> Value {
        let objects = "order/daily sa/app quota/orders rolebinding/shop-orders clusterrole/shop-orders clusterrole/shop-backup";
        serde_json::from_str(&shell.succeeds(&format!("kubectl get -n tenant-1 {objects} -o json")))
            .unwrap()
    };
    let before = kept();
    let accounts = json!([{ "name": "app", "role": "full", "create": false }]);
    let with_accounts =
        format!("{} --set-json 'tenants.tenant-1.accounts={accounts}'", install.trim());
    let second_binding = shell.fails(&with_accounts, "could undo a stricter role");
    // Without the chart, the proof fails, and the old guard still rejects a real deletion.
    shell.await_success(prove, "");
    shell.fails("kubectl delete crd orders.shop.example.com", "shop-keep-crds");

    // Only an upgrade revokes the roles that have outlived the earlier release.
    assert!(shell.succeeds(install).contains("north still has the RoleBinding"));
    shell.succeeds(&format!("{APP} get order daily"));
    shell.await_error(prove, "shop.example.com-keep-crds");
    shell.succeeds(remove);
    let kinds = "validatingadmissionpolicies,validatingadmissionpolicybindings,flowschemas,prioritylevelconfigurations";
    assert!(!shell.succeeds(&format!("kubectl get {kinds} -o name")).contains("/shop-"));
    shell.await_error(
        "kubectl apply -f scenarios/design/role.yaml",
        "shop.example.com-keep-choices",
    );
    shell.succeeds("kubectl label clusterrole shop-orders a=b --dry-run=server");
    shell.fails(&format!("{TENANT} label order daily a=b"), "cannot patch");
    await_level(shell, TENANT, "shop.example.com-lists.tenant-1");
    assert_eq!(kept(), before);

    let default_role = "kubectl apply -f scenarios/design/role.yaml";
    shell.follow_advice(&shell.fails(default_role, "undo role-without-patch.yaml"));
    shell.succeeds(default_role);
    shell.follow_advice(&second_binding);
    shell.succeeds(&with_accounts.replace("helm install", "helm upgrade"));
}
