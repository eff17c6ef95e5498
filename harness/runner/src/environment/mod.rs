//! Starts the infrastructure of a cell: a control plane, PostgreSQL and NATS, or both.
//!
//! The provider `local` is in this file; the others are in `kind` and `api_only`.

mod aggregated;
mod api_only;
pub mod binaries;
mod blockers;
pub mod cleanup;
pub mod kind;
pub mod leftovers;
pub mod loopback;
mod permissions;
pub mod requirements;
pub mod shared;
pub mod size;

use std::path::PathBuf;

use futures::FutureExt;
use kab_backend::conventional::POOL_SIZE;
use kab_evidence::event::EventKind;
use kab_evidence::folder::CellFolder;
use kab_evidence::record::Conditions;
use kab_lab::apiserver::{self, Features, MemoryLimit};
use kab_lab::container::{Starter, measurement_limits};
use kab_lab::disk::DiskSpec;
use kab_lab::k3s;
use kab_lab::kind::Kind;
use kab_lab::local::{ComponentSpec, EtcdSpec, KineSpec, LabError, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Progress;
use kab_lab::servers::{Images, NatsAccess, NatsSpec, Servers, ServersSpec};
use kab_lab::state::LabDir;
use kab_scenario::model::{self, Audit, Datastore, Provider};
use kab_scenario::plan;
use kab_scenario::unit::Bytes;

use self::binaries::{Binaries, Versions};
use crate::cluster::Cluster;
use crate::cluster::{ControlPlane, memory};
use crate::error::CellError;
use crate::metrics::otlp::Receiver;
use crate::recorder::Recorder;
use crate::request::Request;
use crate::stop::Stop;
use crate::system::NAMESPACE;

/// What a run provides to each of its cells.
pub struct CellContext<'a> {
    /// The input of the run: scenario, plan and folders.
    pub request: &'a Request,
    pub binaries: &'a Binaries,
    /// How often the run has been resumed.
    pub part: u32,
    /// The prefix of the cell's operation ids.
    pub nonce: u64,
    pub recorder: &'a Recorder,
    pub stop: &'a Stop,
    pub progress: &'a dyn Progress,
}

/// The arguments of [`start`], which all providers need.
#[derive(Clone, Copy)]
struct StartArgs<'a> {
    cx: &'a CellContext<'a>,
    planned: &'a plan::Cell,
    supervisor: &'a Supervisor,
    dir: &'a LabDir,
    folder: &'a CellFolder,
}

/// Starts the cluster of a cell, and the receiver of the API server's spans if tracing is on.
pub async fn start<'a>(
    cx: &CellContext<'a>,
    planned: &plan::Cell,
    supervisor: &'a Supervisor,
    dir: &LabDir,
    folder: &CellFolder,
) -> Result<(Cluster<'a>, Option<Receiver>), CellError> {
    let (spec, has_apiserver) = (&planned.spec.cluster, planned.system.has_apiserver());
    let args = StartArgs { cx, planned, supervisor, dir, folder };
    let mut receiver = None;
    let mut cluster = Cluster::new(supervisor, &cx.request.program, cx.recorder);
    cluster.etcdutl = cx.binaries.etcdutl.get(&Versions::of(spec)).map(PathBuf::as_path);
    // The API server's own database must run before it.
    if has_apiserver && spec.datastore.is_server() {
        let servers = servers(args, None);
        cluster.servers = Some(servers.boxed_local().await?);
    }
    // With kind, the conventional system runs in pods too.
    if has_apiserver || spec.provider == Provider::Kind {
        if spec.apiserver.tracing {
            receiver = Some(Receiver::start(&apiserver::folder(dir.path()), &folder.spans_dir())?);
        }
        let plane = plane(args, cluster.servers.as_ref());
        let (plane, aggregated) = plane.boxed_local().await?;
        cluster.plane = Some(plane);
        cluster.aggregated = aggregated;
    }
    if !has_apiserver {
        let servers = servers(args, cluster.kind());
        let servers = servers.boxed_local().await?;
        cluster.servers = Some(servers);
    }
    Ok((cluster, receiver))
}

