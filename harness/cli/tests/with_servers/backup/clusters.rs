//! Two control planes with the backup's account, and with kinds of several versions, groups and scopes.
//!
//! `old` has no garbage collector, so an export can find a deletion at any stage. `new` has one, and its CRDs give
//! each `price` a default currency.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use kab_lab::local::ComponentSpec;
use serde_json::{Value, json};

use super::{Cluster, kubeconfig};
use crate::common::Sandbox;
use crate::common::shell::{Shell, commands_of};

pub const ACCOUNT: &str = "system:serviceaccount:shop-backup:backup";
pub const GROUP: &str = "shop.example.com";
pub const V1: &str = "shop.example.com/v1";
pub const BETA: &str = "shop.example.com/v1beta1";
/// Only parcels serve this version, as their second one.
pub const V2: &str = "shop.example.com/v2";
/// Only parcels serve this version, and it has no field of theirs.
pub const ALPHA: &str = "shop.example.com/v1alpha1";
pub const FINALIZER: &str = "shop.example.com/hold";
pub const NAMESPACES: [&str; 2] = ["tenant-1", "tenant-2"];
/// Has the script and the role of that release, and one of its exports.
pub const EARLIER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/b30c9540");
const LABEL: &str = "test";
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const MAX_POLLS: usize = 6000;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Kind {
    pub api_version: &'static str,
    pub name: &'static str,
    pub is_namespaced: bool,
}

/// The only kind with a status subresource.
pub const PARCEL: Kind = Kind { api_version: V1, name: "Parcel", is_namespaced: true };
pub const DEPOT: Kind = Kind { api_version: V1, name: "Depot", is_namespaced: false };
pub const ROUTE: Kind = Kind { api_version: BETA, name: "Route", is_namespaced: true };
pub const CARRIER: Kind =
    Kind { api_version: "fleet.example.com/v1", name: "Carrier", is_namespaced: false };
pub const CONFIG_MAP: Kind = Kind { api_version: "v1", name: "ConfigMap", is_namespaced: true };
/// The only kind that the account may not read.
pub const SECRET: Kind = Kind { api_version: "v1", name: "Secret", is_namespaced: true };
const CUSTOM_KINDS: [Kind; 4] = [PARCEL, DEPOT, ROUTE, CARRIER];
const KINDS: [Kind; 6] = [PARCEL, DEPOT, ROUTE, CARRIER, CONFIG_MAP, SECRET];

impl Kind {
    fn plural(self) -> String {
        format!("{}s", self.name.to_lowercase())
    }

    fn collection(self, namespace: Option<&str>) -> String {
        let root = if self.api_version == "v1" { "api" } else { "apis" };
        let scope = namespace.map(|name| format!("/namespaces/{name}")).unwrap_or_default();
        format!("/{root}/{}{scope}/{}", self.api_version, self.plural())
    }

    fn crd(self, has_default: bool) -> Value {
        let (group, version) = self.api_version.split_once('/').unwrap();
        let open = |properties: Value| json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": properties });
        let price = open(json!({ "currency": { "type": "string", "default": "EUR" } }));
        let part = open(json!({ "price": price }));
        let schema =
            open(if has_default { json!({ "spec": part, "status": part }) } else { json!({}) });
        let serve = |name: &str| {
            let subresources = if self == PARCEL { json!({ "status": {} }) } else { json!({}) };
            json!({ "name": name, "served": true, "storage": name == version, "subresources": subresources, "schema": { "openAPIV3Schema": schema } })
        };
        let mut versions = vec![serve(version)];
        if self == PARCEL {
            let mut empty = serve("v1alpha1");
            empty["schema"]["openAPIV3Schema"] = json!({ "type": "object" });
            versions.extend([serve("v2"), empty]);
        }
        json!({ "metadata": { "name": format!("{}.{group}", self.plural()) }, "spec": {
            "group": group,
            "scope": if self.is_namespaced { "Namespaced" } else { "Cluster" },
            "names": { "kind": self.name, "plural": self.plural() },
            "versions": versions,
        } })
    }

