//! The fixture for operator tests, with helpers to manage instances and send them requests.

use std::sync::Arc;
use std::time::Duration;

use http::StatusCode;
use http_body_util::BodyExt;
use k8s_openapi::api::core::v1::Pod;
use kab_backend::controller::K8sAsBackend;
use kab_backend::defect::Defects;
use kab_backend::deploy::{DeploySpec, Limits};
use kab_backend::operator::FIRST;
use kab_backend::pods::{OPERATOR_NAMESPACE, PodsSpec};
use kab_backend::system::System;
use kab_cluster::client::{connect, connect_plain};
use kab_evidence::clock::Mono;
use kab_evidence::id::{OpId, TRACEPARENT};
use kab_lab::process::Supervisor;
use kube::api::{Api, ListParams, LogParams};
use kube::client::Body;
use kube::runtime::wait;
use kube::{Client, ResourceExt};
use serde_json::{Value, json};
use tokio::sync::MutexGuard;

use super::cluster::{Cluster, PodRuntime};

/// Generous, because only a failing test waits this long.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// One test's namespace and its exclusive use of a cluster.
pub struct Fixture {
    pub spec: DeploySpec,
    pub admin: Client,
    pub supervisor: Supervisor,
    /// Set if the cluster has nodes.
    pub pods: Option<PodsSpec>,
    _dir: tempfile::TempDir,
    _turn: MutexGuard<'static, ()>,
    cluster: Arc<Cluster>,
}

impl Drop for Fixture {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.cluster.mark_dirty();
        }
    }
}

impl Fixture {
    pub async fn new(
        runtime: PodRuntime,
        namespace: &str,
        variant: System,
        defects: Defects,
    ) -> Self {
        let (cluster, turn) = Cluster::take(runtime).await;
        let dir = tempfile::tempdir().unwrap();
        let spec = DeploySpec {
            host: std::net::Ipv4Addr::LOCALHOST.into(),
            kubeconfig: cluster.kubeconfig().to_owned(),
            variant,
            defects,
            namespace: namespace.to_owned(),
            program: env!("CARGO_BIN_EXE_kab_app").into(),
            leading_args: Vec::new(),
            replicas: Vec::new(),
            work_dir: dir.path().join("work"),
            spans_dir: dir.path().join("spans"),
            logs_dir: dir.path().join("logs"),
            limits: Limits::default(),
            prefix: String::new(),
        };
        std::fs::create_dir_all(&spec.logs_dir).unwrap();
        let pods = cluster.pods(&spec);
        let spec = pods.as_ref().map_or(spec, |pods| pods.deploy.clone());
        let admin = connect(cluster.kubeconfig()).await.unwrap();
        let supervisor = Supervisor::new().unwrap();
        Self { spec, admin, supervisor, pods, _dir: dir, _turn: turn, cluster }
    }

    /// Waits until the first instance is ready, and returns it.
    pub async fn first(&self) -> K8sAsBackend {
        self.ready(&self.spec.namespace, FIRST).await
    }

    /// Waits until an instance is ready, and returns it.
    pub async fn ready(&self, namespace: &str, name: &str) -> K8sAsBackend {
        let instances: Api<K8sAsBackend> = Api::namespaced(self.admin.clone(), namespace);
        let ready = |backend: Option<&K8sAsBackend>| backend.is_some_and(K8sAsBackend::is_ready);
        match tokio::time::timeout(TIMEOUT, wait::await_condition(instances, name, ready)).await {
            Ok(backend) => backend.unwrap().unwrap(),
            Err(_) => panic!("{namespace}/{name} did not become ready\n{}", self.logs().await),
        }
    }

    /// Deletes an instance and waits until its finalizer, if any, has run.
    pub async fn delete_instance(&self, namespace: &str, name: &str) {
        let instances: Api<K8sAsBackend> = Api::namespaced(self.admin.clone(), namespace);
        let uid = instances.get(name).await.unwrap().uid().unwrap();
        instances.delete(name, &Default::default()).await.unwrap();
        let deletion = wait::await_condition(instances, name, wait::conditions::is_deleted(&uid));
        match tokio::time::timeout(TIMEOUT, deletion).await {
            Ok(deletion) => drop(deletion.unwrap()),
            Err(_) => panic!("{namespace}/{name} does not go\n{}", self.logs().await),
        }
    }

    /// Creates a Todo through the instance's gateway, and returns the response.
    pub async fn create(
        &self,
        backend: &K8sAsBackend,
        code: &str,
        message: &str,
        op: OpId,
    ) -> (StatusCode, Value) {
        let (client, path) = match &self.pods {
            None => (connect_plain(gateway(backend).parse().unwrap()).unwrap(), String::new()),
            // Reach the Service through the API server's proxy.
            Some(_) => {
                let (namespace, name) = (backend.namespace().unwrap(), backend.name_any());
                let service = format!("/api/v1/namespaces/{namespace}/services/{name}-app:http");
                (self.admin.clone(), format!("{service}/proxy"))
            }
        };
        let todo = json!({ "code": code, "message": message, "when": "2030-01-02T03:04:05Z" });
        let request = http::Request::post(format!("{path}/api/todo"))
            .header(TRACEPARENT, op.traceparent())
            .body(Body::from(todo.to_string().into_bytes()))
            .unwrap();
        let response = client.send(request).await.unwrap();
        let status = response.status();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        (status, serde_json::from_slice(&body).unwrap_or(Value::Null))
    }

    /// Asserts that the instance accepts a Todo. Retries on nodes, whose routes to new pods lag.
    pub async fn assert_accepts(&self, backend: &K8sAsBackend, code: &str, op: OpId) {
        let started = Mono::now();
        loop {
            let (status, response) = self.create(backend, code, "hello", op).await;
            if status.is_success() {
                return;
            }
            let may_retry = self.pods.is_some() && Mono::now().since(started) < TIMEOUT;
            assert!(may_retry, "{status} {response}\n{}", self.logs().await);
        }
    }

    /// Returns the logs of the operator and all pods, for failure messages.
    pub async fn logs(&self) -> String {
        let mut logs = Vec::new();
        for file in std::fs::read_dir(&self.spec.logs_dir).into_iter().flatten().flatten() {
            let text = std::fs::read_to_string(file.path()).unwrap_or_default();
            logs.push(format!("{}:\n{text}", file.path().display()));
        }
        for namespace in [OPERATOR_NAMESPACE, &self.spec.namespace] {
            let pods: Api<Pod> = Api::namespaced(self.admin.clone(), namespace);
            for pod in pods.list(&ListParams::default()).await.into_iter().flatten() {
                for container in pod.spec.iter().flat_map(|spec| &spec.containers) {
                    let params = Some(container.name.clone());
                    let params = LogParams { container: params, ..LogParams::default() };
                    let text = pods.logs(&pod.name_any(), &params).await.unwrap_or_default();
                    logs.push(format!("{}/{}:\n{text}", pod.name_any(), container.name));
                }
            }
        }
        logs.join("\n")
    }
}

/// Returns the instance's gateway URL.
pub fn gateway(backend: &K8sAsBackend) -> String {
    backend.status.as_ref().unwrap().addresses[0].clone()
}
