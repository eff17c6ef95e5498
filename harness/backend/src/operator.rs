//! Deploys a system as its users would: starts the operator and applies a [`K8sAsBackend`].
//!
//! Here the operator is a local process, and [`StandIn`] runs the pods. For clusters with nodes,
//! see [`crate::pods`].

use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_cluster::client::connect;
use kab_evidence::error::with_causes;
use kab_lab::process::{Child, Supervisor};
use kab_scenario::model::Admission;
use kube::api::{Api, Patch, PatchParams};
use kube::runtime::wait;
use kube::{Client, Resource};
use serde_json::json;

use crate::controller::{
    Addressing, BackendSpec, CertificateConfig, DEFINITION, K8sAsBackend, OperatorConfig,
    definition,
};
pub use crate::deploy::FIRST;
use crate::deploy::process::start;
use crate::deploy::{DeployError, DeploySpec, MANAGER, apply, apply_namespace, labelled};
use crate::kubernetes::admission::await_webhook_active;
use crate::standin::{Container, StandIn};

/// How long an instance, or an operator, may take to become ready.
pub(crate) const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// Operator settings that tests override.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    pub certificates: CertificateConfig,
    /// See [`OperatorConfig::die_after`].
    pub die_after: Option<u32>,
}

/// An operator that runs as a local process, with the stand-in for its pods. The processes stop
/// with this value and the supervisor. Objects stay until their instance is deleted.
pub struct LocalOperator {
    spec: DeploySpec,
    client: Client,
    operator: Child,
    standin: StandIn,
    first: K8sAsBackend,
}

/// Returns the default instance spec for a system: one replica of version 1.0.0.
pub fn instance_spec(spec: &DeploySpec) -> BackendSpec {
    BackendSpec {
        size: 1,
        product_version: "1.0.0".to_owned(),
        image: None,
        variant: spec.variant,
        defects: Some(spec.defects.clone()),
        no_informer: false,
        unique_messages: spec.limits.unique_messages,
        write_budget: spec.limits.write_budget,
        stale_reads: spec.limits.stale_reads,
        subscriber_url: None,
    }
}

/// Starts the operator and creates the instance [`FIRST`]. Waits until the instance is ready and
/// its webhook, if any, is active.
///
/// # Errors
/// If the instance does not become ready, the error includes its conditions.
#[boxed(?Send)]
pub async fn deploy_with(
    spec: &DeploySpec,
    options: &Options,
    first: &BackendSpec,
    supervisor: &Supervisor,
) -> Result<LocalOperator, DeployError> {
    let client = connect(&spec.kubeconfig).await?;
    install(&client).await?;
    apply_namespace(&client, &spec.namespace).await?;
    let standin = StandIn::start(spec.clone()).await?;
    let operator = start_operator(spec, options, supervisor).await?;
    apply_spec(&client, &spec.namespace, FIRST, first).await?;
    let ready = await_ready(&client, &spec.namespace, FIRST, || standin.problems()).await?;
    let deployed = LocalOperator { spec: spec.clone(), client, operator, standin, first: ready };
    if first.variant.admission() == Some(Admission::Webhook) {
        await_webhook_active(spec, &deployed.client, None).await?;
    }
    Ok(deployed)
}

/// Installs the `K8sAsBackend` CRD and waits until it is served.
#[boxed(?Send)]
pub async fn install(client: &Client) -> Result<(), DeployError> {
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    apply(&definitions, MANAGER, DEFINITION, &definition()).await?;
    crate::deploy::await_established(client, DEFINITION).await?;
    // The API server serves a CRD shortly after it is established.
    let instances: Api<K8sAsBackend> = Api::all(client.clone());
    let served = async || instances.list(&Default::default()).await;
    crate::deploy::retry_until_ok(format!("{DEFINITION} is served"), served).await
}

/// Starts an operator as a process called `operator`.
#[boxed]
pub async fn start_operator(
    spec: &DeploySpec,
    options: &Options,
    supervisor: &Supervisor,
) -> Result<Child, DeployError> {
    let config = OperatorConfig {
        kubeconfig: spec.kubeconfig.clone(),
        namespace: None,
        reach: Addressing::Annotated,
        certificates: CertificateConfig {
            shared_folder: Some(spec.work_dir.join("certificates")),
            ..options.certificates.clone()
        },
        spans: None,
        die_after: options.die_after,
    };
    Ok(start(spec, supervisor, "operator", "operator", &config).await?.child)
}

/// Creates or updates a `K8sAsBackend`, without waiting for the operator.
pub(crate) async fn apply_spec(
    client: &Client,
    namespace: &str,
    name: &str,
    desired: &BackendSpec,
) -> Result<K8sAsBackend, DeployError> {
    let instances: Api<K8sAsBackend> = Api::namespaced(client.clone(), namespace);
    let object = labelled(&json!({
        "apiVersion": K8sAsBackend::api_version(&()), "kind": K8sAsBackend::kind(&()),
        "metadata": { "name": name }, "spec": desired,
    }));
    let params = PatchParams::apply(MANAGER).force();
    let applied = instances.patch(name, &params, &Patch::Apply(&object)).await;
    applied.map_err(DeployError::api(format!("applying K8sAsBackend {namespace}/{name}")))
}

