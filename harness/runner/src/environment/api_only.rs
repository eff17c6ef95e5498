//! The providers `existing` and `k3s`, of which kab uses only the API. The system's applications
//! run on this machine, so the cluster needs an address at which it reaches them.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;

use k8s_openapi::api::core::v1::{Namespace, Node};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_backend::deploy::{DeployError, write_json};
use kab_backend::entity::CRD_NAME;
use kab_backend::sweep::is_owned_by_kab;
use kab_cluster::client::{config, connect};
use kab_cluster::kubeconfig::select;
use kab_evidence::folder::CellFolder;
use kab_evidence::record::{Conditions, UNTESTED_VERSIONS};
use kab_lab::local::host;
use kab_lab::state::LabDir;
use kab_scenario::model::{Entity, Spec, WorkerPods};
use kab_scenario::plan::Cell;
use kube::Client;
use kube::api::{Api, ListParams};
use kube::config::Config;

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
    write_json(&kubeconfig, &select(context).map_err(ExistingClusterError::from)?)?;
    let client = connect(&kubeconfig).await?;
    let server = config(&kubeconfig).await?.cluster_url;
    progress.status(&format!(
        "context {context:?} is the cluster at {server}: kab works in namespace {NAMESPACE}, and \
         deletes all that it creates"
    ));
    let controllers = match await_controllers(&client).await {
        // Assume none, so that the permission check lists everything that may be needed.
        Err(error) if is_forbidden(&error) => false,
        controllers => controllers?,
    };
    // Check all cells now, so that none fails hours later.
    let cells = cx.request.plan.cells.iter();
    let here = cells.filter(|cell| cell.spec.cluster.context == spec.cluster.context);
    permissions::check(&client, context, here, controllers, progress).await?;
    if !controllers && spec.cluster.worker_pods.is_some() {
        return Err(ExistingClusterError::NoJobController.into());
    }
    let installed = check_unused(&client, context, spec).await?;
    let used = installed.zip(spec.entity.as_ref());
    if let Some(versions) = used.and_then(|(crd, entity)| untested_versions(&crd, entity)) {
        cx.recorder.update_cell(|cell| {
            cell.settings.insert(UNTESTED_VERSIONS.to_owned(), versions);
        })?;
    }
    if !controllers {
        progress.alert(&format!("warning: {NO_CONTROLLERS}; kab deletes its own namespace itself"));
    }
    let cluster = attach(kubeconfig, "existing", None, planned).await?;
    dir.record_external_cluster(&cluster.kubeconfig)?;
    Ok(cluster)
}

/// Connects with an administrator's `kubeconfig`, and finds this machine's address for the cluster.
/// `pid` is the cluster's root process, if kab started it.
pub async fn attach(
    kubeconfig: PathBuf,
    provider: &'static str,
    pid: Option<u32>,
    planned: &Cell,
) -> Result<ApiOnlyCluster, CellError> {
    let client = connect(&kubeconfig).await?;
    let config = config(&kubeconfig).await?;
    let mut manifests = planned.spec.operator.iter().flat_map(|operator| &operator.manifests);
    let has_webhook = planned.system.has_webhook()
        || manifests.any(|manifest| manifest.kind.ends_with("WebhookConfiguration"));
    let host = match host_address(&client, &config).await {
        Some(host) => host,
        None if has_webhook => {
            let server = config.cluster_url.to_string();
            return Err(ExistingClusterError::NoRouteToHost { server }.into());
        }
        None => Ipv4Addr::LOCALHOST.into(),
    };
    Ok(ApiOnlyCluster { kubeconfig, host, provider, pid })
}

fn is_forbidden(error: &DeployError) -> bool {
    let DeployError::Api { source, .. } = error else { return false };
    matches!(&**source, kube::Error::Api(status) if status.code == 403)
}

