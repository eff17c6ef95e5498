//! Helpers for the Kubernetes API: apply, delete, list, and wait until a change takes effect.

use std::fmt::Debug;

use async_recursion::async_recursion as boxed;
use backon::{ConstantBuilder, Retryable};
use k8s_openapi::api::core::v1::Namespace;
use kab_evidence::error::with_causes;
use kab_evidence::id::OP_ANNOTATION;
use kab_evidence::store::StoredEntity;
use kube::api::{Api, DeleteParams, ListParams, ObjectMeta, Patch, PatchParams};
use kube::runtime::wait;
use kube::{Client, Resource};
use serde::de::DeserializeOwned;
use serde_json::json;

use super::{DeployError, MANAGER, POLL_INTERVAL, TIMEOUT};
use crate::entity::{CRD_NAME, Todo};

/// The same as client-go's default.
const PAGE_SIZE: u32 = 500;

/// Lists the metadata of all objects, in pages of one consistent snapshot.
pub(crate) async fn all_metadata<K>(api: &Api<K>) -> Result<Vec<ObjectMeta>, kube::Error>
where
    K: Clone + Debug + DeserializeOwned,
{
    let mut found = Vec::new();
    let mut page = ListParams::default().limit(PAGE_SIZE);
    loop {
        let list = api.list_metadata(&page).await?;
        found.extend(list.items.into_iter().map(|object| object.metadata));
        match list.metadata.continue_.filter(|token| !token.is_empty()) {
            Some(token) => page.continue_token = Some(token),
            None => return Ok(found),
        }
    }
}

/// Extracts the fields that checks compare with the operation log.
pub(crate) fn stored_entity(metadata: ObjectMeta) -> StoredEntity {
    StoredEntity {
        op: metadata.annotations.and_then(|all| all.get(OP_ANNOTATION)?.parse().ok()),
        name: metadata.name.unwrap_or_default(),
        uid: metadata.uid.unwrap_or_default(),
        rv: metadata.resource_version.unwrap_or_default(),
    }
}

/// Marks the objects that kab creates, so that [`crate::sweep`] can delete them.
pub const LAB_LABEL: &str = "kab.dev/lab";

/// Returns a copy of `object` with [`LAB_LABEL`].
pub fn labelled(object: &serde_json::Value) -> serde_json::Value {
    let mut object = object.clone();
    object["metadata"]["labels"][LAB_LABEL] = "true".into();
    object
}

/// Creates or updates `object` by forced server-side apply, and adds [`LAB_LABEL`].
pub async fn apply<K>(
    api: &Api<K>,
    manager: &str,
    name: &str,
    object: &serde_json::Value,
) -> Result<(), DeployError>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + Debug,
{
    let params = PatchParams::apply(manager).force();
    // Only the metadata, so that no code is compiled to decode `K`.
    let applied = api.patch_metadata(name, &params, &Patch::Apply(&labelled(object))).await;
    let action = || format!("applying {} {name}", K::kind(&()));
    applied.map(drop).map_err(|e| DeployError::api(action())(e))
}

/// Creates a namespace if it does not exist.
pub(crate) async fn apply_namespace(client: &Client, name: &str) -> Result<(), DeployError> {
    let namespace =
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
    apply::<Namespace>(&Api::all(client.clone()), MANAGER, name, &namespace).await
}

/// Deletes an object if it exists.
pub(crate) async fn delete<K>(api: &Api<K>, name: &str) -> Result<(), DeployError>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + Debug,
{
    match api.delete(name, &DeleteParams::default()).await {
        Ok(_) => Ok(()),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        Err(e) => Err(DeployError::api(format!("deleting {} {name}", K::kind(&())))(e)),
    }
}

/// Waits until the Todo CRD is established and Todos can be listed.
#[boxed(?Send)]
pub async fn await_served(client: &Client, namespace: &str) -> Result<(), DeployError> {
    await_established(client, CRD_NAME).await?;
    let todos: Api<Todo> = Api::namespaced(client.clone(), namespace);
    let what = format!("{CRD_NAME} is served");
    retry_until_ok(what, async || todos.list(&Default::default()).await).await
}

/// Waits until the CRD `name` is established.
pub(crate) async fn await_established(client: &Client, name: &str) -> Result<(), DeployError> {
    let what = || format!("{name} is established");
    let established = wait::await_condition(
        Api::all(client.clone()),
        name,
        wait::conditions::is_crd_established(),
    );
    match tokio::time::timeout(TIMEOUT, established).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(e)) => Err(DeployError::Wait { what: what(), source: Box::new(e) }),
        Err(_) => Err(DeployError::Timeout { what: what() }),
    }
}

/// Like [`poll_until`], but waits until `attempt` succeeds. After a timeout, reports its last error.
pub(crate) async fn retry_until_ok<T, E: std::error::Error + Send + Sync + 'static>(
    what: String,
    attempt: impl AsyncFn() -> Result<T, E>,
) -> Result<(), DeployError> {
    let mut last = None;
    let polling = ConstantBuilder::new().with_delay(POLL_INTERVAL).without_max_times();
    let retried = (|| attempt()).retry(polling).notify(|error, _| last = Some(with_causes(error)));
    let is_ok = tokio::time::timeout(TIMEOUT, retried).await.is_ok();
    match last {
        _ if is_ok => Ok(()),
        Some(error) => Err(DeployError::StillFailing { what, source: error.into() }),
        None => Err(DeployError::Timeout { what }),
    }
}

/// Polls `condition` until it is true, for at most [`TIMEOUT`]. `what` describes it in the error.
pub(crate) async fn poll_until(
    what: String,
    mut condition: impl AsyncFnMut() -> bool,
) -> Result<(), DeployError> {
    let polling = async {
        while !condition().await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    tokio::time::timeout(TIMEOUT, polling).await.map_err(|_| DeployError::Timeout { what })
}