/// Waits until the instance's current generation is ready. On timeout, `problems` supplies
/// details about its pods.
pub(crate) async fn await_ready(
    client: &Client,
    namespace: &str,
    name: &str,
    problems: impl FnOnce() -> Vec<String>,
) -> Result<K8sAsBackend, DeployError> {
    let instances: Api<K8sAsBackend> = Api::namespaced(client.clone(), namespace);
    let ready = |backend: Option<&K8sAsBackend>| backend.is_some_and(K8sAsBackend::is_ready);
    let waiting = wait::await_condition(instances.clone(), name, ready);
    if let Ok(Ok(Some(backend))) = tokio::time::timeout(READY_TIMEOUT, waiting).await {
        return Ok(backend);
    }
    let why = match instances.get_opt(name).await {
        Ok(Some(backend)) => describe_conditions(&backend, problems()),
        Ok(None) => "this instance does not exist".to_owned(),
        Err(error) => format!("its conditions cannot be read: {}", with_causes(&error)),
    };
    Err(DeployError::NotReady {
        instance: format!("{namespace}/{name}"),
        within: READY_TIMEOUT,
        why,
    })
}

fn describe_conditions(backend: &K8sAsBackend, problems: Vec<String>) -> String {
    let conditions = backend.status.iter().flat_map(|status| &status.conditions);
    let mut messages: Vec<String> = conditions
        .map(|condition| {
            let (type_, status) = (&condition.type_, &condition.status);
            format!("{type_} is {status} ({}) {}", condition.reason, condition.message)
        })
        .collect();
    if messages.is_empty() {
        messages
            .push("the operator has not reported a status; check that it is running".to_owned());
    }
    messages.extend(problems);
    messages.join("; ")
}

impl LocalOperator {
    /// Creates or updates an instance, and waits until it is ready.
    #[boxed]
    pub async fn apply_instance(
        &self,
        namespace: &str,
        name: &str,
        desired: &BackendSpec,
    ) -> Result<K8sAsBackend, DeployError> {
        apply_namespace(&self.client, namespace).await?;
        apply_spec(&self.client, namespace, name, desired).await?;
        await_ready(&self.client, namespace, name, || self.standin.problems()).await
    }

    /// Returns the gateway URL of the first instance.
    pub fn gateway_url(&self) -> &str {
        let addresses = self.first.status.iter().flat_map(|status| &status.addresses);
        addresses.map(String::as_str).next().unwrap_or_default()
    }

    /// Returns that URL as a socket address, or `None` if it is not one.
    pub fn gateway_address(&self) -> Option<SocketAddr> {
        self.gateway_url().strip_prefix("http://")?.trim_end_matches('/').parse().ok()
    }

    pub const fn spec(&self) -> &DeploySpec {
        &self.spec
    }

    /// The operator's process.
    pub const fn operator(&self) -> &Child {
        &self.operator
    }

    /// Starts a new operator process after the previous one has exited.
    #[boxed]
    pub async fn restart_operator(
        &mut self,
        options: &Options,
        supervisor: &Supervisor,
    ) -> Result<(), DeployError> {
        self.operator = start_operator(&self.spec, options, supervisor).await?;
        Ok(())
    }

    /// Returns the replacement for the kubelet, which runs the pods as local processes.
    pub const fn standin(&self) -> &StandIn {
        &self.standin
    }

    /// Returns the containers of `instance` named `name` (`gateway`, `informer` or `webhook`).
    /// Searches only the first instance's namespace.
    pub fn containers(&self, instance: &str, name: &str) -> Vec<Container> {
        let mut all = self.standin.containers();
        let of = |container: &Container| {
            let deployments =
                ["app", "informer", "webhook"].map(|suffix| format!("{instance}-{suffix}"));
            deployments.contains(&container.deployment)
                && container.name == name
                && container.namespace == self.spec.namespace
        };
        all.retain(of);
        all
    }

    /// Returns the process of the first such container.
    pub fn child(&self, instance: &str, name: &str) -> Option<Child> {
        self.containers(instance, name).into_iter().next().map(|container| container.child)
    }

    /// Returns the name and PID of the operator and of each container.
    pub fn pids(&self) -> Vec<(String, u32)> {
        let containers = self.standin.containers();
        let containers = containers.iter().map(|container| {
            (format!("{}/{}", container.pod, container.name), container.child.pid())
        });
        std::iter::once(("operator".to_owned(), self.operator.pid())).chain(containers).collect()
    }

    /// Stops the operator and all pods, allowing each `grace` to exit. The objects stay.
    #[boxed]
    pub async fn stop(self, grace: Duration) {
        // Stop the operator first, or it would report the exiting pods as a problem.
        self.operator.stop(grace).await;
        self.standin.stop(grace).await;
    }
}

impl fmt::Debug for LocalOperator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("LocalOperator");
        debug.field("spec", &self.spec).field("pids", &self.pids()).finish_non_exhaustive()
    }
}
