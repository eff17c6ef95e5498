//! Deletes the objects that an instance no longer needs, and all of them when it is deleted.

use std::collections::BTreeSet;

use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, Preconditions};
use serde_json::json;

use super::context::Context;
use super::kinds::{self, ResourceType};
use super::names::{MANAGED_BY, Names};
use super::objects::SHARED_WEBHOOK;
use super::pass::Failure;
use super::resource::K8sAsBackend;
use crate::entity::CRD_NAME;

/// Deletes the instance's objects, except those in `keep` (as `Kind name`).
///
/// Owner references are not enough: some clusters have no garbage collector, and a webhook
/// must not stay registered after its server has stopped.
pub(super) async fn prune(
    context: &Context,
    names: &Names,
    keep: &BTreeSet<&str>,
) -> Result<(), Failure> {
    for kind in kinds::OWNED {
        let api = kind.api(&context.client, &names.namespace);
        let found = api.list_metadata(&ListParams::default().labels(&names.all())).await;
        let found = found.map_err(Failure::of("listing", format!("{}s", kind.kind)))?;
        for object in found {
            let title = format!("{} {}", kind.kind, object.name_any());
            if !keep.contains(title.as_str()) && object.metadata.deletion_timestamp.is_none() {
                delete(context, names, kind, &object.name_any(), object.uid()).await?;
            }
        }
    }
    let shared = format!("{} {SHARED_WEBHOOK}", kinds::WEBHOOK.kind);
    if keep.contains(shared.as_str()) { Ok(()) } else { leave_shared_webhook(context, names).await }
}

/// Removes the instance's webhook from the shared configuration, and deletes that if it is empty.
async fn leave_shared_webhook(context: &Context, names: &Names) -> Result<(), Failure> {
    let title = || format!("{} {SHARED_WEBHOOK}", kinds::WEBHOOK.kind);
    let api = kinds::WEBHOOK.api(&context.client, "");
    let manager = names.manager();
    let found = api.get_opt(SHARED_WEBHOOK).await.map_err(Failure::of("reading", title()))?;
    let Some(found) = found else { return Ok(()) };
    let mut entries = found.managed_fields().iter();
    if !entries.any(|entry| entry.manager.as_ref() == Some(&manager)) {
        return Ok(());
    }
    let empty = json!({
        "apiVersion": kinds::WEBHOOK.api_version(), "kind": kinds::WEBHOOK.kind,
        "metadata": { "name": SHARED_WEBHOOK },
    });
    let params = PatchParams::apply(&manager).force();
    let remaining = api.patch(SHARED_WEBHOOK, &params, &Patch::Apply(&empty)).await;
    let remaining = remaining.map_err(Failure::of("removing the finalizer of", title()))?;
    context.count_write();
    if remaining.data["webhooks"].as_array().is_none_or(Vec::is_empty) {
        // The preconditions fail if another instance has just added its webhook.
        let unchanged =
            Preconditions { resource_version: remaining.resource_version(), uid: remaining.uid() };
        let params = DeleteParams { preconditions: Some(unchanged), ..DeleteParams::default() };
        match api.delete(SHARED_WEBHOOK, &params).await {
            Ok(_) => context.count_write(),
            Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => {}
            Err(error) => return Err(Failure::of("deleting", title())(error)),
        }
    }
    Ok(())
}

/// Deletes all objects of the instance. The last instance also deletes the Todo CRD, and so all
/// Todos.
pub(super) async fn clean_up(
    context: &Context,
    backend: &K8sAsBackend,
    names: &Names,
) -> Result<(), Failure> {
    prune(context, names, &BTreeSet::new()).await?;
    let all: Api<K8sAsBackend> = Api::all(context.client.clone());
    let all = all.list(&ListParams::default()).await;
    let all = all.map_err(Failure::of("listing", "K8sAsBackends"))?;
    let other = |other: &K8sAsBackend| {
        other.uid() != backend.uid() && other.metadata.deletion_timestamp.is_none()
    };
    if all.iter().any(other) {
        return Ok(());
    }
    let definitions = kinds::DEFINITION.api(&context.client, "");
    let title = format!("{} {CRD_NAME}", kinds::DEFINITION.kind);
    let found = definitions.get_metadata_opt(CRD_NAME).await;
    let found = found.map_err(Failure::of("reading", title))?;
    let is_managed = |labels: &std::collections::BTreeMap<String, String>| {
        labels.get("app.kubernetes.io/managed-by").is_some_and(|by| by == MANAGED_BY)
    };
    match found {
        Some(found) if is_managed(found.labels()) => {
            delete(context, names, &kinds::DEFINITION, CRD_NAME, found.uid()).await
        }
        _ => Ok(()),
    }
}

async fn delete(
    context: &Context,
    names: &Names,
    kind: &ResourceType,
    name: &str,
    uid: Option<String>,
) -> Result<(), Failure> {
    let api = kind.api(&context.client, &names.namespace);
    let unchanged = Preconditions { uid, resource_version: None };
    let params = DeleteParams { preconditions: Some(unchanged), ..DeleteParams::background() };
    match api.delete(name, &params).await {
        Ok(_) => {
            context.count_write();
            Ok(())
        }
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => Ok(()),
        Err(error) => Err(Failure::of("deleting", format!("{} {name}", kind.kind))(error)),
    }
}
