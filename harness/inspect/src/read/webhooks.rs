//! Reads the admission webhooks, and the Services behind them and behind conversion webhooks. kab
//! never calls a webhook itself.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::admissionregistration::v1::RuleWithOperations;
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde::Deserialize;

use super::api::{Failure, JSON};
use super::cluster::Cluster;
use super::list::encoded;
use super::metrics::{CallsByWebhook, Phase};
use crate::crd::{self, ClientConfig, Crd, ServiceRef};
use crate::seen::{Seen, Unseen};

pub(super) const ADMISSION: &str = "/apis/admissionregistration.k8s.io/v1";

pub struct Webhooks {
    pub admission: Admission,
    pub services: BTreeMap<ServiceRef, Seen<Backend>>,
    /// The calls of each admission webhook while kab watched.
    pub calls: Seen<CallsByWebhook>,
}

/// The validating configurations, and the mutating ones.
pub type Admission = [Seen<Vec<Configuration>>; 2];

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
    #[serde(default)]
    pub namespace_selector: LabelSelector,
    #[serde(default)]
    pub object_selector: LabelSelector,
    #[serde(default)]
    pub match_conditions: Vec<serde::de::IgnoredAny>,
    #[serde(skip)]
    pub phase: Phase,
}

impl Webhook {
    /// Returns true if the API server rejects a write when the call fails.
    pub fn fails_closed(&self) -> bool {
        self.failure_policy.as_deref() != Some("Ignore")
    }

    /// Returns true if it runs in the cluster, and no pod that it matches can start without it.
    pub fn guards_pods(&self) -> bool {
        let has = |all: &Option<Vec<String>>, names: &[&str]| {
            all.iter().flatten().any(|one| one == "*" || names.contains(&one.as_str()))
        };
        let matches_pods = self.rules.iter().any(|rule| {
            has(&rule.operations, &["CREATE"])
                && has(&rule.api_groups, &[""])
                && has(&rule.resources, &["pods", "pods/binding", "pods/*", "*/*"])
                && rule.scope.as_deref() != Some("Cluster")
        });
        matches_pods
            && self.fails_closed()
            && self.client_config.service.as_ref().is_some_and(|service| !is_api_server(service))
    }
}

/// What is behind a webhook.
#[derive(Debug)]
pub enum Backend {
    /// A URL, or a Service of type ExternalName.
    External,
    /// The Service `default/kubernetes`: the API server calls itself, with its own certificates.
    ApiServer,
    Dead {
        /// Continues "Service NAME ...".
        why: &'static str,
        /// The labels by which the Service selects its pods, if it exists.
        selector: BTreeMap<String, String>,
    },
    Ready {
        replicas: usize,
        /// Empty if the endpoints name no nodes.
        nodes: BTreeSet<String>,
        /// The labels by which the Service selects its pods.
        selector: BTreeMap<String, String>,
    },
}

impl Webhooks {
    pub fn backend(&self, client: &ClientConfig) -> &Seen<Backend> {
        static EXTERNAL: Seen<Backend> = Ok(Backend::External);
        client
            .service
            .as_ref()
            .and_then(|service| self.services.get(&service.backend()))
            .unwrap_or(&EXTERNAL)
    }
}

pub async fn read_admission(cluster: &Cluster) -> Admission {
    let mut admission: Admission = [
        cluster.list_all(&format!("{ADMISSION}/validatingwebhookconfigurations")).await,
        cluster.list_all(&format!("{ADMISSION}/mutatingwebhookconfigurations")).await,
    ];
    for webhook in admission[1].iter_mut().flatten().flat_map(|one| &mut one.webhooks) {
        webhook.phase = Phase::Mutating;
    }
    admission
}

pub fn each(admission: &Admission) -> impl Iterator<Item = &Webhook> {
    admission.iter().flatten().flatten().flat_map(|one| &one.webhooks)
}

/// Adds the Services behind all webhooks.
pub async fn read(
    cluster: &Cluster,
    crds: &[Crd],
    admission: Admission,
    calls: Seen<CallsByWebhook>,
) -> Webhooks {
    let clients = each(&admission).map(|webhook| &webhook.client_config);
    let clients = clients.chain(crds.iter().filter_map(Crd::conversion_webhook));
    let wanted: BTreeSet<_> =
        clients.filter_map(|client| Some(client.service.as_ref()?.backend())).collect();
    let mut services = BTreeMap::new();
    for service in wanted {
        let backend = read_backend(cluster, &service).await;
        services.insert(service, backend);
    }
    Webhooks { admission, services, calls }
}

fn is_api_server(service: &ServiceRef) -> bool {
    (service.namespace.as_str(), service.name.as_str()) == ("default", "kubernetes")
}

async fn read_backend(cluster: &Cluster, service: &ServiceRef) -> Seen<Backend> {
    if is_api_server(service) {
        return Ok(Backend::ApiServer);
    }
    let (namespace, name) = (encoded(&service.namespace), encoded(&service.name));
    let path = format!("/api/v1/namespaces/{namespace}/services/{name}");
    let spec = match cluster.api.get::<Service>(&path, JSON).await {
        Ok(found) => found.spec.unwrap_or_default(),
        Err(Failure::NotFound) => {
            return Ok(Backend::Dead { why: "does not exist", selector: BTreeMap::new() });
        }
        Err(why) => return Err(Unseen::new("services", why)),
    };
    if spec.type_.as_deref() == Some("ExternalName") {
        return Ok(Backend::External);
    }
    let (port, selector) = (service.port(), spec.selector.unwrap_or_default());
    if spec.ports.iter().flatten().all(|offered| offered.port != port) {
        return Ok(Backend::Dead { why: "does not have the webhook's port", selector });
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
        Some(replicas) => Backend::Ready { replicas, nodes, selector },
        None => Backend::Dead { why: "has no ready endpoint", selector },
    })
}
