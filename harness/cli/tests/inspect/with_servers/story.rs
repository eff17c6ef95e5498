//! The life of one cluster, which all tests of a cluster share: it is new, gets the `hardened`
//! system, gets every fault at once, and is repaired. kab inspects it at each stage.

use std::io::{BufRead, BufReader};
use std::process::{Child, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use kab_backend::defect::Defects;
use kab_backend::deploy::{DeploySpec, Limits};
use kab_backend::kubernetes::KubernetesSystem;
use kab_backend::system::System;
use kab_lab::certificate::for_hosts;
use serde_json::{Value, json};

use super::change;
use super::plane::Plane;
use crate::inspect::{CONTENT, Inspected, command, crd, inspect, object, yaml};

/// RBAC allows any name for a group.
pub const ODD_GROUP: &str = "<script>alert(1)</script>\u{1b}[31m";

const CRDS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const TEXT: &str = "{ type: object, properties: { text: { type: string } } }";
const FAST: [&str; 4] = ["--list-rate", "0", "--observe", "1s"];

pub struct Story {
    pub new: Inspected,
    pub hardened: Inspected,
    pub broken: Inspected,
    /// With the role of `--print-role`.
    pub repaired: Inspected,
    pub sampled: Inspected,
    pub forbidden: Inspected,
    pub change: Inspected,
    pub role: String,
    pub audit_log: Vec<Value>,
}

pub fn story() -> &'static Story {
    static STORY: OnceLock<Option<Story>> = OnceLock::new();
    let tell = || tokio::runtime::Runtime::new().unwrap().block_on(run());
    STORY
        .get_or_init(|| std::panic::catch_unwind(tell).ok())
        .as_ref()
        .expect("see the first failure")
}

async fn run() -> Story {
    let plane = Plane::start(0).await;
    let with = |context, more: &[&str]| {
        inspect(&plane.sandbox, &[&["--context", context], &FAST[..], more].concat())
    };
    let new = with("admin", &[]);
    let _system = deploy_hardened(&plane).await;
    let hardened = with("admin", &[]);

    let hook = Hook::start(&plane);
    plant_faults(&plane, &hook).await;
    let limits = ["--etcd-quota", "16MiB", "--stuck-after", "1s"];
    let broken = while_rewriting(&plane, || {
        let args = ["--context", "admin", "--list-rate", "0", "--observe", "2s"];
        inspect(&plane.sandbox, &[&args[..], &limits].concat())
    })
    .await;

    repair(&plane, &hook, &broken).await;
    let role =
        command(&plane.sandbox, &["--print-role", "--context", "stranger"]).output().unwrap();
    let role = String::from_utf8(role.stdout).unwrap();
    plane.apply_text(&role).await;
    plane.apply(&binding("kab-inspect", "User", "reader")).await;
    let repaired = with("reader", &limits);
    let sampled = with("admin", &["--max-objects", "150"]);
    let forbidden = with("stranger", &[]);
    let change = change::on_cluster(&plane).await;
    let audit_log = plane.audit_log();
    Story { new, hardened, broken, repaired, sampled, forbidden, change, role, audit_log }
}

async fn deploy_hardened(plane: &Plane) -> KubernetesSystem {
    let dir = plane.sandbox.path();
    let spec = DeploySpec {
        host: std::net::Ipv4Addr::LOCALHOST.into(),
        kubeconfig: plane.local.kubeconfig().to_owned(),
        variant: System::Hardened,
        defects: Defects::of(System::Hardened),
        limits: Limits { webhook_seconds: Some(30), ..Limits::default() },
        namespace: "todo".to_owned(),
        prefix: String::new(),
        program: env!("CARGO_BIN_EXE_kab").into(),
        leading_args: Vec::new(),
        replicas: Vec::new(),
        work_dir: dir.join("work"),
        spans_dir: dir.join("spans"),
        logs_dir: dir.join("logs"),
    };
    let system = KubernetesSystem::deploy(&spec, &plane.supervisor).await.unwrap();
    let todo = json!({
        "apiVersion": format!("{}/{}", kab_backend::entity::GROUP, kab_backend::entity::VERSION),
        "kind": "Todo",
        "metadata": { "name": "first", "namespace": "todo" },
        "spec": { "message": CONTENT, "when": "2090-01-01T00:00:00Z" },
    });
    plane.apply(&todo).await;
    system
}

