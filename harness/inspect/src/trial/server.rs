//! The local API server of a trial. It starts at the first use.
//!
//! Nothing readable stays on disk, even if kab is killed: etcd's data is encrypted with a key that
//! only the API server's memory has, and the logs, which can quote objects, have no file name.

use std::fs;
use std::time::Duration;

use http::header::{ACCEPT, CONTENT_TYPE};
use http::{Method, Request};
use kab_cluster::client::{connect, install_tls_provider};
use kab_lab::apiserver::{self, Features};
use kab_lab::assets::Finder;
use kab_lab::local::{EtcdSpec, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::{Progress, run_blocking};
use kab_lab::state::{LabDir, Labs};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};
use tower::BoxError;

use super::message;
use crate::crd::COLLECTION;
use crate::read::api::{Failure, read_all};

pub use crate::read::api::JSON;
pub const MERGE: &str = "application/merge-patch+json";
pub const APPLY: &str = "application/apply-patch+yaml";
const JSON_PATCH: &str = "application/json-patch+json";
const TABLE: &str = "application/json;as=Table;g=meta.k8s.io;v=v1";

const TIMEOUT: Duration = Duration::from_secs(90);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// etcd's largest recommended quota.
const QUOTA_BYTES: u64 = 8 << 30;

/// Dropping it kills the processes, and then deletes their files.
pub struct TrialServer {
    finder: Finder,
    /// A failure to start is kept, so that it costs its time only once.
    running: Option<Result<Running, String>>,
}

struct Running {
    api: Api,
    local: Local,
    _supervisor: Supervisor,
    _dir: LabDir,
}

impl TrialServer {
    pub const fn new(finder: Finder) -> Self {
        Self { finder, running: None }
    }

    pub(super) async fn start(&mut self, progress: &dyn Progress) -> Result<&Api, String> {
        let running = match self.running.take() {
            Some(running) => running,
            None => Running::start(self.finder.clone(), progress)
                .await
                .map_err(|error| format!("the local API server did not start: {error}")),
        };
        self.running.insert(running).as_ref().map(|running| &running.api).map_err(Clone::clone)
    }

    pub(crate) async fn stop(&mut self) {
        if let Some(Ok(running)) = self.running.take() {
            running.local.stop_now().await;
        }
    }
}

impl Running {
    async fn start(finder: Finder, progress: &dyn Progress) -> Result<Self, BoxError> {
        install_tls_provider();
        let assets = run_blocking(progress, move |progress| finder.find(false, progress)).await?;
        progress.status("starting a local API server");
        let (dir, supervisor) = (Labs::from_env()?.create(None)?, Supervisor::new()?);
        let logs = dir.path().join("logs");
        let mut spec = LocalSpec {
            etcd: EtcdSpec { fsync: false, quota_bytes: QUOTA_BYTES, ..EtcdSpec::default() },
            features: Features { encryption: true, ..Features::default() },
            logs: Some(logs.clone()),
            ..LocalSpec::default()
        };
        // Copies then need no namespaces.
        spec.apiserver
            .flags
            .insert("disable-admission-plugins".into(), "NamespaceLifecycle".into());
        let local = Local::start(&spec, &assets, dir.path(), &supervisor, progress).await?;
        local.record_in(&dir)?;
        // It has the key.
        fs::remove_dir_all(apiserver::folder(dir.path()))?;
        fs::remove_dir_all(logs)?;
        let kubernetes = format!("Kubernetes {}", assets.apiserver.version);
        let api = Api { client: connect(local.kubeconfig()).await?, kubernetes };
        Ok(Self { api, local, _supervisor: supervisor, _dir: dir })
    }
}

pub struct Api {
    client: Client,
    /// Its version.
    pub kubernetes: String,
}

pub struct Response {
    pub status: u16,
    pub body: Value,
}

impl Response {
    pub const fn is_success(&self) -> bool {
        matches!(self.status, 200..300)
    }

    /// Leaves out the message, because it can quote an object.
    pub fn unexpected(&self) -> String {
        format!("the local API server returned {} for a copy", self.status)
    }

    pub fn expect_success(self) -> Result<Value, String> {
        if self.is_success() { Ok(self.body) } else { Err(self.unexpected()) }
    }
}

impl Api {
    /// For a GET, `media_type` is the one to accept.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        media_type: &str,
        body: &Value,
    ) -> Result<Response, String> {
        let request = Request::builder().uri(path).method(&method);
        let request = match method {
            Method::GET => request.header(ACCEPT, media_type).body(Body::empty()),
            _ => {
                request.header(CONTENT_TYPE, media_type).body(body.to_string().into_bytes().into())
            }
        };
        let exchange = async {
            let response = self.client.send(request.map_err(|_| Failure::Malformed)?).await?;
            let status = response.status().as_u16();
            let body = serde_json::from_slice(&read_all(response.into_body()).await?);
            Ok(Response { status, body: body.unwrap_or_default() })
        };
        let response = timeout(TIMEOUT, exchange).await.unwrap_or(Err(Failure::Timeout));
        response.map_err(|why| format!("the local API server does not respond: {why}"))
    }

    pub async fn replace_spec(&self, crd: &Value, query: &str) -> Result<Response, String> {
        let name = crd["metadata"]["name"].as_str().unwrap_or_default();
        let patch = json!([{ "op": "replace", "path": "/spec", "value": crd["spec"] }]);
        self.send(Method::PATCH, &format!("{COLLECTION}/{name}{query}"), JSON_PATCH, &patch).await
    }

    /// Creates or updates `crd`, whose first version must be served, and waits until it is in force.
    /// A printer column with the name `stage` shows that.
    pub async fn install(&self, mut crd: Value, stage: &str) -> Result<(), String> {
        let column = json!({ "name": stage, "type": "string", "jsonPath": ".metadata.name" });
        crd["spec"]["versions"][0]["additionalPrinterColumns"] = json!([column]);
        let mut response = self.replace_spec(&crd, "").await?;
        if response.status == 404 {
            response = self.send(Method::POST, COLLECTION, JSON, &crd).await?;
        }
        if !response.is_success() {
            let message = message(&response);
            return Err(format!("the local API server rejects the {stage} CRD: {message}"));
        }
        let text = |pointer| crd.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        let [group, version, plural] =
            ["/spec/group", "/spec/versions/0/name", "/spec/names/plural"].map(text);
        let path = format!("/apis/{group}/{version}/{plural}?limit=1");
        let in_force = async {
            loop {
                let table = self.send(Method::GET, &path, TABLE, &Value::Null).await?.body;
                if table["columnDefinitions"][1]["name"] == stage {
                    return Ok(());
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        timeout(TIMEOUT, in_force)
            .await
            .unwrap_or_else(|_| Err(format!("the local API server does not serve the {stage} CRD")))
    }
}
