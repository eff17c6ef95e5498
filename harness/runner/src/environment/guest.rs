//! Clusters that run none of the system's apps: those run beside kab, as with a local
//! lab, and are reached from the cluster by an address of this machine.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::path::PathBuf;

use k8s_openapi::api::core::v1::{Namespace, Node};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_backend::client::{config, connect};
use kab_backend::deploy::{DeployError, write_json};
use kab_backend::entity::CRD_NAME;
use kab_evidence::folder::CellFolder;
use kab_evidence::record::Conditions;
use kab_lab::keep::LabDir;
use kab_lab::local::host;
use kab_route::proxy_from_environment;
use kube::Client;
use kube::api::{Api, ListParams};
use kube::config::Kubeconfig;

use kab_scenario::model::Spec;
use kab_scenario::plan::Cell;

use crate::environment::leave::{gets_controllers, has_controllers};
use crate::environment::permissions;
use crate::environment::refusal::GuestError;
use crate::instances;
use crate::plane::ApiOnlyCluster;
use crate::setting::{BeginError, NAMESPACE, Setting};

/// What follows for a run from the lack of a controller manager.
const NO_CONTROLLERS: &str = "the cluster has no running kube-controller-manager: objects stay when their \
    owner is deleted, and quotas count deleted objects";

/// The cluster that `planned` names a context of the user's kubeconfig for, after a look at
/// whether the run can do there what it must, and would harm nothing.
pub async fn existing(
    setting: &Setting<'_>,
    planned: &Cell,
    dir: &LabDir,
) -> Result<ApiOnlyCluster, BeginError> {
    let (progress, spec) = (setting.progress, &planned.spec);
    let context = spec.cluster.context.as_deref().unwrap_or_default();
    let kubeconfig = dir.path().join("kubeconfig");
    let own = Kubeconfig::read().map_err(|e| GuestError::Kubeconfig(Box::new(e)))?;
    write_json(&kubeconfig, &with_proxy(only(own, context)?))?;
    let client = connect(&kubeconfig).await?;
    let server = config(&kubeconfig).await?.cluster_url;
    progress.say(&format!(
        "context {context:?} is the cluster at {server}: namespace {NAMESPACE}, definition {CRD_NAME} \
         and what belongs to them will be made there, and removed again"
    ));
    let controllers = match gets_controllers(&client).await {
        // Then it is told what a cluster without needs.
        Err(error) if is_forbidden(&error) => false,
        controllers => controllers?,
    };
    // Those of the other cells, too: none is to fail after hours.
    let cells = setting.request.plan.cells.iter();
    let here = cells.filter(|cell| cell.spec.cluster.context == spec.cluster.context);
    permissions::check(&client, context, here, controllers).await?;
    free(&client, context, spec).await?;
    if !controllers {
        progress.say(&format!("warning: {NO_CONTROLLERS}; kab deletes its own namespace itself"));
    }
    let guest = guest(kubeconfig, "existing", None).await?;
    dir.visits(&guest.kubeconfig)?;
    Ok(guest)
}

/// The cluster of an administrator's `kubeconfig`, and how it reaches this machine.
///
/// `pid` is the first of its processes, if it runs on this machine for this run alone.
pub async fn guest(
    kubeconfig: PathBuf,
    provider: &'static str,
    pid: Option<u32>,
) -> Result<ApiOnlyCluster, BeginError> {
    let client = connect(&kubeconfig).await?;
    let server = config(&kubeconfig).await?.cluster_url;
    let host = way_back(&client, server.host().unwrap_or_default()).await?;
    let host = host.ok_or_else(|| GuestError::NoWayBack { server: server.to_string() })?;
    Ok(ApiOnlyCluster { kubeconfig, host, provider, pid })
}

/// Whether the API server refused it for want of a permission.
fn is_forbidden(error: &DeployError) -> bool {
    let DeployError::Api { source, .. } = error else { return false };
    matches!(&**source, kube::Error::Api(status) if status.code == 403)
}

/// `all` without anything that is not about `context`.
fn only(mut all: Kubeconfig, context: &str) -> Result<Kubeconfig, GuestError> {
    let there = all.contexts.iter().map(|context| context.name.clone()).collect();
    all.contexts.retain(|named| named.name == context);
    let Some(found) = all.contexts.first().and_then(|named| named.context.clone()) else {
        return Err(GuestError::NoContext { name: context.to_owned(), there });
    };
    all.clusters.retain(|cluster| cluster.name == found.cluster);
    all.auth_infos.retain(|user| Some(&user.name) == found.user.as_ref());
    all.current_context = Some(context.to_owned());
    Ok(all)
}

