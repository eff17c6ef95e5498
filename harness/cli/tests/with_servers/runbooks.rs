//! Runs each block of `docs/oom-killed.md` and `docs/etcd-full.md` twice, beside an innocent application.

use std::sync::atomic::{AtomicBool, Ordering};

use kab_lab::local::LocalSpec;
use kab_test_needs::needs;
use serde_json::{Value, json};

use super::chart::shell_with_chart;
use super::design_files::order;
use super::existing::Cluster;
use crate::blocks::blocks;
use crate::common::shell::{Shell, commands_of};
use crate::common::{Sandbox, assert_exit};

const DIAGNOSE: &str = "scenarios/design-runbooks/diagnose.py";
const HIDE: &str = "scenarios/design-runbooks/hide.py";
const CORE: &str = "/api/v1/namespaces/tenant-1";
const SHOP: &str = "/apis/shop.example.com/v1/namespaces/tenant-1";
/// The objects of these tests repeat this text, so no output may have it.
const CONTENT: &str = "private-";
const NO_CAUSE: i32 = 3;
const WRITER: &str = "namespace tenant-1, field manager culprit";

struct Incident {
    shell: Shell,
    client: kube::Client,
    cluster: Cluster,
    _files: Sandbox,
}

impl Incident {
    fn start(spec: &LocalSpec) -> Self {
        let files = Sandbox::new();
        let cluster = Cluster::with(&files, spec);
        let shell = shell_with_chart(&files, &cluster);
        shell.succeeds(
            "kubectl create namespace tenant-1
            kubectl apply -f scenarios/design/crd.yaml -f scenarios/crds/shipments.yaml",
        );
        for server in cluster.local.servers() {
            shell.await_success(&format!("kubectl --server {server} get orders,shipments"), "");
        }
        let connecting = kab_cluster::client::connect(cluster.local.kubeconfig());
        let client = cluster.runtime.block_on(connecting).unwrap();
        let incident = Self { shell, client, cluster, _files: files };
        for number in 0..100 {
            let name = format!("innocent-{number}");
            incident.create(&format!("{SHOP}/orders"), &order(&name));
            let change = json!({ "spec": { "quantity": 2 } });
            incident.send("PATCH", &format!("{SHOP}/orders/{name}"), &change).unwrap();
        }
        incident
    }

    fn send(&self, method: &str, path: &str, body: &Value) -> Result<String, String> {
        let format =
            if method == "PATCH" { "application/merge-patch+json" } else { "application/json" };
        let body = if body.is_null() { Vec::new() } else { body.to_string().into_bytes() };
        let request = hyper::Request::builder().method(method).uri(path);
        let request = request.header("content-type", format).body(body).unwrap();
        let response = self.cluster.runtime.block_on(self.client.request_text(request));
        response.map_err(|error| error.to_string())
    }

    fn create(&self, collection: &str, object: &Value) {
        self.send("POST", &format!("{collection}?fieldManager=culprit"), object).unwrap();
    }

    fn fill_etcd(&self, write: impl Fn(usize) -> Result<String, String>) {
        let error = (0..5000).find_map(|number| write(number).err()).unwrap();
        assert!(error.contains("database space exceeded"), "{error}");
    }

    /// Runs the first block of a page, with a shorter time.
    #[track_caller]
    fn diagnose(&self, page: &str, options: &str, code: i32) -> String {
        let block = &commands_of(page)[0];
        assert!(block.starts_with(DIAGNOSE));
        let script = format!("LC_ALL=de_DE.UTF-8 {} --seconds 2 {options} >&2", block.trim());
        let output = assert_exit(&self.shell.command(&script).output().unwrap(), code);
        assert!(!output.contains(CONTENT) && !output.contains("could not be read"), "{output}");
        assert_eq!(output.contains("No cause stands out"), code == NO_CAUSE, "{output}");
        output
    }

    #[track_caller]
    fn assert_cause(&self, page: &str, texts: &[&str]) -> String {
        let output = self.diagnose(page, "", 0);
        for text in texts {
            assert!(output.contains(text), "{text:?} is not in: {output}");
        }
        output
    }
}

fn text_of(bytes: usize) -> String {
    CONTENT.repeat(bytes / CONTENT.len())
}