/// kab's stub webhook, which allows and converts everything.
pub struct Hook {
    process: Child,
    url: String,
    pub authority: String,
}

impl Hook {
    pub fn start(plane: &Plane) -> Self {
        let pem = for_hosts("hook", vec!["127.0.0.1".into()], None).unwrap();
        let config = json!({ "responds": "allows", "host": "127.0.0.1", "certificate": pem.certificate, "key": pem.key });
        let file = plane.sandbox.path().join("hook.json");
        std::fs::write(&file, config.to_string()).unwrap();
        let mut kab = plane.sandbox.kab(&["app", "hook", "--config", file.to_str().unwrap()]);
        let mut process = kab.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let ready = BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let url = format!("https://{}/", yaml(&ready)["ready"]["address"].as_str().unwrap());
        Self { process, url, authority: pem.authority }
    }

    pub fn client(&self, authority: &str) -> Value {
        json!({ "url": self.url, "caBundle": BASE64_STANDARD.encode(authority) })
    }
}

impl Drop for Hook {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

/// Updates one note ten times a second while `work` runs.
async fn while_rewriting(plane: &Plane, work: impl FnOnce() -> Inspected + Send) -> Inspected {
    let runtime = tokio::runtime::Handle::current();
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    let rewrite = async {
        let mut ticks = tokio::time::interval(Duration::from_millis(100));
        for count in 0..3000 {
            let text = format!("{count} {}", CONTENT.repeat(3000));
            plane.apply(&object("Note", "default", "busy", json!({ "text": text }))).await;
            ticks.tick().await;
        }
    };
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let _ = runtime.block_on(futures::future::select(Box::pin(rewrite), stopped));
        });
        let inspected = work();
        drop(stop);
        inspected
    })
}

fn binding(role: &str, kind: &str, name: &str) -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRoleBinding",
        "metadata": { "name": format!("{role}-for-test") },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name }],
    })
}

pub fn webhook(name: &str, client: Value, policy: &str, [group, resource]: [&str; 2]) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingWebhookConfiguration",
        "metadata": { "name": name },
        "webhooks": [{
            "name": format!("{name}.example.com"), "clientConfig": client, "failurePolicy": policy,
            "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "rules": [{ "apiGroups": [group], "apiVersions": ["*"], "operations": ["*"], "resources": [resource] }],
        }],
    })
}

/// Returns a webhook for the pods of all namespaces but `skipped`.
fn guard(skipped: &[&str]) -> Value {
    let client = json!({ "service": { "namespace": "default", "name": "single" } });
    let mut guard = webhook("guard", client, "Fail", ["", "pods"]);
    let values = [skipped, &["none"]].concat();
    let expression =
        json!({ "key": "kubernetes.io/metadata.name", "operator": "NotIn", "values": values });
    guard["webhooks"][0]["namespaceSelector"] = json!({ "matchExpressions": [expression] });
    guard
}

/// Returns a Service with endpoints. The webhooks behind it match only pods and PodTemplates, which no test
/// writes, so the API server never connects to these addresses.
pub fn service(name: &str, replicas: u8) -> [Value; 2] {
    let metadata = json!({ "name": name, "namespace": "default", "labels": { "kubernetes.io/service-name": name } });
    let endpoints = (1..=replicas)
        .map(|i| json!({ "addresses": [format!("192.0.2.{i}")], "nodeName": format!("node-{i}") }));
    [
        json!({ "apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": { "ports": [{ "port": 443 }] } }),
        json!({
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata,
            "addressType": "IPv4", "endpoints": endpoints.collect::<Vec<_>>(),
        }),
    ]
}

fn owned(namespace: &str, name: &str, owner: Option<&Value>) -> Value {
    let reference = |owner: &Value| {
        let (name, uid) = (&owner["metadata"]["name"], &owner["metadata"]["uid"]);
        json!({ "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": uid })
    };
    let mut object = object("Part", namespace, name, json!({ "text": "" }));
    object["metadata"]["ownerReferences"] = owner.into_iter().map(reference).collect();
    object
}

/// Returns a CRD whose v2 has the schema `second`.
fn two_versions(second: &str) -> Value {
    let (mut both, mut v2) = (crd("Twin", TEXT), crd("Twin", second)["spec"]["versions"][0].take());
    (v2["name"], v2["storage"]) = ("v2".into(), false.into());
    both["spec"]["versions"].as_array_mut().unwrap().push(v2);
    both
}

