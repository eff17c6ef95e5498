//! Handles the status of an instance's ResourceQuota.
//!
//! The API server rejects creates until the quota has a status. For a new CRD, the quota
//! controller writes it only on its next full sync, up to five minutes later
//! (`--resource-quota-sync-period`). So the operator writes the first one.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use k8s_openapi::api::core::v1::ResourceQuota;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};

use super::context::Context;
use super::objects::InstancePlan;
use super::pass::{Failure, content};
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

/// Recognises the events in which the API server only counted a Todo.
///
/// Each create causes one. If they triggered a reconciliation, steady writes would restart the
/// debounce for ever, and the operator would neither repair objects nor rotate certificates.
#[derive(Default)]
pub(super) struct Usage {
    /// The last content and status of each quota, by its namespace and name.
    last: Mutex<HashMap<[Option<String>; 2], ContentAndUsage>>,
}

type ContentAndUsage = (Value, Value);

impl Usage {
    /// A deletion repeats the last status, so the result for it is false.
    pub(super) fn is_all_that_changed(&self, quota: &DynamicObject) -> bool {
        let name = [quota.metadata.namespace.clone(), quota.metadata.name.clone()];
        let (content, used) = (content(quota), quota.data["status"]["used"].clone());
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let before = last.insert(name, (content.clone(), used.clone()));
        used.is_object() && before.is_some_and(|before| before.0 == content && before.1 != used)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_count_is_ignored() {
        let usage = Usage::default();
        let is_ignored = |hard: u32, used: Value| {
            let quota = json!({ "metadata": { "name": "a" }, "spec": { "hard": hard }, "status": { "used": used } });
            usage.is_all_that_changed(&serde_json::from_value(quota).unwrap())
        };
        assert!(!is_ignored(9, json!({ "count": 1 })), "the first event");
        assert!(is_ignored(9, json!({ "count": 2 })));
        assert!(!is_ignored(9, json!({ "count": 2 })), "a deletion");
        assert!(!is_ignored(8, json!({ "count": 3 })), "another limit");
        assert!(!is_ignored(8, Value::Null), "a lost status");
    }
}
