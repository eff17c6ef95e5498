//! Creates the objects that an instance needs before its apps start: namespace, CRD,
//! API Priority and Fairness configuration, and quota.

use std::path::Path;

use k8s_openapi::api::core::v1::{Namespace, ResourceQuota};
use k8s_openapi::api::flowcontrol::v1::{FlowSchema, PriorityLevelConfiguration};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_cluster::client::connect;
use kab_scenario::model::System;
use kube::Client;
use kube::api::{Api, Patch, PatchParams, PostParams};
use kube::client::Body;
use serde_json::json;

use super::admission;
use super::objects::definition::definition;
use super::objects::{cluster_name, fairness, quota};
use crate::deploy::{DeployError, DeploySpec, all_metadata, apply, poll_until};
use crate::entity::{CRD_NAME, GROUP, PLURAL, Todo, VERSION};

/// The service accounts that use the instance's priority level.
const ACCOUNTS: &[&str] = &["gateway", "informer"];

/// The response header that names the FlowSchema of a request.
const FLOW_SCHEMA_UID: &str = "x-kubernetes-pf-flowschema-uid";

/// Which objects did not exist before the deployment. Teardown deletes only those.
#[derive(Debug, Clone, Copy)]
pub(super) struct Created {
    pub(super) namespace: bool,
    /// The Todo CRD.
    pub(super) definition: bool,
}

/// Applies the namespace and the Todo CRD.
pub(super) async fn apply_namespace_and_crd(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
) -> Result<Created, DeployError> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let name = &spec.namespace;
    let namespace = json!({
        "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name },
    });
    let (had_namespace, had_definition) =
        tokio::try_join!(namespaces.get_metadata_opt(name), definitions.get_metadata_opt(CRD_NAME))
            .map_err(DeployError::api("searching existing objects"))?;
    let definition = definition(&spec.defects);
    tokio::try_join!(
        apply(&namespaces, manager, name, &namespace),
        apply(&definitions, manager, CRD_NAME, &definition),
    )?;
    Ok(Created { namespace: had_namespace.is_none(), definition: had_definition.is_none() })
}

/// Returns true if the system has its own priority level and quota. Their absence is not a named
/// defect, because the original application does not use these features at all.
pub(super) fn has_limits(variant: System) -> bool {
    variant != System::Naive
}

/// Applies the priority level and FlowSchema, and waits until the API server uses them for the
/// account of the kubeconfig `gateway`.
pub(super) async fn apply_priority_level(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    gateway: &Path,
) -> Result<(), DeployError> {
    let levels: Api<PriorityLevelConfiguration> = Api::all(client.clone());
    let schemas: Api<FlowSchema> = Api::all(client.clone());
    let (namespace, name) = (&spec.namespace, cluster_name(&spec.namespace));
    apply(&levels, manager, &name, &fairness::priority_level(namespace)).await?;
    let schema = fairness::flow_schema(namespace, namespace, ACCOUNTS);
    apply(&schemas, manager, &name, &schema).await?;
    // Not by its status: the API server writes that of one name at most five times a minute.
    let applied = schemas.get_metadata(&name).await;
    let uid = applied.map_err(DeployError::api("reading the FlowSchema"))?.metadata.uid;
    let gateway = connect(gateway).await?;
    let path = format!("/apis/{GROUP}/{VERSION}/namespaces/{namespace}/{PLURAL}?limit=1");
    poll_until(format!("FlowSchema {name} is in use"), async || {
        let Ok(request) = http::Request::get(&path).body(Body::empty()) else { return false };
        // Without API Priority and Fairness, responses have no such header.
        gateway.send(request).await.is_ok_and(|response| {
            let used = response.headers().get(FLOW_SCHEMA_UID);
            used.is_none_or(|used| used.to_str().ok() == uid.as_deref())
        })
    })
    .await
}

/// Applies the quota on Todos, and waits until creates are accepted again.
pub(super) async fn apply_quota(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
) -> Result<(), DeployError> {
    let (name, most) = (quota::NAME, spec.limits.entities);
    let quotas: Api<ResourceQuota> = Api::namespaced(client.clone(), &spec.namespace);
    apply(&quotas, manager, name, &quota::quota(&spec.namespace, most)).await?;
    let quota = quotas.get(name).await;
    let quota = quota.map_err(DeployError::api("reading the quota of Todos"))?;
    let hard = &quota::initial_status(most, 0).hard;
    if quota.status.as_ref().is_none_or(|status| status.hard != *hard) {
        // Creates fail without a status, and there may be no controller manager to write it.
        let used = count(client, &spec.namespace).await?;
        let status = json!({ "status": quota::initial_status(most, used) });
        let patched =
            quotas.patch_status(name, &PatchParams::default(), &Patch::Merge(&status)).await;
        patched.map_err(DeployError::api("writing the first status of the quota"))?;
        tracing::info!(used, most, "the quota has no status yet; kab writes the first one");
    }
    if most == 0 {
        return Ok(());
    }
    // The quota admission plugin sees the status after a short delay.
    let todos: Api<Todo> = Api::namespaced(client.clone(), &spec.namespace);
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    poll_until("Todos can be created under their quota".to_owned(), async || {
        let created = todos.create(&dry_run, &admission::probe()).await;
        !matches!(created, Err(kube::Error::Api(status)) if status.message.contains(admission::QUOTA_NOT_READY))
    })
    .await
}

/// Counts the Todos in `namespace`.
pub(crate) async fn count(client: &Client, namespace: &str) -> Result<u64, DeployError> {
    let todos: Api<Todo> = Api::namespaced(client.clone(), namespace);
    let all =
        all_metadata(&todos).await.map_err(DeployError::api("counting the existing Todos"))?;
    Ok(all.len() as u64)
}