/// Starts the control plane with the scenario's provider, and the servers of `cluster.aggregated`. Records their conditions.
async fn plane(
    args: StartArgs<'_>,
    servers: Option<&Servers>,
) -> Result<(ControlPlane, Option<Local>), CellError> {
    let StartArgs { cx, planned, supervisor, dir, folder } = args;
    let cluster = &planned.spec.cluster;
    let (plane, conditions) = match cluster.provider {
        Provider::Local => {
            let kine = kine(cx, cluster.datastore, servers)?;
            let local = local(args, kine).boxed_local().await?;
            let conditions = local.conditions().clone();
            (ControlPlane::Local(Box::new(local)), conditions)
        }
        Provider::Kind => {
            let (kind, conditions) =
                kind::kind(cx, planned, supervisor, dir, folder).boxed_local().await?;
            (ControlPlane::Kind(Box::new(kind)), conditions)
        }
        Provider::K3s => {
            let logs = folder.logs_dir();
            let starter = Starter::new(&cx.request.program, dir, &logs, supervisor)?;
            let image = cluster.image.as_deref();
            let k3s = k3s::start(image, dir, &starter, cx.progress).boxed_local().await?;
            let attached = api_only::attach(k3s.kubeconfig, "k3s", Some(k3s.pid), planned).await?;
            let mut conditions = api_only::conditions(&attached, None, folder).await?;
            conditions.fidelity.push_str(measurement_limits());
            (ControlPlane::ApiOnlyCluster(attached), conditions)
        }
        Provider::Existing => {
            let attached = api_only::existing(cx, planned, dir).boxed_local().await?;
            let workers = cluster.worker_pods.as_ref();
            let conditions = api_only::conditions(&attached, workers, folder).await?;
            (ControlPlane::ApiOnlyCluster(attached), conditions)
        }
    };
    let CellContext { request, recorder, progress, .. } = *cx;
    recorder.event(EventKind::Ready { what: "control plane".into() });
    let mut conditions = Conditions { calibration: request.calibration.clone(), ..conditions };
    memory::describe(cluster.memory, cluster.provider == Provider::Kind, &mut conditions);
    let aggregated = match planned.system.has_apiserver() {
        true => aggregated::start(args, &plane, &mut conditions).boxed_local().await?,
        false => None,
    };
    let versions = conditions.versions.iter().rev();
    let versions: Vec<_> = versions.map(|(name, version)| format!("{name} {version}")).collect();
    progress.status(&format!("control plane ready: {}", versions.join(", ")));
    recorder.conditions(conditions)?;
    Ok((plane, aggregated))
}

/// Returns the settings of kine, which replaces etcd for other datastores.
fn kine(
    cx: &CellContext<'_>,
    datastore: Datastore,
    servers: Option<&Servers>,
) -> Result<Option<KineSpec>, CellError> {
    if datastore.is_etcd() {
        return Ok(None);
    }
    let program = cx.binaries.kine.clone().ok_or(CellError::NoBinaries)?;
    let version = |server: &str| {
        let version = servers.and_then(|servers| servers.conditions().versions.get(server));
        version.map(|version| format!(" {version}")).unwrap_or_default()
    };
    let (version, endpoint) = match (datastore, servers) {
        (Datastore::Postgres, Some(servers)) => {
            let url = servers.postgres_url();
            let server = url.rsplit_once('/').map_or(url, |(server, _)| server);
            (version("postgres"), Some(format!("{server}/kine?sslmode=disable")))
        }
        (Datastore::Nats, Some(servers)) => {
            let NatsAccess { address, user, password } = servers.broker();
            (
                version("nats-server"),
                Some(format!("nats://{user}:{password}@{address}?bucket=kine")),
            )
        }
        _ => (String::new(), None),
    };
    Ok(Some(KineSpec { program, database: format!("{}{version}", datastore.title()), endpoint }))
}

/// Starts a control plane as child processes.
async fn local(args: StartArgs<'_>, kine: Option<KineSpec>) -> Result<Local, CellError> {
    let StartArgs { cx, planned, supervisor, dir, folder } = args;
    let CellContext { binaries, progress, .. } = *cx;
    let assets = binaries.control_plane(&planned.spec.cluster)?;
    let mut spec = local_spec(&planned.spec.cluster, Some(folder.logs_dir()));
    spec.kine = kine;
    let store = spec.kine.as_ref().map_or("etcd", |_| "kine");
    progress.status(&format!("starting {store} and kube-apiserver"));
    let local = Local::start(&spec, assets, dir.path(), supervisor, progress).await?;
    local.record_in(dir)?;
    Ok(local)
}