/// Fails if a namespace or CRD exists that the run would create and later delete. It belongs to the
/// user or to another run. Returns the installed CRD that the run uses, if any.
async fn check_unused(
    client: &Client,
    context: &str,
    spec: &Spec,
) -> Result<Option<CustomResourceDefinition>, CellError> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let looking = || DeployError::api("looking for what is there already");
    let taken = |what| ExistingClusterError::Taken { context: context.to_owned(), what }.into();
    for name in (1..=spec.instances).map(instances::name) {
        if namespaces.get_metadata_opt(&name).await.map_err(looking())?.is_some() {
            return Err(taken(format!("namespace {name}")));
        }
    }
    if definitions.get_metadata_opt(CRD_NAME).await.map_err(looking())?.is_some() {
        return Err(taken(format!("CustomResourceDefinition {CRD_NAME}")));
    }
    let Some(entity) = &spec.entity else { return Ok(None) };
    let name = entity.manifest["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    let installed = definitions.get_opt(&name).await.map_err(looking())?;
    let why = match (&installed, spec.cluster.use_installed_crd.is_some()) {
        // The cleanup would delete it.
        (Some(crd), _) if is_owned_by_kab(&serde_json::json!(crd)) => {
            return Err(taken(format!("CustomResourceDefinition {name}")));
        }
        (Some(_), false) => return Err(ExistingClusterError::CrdInstalled(name).into()),
        (Some(crd), true) => mismatch(crd, entity),
        (None, true) => Some("the cluster does not have it; omit `--use-installed-crd`"),
        (None, false) => None,
    };
    why.map_or(Ok(installed), |why| Err(ExistingClusterError::CrdUnusable { name, why }.into()))
}

/// Explains why `installed` cannot store `entity`. A dry run before the first step tests its schema.
fn mismatch(installed: &CustomResourceDefinition, entity: &Entity) -> Option<&'static str> {
    let wanted = entity.outline().version;
    let has_status = entity.status.is_some() || entity.template.contains_key("status");
    let is_served = installed.spec.versions.iter().any(|version| {
        let has_subresource =
            version.subresources.as_ref().is_some_and(|subresources| subresources.status.is_some());
        // The API server would silently drop a status that kab writes as a field.
        let drops_status = has_status && has_subresource && !entity.has_status_subresource();
        version.served && version.name == wanted && !drops_status
    });
    (!is_served || installed.spec.scope != "Namespaced").then_some(
        "it has another scope, other subresources or other versions than `entity.manifest`; replace that file with the \
         output of `kubectl get crd NAME -o yaml`",
    )
}

/// Lists the versions that `installed` serves besides that of `entity`, if there are any.
fn untested_versions(installed: &CustomResourceDefinition, entity: &Entity) -> Option<String> {
    let (crd, tested) = (&installed.spec, entity.outline().version);
    let others = crd.versions.iter().filter(|version| version.served && version.name != tested);
    let others: Vec<_> = others.map(|version| format!("{}/{}", crd.group, version.name)).collect();
    (!others.is_empty()).then(|| others.join(", "))
}

/// Returns this machine's address on the route to the nodes, or else to the API server. Behind NAT
/// or a firewall there is no route back, so deploying a webhook includes a test call.
async fn host_address(client: &Client, config: &Config) -> Option<IpAddr> {
    let name = kab_cluster::route::host(&config.cluster_url);
    let mut server: Vec<IpAddr> = name.parse().into_iter().collect();
    // With a proxy, only the proxy resolves the name.
    if server.is_empty() && config.proxy_url.is_none() {
        let resolved = tokio::net::lookup_host((name, 0)).await.into_iter().flatten();
        server.extend(resolved.map(|address| address.ip()));
    }
    let nodes: Api<Node> = Api::all(client.clone());
    // The account may not be allowed to list nodes.
    let nodes = nodes.list(&ListParams::default()).await.map(|nodes| nodes.items);
    let nodes = nodes.unwrap_or_default();
    let addresses = nodes.into_iter().filter_map(|node| node.status?.addresses).flatten();
    let inner = addresses.filter(|a| a.type_ == "InternalIP").map(|address| address.address);
    let known = inner.filter_map(|address| address.parse().ok()).chain(server.iter().copied());
    let there = known.filter(|address| !address.is_loopback()).find_map(local_address_towards);
    // The API server may run on this machine.
    there.or_else(|| server.into_iter().find(IpAddr::is_loopback))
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
    workers: Option<&WorkerPods>,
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
    let clients = match workers {
        Some(_) => {
            "A cluster that kab did not create. Loads and watchers run in its pods, so their latencies do \
             not include the network to this machine. All other steps run on this machine."
        }
        None => {
            "A cluster that is not of kab's making, with the system's apps beside kab on this \
             machine: what a write takes has the network between the two in it."
        }
    };
    let address = ("address of this machine for webhooks".to_owned(), cluster.host.to_string());
    let pods =
        workers.map(|pods| ("worker pods".to_owned(), format!("{} of {}", pods.count, pods.image)));
    Ok(Conditions {
        fidelity: format!("{clients} {store}{lacks}"),
        provider: cluster.provider.to_owned(),
        versions: BTreeMap::from([("kubernetes".to_owned(), version.git_version)]),
        // Unknown; assume the default.
        fsync: true,
        settings: [address].into_iter().chain(pods).collect(),
        host: host(folder.path()),
        ..Conditions::default()
    })
}
