//! Builds the ResourceQuota on Todos, which keeps one tenant from filling the shared storage.
//!
//! Without a controller manager, nothing writes the first status of a ResourceQuota, and the API
//! server rejects every create. So kab writes it. Nothing lowers it after deletes either: it then
//! counts all objects that were ever created.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::ResourceQuotaStatus;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use serde_json::{Value, json};

use super::INSTANCE_LABEL;
use crate::entity::CRD_NAME;

/// The name of the ResourceQuota object.
pub(crate) const NAME: &str = "todos";

fn quota_key() -> String {
    format!("count/{CRD_NAME}")
}

/// Returns a quota of at most `entities` Todos.
pub(crate) fn quota(instance: &str, entities: u64) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ResourceQuota",
        "metadata": { "name": NAME, "labels": { INSTANCE_LABEL: instance } },
        "spec": { "hard": { (quota_key()): entities.to_string() } },
    })
}

/// Returns the first status, as kube-controller-manager would write it.
pub(crate) fn initial_status(entities: u64, used: u64) -> ResourceQuotaStatus {
    let number = |n: u64| BTreeMap::from([(quota_key(), Quantity(n.to_string()))]);
    ResourceQuotaStatus { hard: Some(number(entities)), used: Some(number(used)) }
}
