//! Installs the operator as a pod, and has it deploy a naive or hardened system.

use std::net::SocketAddr;
use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ResourceQuota, Service};
use kab_cluster::client::connect;
use kab_scenario::model::Admission;
use kube::Client;
use kube::api::{Api, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::{ApiResource, GroupVersionKind};
use kube::runtime::wait;
use serde_json::{Value, json};

use super::node_port::{await_open, expose};
use super::{KubernetesPods, OPERATOR_NAMESPACE, PodsSpec, health, run};
use crate::controller::{
    BackendSpec, COMPONENT_LABEL, K8sAsBackend, OPERATOR, OperatorConfig, manifest, pending_rollout,
};
use crate::deploy::{DeployError, MANAGER, POLL_INTERVAL, apply_namespace, labelled};
use crate::kubernetes;
use crate::kubernetes::admission::{await_policy_active, await_webhook_active};
use crate::operator::{FIRST, Options, READY_TIMEOUT, apply_spec, await_ready, install};

impl KubernetesPods {
    /// Installs or replaces the operator and creates the first instance. Waits until the instance
    /// is ready and validates writes.
    ///
    /// # Errors
    /// If the instance does not become ready, the error includes its conditions and pod problems.
    pub async fn deploy(spec: &PodsSpec, options: &Options) -> Result<Self, DeployError> {
        let deploy = &spec.deploy;
        let client = connect(&deploy.kubeconfig).await?;
        install(&client).await?;
        install_operator(&client, spec, options).await?;
        let desired = instance_spec(spec);
        apply_instance(&client, &deploy.namespace, FIRST, &desired).await?;
        await_quotas(&client, &deploy.namespace).await?;
        let gateway = SocketAddr::new(spec.node, expose_gateway(&client, &deploy.namespace).await?);
        await_open(gateway).await?;
        match deploy.variant.admission() {
            Some(Admission::Webhook) => await_webhook_active(deploy, &client, None).await?,
            Some(Admission::Policy) => await_policy_active(deploy, &client).await?,
            None => {}
        }
        if spec.subscriber_url.is_some() {
            // The informer's pod is ready before it watches.
            run::await_ready(COMPONENT_LABEL, "informer", 1, &deploy.namespace, &client).await?;
        }
        let system = kubernetes::KubernetesSystem::attach(deploy, gateway).await?;
        Ok(Self { spec: spec.clone(), client, system, routing: tokio::sync::Mutex::default() })
    }
}

/// Applies the operator's manifest, and waits until only the new pod runs.
async fn install_operator(
    client: &Client,
    spec: &PodsSpec,
    options: &Options,
) -> Result<(), DeployError> {
    apply_namespace(client, OPERATOR_NAMESPACE).await?;
    let config = OperatorConfig {
        certificates: options.certificates.clone(),
        spans: Some(spec.spans.clone()),
        die_after: options.die_after,
        ..OperatorConfig::default()
    };
    for object in manifest(OPERATOR_NAMESPACE, &spec.image, &config) {
        apply_any(client, &object).await?;
    }
    let deployment = ApiResource::erase::<Deployment>(&());
    let deployments: Api<DynamicObject> =
        Api::namespaced_with(client.clone(), OPERATOR_NAMESPACE, &deployment);
    let rolled_out =
        |operator: Option<&DynamicObject>| operator.is_some_and(|o| pending_rollout(o).is_none());
    let rolled_out = wait::await_condition(deployments, OPERATOR, rolled_out);
    match tokio::time::timeout(READY_TIMEOUT, rolled_out).await {
        Ok(Ok(_)) => Ok(()),
        _ => Err(DeployError::NotReady {
            instance: format!("{OPERATOR_NAMESPACE}/{OPERATOR}"),
            within: READY_TIMEOUT,
            why: health::describe_unready(client, OPERATOR_NAMESPACE).await,
        }),
    }
}

/// Returns the default instance spec, with the image of `spec`.
pub fn instance_spec(spec: &PodsSpec) -> BackendSpec {
    BackendSpec {
        image: Some(spec.image.clone()),
        no_informer: spec.no_informer,
        subscriber_url: spec.subscriber_url.clone(),
        ..crate::operator::instance_spec(&spec.deploy)
    }
}

/// Creates or updates an instance, and waits until it is ready.
pub(super) async fn apply_instance(
    client: &Client,
    namespace: &str,
    name: &str,
    desired: &BackendSpec,
) -> Result<K8sAsBackend, DeployError> {
    apply_namespace(client, namespace).await?;
    apply_spec(client, namespace, name, desired).await?;
    match await_ready(client, namespace, name, Vec::new).await {
        Err(DeployError::NotReady { instance, within, why }) => {
            let (apps, operators) = (
                health::describe_unready(client, namespace).await,
                health::describe_unready(client, OPERATOR_NAMESPACE).await,
            );
            let why = format!("{why}; {apps}; {operators}");
            Err(DeployError::NotReady { instance, within, why })
        }
        outcome => outcome,
    }
}

/// The quota controller discovers new resource types only every 30 seconds.
const QUOTA_TIMEOUT: Duration = Duration::from_secs(90);

/// Waits until each quota in `namespace` has a status. Until then, creates fail.
async fn await_quotas(client: &Client, namespace: &str) -> Result<(), DeployError> {
    let quotas: Api<ResourceQuota> = Api::namespaced(client.clone(), namespace);
    let all = async {
        loop {
            let found = quotas.list(&ListParams::default()).await;
            let found = found.map_err(DeployError::api("reading the instance's quotas"))?;
            let counted = |quota: &ResourceQuota| {
                let hard = quota.spec.as_ref().and_then(|spec| spec.hard.as_ref());
                let used = quota.status.as_ref().and_then(|status| status.used.as_ref());
                hard.into_iter()
                    .flatten()
                    .all(|(what, _)| used.is_some_and(|u| u.contains_key(what)))
            };
            if found.iter().all(counted) {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL * 10).await;
        }
    };
    match tokio::time::timeout(QUOTA_TIMEOUT, all).await {
        Ok(outcome) => outcome,
        Err(_) => Err(DeployError::NotReady {
            instance: format!("{namespace}/{FIRST}"),
            within: QUOTA_TIMEOUT,
            why: "the status of its quota is missing".to_owned(),
        }),
    }
}

/// Exposes the first instance's gateway, and returns the node port.
async fn expose_gateway(client: &Client, namespace: &str) -> Result<u16, DeployError> {
    let services: Api<Service> = Api::namespaced(client.clone(), namespace);
    let inner = services.get(&format!("{FIRST}-app")).await;
    let spec = inner.map_err(DeployError::api("reading the gateway's Service"))?.spec;
    let port = spec.iter().flat_map(|spec| spec.ports.iter().flatten()).next();
    let target = port.and_then(|port| port.target_port.clone());
    let selector = spec.as_ref().and_then(|spec| spec.selector.clone());
    expose(&json!(selector), &json!(target), namespace, client).await
}

/// Applies an object of any type, deriving the resource name from its `kind`.
async fn apply_any(client: &Client, object: &Value) -> Result<(), DeployError> {
    let text = |path: &str| object.pointer(path).and_then(Value::as_str).unwrap_or_default();
    let (group, version) =
        text("/apiVersion").rsplit_once('/').unwrap_or(("", text("/apiVersion")));
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, text("/kind")));
    let api: Api<DynamicObject> = match text("/metadata/namespace") {
        "" => Api::all_with(client.clone(), &resource),
        namespace => Api::namespaced_with(client.clone(), namespace, &resource),
    };
    let (name, kind) = (text("/metadata/name"), text("/kind"));
    let params = PatchParams::apply(MANAGER).force();
    let applied = api.patch(name, &params, &Patch::Apply(&labelled(object))).await;
    applied.map(drop).map_err(DeployError::api(format!("applying {kind} {name}")))
}