fn shipment(name: &str, records: usize) -> Value {
    let records = vec![json!({ "sku": CONTENT, "count": 1, "bin": "a" }); records];
    json!({ "apiVersion": "shop.example.com/v1", "kind": "Shipment", "metadata": { "name": name }, "spec": { "note": "a", "records": records } })
}

#[needs(kubectl, variants)]
#[test]
fn large_secrets_are_found_between_small_ones() {
    // The script compares its estimate with the server's memory, so the garbage collector needs its usual setting.
    let incident = Incident::start(&LocalSpec { gc_percent: None, ..LocalSpec::unmeasured() });
    let add_secrets = |prefix: &str, count: usize, bytes: usize| {
        for number in 0..count {
            let secret = json!({ "metadata": { "name": format!("{prefix}.v{number}") }, "stringData": { "key": text_of(bytes) } });
            incident.create(&format!("{CORE}/secrets"), &secret);
        }
    };
    add_secrets("account", 200, 100);
    add_secrets("token", 200, 100);
    incident.diagnose("oom-killed.md", "", NO_CAUSE);
    add_secrets("sh.helm.release.v1.shop", 200, 900_000);
    let output =
        incident.assert_cause("oom-killed.md", &["a built-in kind is too large: secrets", WRITER]);
    let row = output.lines().find(|line| line.starts_with("secrets ")).unwrap();
    let [_, count, megabytes, .., memory] = row.split_whitespace().collect::<Vec<_>>()[..] else {
        panic!("{row}")
    };
    assert_eq!(count, "600");
    assert!((160.0..200.0).contains(&megabytes.parse::<f64>().unwrap()), "{row}");
    // The server's heap holds each Secret twice, and Go doubles that.
    assert!(memory.parse::<f64>().unwrap() >= 4.0 * 160.0, "{row}");

    let delete = format!("group= plural=secrets\n{}", commands_of("oom-killed.md")[4]);
    incident.shell.succeeds(&format!("{delete}\ngrep sh.helm.release found.txt > surplus.txt"));
    incident.shell.succeeds_twice(&delete);
    incident.shell.succeeds("test $(wc -l < found.txt) = 400; ! grep helm found.txt");
    incident.shell.fails(&format!("{DIAGNOSE} memory --context wrong"), "wrong");
    incident.shell.await_success("! ls | grep diagnose-", "");
}

#[needs(nightly, kubectl)]
#[test]
fn a_storm_on_one_of_three_servers_differs_from_a_large_kind() {
    let spec = LocalSpec {
        more_apiservers: 2,
        load_balancer: true,
        gc_percent: None,
        ..LocalSpec::unmeasured()
    };
    let incident = Incident::start(&spec);
    let add_shipments = |numbers: std::ops::Range<usize>| {
        for number in numbers {
            incident.create(&format!("{SHOP}/shipments"), &shipment(&format!("s{number}"), 5000));
        }
    };
    // The name of a server's Lease is a hash of its host's name, so these three servers share one.
    let renew_other_leases = || {
        for name in ["second", "third"] {
            let lease = json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
                "metadata": { "name": name, "labels": { "apiserver.kubernetes.io/identity": "kube-apiserver" } },
                "spec": { "leaseDurationSeconds": 3600, "renewTime": "NOW" },
            });
            let apply =
                r#"sed "s/NOW/$(date -u +%FT%T.000000Z)/" | kubectl apply -n kube-system -f -"#;
            incident.shell.run(apply, &lease.to_string()).unwrap();
        }
    };
    add_shipments(0..15);
    incident.diagnose("oom-killed.md", "", NO_CAUSE);

    renew_other_leases();
    // Each client keeps its connection, and thus its server.
    let is_over = AtomicBool::new(false);
    let storm = std::thread::scope(|scope| {
        for _ in 0..24 {
            scope.spawn(|| {
                while !is_over.load(Ordering::Relaxed) {
                    incident.send("GET", &format!("{SHOP}/shipments"), &Value::Null).unwrap();
                }
            });
        }
        let output =
            incident.shell.command(&format!("{DIAGNOSE} memory --seconds 20 >&2")).output();
        is_over.store(true, Ordering::Relaxed);
        assert_exit(&output.unwrap(), 0)
    });
    assert!(storm.contains("a watch storm: shipments.") && !storm.contains("Only"), "{storm}");

    add_shipments(15..120);
    renew_other_leases();
    let only_one = format!("--metrics-from {}", incident.cluster.local.servers()[1]);
    let output = incident.diagnose("oom-killed.md", &only_one, 0);
    for text in
        ["a custom kind is too large", "group=shop.example.com plural=shipments", "Only 1 of 3"]
    {
        assert!(output.contains(text), "{output}");
    }
}

