//! Prepares the namespaces of a step that has `namespaces`.

use k8s_openapi::api::core::v1::Namespace;
use kab_backend::deploy::{DeployError, LAB_LABEL};
use kab_backend::system::Deployed;
use kab_cluster::client::connect;
use kab_evidence::tenant;
use kube::{Api, ResourceExt};

use super::apply::ApplyError;
use crate::cluster::Cluster;
use crate::system::System;

/// Creates the namespaces, and lets the watchers and `identities` accounts of the loads use them.
pub async fn prepare(
    namespaces: Option<u32>,
    identities: u16,
    cluster: &Cluster<'_>,
    system: &System,
) -> Result<(), ApplyError> {
    let system = system.read().await;
    let (Some(tenants), Deployed::Bare(bare)) = (namespaces, &*system) else { return Ok(()) };
    if cluster.outlives_run() {
        let api: Api<Namespace> = Api::all(connect(cluster.admin()?).await?);
        for name in (0..tenants).map(|tenant| tenant::namespace(bare.namespace(), tenant)) {
            let existing = api.get_metadata_opt(&name).await;
            let existing =
                existing.map_err(DeployError::api(format!("searching namespace {name}")))?;
            if existing.is_some_and(|namespace| !namespace.labels().contains_key(LAB_LABEL)) {
                return Err(ApplyError::Foreign(format!("namespace {name}")));
            }
        }
    }
    Ok(bare.add_tenants(tenants, identities).await?)
}
