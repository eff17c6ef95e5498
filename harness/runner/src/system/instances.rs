//! Deploys the instances of the system under test: as child processes, through kab's operator, or
//! as pods. Steps work with the first instance; each further one has its own namespace.

use std::time::Duration;

use kab_backend::bare::CustomEntity;
use kab_backend::controller::BackendSpec;
use kab_backend::conventional::Endpoints;
use kab_backend::deploy::{DeployError, DeploySpec};
use kab_backend::kubernetes;
use kab_backend::operator::{self, LocalOperator};
use kab_backend::pods::{self, PodsSpec};
use kab_backend::system::Deployed;
use kab_evidence::process::kind_of;
use kab_lab::kind::Kind;
use kab_lab::process::{Ended, Supervisor};
use kab_scenario::model::{Entity, Outline, ProcessKind};

use crate::cluster::IMAGES;

/// Returns the name and namespace of instance `number`, counted from 1.
pub fn name(number: u32) -> String {
    format!("kab{number:02}")
}

/// Deploys `count` instances through kab's operator. Returns the operator and the first instance.
pub async fn by_operator(
    first: &DeploySpec,
    count: u32,
    subscriber_url: Option<String>,
    supervisor: &Supervisor,
) -> Result<(LocalOperator, Deployed), DeployError> {
    let desired = BackendSpec { subscriber_url, ..operator::instance_spec(first) };
    let operator =
        operator::deploy_with(first, &operator::Options::default(), &desired, supervisor).await?;
    for number in 2..=count {
        let name = name(number);
        operator.apply_instance(&name, &name, &operator::instance_spec(first)).await?;
    }
    let gateway = operator.gateway_address();
    let gateway = gateway.ok_or_else(|| DeployError::NoAddress { name: "gateway".to_owned() })?;
    let system = kubernetes::KubernetesSystem::attach(first, gateway).await?;
    Ok((operator, Deployed::Kubernetes(Box::new(system))))
}

/// The image of the running kab binary, which is loaded into every node.
const IMAGE: &str = IMAGES[0];

fn pods_spec(spec: &DeploySpec, kind: &Kind, subscriber_url: Option<String>) -> PodsSpec {
    PodsSpec {
        deploy: DeploySpec { spans_dir: kind.evidence(), ..spec.clone() },
        image: IMAGE.to_owned(),
        spans: kind.evidence_on_nodes(),
        node: kind.nodes()[0].address,
        // An informer that notifies the app itself would add a status write to each change.
        no_informer: subscriber_url.is_none(),
        subscriber_url,
    }
}

/// How long the network may take to work. In a new cluster, CoreDNS is still starting. After a failure, the
/// kubelet waits 10, 20 and then 40 s to start a container again, and kube-proxy 30 s to write its rules again.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(120);

/// Fails if pods and this machine cannot reach each other, or if pods have no DNS.
pub async fn check_network(spec: &DeploySpec, kind: &Kind) -> Result<(), DeployError> {
    pods::check_network(&pods_spec(spec, kind, None), spec.host, NETWORK_TIMEOUT).await
}

/// Deploys `count` instances as pods through kab's operator, and returns the first. With `backing`
/// servers, deploys the conventional system instead, without an operator.
pub async fn in_pods(
    spec: &DeploySpec,
    count: u32,
    subscriber_url: Option<String>,
    kind: &Kind,
    backing: Option<&Endpoints>,
) -> Result<Deployed, DeployError> {
    let spec = pods_spec(spec, kind, subscriber_url);
    if let Some(backing) = backing {
        let system = pods::ConventionalPods::deploy(&spec, backing).await?;
        return Ok(Deployed::ConventionalPods(Box::new(system)));
    }
    let system = pods::KubernetesPods::deploy(&spec, &operator::Options::default()).await?;
    for number in 2..=count {
        let name = name(number);
        system.apply_instance(&name, &name, &pods::instance_spec(&spec)).await?;
    }
    Ok(Deployed::Pods(Box::new(system)))
}

/// Deploys the instances 2 to `count` as child processes.
pub async fn deploy_others(
    first: &DeploySpec,
    count: u32,
    supervisor: &Supervisor,
) -> Result<Vec<Deployed>, DeployError> {
    let mut others = Vec::new();
    for number in 2..=count {
        let name = name(number);
        let spec = DeploySpec {
            prefix: format!("{name}-"),
            work_dir: first.work_dir.join(&name),
            namespace: name,
            ..first.clone()
        };
        others.push(Deployed::deploy(&spec, None, supervisor).await?);
    }
    Ok(others)
}

/// Deploys the system `bare`: no applications, only the CRD of the scenario's entity, if any.
/// With `is_installed`, the cluster has the CRD already, and kab does not apply it.
pub async fn bare(
    spec: &DeploySpec,
    entity: Option<&Entity>,
    is_installed: bool,
    supervisor: &Supervisor,
) -> Result<Deployed, DeployError> {
    let own = entity.map(|entity| {
        let Outline { group, version, kind, plural, namespaced, .. } = entity.outline();
        (CustomEntity { group, version, kind, plural, namespaced }, &entity.manifest)
    });
    let own = own.as_ref().map(|(own, manifest)| (own, (!is_installed).then_some(*manifest)));
    let mut system = kab_backend::bare::BareSystem::deploy(spec, own).await?;
    system.enforce_budget(supervisor).await?;
    Ok(Deployed::Bare(Box::new(system)))
}

/// Stops all instances, and returns how each process exited. Omits earlier exits that are
/// `tolerated`.
/// Each entry begins with the name of the process.
pub async fn stop(
    system: Deployed,
    others: Vec<Deployed>,
    tolerated: &[ProcessKind],
    grace: Duration,
) -> Vec<(String, Ended)> {
    let mut ends = Vec::new();
    for instance in others.into_iter().chain([system]) {
        let is_tolerated =
            |name: &str| tolerated.iter().any(|kind| Some(kind.name()) == kind_of(name));
        let gone = instance.children().iter().filter(|child| child.has_ended().is_some());
        let gone: Vec<u32> =
            gone.filter(|child| is_tolerated(child.name())).map(|child| child.pid()).collect();
        let pids = instance.pids();
        let ended = instance.stop(grace).await;
        let both = pids.into_iter().zip(ended);
        ends.extend(both.filter(|((_, pid), _)| !gone.contains(pid)).map(|(_, end)| end));
    }
    ends
}