/// Writes the proxy of the environment into `config`, from which all clients and applications take their way.
fn with_proxy(mut config: Kubeconfig) -> Kubeconfig {
    for cluster in config.clusters.iter_mut().filter_map(|named| named.cluster.as_mut()) {
        let server = cluster.server.as_ref().and_then(|server| server.parse().ok());
        let named = cluster.proxy_url.take().filter(|proxy| !proxy.is_empty());
        cluster.proxy_url =
            named.or_else(|| proxy_from_environment(&server?, |name| std::env::var(name).ok()));
    }
    config
}

/// Refuses a cluster that has anything which the run would make, and so remove: the
/// user's, or another run's.
async fn free(client: &Client, context: &str, spec: &Spec) -> Result<(), BeginError> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let looking = || DeployError::api("looking for what is there already");
    let taken = |what| GuestError::Taken { context: context.to_owned(), what }.into();
    for name in (1..=spec.instances).map(instances::name) {
        if namespaces.get_metadata_opt(&name).await.map_err(looking())?.is_some() {
            return Err(taken(format!("namespace {name}")));
        }
    }
    let own = spec.entity.as_ref().and_then(|entity| entity.manifest["metadata"]["name"].as_str());
    for name in [CRD_NAME].into_iter().chain(own) {
        if definitions.get_metadata_opt(name).await.map_err(looking())?.is_some() {
            return Err(taken(format!("CustomResourceDefinition {name}")));
        }
    }
    Ok(())
}

/// This machine's address in the network that it shares with the cluster's nodes; if
/// there are none, with its apiserver.
async fn way_back(client: &Client, server: &str) -> Result<Option<IpAddr>, BeginError> {
    let nodes: Api<Node> = Api::all(client.clone());
    // Not everybody may see them.
    let nodes = nodes.list(&ListParams::default()).await.map(|nodes| nodes.items);
    let nodes = nodes.unwrap_or_default();
    let addresses = nodes.into_iter().filter_map(|node| node.status?.addresses).flatten();
    let inner = addresses.filter(|a| a.type_ == "InternalIP").map(|address| address.address);
    let known = inner.chain([server.trim_matches(['[', ']']).to_owned()]);
    let known = known.filter_map(|address| address.parse::<IpAddr>().ok());
    let there = known.filter(|address| !address.is_loopback()).find_map(towards);
    // An apiserver of this machine itself, say.
    Ok(there.or_else(|| server.parse().ok().filter(IpAddr::is_loopback)))
}

/// The address that this machine has on its way to `other`. Nothing is sent.
fn towards(other: IpAddr) -> Option<IpAddr> {
    let any: SocketAddr = match other {
        IpAddr::V4(_) => ([0; 4], 0).into(),
        IpAddr::V6(_) => ([0; 16], 0).into(),
    };
    let socket = UdpSocket::bind(any).ok()?;
    socket.connect((other, 9)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// What is known of such a cluster.
pub async fn conditions(
    guest: &ApiOnlyCluster,
    folder: &CellFolder,
) -> Result<Conditions, BeginError> {
    let client = connect(&guest.kubeconfig).await?;
    let version = client.apiserver_version().await;
    let version = version.map_err(DeployError::api("asking the apiserver for its version"))?;
    let store = match guest.provider {
        "k3s" => {
            "A single k3s server stores in SQLite, not in etcd: nothing here says anything of etcd."
        }
        _ => "Its owner knows how it is set up, and what else it does meanwhile.",
    };
    let lacks = match has_controllers(&client, "default").await? {
        true => String::new(),
        false => format!(" Also, {NO_CONTROLLERS}."),
    };
    Ok(Conditions {
        fidelity: format!(
            "A cluster that is not of kab's making, with the system's apps beside kab on this \
             machine: what a write takes has the network between the two in it. {store}{lacks}"
        ),
        provider: guest.provider.to_owned(),
        versions: BTreeMap::from([("kubernetes".to_owned(), version.git_version)]),
        // Nobody tells.
        fsync: true,
        settings: BTreeMap::from([(
            "the cluster reaches this machine at".to_owned(),
            guest.host.to_string(),
        )]),
        host: host(folder.path()),
        ..Conditions::default()
    })
}