async fn plant_faults(plane: &Plane, hook: &Hook) {
    let removal = ["definition", "made", "moved", "served", "migrated"];
    let removed = [&removal[..], &["recorded", "removed", "removedInForce", "listed"]].concat();
    let mut empty = crd("Void", TEXT);
    empty["spec"]["versions"][0]["schema"]["openAPIV3Schema"] = json!({ "type": "object" });
    let crds = ["Note", "Login", "Blob", "Part"].map(|kind| crd(kind, TEXT));
    let other = "{ type: object, properties: { title: { type: string } } }";
    tokio::join!(
        plane.replay(
            "conversion-outage",
            "outage",
            &["definition", "tenants", "orders", "converted"]
        ),
        plane.replay("conversion-outage", "idle", &["definition", "converted"]),
        plane.replay("stuck-deletes", "stuck", &["definition", "tenants", "abandoned", "deleted"]),
        plane.replay("apply-after-version-removal", "moved", &removal),
        plane.replay("apply-after-version-removal", "removed", &removed),
        plane.replay("cascade-delete", "cascade", &["definition", "invoices", "account", "guard"]),
        plane.apply_all(crds.into_iter().chain([empty, two_versions(other)])),
    );
    plane.until("GET", "/apis/outage.example.com/v2/namespaces/other/orders/first", 500).await;
    // The namespace controller would send this.
    plane
        .request("DELETE", "/apis/stuck.example.com/v1/namespaces/orphaned/buckets", Value::Null)
        .await;

    let deprecate = json!([{ "op": "add", "path": "/spec/versions/0/deprecated", "value": true }]);
    let moved = format!("{CRDS}/orders.moved.example.com");
    assert_eq!(plane.send("PATCH", &moved, "application/json-patch+json", &deprecate).await.0, 200);
    let aggregated = "{ apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: { name: v1.down.example.com }, \
        spec: { group: down.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, \
        service: { namespace: default, name: deleted } } }";
    plane.apply(&yaml(aggregated)).await;
    plane.until("GET", "/apis/down.example.com/v1", 503).await;

    let text = |text: String| json!({ "text": text });
    let login = |i| object("Login", "default", &format!("login-{i}"), text(CONTENT.into()));
    plane.apply_all((0..1000).map(login)).await;
    // Its versions exceed the quota that kab is given.
    for version in 0..11 {
        let content = format!("{version}{}", "x".repeat(1500 << 10));
        plane.apply(&object("Blob", "default", "full", text(content))).await;
    }
    let mut annotated = object("Blob", "other", "annotated", json!({ "text": "" }));
    annotated["metadata"]["annotations"] = json!({ "note": CONTENT.repeat(30_000) });
    plane.apply(&annotated).await;

    let owner = plane.apply(&object("Note", "default", "busy", json!({ "text": "" }))).await;
    let mut before_restore = owner.clone();
    before_restore["metadata"]["uid"] = "11111111-1111-1111-1111-111111111111".into();
    let mut restored = owned("default", "restored", Some(&before_restore));
    restored["kind"] = "Blob".into();
    let secret =
        yaml("{ apiVersion: v1, kind: Secret, metadata: { name: key, namespace: default } }");
    let secret = plane.apply(&secret).await;
    let parts =
        [("default", "valid", &owner), ("other", "far", &owner), ("default", "keyed", &secret)];
    plane
        .apply_all(parts.map(|(namespace, name, owner)| owned(namespace, name, Some(owner))))
        .await;
    plane.apply(&restored).await;

    let at = |name: &str| json!({ "service": { "namespace": "default", "name": name } });
    let expired = for_hosts("old", vec![], Some("2020-01-01".parse().unwrap())).unwrap().authority;
    let everything = yaml(
        "{ apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: read-all }, \
         rules: [{ apiGroups: ['*'], resources: ['*'], verbs: [list] }] }",
    );
    let objects = [
        webhook("dead", at("dead"), "Fail", ["", "podtemplates"]),
        webhook("single", at("single"), "Fail", ["", "podtemplates"]),
        webhook("leftover", at("dead"), "Fail", ["uninstalled.example.com", "things"]),
        webhook("expired", hook.client(&expired), "Ignore", ["test.example.com", "notes"]),
        webhook("loopback", at("kubernetes"), "Fail", ["", "podtemplates"]),
        everything,
        binding("read-all", "Group", ODD_GROUP),
    ];
    plane.apply_all(objects.into_iter().chain(service("single", 1))).await;
    plane.apply(&guard(&[])).await;
}

