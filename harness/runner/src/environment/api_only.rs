//! The providers `existing` and `k3s`, of which kab uses only the API. The system's applications
//! run on this machine, so the cluster needs an address at which it reaches them.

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
use kab_lab::local::host;
use kab_lab::state::LabDir;
use kab_route::proxy_from_environment;
use kab_scenario::model::Spec;
use kab_scenario::plan::Cell;
use kube::Client;
use kube::api::{Api, ListParams};
use kube::config::Kubeconfig;

use crate::cluster::ApiOnlyCluster;
use crate::environment::CellContext;
use crate::environment::cleanup::{await_controllers, has_controllers};
use crate::environment::permissions;
use crate::error::CellError;
use crate::error::ExistingClusterError;
use crate::system::NAMESPACE;
use crate::system::instances;

/// The warning for a cluster without a controller manager.
const NO_CONTROLLERS: &str = "the cluster has no running kube-controller-manager: objects stay when their \
    owner is deleted, and quotas count deleted objects";

/// Connects to the context of the user's kubeconfig that `planned` names. Checks first that the
/// account has the needed permissions, and that the run would overwrite nothing.
pub async fn existing(
    cx: &CellContext<'_>,
    planned: &Cell,
    dir: &LabDir,
) -> Result<ApiOnlyCluster, CellError> {
    let (progress, spec) = (cx.progress, &planned.spec);
    let context = spec.cluster.context.as_deref().unwrap_or_default();
    let kubeconfig = dir.path().join("kubeconfig");
    let own = Kubeconfig::read().map_err(|e| ExistingClusterError::Kubeconfig(Box::new(e)))?;
    write_json(&kubeconfig, &with_proxy(only_context(own, context)?))?;
    let client = connect(&kubeconfig).await?;
    let server = config(&kubeconfig).await?.cluster_url;
    progress.status(&format!(
        "context {context:?} is the cluster at {server}: namespace {NAMESPACE}, definition {CRD_NAME} \
         and what belongs to them will be made there, and removed again"
    ));
    let controllers = match await_controllers(&client).await {
        // Assume none, so that the permission check lists everything that may be needed.
        Err(error) if is_forbidden(&error) => false,
        controllers => controllers?,
    };
    // Check all cells now, so that none fails hours later.
    let cells = cx.request.plan.cells.iter();
    let here = cells.filter(|cell| cell.spec.cluster.context == spec.cluster.context);
    permissions::check(&client, context, here, controllers).await?;
    check_unused(&client, context, spec).await?;
    if !controllers {
        progress
            .status(&format!("warning: {NO_CONTROLLERS}; kab deletes its own namespace itself"));
    }
    let cluster = attach(kubeconfig, "existing", None).await?;
    dir.record_external_cluster(&cluster.kubeconfig)?;
    Ok(cluster)
}

/// Connects with an administrator's `kubeconfig`, and finds this machine's address for the cluster.
/// `pid` is the cluster's root process, if kab started it.
pub async fn attach(
    kubeconfig: PathBuf,
    provider: &'static str,
    pid: Option<u32>,
) -> Result<ApiOnlyCluster, CellError> {
    let client = connect(&kubeconfig).await?;
    let server = config(&kubeconfig).await?.cluster_url;
    let host = host_address(&client, server.host().unwrap_or_default()).await?;
    let host =
        host.ok_or_else(|| ExistingClusterError::NoRouteToHost { server: server.to_string() })?;
    Ok(ApiOnlyCluster { kubeconfig, host, provider, pid })
}

fn is_forbidden(error: &DeployError) -> bool {
    let DeployError::Api { source, .. } = error else { return false };
    matches!(&**source, kube::Error::Api(status) if status.code == 403)
}

/// Reduces the kubeconfig to `context` with its cluster and user.
fn only_context(mut all: Kubeconfig, context: &str) -> Result<Kubeconfig, ExistingClusterError> {
    let there = all.contexts.iter().map(|context| context.name.clone()).collect();
    all.contexts.retain(|named| named.name == context);
    let Some(found) = all.contexts.first().and_then(|named| named.context.clone()) else {
        return Err(ExistingClusterError::NoContext { name: context.to_owned(), there });
    };
    all.clusters.retain(|cluster| cluster.name == found.cluster);
    all.auth_infos.retain(|user| Some(&user.name) == found.user.as_ref());
    all.current_context = Some(context.to_owned());
    Ok(all)
}

/// Copies the proxy from the environment into `config`, which all clients and applications use.
fn with_proxy(mut config: Kubeconfig) -> Kubeconfig {
    for cluster in config.clusters.iter_mut().filter_map(|named| named.cluster.as_mut()) {
        let server = cluster.server.as_ref().and_then(|server| server.parse().ok());
        let named = cluster.proxy_url.take().filter(|proxy| !proxy.is_empty());
        cluster.proxy_url =
            named.or_else(|| proxy_from_environment(&server?, |name| std::env::var(name).ok()));
    }
    config
}

/// Fails if a namespace or CRD exists that the run would create and later delete. It belongs to the
/// user or to another run.
async fn check_unused(client: &Client, context: &str, spec: &Spec) -> Result<(), CellError> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let looking = || DeployError::api("looking for what is there already");
    let taken = |what| ExistingClusterError::Taken { context: context.to_owned(), what }.into();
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

/// Returns this machine's address on the route to the nodes, or else to the API server.
async fn host_address(client: &Client, server: &str) -> Result<Option<IpAddr>, CellError> {
    let nodes: Api<Node> = Api::all(client.clone());
    // The account may not be allowed to list nodes.
    let nodes = nodes.list(&ListParams::default()).await.map(|nodes| nodes.items);
    let nodes = nodes.unwrap_or_default();
    let addresses = nodes.into_iter().filter_map(|node| node.status?.addresses).flatten();
    let inner = addresses.filter(|a| a.type_ == "InternalIP").map(|address| address.address);
    let known = inner.chain([server.trim_matches(['[', ']']).to_owned()]);
    let known = known.filter_map(|address| address.parse::<IpAddr>().ok());
    let there = known.filter(|address| !address.is_loopback()).find_map(local_address_towards);
    // The API server may run on this machine.
    Ok(there.or_else(|| server.parse().ok().filter(IpAddr::is_loopback)))
}

/// Returns the local address of the route to `other`, without sending anything.
fn local_address_towards(other: IpAddr) -> Option<IpAddr> {
    let any: SocketAddr = match other {
        IpAddr::V4(_) => ([0; 4], 0).into(),
        IpAddr::V6(_) => ([0; 16], 0).into(),
    };
    let socket = UdpSocket::bind(any).ok()?;
    socket.connect((other, 9)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// Describes the cluster for the run record.
pub async fn conditions(
    cluster: &ApiOnlyCluster,
    folder: &CellFolder,
) -> Result<Conditions, CellError> {
    let client = connect(&cluster.kubeconfig).await?;
    let version = client.apiserver_version().await;
    let version = version.map_err(DeployError::api("asking the apiserver for its version"))?;
    let store = match cluster.provider {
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
        provider: cluster.provider.to_owned(),
        versions: BTreeMap::from([("kubernetes".to_owned(), version.git_version)]),
        // Unknown; assume the default.
        fsync: true,
        settings: BTreeMap::from([(
            "the cluster reaches this machine at".to_owned(),
            cluster.host.to_string(),
        )]),
        host: host(folder.path()),
        ..Conditions::default()
    })
}
