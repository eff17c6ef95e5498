//! Removes everything that kab created from a cluster that outlives the run.
//!
//! Objects are found by label, so this also cleans up after a run that was killed.

use std::fmt::Debug;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use futures::stream::{self, StreamExt};
use k8s_openapi::ClusterResourceScope;
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    ValidatingWebhookConfiguration,
};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Namespace, Node, Pod};
use k8s_openapi::api::flowcontrol::v1::{FlowSchema, PriorityLevelConfiguration};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_cluster::discovery::discover;
use kab_evidence::error::with_causes;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use kube::{Client, CustomResourceExt, Resource, ResourceExt};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::controller::{K8sAsBackend, MANAGED_SELECTOR, OPERATOR};
use crate::deploy::stuck_deletion;
use crate::deploy::{DeployError, LAB_LABEL, POLL_INTERVAL, delete, poll_until};
use crate::pods::OPERATOR_NAMESPACE;

const LIST_TIMEOUT: Duration = Duration::from_secs(10);

const MAX_CONCURRENT: usize = 8;

/// What [`sweep`] did.
#[derive(Debug)]
pub struct Swept {
    /// The objects, as `Kind name`.
    pub deleted: Vec<String>,
    /// The kinds that did not respond to a LIST, and so may still have objects of kab.
    pub unlisted: Vec<String>,
}

/// Deletes all objects of kab and its operator, and waits until they are removed.
/// A deletion can be stuck forever, so the caller must limit the time.
#[boxed(?Send)]
pub async fn sweep(client: &Client) -> Result<Swept, DeployError> {
    let mut deleted = Vec::new();
    uncordon(client).await?;
    stop_operator(client).await?;
    release_instances(client).await?;
    // Admission goes first, because it could block the other deletions.
    delete_all::<MutatingWebhookConfiguration>(client, &mut deleted).await?;
    delete_all::<ValidatingWebhookConfiguration>(client, &mut deleted).await?;
    delete_all::<ValidatingAdmissionPolicyBinding>(client, &mut deleted).await?;
    delete_all::<ValidatingAdmissionPolicy>(client, &mut deleted).await?;
    delete_all::<CustomResourceDefinition>(client, &mut deleted).await?;
    delete_all::<FlowSchema>(client, &mut deleted).await?;
    delete_all::<PriorityLevelConfiguration>(client, &mut deleted).await?;
    delete_all::<ClusterRoleBinding>(client, &mut deleted).await?;
    delete_all::<ClusterRole>(client, &mut deleted).await?;
    delete_all::<Namespace>(client, &mut deleted).await?;
    let unlisted = delete_other_kinds(client, &mut deleted).await?;
    Ok(Swept { deleted, unlisted })
}

/// Deletes what a scenario applied outside kab's namespaces, which can be of any kind. Skips and returns the
/// kinds that cannot be listed, so that a broken API of the user does not block the clean-up.
async fn delete_other_kinds(
    client: &Client,
    deleted: &mut Vec<String>,
) -> Result<Vec<String>, DeployError> {
    let apis =
        discover(client).await.map_err(DeployError::api("reading the API server's resources"))?;
    // A node has the label only while kab has cordoned it.
    let kinds = apis.supporting("delete").filter(|kind| kind.kind != "Node");
    let labelled = &ListParams::default().labels(LAB_LABEL);
    let lists = stream::iter(kinds).map(|kind| async move {
        let all: Api<DynamicObject> = Api::all_with(client.clone(), &kind.api());
        let listed = tokio::time::timeout(LIST_TIMEOUT, all.list_metadata(labelled)).await;
        let objects = match listed {
            Ok(Ok(list)) => Some(list.items),
            // kab cannot have created such objects, or their CRD was just deleted.
            Ok(Err(kube::Error::Api(status))) if [403, 404, 405].contains(&status.code) => {
                Some(Vec::new())
            }
            _ => None,
        };
        (kind, objects)
    });
    let mut unlisted = Vec::new();
    for (kind, objects) in lists.buffered(MAX_CONCURRENT).collect::<Vec<_>>().await {
        unlisted.extend(objects.is_none().then(|| kind.kind.clone()));
        for object in objects.into_iter().flatten() {
            let api: Api<DynamicObject> = match object.namespace() {
                Some(namespace) => Api::namespaced_with(client.clone(), &namespace, &kind.api()),
                None => Api::all_with(client.clone(), &kind.api()),
            };
            let name = object.name_any();
            match api.delete(&name, &DeleteParams::background()).await {
                Err(kube::Error::Api(status)) if status.code == 404 => {}
                result => {
                    result.map_err(DeployError::api(format!("deleting {} {name}", kind.kind)))?;
                    deleted.push(format!("{} {name}", kind.kind));
                }
            }
        }
    }
    Ok(unlisted)
}

/// Returns true if `object` has one of the labels that [`sweep`] selects.
pub fn is_owned_by_kab(object: &serde_json::Value) -> bool {
    let labels = &object["metadata"]["labels"];
    let managed = MANAGED_SELECTOR.split_once('=').is_some_and(|(label, by)| labels[label] == by);
    managed || !labels[LAB_LABEL].is_null()
}

