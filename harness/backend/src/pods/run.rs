//! Starts and stops the apps that kab runs in pods without the operator: a Deployment and a
//! ConfigMap for each.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{Api, DeleteParams, ListParams, LogParams};
use kube::{Client, ResourceExt};
use serde::Serialize;
use serde_json::{Value, json};

use super::{PodsSpec, health};
use crate::deploy::container::{app_container, enable_spans, spans_volume};
use crate::deploy::{DeployError, GRACE, MANAGER, POLL_INTERVAL, TIMEOUT, apply};

/// The CPU request of a subscriber's pod. Beside the control plane and the system, 15 fit on a node with two cores.
const SUBSCRIBER_CPU: &str = "50m";

/// An app to run as a Deployment.
pub(super) struct App<'a, C> {
    /// The argument of `kab app`, such as `informer`.
    pub(super) app: &'a str,
    /// The Deployment's name, such as `informer-0`.
    pub(super) name: &'a str,
    pub(super) config: &'a C,
    pub(super) replicas: u32,
    /// The service account, if the app calls the API server.
    pub(super) account: Option<String>,
}

impl<'a, C> App<'a, C> {
    /// Returns a single replica that is named after the app and has no API access.
    pub(super) const fn single(app: &'a str, config: &'a C) -> Self {
        Self { app, name: app, config, replicas: 1, account: None }
    }
}

/// Deploys `app` and waits until all its pods are ready.
pub(super) async fn run<C: Serialize>(
    app: &App<'_, C>,
    spec: &PodsSpec,
    client: &Client,
) -> Result<(), DeployError> {
    let (namespace, name) = (&spec.deploy.namespace, app.name);
    let config = serde_json::to_string(app.config).unwrap_or_default();
    let map = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": { "name": name, "namespace": namespace },
        "data": { format!("{name}.json"): config },
    });
    let (config_file, mounts) = (format!("/etc/kab/{name}.json"), [("config", "/etc/kab")]);
    let mut container = app_container(app.app, &spec.image, &config_file, &mounts);
    if ["informer", "consumer"].contains(&app.app) {
        container["resources"]["requests"]["cpu"] = json!(SUBSCRIBER_CPU);
    }
    enable_spans(&mut container, namespace, &spec.spans);
    let labels = labels(name);
    let mut pod = json!({
        "terminationGracePeriodSeconds": GRACE.as_secs(),
        "automountServiceAccountToken": app.account.is_some(),
        "containers": [container],
        "volumes": [{ "name": "config", "configMap": { "name": name } }, spans_volume(&spec.spans)],
    });
    if let Some(account) = &app.account {
        pod["serviceAccountName"] = json!(account);
    }
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": { "name": name, "namespace": namespace },
        "spec": {
            "replicas": app.replicas.max(1),
            "selector": { "matchLabels": labels },
            "template": { "metadata": { "labels": labels }, "spec": pod },
        },
    });
    let maps: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
    let deployments: Api<Deployment> = Api::namespaced(client.clone(), namespace);
    apply(&maps, MANAGER, name, &map).await?;
    apply(&deployments, MANAGER, name, &deployment).await?;
    await_ready("app.kubernetes.io/name", name, app.replicas.max(1), namespace, client).await
}

/// Returns the labels that select the pods of the Deployment `name`.
pub(super) fn labels(name: &str) -> Value {
    json!({ "app.kubernetes.io/name": name })
}

/// Waits until `count` pods whose `label` is `name` have logged their readiness message.
pub(super) async fn await_ready(
    label: &str,
    name: &str,
    count: u32,
    namespace: &str,
    client: &Client,
) -> Result<(), DeployError> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let selected = ListParams::default().labels(&format!("{label}={name}"));
    let all_ready = async {
        loop {
            let found = pods.list(&selected).await;
            let found = found.map_err(DeployError::api(format!("listing the pods of {name}")))?;
            let mut ready = 0;
            for pod in &found {
                let log = pods.logs(&pod.name_any(), &LogParams::default()).await;
                ready += u32::from(log.is_ok_and(|log| log.contains("{\"ready\"")));
            }
            if ready >= count {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL * 5).await;
        }
    };
    match tokio::time::timeout(TIMEOUT, all_ready).await {
        Ok(outcome) => outcome,
        Err(_) => Err(DeployError::NotReady {
            instance: format!("{namespace}/{name}"),
            within: TIMEOUT,
            why: health::describe_unready(client, namespace).await,
        }),
    }
}

/// Saves the logs of all pods in `namespace`, deletes the Deployments, and waits up to `grace`.
/// Pods that take longer stop with the cluster.
pub(super) async fn stop_all(
    namespace: &str,
    spec: &PodsSpec,
    client: &Client,
    grace: Duration,
) -> Result<(), DeployError> {
    // The API server may be unresponsive.
    let ended =
        tokio::time::timeout(TIMEOUT, delete_deployments(namespace, spec, client, grace)).await;
    let what = || format!("the pods in {namespace} have stopped");
    ended.unwrap_or_else(|_| Err(DeployError::Timeout { what: what() }))
}

async fn delete_deployments(
    namespace: &str,
    spec: &PodsSpec,
    client: &Client,
    grace: Duration,
) -> Result<(), DeployError> {
    save_logs(namespace, spec, client).await?;
    let deployments: Api<Deployment> = Api::namespaced(client.clone(), namespace);
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let (all, params) = (ListParams::default(), DeleteParams::foreground());
    let deleted = match deployments.delete_collection(&params, &all).await {
        // A foreground deletion first writes a finalizer, which a full etcd rejects. Its controllers could not
        // stop the pods either, so they stop with the cluster.
        Err(kube::Error::Api(status)) if status.message.contains("database space exceeded") => {
            return Ok(());
        }
        deleted => deleted,
    };
    deleted.map_err(DeployError::api(format!("stopping the pods in {namespace}")))?;
    let all_deleted = async {
        while pods.list(&all).await.is_ok_and(|pods| !pods.items.is_empty()) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let _ = tokio::time::timeout(grace, all_deleted).await;
    Ok(())
}

/// Writes the log of each container in `namespace` to a file.
async fn save_logs(namespace: &str, spec: &PodsSpec, client: &Client) -> Result<(), DeployError> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let all = pods.list(&ListParams::default()).await;
    for pod in all.map_err(DeployError::api(format!("listing the pods in {namespace}")))? {
        for container in pod.spec.iter().flat_map(|spec| &spec.containers) {
            let name = pod.name_any();
            let params =
                LogParams { container: Some(container.name.clone()), ..LogParams::default() };
            // A container that never started has no log.
            let Ok(text) = pods.logs(&name, &params).await else { continue };
            let file = format!("{namespace}.{name}.{}.log", container.name);
            let path = spec.deploy.logs_dir.join(file);
            std::fs::write(&path, text).map_err(|source| DeployError::File {
                action: "writing",
                path,
                source,
            })?;
        }
    }
    Ok(())
}