/// Returns the patch that a remedy passes to `command`.
fn advised_patch(inspected: &Inspected, command: &str) -> Value {
    let findings = inspected.json["findings"].as_array().unwrap();
    let rest = findings.iter().find_map(|finding| finding["remedy"].as_str()?.split_once(command));
    serde_json::from_str(rest.expect(command).1.split('\'').nth(1).unwrap()).unwrap()
}

/// Follows the remedy of each finding.
async fn repair(plane: &Plane, hook: &Hook, broken: &Inspected) {
    let mut client = hook.client(&hook.authority);
    client["service"] = Value::Null;
    let restored = json!({ "spec": { "conversion": { "webhook": { "clientConfig": client } } } });
    plane.request("PATCH", &format!("{CRDS}/orders.outage.example.com"), restored).await;
    plane.replay("conversion-outage", "outage", &["moved"]).await;
    plane.until("GET", "/apis/outage.example.com/v2/namespaces/other/orders/first", 200).await;

    let unconverted = json!({ "spec": { "conversion": { "strategy": "None", "webhook": null } } });
    plane.request("PATCH", &format!("{CRDS}/orders.idle.example.com"), unconverted).await;
    let aggregated = "/apis/apiregistration.k8s.io/v1/apiservices/v1.down.example.com";
    plane.request("DELETE", aggregated, Value::Null).await;
    plane.until("GET", "/apis/down.example.com/v1", 404).await;

    plane.replay("stuck-deletes", "stuck", &["freed"]).await;
    // The namespace controller would send this.
    let finalized = json!({ "metadata": { "name": "orphaned" }, "spec": { "finalizers": [] } });
    plane.request("PUT", "/api/v1/namespaces/orphaned/finalize", finalized).await;
    let reset = advised_patch(broken, "kubectl patch orders.moved.example.com NAME --type merge");
    let orders = plane.request("GET", "/apis/moved.example.com/v2/orders", Value::Null).await;
    for order in orders["items"].as_array().unwrap() {
        let name = order["metadata"]["name"].as_str().unwrap();
        let path = format!("/apis/moved.example.com/v2/namespaces/default/orders/{name}");
        plane.request("PATCH", &path, reset.clone()).await;
    }
    plane.replay("apply-after-version-removal", "moved", &["recorded"]).await;
    plane.replay("apply-after-version-removal", "removed", &["reset"]).await;

    for file in ["remedies/keep-crds.yaml", "remedies/quota-logins.test.example.com.yaml"] {
        plane.apply_text(broken.files.get(file).unwrap_or_else(|| panic!("{}", broken.text))).await;
    }
    // Unlike a policy with `resourceNames`, the remedy also stops the deletion of all CRDs at once.
    let all =
        format!("{CRDS}?dryRun=All&fieldSelector=metadata.name%3Dinvoices.cascade.example.com");
    plane.until("DELETE", &all, 403).await;
    let migration = yaml(&broken.files["remedies/migrate-orders.moved.example.com.yaml"]);
    plane.apply(&migration).await;

    let owner = plane.apply(&object("Note", "default", "busy", json!({ "text": "" }))).await;
    let mut restored = owned("default", "restored", Some(&owner));
    restored["kind"] = "Blob".into();
    let objects = [
        restored,
        owned("other", "far", None),
        owned("default", "keyed", None),
        object("Blob", "default", "full", json!({ "text": "a link" })),
        object("Blob", "other", "annotated", json!({ "text": "" })),
        crd("Void", TEXT),
        guard(&["default", "kube-system"]),
        two_versions(TEXT),
        webhook("expired", hook.client(&hook.authority), "Ignore", ["test.example.com", "notes"]),
    ];
    plane
        .apply_all(objects.into_iter().chain(service("dead", 2)).chain(service("single", 2)))
        .await;
    let binding = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/read-all-for-test";
    plane.request("DELETE", binding, Value::Null).await;
    plane.local.etcd().compact().await.unwrap();
    plane.local.etcd().defragment().await.unwrap();
}
