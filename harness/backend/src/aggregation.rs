//! Installs a CRD on an aggregated API server, and lets the cluster forward the requests for its group.

use std::net::SocketAddr;
use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine};
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::kube_aggregator::pkg::apis::apiregistration::v1::APIService;
use kab_cluster::client::connect;
use kube::api::Api;
use serde_json::{Value, json};

use crate::bare::install_crd;
use crate::deploy::{DeployError, MANAGER, apply};

/// An API server that runs beside the cluster.
#[derive(Debug, Clone, Copy)]
pub struct AggregatedServer<'a> {
    /// For direct access, as its administrator.
    pub kubeconfig: &'a Path,
    pub address: SocketAddr,
    /// The name in kube-system that its certificate is for.
    pub service: &'a str,
    /// The CA of that certificate, as PEM.
    pub authority: &'a str,
}

/// `cluster` is an administrator's kubeconfig. The cluster itself never gets the CRD.
pub async fn serve(
    definition: &Value,
    server: AggregatedServer<'_>,
    cluster: &Path,
) -> Result<(), DeployError> {
    install_crd(&connect(server.kubeconfig).await?, definition).await?;
    let client = connect(cluster).await?;
    let AggregatedServer { address, service: name, authority, .. } = server;
    // Endpoints cannot have a loopback address.
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": { "name": name },
        "spec": { "type": "ExternalName", "externalName": address.ip() },
    });
    apply(&Api::<Service>::namespaced(client.clone(), "kube-system"), MANAGER, name, &service)
        .await?;
    let group = definition["spec"]["group"].as_str().unwrap_or_default();
    let versions = definition["spec"]["versions"].as_array().into_iter().flatten();
    for version in versions.filter(|version| version["served"] == true) {
        let version = version["name"].as_str().unwrap_or_default();
        let full_name = format!("{version}.{group}");
        let api_service = json!({
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": { "name": full_name },
            "spec": {
                "group": group, "version": version, "groupPriorityMinimum": 1000, "versionPriority": 100,
                "service": { "namespace": "kube-system", "name": name, "port": address.port() },
                "caBundle": BASE64_STANDARD.encode(authority),
            },
        });
        apply(&Api::<APIService>::all(client.clone()), MANAGER, &full_name, &api_service).await?;
    }
    Ok(())
}
