//! Installs the CRDs among the step's objects. The discovery shows a new kind only a moment later, and the step would miss it.

use kab_cluster::discovery::{ServedApis, ServedResource, discover};
use kube::Client;
use serde_json::Value;

use super::fixtures::Fixtures;
use super::roles::until;
use crate::steps::StepError;

pub fn is_crd(object: &Value) -> bool {
    object["kind"] == "CustomResourceDefinition"
}

/// Returns what the API server serves afterwards.
pub async fn install(
    client: &Client,
    objects: &[Value],
    outlives_run: bool,
) -> Result<ServedApis, StepError> {
    let read = async || {
        discover(client).await.map_err(StepError::api("reading the API server's resources"))
    };
    let before = read().await?;
    let crds: Vec<_> = objects.iter().filter(|object| is_crd(object)).collect();
    if crds.is_empty() {
        return Ok(before);
    }
    let fixtures = Fixtures { client, served: &before.served, outlives_run, entity: None };
    for crd in &crds {
        fixtures.apply(crd).await?;
    }
    let what = "the API server serves each CRD in `objects` (it does not if another CRD has one of its names)";
    until(what, async || {
        let now = read().await?;
        Ok(crds.iter().all(|crd| is_served(&crd["spec"], &now.served)))
    })
    .await?;
    read().await
}

fn is_served(spec: &Value, served: &[ServedResource]) -> bool {
    let versions = spec["versions"].as_array().into_iter().flatten();
    versions.filter(|version| version["served"] == true).all(|version| {
        let has = |subresource: Option<&str>| {
            served.iter().any(|api| {
                spec["group"] == api.group
                    && spec["names"]["plural"] == api.resource
                    && version["name"] == api.version
                    && api.subresource.as_deref() == subresource
            })
        };
        let mut subresources = version["subresources"].as_object().into_iter().flatten();
        has(None) && subresources.all(|(name, settings)| settings.is_null() || has(Some(name)))
    })
}
