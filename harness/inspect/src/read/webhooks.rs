//! Reads the admission webhooks, and the Services behind them and behind conversion webhooks. kab
//! never calls a webhook itself.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::admissionregistration::v1::RuleWithOperations;
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use serde::Deserialize;

use super::api::{Failure, JSON};
use super::list::encoded;
use super::metrics::{Calls, Metrics};
use super::{ADMISSION, Cluster};
use crate::crd::{self, ClientConfig, Crd, ServiceRef};
use crate::seen::{Seen, Unseen};

pub struct Webhooks {
    /// The validating ones, and the mutating ones.
    pub admission: [Seen<Vec<Configuration>>; 2],
    services: BTreeMap<ServiceRef, Seen<Backend>>,
    /// The calls of each admission webhook while kab watched.
    pub calls: Seen<BTreeMap<String, Calls>>,
}

#[derive(Deserialize)]
pub struct Configuration {
    pub metadata: crd::Metadata,
    #[serde(default)]
    pub webhooks: Vec<Webhook>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Webhook {
    pub name: String,
    pub client_config: ClientConfig,
    failure_policy: Option<String>,
    #[serde(default)]
    pub rules: Vec<RuleWithOperations>,
}

impl Webhook {
    /// Returns true if the API server rejects a write when the call fails.
    pub fn fails_closed(&self) -> bool {
        self.failure_policy.as_deref() != Some("Ignore")
    }
}

/// What is behind a webhook.
#[derive(Debug)]
pub enum Backend {
    /// A URL, or a Service of type ExternalName.
    External,
    /// Contains the reason, which continues "Service NAME ...".
    Dead(&'static str),
    Ready {
        replicas: usize,
        /// Empty if the endpoints name no nodes.
        nodes: BTreeSet<String>,
    },
}

impl Webhooks {
    pub fn backend(&self, client: &ClientConfig) -> &Seen<Backend> {
        static EXTERNAL: Seen<Backend> = Ok(Backend::External);
        client.service.as_ref().and_then(|service| self.services.get(service)).unwrap_or(&EXTERNAL)
    }
}

/// `metrics` are from before and after kab watched.
pub async fn read(cluster: &Cluster, crds: &[Crd], metrics: [&Seen<Metrics>; 2]) -> Webhooks {
    let admission: [Seen<Vec<Configuration>>; 2] = [
        cluster.list_all(&format!("{ADMISSION}/validatingwebhookconfigurations")).await,
        cluster.list_all(&format!("{ADMISSION}/mutatingwebhookconfigurations")).await,
    ];
    let webhooks = admission.iter().flatten().flatten().flat_map(|one| &one.webhooks);
    let clients = webhooks.map(|webhook| &webhook.client_config);
    let clients = clients.chain(crds.iter().filter_map(Crd::conversion_webhook));
    let wanted: BTreeSet<_> = clients.filter_map(|client| client.service.clone()).collect();
    let mut services = BTreeMap::new();
    for service in wanted {
        let backend = read_backend(cluster, &service).await;
        services.insert(service, backend);
    }
    Webhooks { admission, services, calls: calls(metrics) }
}

fn calls(metrics: [&Seen<Metrics>; 2]) -> Seen<BTreeMap<String, Calls>> {
    let [before, after] = metrics.map(|metrics| metrics.as_ref().map_err(Unseen::clone));
    let (before, after) = (before?, after?);
    if before.process_start != after.process_start {
        return Err(Unseen::new(
            "webhooks/calls",
            "kab's two reads of the metrics reached different API servers",
        ));
    }
    let since_before = |(name, now): (&String, &Calls)| {
        let earlier = before.calls.get(name).copied().unwrap_or_default();
        let responded = now.responded.saturating_sub(earlier.responded);
        (name.clone(), Calls { responded, failed: now.failed.saturating_sub(earlier.failed) })
    };
    Ok(after.calls.iter().map(since_before).collect())
}

async fn read_backend(cluster: &Cluster, service: &ServiceRef) -> Seen<Backend> {
    let (namespace, name) = (encoded(&service.namespace), encoded(&service.name));
    let path = format!("/api/v1/namespaces/{namespace}/services/{name}");
    let spec = match cluster.api.get::<Service>(&path, JSON).await {
        Ok(found) => found.spec.unwrap_or_default(),
        Err(Failure::NotFound) => return Ok(Backend::Dead("does not exist")),
        Err(why) => return Err(Unseen::new("services", why)),
    };
    if spec.type_.as_deref() == Some("ExternalName") {
        return Ok(Backend::External);
    }
    let port = service.port();
    if spec.ports.iter().flatten().all(|offered| offered.port != port) {
        return Ok(Backend::Dead("does not have the webhook's port"));
    }
    let slices = format!(
        "/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices\
         ?labelSelector=kubernetes.io%2Fservice-name%3D{name}"
    );
    // With IPv4 and IPv6, each replica is in two slices.
    let (mut by_family, mut nodes) = (BTreeMap::<_, BTreeSet<_>>::new(), BTreeSet::new());
    for slice in cluster.list_all::<EndpointSlice>(&slices).await? {
        for endpoint in slice.endpoints.into_iter().flatten() {
            if endpoint.conditions.and_then(|conditions| conditions.ready) != Some(false) {
                by_family.entry(slice.address_type.clone()).or_default().insert(endpoint.addresses);
                nodes.extend(endpoint.node_name);
            }
        }
    }
    Ok(match by_family.values().map(BTreeSet::len).max() {
        Some(replicas) => Backend::Ready { replicas, nodes },
        None => Backend::Dead("has no ready endpoint"),
    })
}