/// Starts PostgreSQL and NATS. With `kind`, they listen where its pods can reach them.
async fn servers(args: StartArgs<'_>, kind: Option<&Kind>) -> Result<Servers, CellError> {
    let StartArgs { cx, planned, supervisor, dir, folder } = args;
    let CellContext { request, binaries, recorder, progress, .. } = *cx;
    progress.status("starting PostgreSQL and nats-server");
    let mut spec = ServersSpec::from_env(folder.logs_dir());
    spec.postgres.disk = disk_spec(&planned.spec.cluster);
    let wanted = &planned.spec.servers;
    if wanted.nats_fsync == Some(false) {
        spec.nats = NatsSpec::without_fsync();
    }
    let servers = match binaries.servers.as_ref().filter(|_| wanted.run_in.is_processes()) {
        Some(binaries) => {
            if let Some(kind) = kind {
                spec.host = kind.host_address()?;
            }
            Servers::start(&spec, binaries, dir, supervisor, progress).await?
        }
        None => {
            let mut starter = Starter::new(&request.program, dir, &spec.logs, supervisor)?;
            starter.network = kind.map(|kind| kind.network().to_owned());
            Servers::start_in_containers(&spec, &images(wanted), &starter, progress).await?
        }
    };
    dir.record_servers(servers.pids())?;
    recorder.event(EventKind::Ready { what: "PostgreSQL and nats-server".into() });
    let mut conditions =
        Conditions { calibration: request.calibration.clone(), ..servers.conditions().clone() };
    if !planned.system.has_apiserver() {
        conditions.settings.insert("gateway pool".to_owned(), POOL_SIZE.to_string());
        memory::describe(planned.spec.cluster.memory, false, &mut conditions);
    }
    if kind.is_some() {
        conditions.provider = "kind".to_owned();
        conditions.fidelity.push_str(
            " Both run outside the cluster, like a managed service; the apps that use them run in \
             pods.",
        );
    }
    recorder.conditions(conditions)?;
    Ok(servers)
}

/// Returns the scenario's container images for the servers, or the official ones by default.
fn images(wanted: &model::Servers) -> Images {
    let defaults = Images::default();
    Images {
        postgres: wanted.postgres.clone().unwrap_or(defaults.postgres),
        nats: wanted.nats.clone().unwrap_or(defaults.nats),
    }
}

/// Checks the settings of a local `cluster` without starting it. Rejects flags that kab sets
/// itself.
pub fn check_cluster(cluster: &model::Cluster) -> Result<(), LabError> {
    local_spec(cluster, None).check()
}

fn disk_spec(cluster: &model::Cluster) -> Option<DiskSpec> {
    Some(DiskSpec { bytes: cluster.disk?.get(), can_throttle: cluster.disk_limit.is_some() })
}

fn local_spec(cluster: &model::Cluster, logs: Option<PathBuf>) -> LocalSpec {
    LocalSpec {
        etcd: EtcdSpec {
            members: cluster.etcd.members,
            quota_bytes: cluster.etcd.quota.get(),
            fsync: cluster.etcd.fsync,
            disk: disk_spec(cluster),
            flags: cluster.etcd.flags.clone(),
        },
        kine: None,
        apiserver: ComponentSpec { flags: cluster.apiserver.flags.clone() },
        features: features(cluster),
        more_apiservers: cluster.apiserver.replicas.saturating_sub(1),
        load_balancer: cluster.apiserver.load_balancer,
        front_proxy: cluster.aggregated,
        aggregated: None,
        controller_manager: cluster
            .controller_manager
            .as_ref()
            .map(|component| ComponentSpec { flags: component.flags.clone() }),
        logs,
        gc_percent: None,
    }
}

fn features(cluster: &model::Cluster) -> Features {
    let apiserver = &cluster.apiserver;
    Features {
        memory: cluster.memory.map(|memory| MemoryLimit {
            bytes: memory.limit.get(),
            max_backoff: memory.max_backoff.duration(),
        }),
        go_mem_limit: apiserver.go_mem_limit.map(Bytes::get),
        cpus: apiserver.cpus,
        tracing: apiserver.tracing,
        encryption: apiserver.encryption,
        audit: apiserver.audit.map(|audit| audit.level().to_owned()),
        audit_changes_except: (apiserver.audit == Some(Audit::Changes))
            .then(|| format!("system:serviceaccounts:{NAMESPACE}")),
    }
}
