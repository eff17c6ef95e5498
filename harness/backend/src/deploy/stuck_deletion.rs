//! Works around a Kubernetes race that stalls the deletion of a CRD for up to five minutes.
//!
//! The CRD finalizer first deletes the custom resources. If their storage is still initializing,
//! it retries. If the retry reads a stale CRD, it stops until the next resync. On a busy machine,
//! this hits a few in 1,000 CRDs that are deleted right after creation. Any update to the CRD
//! triggers a new attempt.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_evidence::clock;
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

/// The annotation whose update triggers the attempt.
const ANNOTATION: &str = "k8s-as-backend.example.com/deletion-retried";

/// Seconds between updates. This prevents a busy loop: each attempt changes the CRD's status,
/// so an operator that watches the CRD calls [`retry`] again at once.
const INTERVAL: i64 = 10;

/// Triggers a new attempt to delete the CRD `name`, if the last one failed.
pub(crate) async fn retry(client: &Client, name: &str) -> Result<(), kube::Error> {
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    if !definitions.get_opt(name).await?.is_some_and(|definition| has_failed(&definition)) {
        return Ok(());
    }
    let interval = clock::wall().as_second() / INTERVAL;
    let patch = json!({ "metadata": { "annotations": { ANNOTATION: interval.to_string() } } });
    match definitions.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await {
        // It has just been deleted.
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        patched => patched.map(drop),
    }
}

fn has_failed(definition: &CustomResourceDefinition) -> bool {
    let status = definition.status.iter();
    let mut conditions = status.flat_map(|status| status.conditions.iter().flatten());
    definition.metadata.deletion_timestamp.is_some()
        && conditions.any(|condition| {
            condition.type_ == "Terminating"
                && condition.reason.as_deref() == Some("InstanceDeletionFailed")
        })
}