#[needs(nightly, helm, kubectl)]
#[test]
fn no_write_erases_a_hidden_field_and_the_chart_follows_the_first_aid() {
    let incident = Incident::start(&LocalSpec::unmeasured());
    let shell = &incident.shell;
    let names = &blocks("oom-killed.md", "sh")[0].text;
    let page: Vec<_> =
        commands_of("oom-killed.md").iter().map(|block| format!("{names}{block}")).collect();
    let [_, first_aid, hide_kind, hide_field, delete, undo, remove_first_aid] = &page[..] else {
        panic!("the page has changed")
    };
    shell.succeeds_twice(&format!(
        "{first_aid}\n{}",
        first_aid.replace(names, "group= plural=pods\n")
    ));
    for (plural, group) in [("shipments", "shop.example.com"), ("pods", "")] {
        let schema = incident.cluster.get(&format!(
            "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/first-aid-{plural}-lists"
        ));
        let rule = &schema["spec"]["rules"][0]["resourceRules"][0];
        assert_eq!([&rule["apiGroups"], &rule["resources"]], [&json!([group]), &json!([plural])]);
    }
    shell.succeeds("helm install orders-guards release/chart --set group=shop.example.com");
    shell.succeeds_twice(remove_first_aid);
    assert!(!shell.succeeds("kubectl get flowschemas -o name").contains("first-aid-shipments"));

    let further = json!([
        { "op": "copy", "from": "/spec/versions/0", "path": "/spec/versions/-" },
        { "op": "replace", "path": "/spec/versions/1/name", "value": "v1alpha1" },
        { "op": "replace", "path": "/spec/versions/1/storage", "value": false },
        { "op": "replace", "path": "/spec/versions/1/served", "value": false },
    ]);
    shell.succeeds(&format!(
        "kubectl patch crd shipments.shop.example.com --type json -p '{further}'"
    ));
    let crd = || {
        let crd = incident.cluster.get(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/shipments.shop.example.com",
        );
        [crd["spec"].clone(), crd["metadata"]["annotations"].clone()]
    };
    let before = crd();
    let shipments = format!("{SHOP}/shipments");
    let mut held = shipment("held", 3);
    held["metadata"]["finalizers"] = json!(["shop.example.com/hold"]);
    for object in [shipment("kept", 3), shipment("surplus", 3), held] {
        incident.create(&shipments, &object);
    }
    shell
        .await_error("kubectl delete crd shipments.shop.example.com --dry-run=server", "keep-crds");

    shell.succeeds_twice(hide_kind);
    shell.await_error(&format!("kubectl get --raw {shipments}"), "NotFound");
    shell
        .fails(&format!("{HIDE} field shipments.shop.example.com spec.rows"), "no field spec.rows");
    shell.succeeds_twice(hide_field);
    let kept = format!("{shipments}/kept");
    assert_eq!(incident.cluster.get(&kept)["spec"], json!({ "note": "a" }));
    let label = json!({ "metadata": { "labels": { "a": "b" } } });
    for (method, path, body) in [
        ("PATCH", &kept, &label),
        ("POST", &shipments, &shipment("new", 3)),
        ("DELETE", &kept, &json!({ "propagationPolicy": "Orphan" })),
        ("DELETE", &kept, &json!({ "propagationPolicy": "Foreground" })),
        ("DELETE", &format!("{shipments}/held"), &json!({})),
    ] {
        let error = incident.send(method, path, body).unwrap_err();
        assert!(error.contains("a write would erase it"), "{method} {path}: {error}");
    }
    shell.succeeds_twice(delete);
    shell.succeeds("test $(wc -l < found.txt) = 3; grep /surplus found.txt > surplus.txt");
    shell.succeeds_twice(delete);
    shell.succeeds("test $(wc -l < found.txt) = 2; kubectl -n tenant-1 label order innocent-0 a=b");
    shell.fails("scenarios/design-backup/backup.py export shop.example.com all.gz", "has hidden");

    shell.succeeds_twice(undo);
    incident.send("PATCH", &kept, &label).unwrap();
    for name in ["kept", "held"] {
        assert_eq!(
            incident.cluster.get(&format!("{shipments}/{name}"))["spec"],
            shipment(name, 3)["spec"]
        );
    }
    assert_eq!(crd(), before);
}

