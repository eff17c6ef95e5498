//! A control plane to inspect, with an audit log. It has no controller manager, so objects with
//! invalid owners stay.

use std::time::Duration;

use futures::{StreamExt, stream};
use http_body_util::BodyExt;
use kab_cluster::client::{connect, install_tls_provider};
use kab_lab::apiserver::Features;
use kab_lab::assets::Finder;
use kab_lab::local::{Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use serde_json::{Value, json};

use crate::common::Sandbox;
use crate::inspect::yaml;

const TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub struct Plane {
    pub local: Local,
    pub supervisor: Supervisor,
    client: kube::Client,
    /// Its kubeconfig has the contexts `admin`, `reader` and `stranger`. Each impersonates the user
    /// of that name, and only `admin` has permissions at first.
    pub sandbox: Sandbox,
}

impl Plane {
    pub async fn start(more_apiservers: u32) -> Self {
        install_tls_provider();
        let (sandbox, supervisor) = (Sandbox::new(), Supervisor::new().unwrap());
        let assets = Finder::from_env(Vec::new()).unwrap().find(false, &Silent).unwrap();
        let features = Features { audit: Some("Metadata".into()), ..Features::default() };
        let spec = LocalSpec { features, more_apiservers, ..LocalSpec::unmeasured() };
        let dir = sandbox.path().join("plane");
        std::fs::create_dir(&dir).unwrap();
        let local = Local::start(&spec, &assets, &dir, &supervisor, &Silent).await.unwrap();

        let mut config = yaml(&std::fs::read_to_string(local.kubeconfig()).unwrap());
        let names = ["admin", "reader", "stranger"];
        let users = names.map(|name| {
            let mut user = config["users"][0]["user"].clone();
            user["as"] = name.into();
            if name == "admin" {
                user["as-groups"] = json!(["system:masters"]);
            }
            json!({ "name": name, "user": user })
        });
        let context = |name| json!({ "name": name, "context": { "cluster": "kab", "user": name } });
        (config["users"], config["contexts"]) = (json!(users), json!(names.map(context)));
        std::fs::write(sandbox.path().join("kubeconfig"), config.to_string()).unwrap();
        Self { client: connect(local.kubeconfig()).await.unwrap(), local, supervisor, sandbox }
    }

    /// The API server holds back a create for 2 s if its CRD is new. If it replaces the CRD's storage
    /// meanwhile, it asks for the request again, and client-go sends it.
    pub async fn send(&self, method: &str, path: &str, media: &str, body: &Value) -> (u16, Value) {
        let (status, answer) = self.send_once(method, path, media, body).await;
        if status == 503 && answer["message"] == "apiserver is shutting down" {
            return self.send_once(method, path, media, body).await;
        }
        (status, answer)
    }

    async fn send_once(&self, method: &str, path: &str, media: &str, body: &Value) -> (u16, Value) {
        let request =
            hyper::Request::builder().method(method).uri(path).header("content-type", media);
        let body = if body.is_null() { Vec::new() } else { body.to_string().into_bytes() };
        let response = self.client.send(request.body(body.into()).unwrap()).await.unwrap();
        let status = response.status().as_u16();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        (status, serde_json::from_slice(&body).unwrap_or_default())
    }

    /// Starts a watch, which lasts until the result is dropped.
    pub async fn open(&self, path: &str) -> kube::client::Body {
        let response = self
            .client
            .send(hyper::Request::get(path).body(Vec::new().into()).unwrap())
            .await
            .unwrap();
        assert_eq!(response.status(), 200);
        response.into_body()
    }

    /// Sends a request that must succeed. A PATCH is a merge patch.
    pub async fn request(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, body) = self.send(method, path, media_type(method), &body).await;
        assert!(status < 300, "{method} {path}: {body}");
        body
    }

    /// Repeats a request without a body until it returns `status`.
    pub async fn until(&self, method: &str, path: &str, status: u16) {
        let mut ticks = tokio::time::interval(POLL_INTERVAL);
        let reached = async {
            while self.send(method, path, media_type(method), &Value::Null).await.0 != status {
                ticks.tick().await;
            }
        };
        let reached = tokio::time::timeout(TIMEOUT, reached).await;
        reached.unwrap_or_else(|_| panic!("{method} {path} does not return {status}"));
    }

    /// Applies `object`, and returns it as stored. Waits until a CRD is served.
    pub async fn apply(&self, object: &Value) -> Value {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let (version, kind) = (text(&object["apiVersion"]), text(&object["kind"]));
        let root = if version == "v1" { "api" } else { "apis" };
        let plural = format!("{}s", kind.to_lowercase()).replace("policys", "policies");
        let namespace = object["metadata"]["namespace"].as_str();
        let within = namespace.map(|name| format!("/namespaces/{name}")).unwrap_or_default();
        let name = text(&object["metadata"]["name"]);
        let path =
            format!("/{root}/{version}{within}/{plural}/{name}?fieldManager=test&force=true");
        let (status, stored) =
            self.send("PATCH", &path, "application/apply-patch+yaml", object).await;
        assert!(status < 300, "{path}: {stored}");
        if kind == "CustomResourceDefinition" {
            let spec = &object["spec"];
            let [group, version, plural] =
                [&spec["group"], &spec["versions"][0]["name"], &spec["names"]["plural"]].map(text);
            self.until("GET", &format!("/apis/{group}/{version}/{plural}?limit=1"), 200).await;
        }
        stored
    }

    pub async fn apply_all(&self, objects: impl IntoIterator<Item = Value>) {
        let applied = stream::iter(objects).map(async |object| self.apply(&object).await);
        applied.buffer_unordered(8).count().await;
    }

    /// Applies the documents of a YAML text.
    pub async fn apply_text(&self, text: &str) {
        let file = self.sandbox.path().join("applied.yaml");
        std::fs::write(&file, text).unwrap();
        for found in kab_scenario::read_objects(&file).unwrap() {
            self.apply(&found.object).await;
        }
    }

    /// Executes `steps` of a built-in scenario, with three objects where it has many. Its CRD gets
    /// the group `GROUP.example.com`, so that several scenarios fit into one cluster.
    pub async fn replay(&self, scenario: &str, group: &str, steps: &[&str]) {
        let read = |file: &str| {
            let path = format!("{}/../../scenarios/{file}", env!("CARGO_MANIFEST_DIR"));
            let text = std::fs::read_to_string(path).unwrap().replace("{namespace}", "default");
            text.replace("shop.example.com", &format!("{group}.example.com"))
        };
        let scenario = yaml(&read(&format!("{scenario}.yaml")));
        for name in steps {
            let mut all = scenario["spec"]["steps"].as_array().unwrap().iter();
            let step = all.find(|step| step["name"] == *name).unwrap();
            if let Some(file) = step["apply"]["manifests"][0].as_str() {
                self.apply_text(&read(file)).await;
                continue;
            }
            let step = step.to_string();
            for i in 0..if step.contains("{i}") { 3 } else { 1 } {
                self.execute(serde_json::from_str(&step.replace("{i}", &i.to_string())).unwrap())
                    .await;
            }
        }
    }

    async fn execute(&self, mut step: Value) {
        if let Some(manifests) = step.pointer_mut("/apply/manifests").and_then(Value::as_array_mut)
        {
            for manifest in manifests {
                if manifest["apiVersion"].as_str().unwrap().contains("example.com") {
                    let metadata = manifest["metadata"].as_object_mut().unwrap();
                    metadata.entry("namespace").or_insert("default".into());
                }
                self.apply(manifest).await;
            }
            return;
        }
        let request = &step["request"];
        let (method, path) =
            (request["method"].as_str().unwrap_or("GET"), request["path"].as_str().unwrap());
        if let Some(status) = request["until"]["status"].as_u64() {
            return self.until(method, path, status.try_into().unwrap()).await;
        }
        let media = request["headers"]["content-type"].as_str().unwrap_or(media_type(method));
        let (status, body) = self.send(method, path, media, &request["body"]).await;
        assert!(status < 300, "{step}: {body}");
    }

    /// Returns the audit events of the three users.
    pub fn audit_log(&self) -> Vec<Value> {
        let text =
            std::fs::read_to_string(self.local.audit_logs().unwrap().join("audit.log")).unwrap();
        let lines = text.lines().filter(|line| line.contains("impersonatedUser"));
        lines.map(|line| serde_json::from_str(line).unwrap()).collect()
    }
}

fn media_type(method: &str) -> &'static str {
    if method == "PATCH" { "application/merge-patch+json" } else { "application/json" }
}
