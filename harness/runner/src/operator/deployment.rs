//! Runs the operator under test in the cluster (`inCluster`), by applying its own Deployment.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use kab_backend::pods::describe_unready;
use kab_cluster::client::connect;
use kube::Client;
use kube::api::Api;
use kube::runtime::wait::await_condition;
use serde_json::Value;

use super::certificates::{Mount, certify};
use super::manifests::{Manifests, with_namespaces};
use super::webhooks::Webhooks;
use super::{OperatorError, apply, apply_when_ready};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::system::System;
use crate::system::operator_process::Account;

/// Time limit for pulling the image and for the pods to become ready.
const TIMEOUT: Duration = Duration::from_secs(180);

/// Applies the manifests `objects`, and waits until the Deployments are available. Custom
/// resources, such as those of the API group `group`, are applied last.
pub async fn deploy(
    objects: Vec<Value>,
    account: &Account,
    group: &str,
    cluster: &Cluster<'_>,
    system: &System,
    recorder: &CellRecorder<'_>,
) -> Result<(), OperatorError> {
    let webhooks = Webhooks::of(&objects);
    let mounts = Mount::all(&objects, &account.namespace, &webhooks);
    let Manifests { mut before, after, left_out } = Manifests::in_cluster(objects, group);
    if !left_out.is_empty() {
        recorder.status(&format!(
            "operator: without {}, which the cluster does not know",
            left_out.join(", ")
        ));
    }
    certify(&mounts, &webhooks, &mut before)?;
    let default_namespace = system.namespace().await;
    let before = with_namespaces(before, account, &default_namespace);
    let is_workload = |object: &&Value| object["kind"] == "Deployment";
    let workloads: Vec<Value> = before.iter().filter(is_workload).cloned().collect();
    apply(before, cluster, system, recorder).await?;
    let client = connect(cluster.admin()?).await?;
    for workload in &workloads {
        available(&client, workload, &default_namespace).await?;
    }
    recorder.status("operator started by the cluster");
    apply_when_ready(after, None, cluster, system, recorder).await
}

/// Waits until `workload` is available.
async fn available(
    client: &Client,
    workload: &Value,
    default_namespace: &str,
) -> Result<(), OperatorError> {
    let text = |key: &str| workload["metadata"][key].as_str();
    let (namespace, name) =
        (text("namespace").unwrap_or(default_namespace), text("name").unwrap_or_default());
    let all: Api<Deployment> = Api::namespaced(client.clone(), namespace);
    let is_available = |found: Option<&Deployment>| {
        let wanted = found.and_then(|found| found.spec.as_ref()?.replicas).unwrap_or(1);
        let there = found.and_then(|found| found.status.as_ref()?.available_replicas);
        there.unwrap_or(0) >= wanted
    };
    let waited = tokio::time::timeout(TIMEOUT, await_condition(all, name, is_available)).await;
    match waited {
        Ok(Ok(_)) => Ok(()),
        _ => Err(OperatorError::NotAvailable {
            name: name.to_owned(),
            why: describe_unready(client, namespace).await,
        }),
    }
}
