//! Test fixtures: one shared control plane, and a namespace with an operation log for each test.

// clippy's exceptions for tests do not cover helper functions.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, dead_code)]

pub mod proxy;

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use kab_cluster::client::{connect, install_tls_provider};
use kab_evidence::clock::Mono;
use kab_evidence::folder::{CellFolder, RunFolder};
use kab_evidence::id::{OP_ANNOTATION, OpId};
use kab_evidence::join::Joined;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_lab::assets::Finder;
use kab_lab::local::{Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use kab_verdict::watch::{self, Guarantee, Watch};
use kab_watch::WatchSpec;
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams, PostParams};
use kube::core::GroupVersionKind;
use serde_json::json;
use tokio::sync::Mutex;

/// Generous, because only a failing test waits this long.
pub const TIMEOUT: Duration = Duration::from_secs(60);

struct ControlPlane {
    local: Local,
    _supervisor: Supervisor,
    _dir: tempfile::TempDir,
}

/// The control plane that the running tests share.
static PLANE: Mutex<Weak<ControlPlane>> = Mutex::const_new(Weak::new());

async fn plane() -> Arc<ControlPlane> {
    let mut shared = PLANE.lock().await;
    if let Some(plane) = shared.upgrade() {
        return plane;
    }
    install_tls_provider();
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let assets = Finder::from_env(Vec::new()).unwrap().find(false, &Silent).unwrap();
    let local = LocalSpec::unmeasured();
    let local = Local::start(&local, &assets, dir.path(), &supervisor, &Silent).await.unwrap();
    let plane = Arc::new(ControlPlane { local, _supervisor: supervisor, _dir: dir });
    install_crd(&connect(plane.local.kubeconfig()).await.unwrap()).await;
    *shared = Arc::downgrade(&plane);
    plane
}

fn resource(group: &str, version: &str, kind: &str, plural: &str) -> ApiResource {
    ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(group, version, kind), plural)
}

/// Installs the Todo CRD, and waits until it is served.
async fn install_crd(client: &kube::Client) {
    let crd = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": { "name": "todos.example.com" },
        "spec": {
            "group": "example.com", "scope": "Namespaced",
            "names": { "plural": "todos", "singular": "todo", "kind": "Todo", "listKind": "TodoList" },
            "versions": [{ "name": "v1", "served": true, "storage": true, "schema": {
                "openAPIV3Schema": { "type": "object", "x-kubernetes-preserve-unknown-fields": true }
            } }],
        },
    });
    let kind = "CustomResourceDefinition";
    let crds = resource("apiextensions.k8s.io", "v1", kind, "customresourcedefinitions");
    let crds: Api<DynamicObject> = Api::all_with(client.clone(), &crds);
    let params = PatchParams::apply("test").force();
    crds.patch("todos.example.com", &params, &Patch::Apply(&crd)).await.unwrap();
    let todos: Api<DynamicObject> =
        Api::all_with(client.clone(), &resource("example.com", "v1", "Todo", "todos"));
    let served = async {
        while todos.list(&Default::default()).await.is_err() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, served).await.unwrap();
}

/// A namespace for Todos, and the evidence folder of one test.
pub struct Fixture {
    pub client: kube::Client,
    pub kubeconfig: std::path::PathBuf,
    pub cell: CellFolder,
    namespace: String,
    oplog: Option<JsonlWriter<OpRecord>>,
    ops: Vec<OpId>,
    _dir: tempfile::TempDir,
    _plane: Arc<ControlPlane>,
}

impl Fixture {
    pub async fn new(namespace: &str) -> Self {
        let plane = plane().await;
        let client = connect(plane.local.kubeconfig()).await.unwrap();
        let namespaces: Api<DynamicObject> =
            Api::all_with(client.clone(), &resource("", "v1", "Namespace", "namespaces"));
        let object = json!({
            "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": namespace },
        });
        let object = serde_json::from_value(object).unwrap();
        namespaces.create(&PostParams::default(), &object).await.unwrap();
        let dir = tempfile::tempdir().unwrap();
        let cell = RunFolder::create(dir.path()).unwrap().cell("naive");
        let oplog = Some(JsonlWriter::append_to(&cell.ops_path()).unwrap());
        Self {
            client,
            kubeconfig: plane.local.kubeconfig().to_owned(),
            cell,
            namespace: namespace.to_owned(),
            oplog,
            ops: Vec::new(),
            _dir: dir,
            _plane: plane,
        }
    }

    pub fn spec(&self, step: &str, count: u32) -> WatchSpec {
        WatchSpec {
            tenant: None,
            step: step.to_owned(),
            watch_dir: self.cell.watch_dir(),
            group: "example.com".into(),
            version: "v1".into(),
            plural: "todos".into(),
            kind: "Todo".into(),
            namespace: Some(self.namespace.clone()),
            count,
            stall: None,
            relist: kab_watch::Relist::Stream,
            max_concurrent_lists: None,
            selector: None,
            shares: None,
            own_connections: false,
        }
    }

    /// All operations so far.
    pub fn ops(&self) -> &[OpId] {
        &self.ops
    }

    /// Creates `count` Todos sequentially, and logs the operations.
    pub async fn create(&mut self, count: usize) {
        let todos = resource("example.com", "v1", "Todo", "todos");
        let todos: Api<DynamicObject> =
            Api::namespaced_with(self.client.clone(), &self.namespace, &todos);
        for _ in 0..count {
            let op = OpId::new(5, self.ops.len() as u64);
            let name = format!("todo-{}", self.ops.len());
            let object = json!({
                "apiVersion": "example.com/v1", "kind": "Todo",
                "metadata": { "name": name, "annotations": { OP_ANNOTATION: op.to_string() } },
                "spec": { "message": "x".repeat(700), "when": "2030-01-01T00:00:00Z" },
            });
            let object: DynamicObject = serde_json::from_value(object).unwrap();
            let sent = Mono::now();
            let created = todos.create(&PostParams::default(), &object).await.unwrap();
            self.oplog.as_ref().unwrap().append(OpRecord {
                op,
                step: "write".into(),
                kind: OpKind::Create,
                key: Some(name),
                intended: sent,
                sent: Some(sent),
                done: Some(Mono::now()),
                outcome: Outcome::Ok,
                class: "http-201".into(),
                uid: created.metadata.uid,
                rv: created.metadata.resource_version,
                bytes_out: 0,
                bytes_in: 0,
                detail: None,
            });
            self.ops.push(op);
        }
    }

    /// Creates a Todo that a typed client cannot decode.
    pub async fn poison(&self) {
        let todos = resource("example.com", "v1", "Todo", "todos");
        let todos: Api<DynamicObject> =
            Api::namespaced_with(self.client.clone(), &self.namespace, &todos);
        let object = json!({
            "apiVersion": "example.com/v1", "kind": "Todo",
            "metadata": { "name": "poison" }, "spec": { "message": 42 },
        });
        let object = serde_json::from_value(object).unwrap();
        todos.create(&PostParams::default(), &object).await.unwrap();
    }

    /// Evaluates the evidence. Stop the watchers first.
    pub fn evaluate(&mut self) -> Watch {
        self.oplog.take().unwrap().finish().unwrap();
        watch::read(&self.cell, &Joined::read(&self.cell).unwrap(), &[], None).unwrap().unwrap()
    }
}

pub fn broken(watch: &Watch) -> BTreeSet<Guarantee> {
    watch.broken().map(|result| result.guarantee).collect()
}