    pub fn object(self, name: &str) -> Value {
        json!({ "apiVersion": self.api_version, "kind": self.name, "spec": { "weight": 1 }, "metadata": {
            "name": name, "namespace": self.is_namespaced.then_some(NAMESPACES[0]), "labels": { LABEL: "backup" },
        } })
    }

    /// Returns a reference to an owner that does not exist.
    pub fn gone(self, name: &str) -> Value {
        json!({ "apiVersion": self.api_version, "kind": self.name, "name": name, "uid": format!("uid-of-{name}") })
    }
}

pub fn reference(owner: &Value) -> Value {
    super::owned_by(owner)["ownerReferences"][0].clone()
}

pub fn references(object: &Value) -> &[Value] {
    object["metadata"]["ownerReferences"].as_array().map_or(&[], Vec::as_slice)
}

pub fn is_deleting(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

fn name_of(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

fn collection_of(object: &Value) -> String {
    let kind = KINDS.iter().find(|kind| object["kind"] == kind.name).unwrap();
    kind.collection(object["metadata"]["namespace"].as_str())
}

fn path_of(object: &Value) -> String {
    format!("{}/{}", collection_of(object), name_of(object))
}

#[track_caller]
fn poll(condition: impl Fn() -> bool) {
    for _ in 0..MAX_POLLS {
        if condition() {
            return;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    panic!("the condition never became true");
}

/// Writes the input of a test, which is faster than a kubectl for each request.
pub struct Admin {
    client: kube::Client,
    cluster: Cluster,
    _files: Sandbox,
}

impl Admin {
    fn start(controller_manager: Option<ComponentSpec>, has_default: bool) -> Self {
        let files = Sandbox::new();
        let cluster = Cluster::start(&files, controller_manager);
        for kind in CUSTOM_KINDS {
            cluster.create(
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                &kind.crd(has_default),
            );
        }
        for name in NAMESPACES {
            cluster.create("/api/v1/namespaces", &json!({ "metadata": { "name": name } }));
        }
        let carriers = json!({ "apiGroups": ["fleet.example.com"], "resources": ["carriers"], "verbs": ["get"] });
        cluster.grant(ACCOUNT, "carriers", &[carriers]);
        let client = cluster
            .runtime
            .block_on(kab_cluster::client::connect(cluster.local.kubeconfig()))
            .unwrap();
        Self { client, cluster, _files: files }
    }

    /// Returns `None` for the status 404.
    fn send(&self, method: &str, path: &str, body: Option<&Value>) -> Option<Value> {
        let format =
            if method == "PATCH" { "application/merge-patch+json" } else { "application/json" };
        let request =
            hyper::Request::builder().method(method).uri(path).header("content-type", format);
        let request =
            request.body(body.map(Value::to_string).unwrap_or_default().into_bytes()).unwrap();
        match self.cluster.runtime.block_on(self.client.request(request)) {
            Ok(response) => Some(response),
            Err(kube::Error::Api(status)) if status.code == 404 => None,
            Err(error) => panic!("{method} {path}: {error}"),
        }
    }

    pub fn create(&self, object: &Value) -> Value {
        self.send("POST", &collection_of(object), Some(object)).unwrap()
    }

    pub fn add(&self, kind: Kind, name: &str, owners: &[Value]) -> Value {
        let mut object = kind.object(name);
        object["metadata"]["ownerReferences"] = owners.into();
        self.create(&object)
    }

    pub fn patch(&self, object: &Value, patch: &Value) -> Value {
        let is_status = object["kind"] == PARCEL.name && patch.get("status").is_some();
        let path = path_of(object) + if is_status { "/status" } else { "" };
        self.send("PATCH", &path, Some(patch)).unwrap()
    }

    pub fn set_owners(&self, object: &Value, owners: &[Value]) {
        self.patch(object, &json!({ "metadata": { "ownerReferences": owners } }));
    }

    pub fn delete(&self, object: &Value, policy: &str) {
        self.send("DELETE", &path_of(object), Some(&json!({ "propagationPolicy": policy })));
    }

    fn list(&self) -> Vec<Value> {
        let mut objects = Vec::new();
        for kind in KINDS {
            let path = format!("{}?labelSelector={LABEL}", kind.collection(None));
            for item in self.send("GET", &path, None).unwrap()["items"].as_array_mut().unwrap() {
                item["kind"] = kind.name.into();
                objects.push(item.take());
            }
        }
        objects
    }

    pub fn clear(&self) {
        let release = json!({ "metadata": { "finalizers": null } });
        for object in self.list() {
            self.delete(&object, "Background");
            if object["metadata"]["finalizers"].is_array() {
                self.send("PATCH", &path_of(&object), Some(&release));
            }
        }
        poll(|| self.list().is_empty());
    }

    /// The collector has one worker, so when it has deleted new garbage of each kind, it has seen all earlier writes.
    /// Its own writes can give it more work, so this repeats until nothing changes.
    fn await_collector(&self) {
        poll(|| {
            let before = self.list();
            for garbage in
                [PARCEL, DEPOT, ROUTE].map(|kind| self.add(kind, "garbage", &[DEPOT.gone("none")]))
            {
                poll(|| self.send("GET", &path_of(&garbage), None).is_none());
            }
            self.list() == before
        });
    }
}

/// Objects by their names.
pub type Objects = BTreeMap<String, Value>;

pub struct Clusters {
    pub old: Admin,
    pub new: Admin,
    pub shell: Shell,
    _files: Sandbox,
}

impl Clusters {
    pub fn start() -> Self {
        let flags = [("concurrent-gc-syncs", "1"), ("kube-api-qps", "1000")];
        let flags = flags.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let new = Admin::start(Some(ComponentSpec { flags }), true);
        let old = Admin::start(None, false);
        let files = Sandbox::new();
        let config = files.path().join("config");
        std::fs::write(
            &config,
            kubeconfig([("old", &old.cluster), ("new", &new.cluster)]).to_string(),
        )
        .unwrap();
        let shell = Shell::new(&files, &config);
        let grant = commands_of("backup.md").pop().unwrap();
        for context in ["old", "new"] {
            let kubectl = format!("kubectl --context {context}");
            shell.succeeds(&format!(
                "{kubectl} apply -f scenarios/design-backup/ -f scenarios/design-guards/owners.yaml"
            ));
            shell.succeeds(&grant.replace("kubectl --context new", &kubectl));
            shell.await_success(&format!("{kubectl} auth can-i get configmaps --as {ACCOUNT}; {kubectl} get parcels,depots,routes,carriers"), "");
        }
        Self { old, new, shell, _files: files }
    }

    /// Returns a command that runs `script` with the backup's account.
    pub fn command(&self, script: &str, arguments: &str) -> Command {
        self.shell.command(&format!("exec {script} {arguments} --as {ACCOUNT}"))
    }

    pub fn read_with_kubectl(&self, context: &str) -> Objects {
        let kinds = "parcels.v1.shop.example.com,depots,routes,carriers,configmaps,secrets";
        let list = self
            .shell
            .succeeds(&format!("kubectl --context {context} get {kinds} -A -l {LABEL} -o json"));
        let list: Value = serde_json::from_str(&list).unwrap();
        list["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|item| (name_of(item).to_owned(), item.clone()))
            .collect()
    }

    /// Returns what the new cluster has once its garbage collector is idle.
    pub fn survivors(&self) -> Objects {
        self.new.await_collector();
        self.read_with_kubectl("new")
    }

    pub fn clear(&self) {
        self.old.clear();
        self.new.clear();
    }
}