/// Stops the operator if it runs in a pod, because it would recreate objects.
async fn stop_operator(client: &Client) -> Result<(), DeployError> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let existing = namespaces.get_metadata_opt(OPERATOR_NAMESPACE).await;
    if existing.map_err(DeployError::api("searching kab's operator"))?.is_none() {
        return Ok(());
    }
    let deployments: Api<Deployment> = Api::namespaced(client.clone(), OPERATOR_NAMESPACE);
    delete(&deployments, OPERATOR).await?;
    let pods: Api<Pod> = Api::namespaced(client.clone(), OPERATOR_NAMESPACE);
    // After a failed check of the network, the namespace also has the probe's pod.
    let own = ListParams::default().labels(&format!("app.kubernetes.io/name={OPERATOR}"));
    // A terminating operator could still add the finalizers again.
    poll_until("kab's operator has exited".to_owned(), async || {
        pods.list_metadata(&own).await.is_ok_and(|pods| pods.items.is_empty())
    })
    .await
}

/// Removes the finalizers of the operator's instances, which no operator is left to remove.
async fn release_instances(client: &Client) -> Result<(), DeployError> {
    let crds: Api<CustomResourceDefinition> = Api::all(client.clone());
    // A CRD of this name that kab did not install belongs to the user's own operator.
    let is_own = |crd| serde_json::to_value(crd).is_ok_and(|crd| is_owned_by_kab(&crd));
    if !crds.get_metadata(K8sAsBackend::crd_name()).await.is_ok_and(is_own) {
        return Ok(());
    }
    let instances: Api<K8sAsBackend> = Api::all(client.clone());
    // The list fails if the CRD was never established.
    let Ok(instances) = instances.list(&ListParams::default()).await else { return Ok(()) };
    let no_finalizers = Patch::Merge(json!({ "metadata": { "finalizers": null } }));
    for instance in instances {
        let namespace = instance.namespace().unwrap_or_default();
        let api: Api<K8sAsBackend> = Api::namespaced(client.clone(), &namespace);
        match api.patch(&instance.name_any(), &PatchParams::default(), &no_finalizers).await {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            patched => {
                drop(patched.map_err(DeployError::api("removing the finalizer of an instance"))?);
            }
        }
    }
    Ok(())
}

/// Uncordons the nodes that a killed run left cordoned.
async fn uncordon(client: &Client) -> Result<(), DeployError> {
    let nodes: Api<Node> = Api::all(client.clone());
    // A client that cannot list nodes has not cordoned any.
    let cordoned = nodes.list_metadata(&ListParams::default().labels(LAB_LABEL)).await;
    for node in cordoned.map(|nodes| nodes.items).unwrap_or_default() {
        cordon(client, &node.name_any(), false).await?;
    }
    Ok(())
}

/// Cordons or uncordons a node. A cordoned node gets a label, so that [`sweep`] can revert it.
#[boxed]
pub async fn cordon(client: &Client, node: &str, cordoned: bool) -> Result<(), DeployError> {
    let nodes: Api<Node> = Api::all(client.clone());
    let label = cordoned.then_some("cordoned");
    let patch = Patch::Merge(json!({
        "metadata": { "labels": { LAB_LABEL: label } },
        "spec": { "unschedulable": cordoned },
    }));
    let patched = nodes.patch(node, &PatchParams::default(), &patch).await;
    patched.map(drop).map_err(DeployError::api(format!("cordoning node {node}")))
}

/// Deletes kab's objects of type `K`, adds them to `deleted`, and waits until they are removed.
async fn delete_all<K>(client: &Client, deleted: &mut Vec<String>) -> Result<(), DeployError>
where
    K: Resource<DynamicType = (), Scope = ClusterResourceScope> + Clone + DeserializeOwned + Debug,
{
    let api: Api<K> = Api::all(client.clone());
    let list = || async {
        let mut names = Vec::new();
        for selector in [LAB_LABEL, MANAGED_SELECTOR] {
            let listed = api.list_metadata(&ListParams::default().labels(selector)).await;
            let what = || format!("searching each {} of kab", K::kind(&()));
            let listed = match listed {
                // Older clusters lack some types, and a client that cannot list a type created
                // none.
                Err(kube::Error::Api(status)) if [403, 404].contains(&status.code) => continue,
                listed => listed.map_err(|error| DeployError::api(what())(error))?,
            };
            names.extend(listed.iter().map(ResourceExt::name_any));
        }
        Ok::<_, DeployError>(names)
    };
    for name in list().await? {
        while let Err(error) = delete(&api, &name).await {
            if !is_from_deleted_policy(client, &error).await {
                return Err(error);
            }
            tokio::time::sleep(POLL_INTERVAL * 10).await;
        }
        deleted.push(format!("{} {name}", K::kind(&())));
    }
    while let Some(name) = list().await?.first() {
        // Retrying the first is enough, because CRDs that are not stuck disappear anyway.
        if K::kind(&()) == CustomResourceDefinition::kind(&()) {
            let retried = stuck_deletion::retry(client, name).await;
            retried.map_err(DeployError::api(format!("deleting {name}")))?;
        }
        tokio::time::sleep(POLL_INTERVAL * 10).await;
    }
    Ok(())
}

/// Returns true if a policy rejected the request although its binding is deleted, because API servers reload their
/// policies only once a second.
async fn is_from_deleted_policy(client: &Client, error: &DeployError) -> bool {
    let message = with_causes(error);
    let Some(binding) =
        message.split("' with binding '").nth(1).and_then(|rest| rest.split('\'').next())
    else {
        return false;
    };
    let bindings: Api<ValidatingAdmissionPolicyBinding> = Api::all(client.clone());
    matches!(bindings.get_metadata_opt(binding).await, Ok(None))
}