/// This needs `etcdctl`, too.
#[needs(nightly, kubectl, jq)]
#[test]
fn a_full_etcd_shows_its_cause_and_passes_the_proof_only_with_room() {
    let mut spec = LocalSpec::unmeasured();
    spec.etcd.quota_bytes = 24 << 20;
    let incident = Incident::start(&spec);
    let shell = &incident.shell;
    let local = &incident.cluster.local;
    let access = format!(
        "pki={}; export ETCDCTL_ENDPOINTS={} ETCDCTL_CACERT=$pki/etcd-ca.crt ETCDCTL_CERT=$pki/etcd-client.crt ETCDCTL_KEY=$pki/etcd-client.key",
        local.admin().ca_file().parent().unwrap().display(),
        local.etcd().url()
    );
    let page: Vec<_> =
        commands_of("etcd-full.md").iter().map(|block| format!("{access}\n{block}")).collect();
    let [_, bindings, revoke, shrink, proof, grant] = &page[..] else {
        panic!("the page has changed")
    };
    shell.succeeds("kubectl apply -n tenant-1 -f scenarios/design/role.yaml -f scenarios/design/tenant/account.yaml");
    let binding = || {
        let path =
            "/apis/rbac.authorization.k8s.io/v1/namespaces/tenant-1/rolebindings/shop-orders";
        let binding = incident.cluster.get(path);
        [binding["roleRef"].clone(), binding["subjects"].clone()]
    };
    let before = binding();

    // The client has given up when the script runs, and the innocent one has sent more updates.
    incident.create(&format!("{SHOP}/shipments"), &shipment("looping", 0));
    incident.fill_etcd(|number| {
        let change = json!({ "spec": { "note": format!("{number}{}", text_of(400_000)) } });
        incident.send("PATCH", &format!("{SHOP}/shipments/looping?fieldManager=culprit"), &change)
    });
    incident.assert_cause("etcd-full.md", &["a loop of updates: shipments.", WRITER]);
    assert!(shell.succeeds_twice(bindings).contains("shop-orders"));
    shell.succeeds_twice(revoke);
    shell.fails("kubectl get -n tenant-1 rolebinding shop-orders", "NotFound");
    shell.fails(proof, "database space exceeded");
    shell.succeeds_twice(shrink);
    shell.succeeds("test $(ls snapshot-*/etcd.db | wc -l) = 2");
    for block in [proof, grant] {
        shell.succeeds_twice(block);
    }
    assert_eq!(binding(), before);

    shell.succeeds(shrink);
    let event = json!({ "metadata": { "generateName": "e" }, "involvedObject": { "namespace": "tenant-1" }, "message": text_of(200_000) });
    let add_event =
        |_| incident.send("POST", &format!("{CORE}/events?fieldManager=culprit"), &event);
    incident.fill_etcd(add_event);
    incident.assert_cause("etcd-full.md", &["too many objects: events", WRITER]);
    // Defragmentation also frees the gaps between current objects, so these must fill the file several times.
    let size =
        format!("{access}\netcdctl endpoint status --write-out json | jq '.[0].Status.dbSize'");
    loop {
        shell.succeeds(shrink);
        if shell.succeeds(&size).trim().parse::<u64>().unwrap() + 1_000_000 > spec.etcd.quota_bytes
        {
            break;
        }
        incident.fill_etcd(add_event);
    }
    shell.run(proof, "").unwrap_err();
    shell.succeeds("kubectl delete events --all --wait=false -n tenant-1");
    shell.succeeds(&format!("{shrink}\n{proof}"));
}
