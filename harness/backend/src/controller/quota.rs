//! Writes the first status of an instance's ResourceQuota.
//!
//! The API server rejects creates until the quota has a status. For a new CRD, the quota
//! controller writes it only on its next full sync, up to five minutes later
//! (`--resource-quota-sync-period`). So the operator writes the first one.

use k8s_openapi::api::core::v1::ResourceQuota;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

use super::context::Context;
use super::objects::InstancePlan;
use super::pass::Failure;
use crate::deploy::Limits;
use crate::kubernetes::{count, objects::quota::initial_status};

/// Counts the existing Todos into the quota's status, unless it already has one.
pub(super) async fn initialize_status(
    context: &Context,
    plan: &InstancePlan<'_>,
) -> Result<(), Failure> {
    let (namespace, name) = (&plan.names.namespace, plan.names.short("todos"));
    let title = format!("ResourceQuota {name}");
    let quotas: Api<ResourceQuota> = Api::namespaced(context.client.clone(), namespace);
    let quota = quotas.get_opt(&name).await.map_err(Failure::of("reading", &title))?;
    // The naive system has no quota.
    let Some(quota) = quota else { return Ok(()) };
    if quota.status.and_then(|status| status.used).is_some_and(|used| !used.is_empty()) {
        return Ok(());
    }
    let counted = count(&context.client, namespace).await.map_err(|error| Failure {
        action: "counting objects for",
        object: title.clone(),
        cause: error.to_string(),
    })?;
    let status = json!({ "status": initial_status(Limits::default().entities, counted) });
    let patched = quotas.patch_status(&name, &PatchParams::default(), &Patch::Merge(&status)).await;
    patched.map(drop).map_err(Failure::of("counting objects for", &title))
}
