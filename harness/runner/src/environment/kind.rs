//! The provider `kind`: creates or reuses a cluster, and describes it for the run record.
//!
//! A kept cluster is one that `kab up` started; it outlives the run.

use std::collections::BTreeMap;
use std::path::PathBuf;

use kab_backend::deploy::DeployError;
use kab_cluster::client::connect;
use kab_evidence::folder::CellFolder;
use kab_evidence::record::Conditions;
use kab_lab::apiserver::Features;
use kab_lab::assets::Release;
use kab_lab::container::measurement_limits;
use kab_lab::disk::{Disk, DiskSpec};
use kab_lab::image::{ImageError, pack};
use kab_lab::kind::{Components, Kind, KindSpec, processes};
use kab_lab::local::{Flags, host};
use kab_lab::process::Supervisor;
use kab_lab::state::LabDir;
use kab_scenario::model::{Cluster, Etcd, KindConfig, Minor, Verb};
use kab_scenario::plan::Cell;
use kube::Client;
use serde_json::Value;

use crate::cluster::IMAGES;
use crate::environment::{CellContext, disk_spec, features};
use crate::error::CellError;

/// The name of the setting that says whether a cell's cluster was new.
const CLUSTER_SETTING: &str = "kind cluster";

const UNKNOWN: &str = "unknown";

/// Creates a cluster, or attaches to a kept or shared one, and loads the running kab binary into its
/// nodes as an image. Returns the cluster and its description for the run record.
pub async fn kind(
    cx: &CellContext<'_>,
    planned: &Cell,
    supervisor: &Supervisor,
    dir: &LabDir,
    folder: &CellFolder,
) -> Result<(Kind, Conditions), CellError> {
    let (progress, cluster) = (cx.progress, &planned.spec.cluster);
    let spec = spec(cluster, folder.spans_dir(), folder.logs_dir())?;
    let archive = dir.path().join("kab.tar");
    let packing = tokio::task::spawn_blocking({
        let (program, archive) = (cx.request.program.clone(), archive.clone());
        move || pack(&program, &IMAGES.map(str::to_owned), &archive)
    });
    let attach = |name: &str| Kind::attach(&cx.request.labs, name, dir.name());
    let reused = match (&cx.request.lab, &cx.request.shared) {
        (Some(name), _) => {
            let kind = attach(name)?;
            let lacks = lacks(&kind, planned, &spec).await?.join(", ");
            if !lacks.is_empty() {
                progress.alert(&format!(
                    "test cluster {name:?} lacks {lacks}, so this cell gets a new one"
                ));
            }
            lacks.is_empty().then_some((kind, false))
        }
        (None, Some(shared)) => {
            if let Some(why) = planned.needs_new_cluster() {
                progress.status(&format!("this cell needs a new cluster, because it {why}"));
            }
            match shared.provide(cx, planned, supervisor, folder.logs_dir()).await? {
                Some((name, is_new)) => Some((attach(&name)?, is_new)),
                None => None,
            }
        }
        (None, None) => None,
    };
    let (kind, is_new) = match reused {
        Some((kind, is_new)) => {
            // Registers the cleanup, so that the next cell finds the cluster empty.
            dir.record_external_cluster(kind.kubeconfig())?;
            (kind, is_new)
        }
        None => {
            progress.status("creating a kind cluster; this takes about a minute");
            (Kind::create(&spec, dir, supervisor, progress).await?, true)
        }
    };
    packing.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))?;
    progress.status("loading kab's own image into the nodes");
    kind.load(&archive, &spec.logs, supervisor, progress).await?;
    // Large, and not needed any more.
    let _ = std::fs::remove_file(&archive);
    let client = connect(kind.kubeconfig()).await?;
    let mut conditions = conditions(&kind, cluster, &client, folder).await?;
    let age = if is_new { "new" } else { "reused after a clean-up" };
    conditions.settings.insert(CLUSTER_SETTING.to_owned(), age.to_owned());
    if !kind.is_attached() {
        conditions.settings.extend(spec.features.settings());
        conditions.fidelity.push_str(spec.features.fidelity());
        conditions.apiserver_tracing = spec.features.tracing;
    }
    Ok((kind, conditions))
}

/// Returns what a kept cluster lacks for `planned`: flags, features, nodes, the version or the disk.
async fn lacks(kind: &Kind, planned: &Cell, spec: &KindSpec) -> Result<Vec<String>, CellError> {
    let (cluster, wanted) = (&planned.spec.cluster, &spec.components);
    let version = connect(kind.kubeconfig()).await?.apiserver_version().await;
    let version =
        version.map_err(DeployError::api("reading the API server's version"))?.git_version;
    let lines = command_lines(kind);
    let components = [
        ("etcd", &wanted.etcd),
        ("kube-apiserver", &wanted.apiserver),
        ("kube-controller-manager", &wanted.controller_manager),
    ];
    let mut lacks = Vec::new();
    for (component, flags) in components {
        let line = lines.get(component).map(Vec::as_slice).unwrap_or_default();
        let flags = flags.iter().map(|(flag, value)| format!("--{flag}={value}"));
        // fsync affects only speed, so it may differ.
        let flags = flags.filter(|flag| !flag.starts_with("--unsafe-no-fsync"));
        lacks.extend(flags.filter(|flag| !line.contains(flag)).map(|f| format!("{component} {f}")));
    }
    let workers = kind.nodes().iter().filter(|node| !node.name.contains("control-plane")).count();
    if workers < usize::try_from(cluster.workers).unwrap_or_default() {
        lacks.push(format!("{} worker nodes (it has {workers})", cluster.workers));
    }
    if let Some(minor) = cluster.kubernetes.map(Minor::name)
        && !version.starts_with(&format!("v{minor}."))
    {
        lacks.push(format!("Kubernetes {minor} (it has {version})"));
    }
    if cluster.disk.is_some() {
        lacks.push("a separate disk for etcd".to_owned());
    }
    // If the second server stopped, its APIService would block the deletion of every namespace.
    if cluster.aggregated {
        lacks.push("an aggregated API server".to_owned());
    }
    // An operator has an audit log by default, which only the step `audit` reads.
    let has = |is_it: fn(&Verb) -> bool| planned.spec.steps.iter().any(|step| is_it(&step.verb));
    let mut needed = spec.features.clone();
    if needed.audit_changes_except.is_some() && !has(|verb| matches!(verb, Verb::Audit(_))) {
        (needed.audit, needed.audit_changes_except) = (None, None);
    }
    if needed != Features::default() {
        lacks.push("the features in `cluster.apiserver` or `cluster.memory`".to_owned());
    }
    if has(|verb| matches!(verb, Verb::Etcd(_) | Verb::ScanFiles(_))) {
        lacks.push("an etcd without earlier data".to_owned());
    }
    Ok(lacks)
}

/// Converts the scenario's `cluster` into settings for kind. The nodes mount the folder `shared`.
pub fn spec(cluster: &Cluster, shared: PathBuf, logs: PathBuf) -> Result<KindSpec, CellError> {
    let mut etcd = cluster.etcd.flags.clone();
    // Leave defaults unset, so that the user's own kind configuration can set them.
    if cluster.etcd.quota != Etcd::default().quota {
        etcd.insert("quota-backend-bytes".to_owned(), cluster.etcd.quota.get().to_string());
    }
    if !cluster.etcd.fsync {
        etcd.insert("unsafe-no-fsync".to_owned(), "true".to_owned());
    }
    let manager = cluster.controller_manager.as_ref();
    // The container engine needs an absolute path for `shared`.
    Ok(KindSpec {
        release: cluster.kubernetes.and_then(|minor| Release::of(minor.name())),
        image: cluster.image.clone(),
        workers: cluster.workers,
        config: cluster.kind.as_ref().map(|KindConfig(config)| Value::Object(config.clone())),
        components: Components {
            etcd,
            apiserver: cluster.apiserver.flags.clone(),
            controller_manager: manager
                .map_or_else(Flags::new, |manager| with_default_controllers(manager.flags.clone())),
        },
        features: features(cluster),
        disk: disk_spec(cluster),
        shared: std::path::absolute(&shared).map_err(ImageError::place(&shared))?,
        logs,
    })
}

/// Adds kubeadm's controllers to a scenario's own list. Without them, no pod would start.
fn with_default_controllers(mut flags: Flags) -> Flags {
    if let Some(list) = flags.get_mut("controllers").filter(|list| !list.contains('*')) {
        list.push_str(",*,bootstrapsigner,tokencleaner");
    }
    flags
}

async fn conditions(
    kind: &Kind,
    cluster: &Cluster,
    client: &Client,
    folder: &CellFolder,
) -> Result<Conditions, CellError> {
    let version = client.apiserver_version().await;
    let version = version.map_err(DeployError::api("reading the API server's version"))?;
    let engine = kind.engine().kind().to_string();
    let command_lines = command_lines(kind);
    let etcd = command_lines.get("etcd").into_iter().flatten();
    let quota = etcd.filter_map(|flag| flag.strip_prefix("--quota-backend-bytes=")).next_back();
    let quota = quota.and_then(|quota| quota.parse().ok());
    let mut etcd = command_lines.get("etcd").into_iter().flatten();
    let fsync = !etcd.any(|flag| flag == "--unsafe-no-fsync=true");
    let planes = kind.nodes().iter().filter(|node| node.name.contains("control-plane")).count();
    let planes = u32::try_from(planes).unwrap_or(1);
    let settings = [
        ("node image", kind.image().to_owned()),
        ("nodes", kind.nodes().len().to_string()),
        ("container engine", engine),
        ("kind", kind.tool_origin().to_owned()),
        ("etcd fsync", if fsync { "on" } else { "OFF" }.to_owned()),
    ];
    let disk = kind.disk(&kind.nodes()[0].name).map(Disk::path).ok();
    Ok(Conditions {
        fidelity: fidelity(kind.nodes().len(), disk_spec(cluster), fsync) + measurement_limits(),
        provider: "kind".to_owned(),
        versions: BTreeMap::from([
            ("kubernetes".to_owned(), version.git_version),
            ("etcd".to_owned(), etcd_version(kind).await),
        ]),
        etcd_members: planes,
        apiservers: planes,
        fsync,
        etcd_quota_bytes: quota.unwrap_or_else(|| cluster.etcd.quota.get()),
        command_lines,
        settings: settings.map(|(name, value)| (name.to_owned(), value)).into(),
        host: host(disk.unwrap_or_else(|| folder.path())),
        ..Conditions::default()
    })
}

fn fidelity(nodes: usize, disk: Option<DiskSpec>, fsync: bool) -> String {
    let disk = match (disk, fsync) {
        (Some(disk), _) => disk.fidelity(),
        (None, true) => {
            "etcd waits for this machine's disk (fsync), which all nodes share with \
                          the load"
        }
        (None, false) => {
            "etcd does not wait for the disk (no fsync), so writes are faster than with durable \
             storage"
        }
    };
    let nodes = match nodes {
        1 => "one node, a container".to_owned(),
        nodes => format!("{nodes} nodes, containers"),
    };
    format!(
        "A real cluster, created by kubeadm, with {nodes} on this machine: kubelets, a scheduler, \
         a pod network and kube-proxy. The system runs in pods that its operator created. {disk}. \
         With one etcd and no network between machines, latencies are lower than in a production \
         cluster on similar hardware."
    )
}

/// Reads the arguments of the running control plane processes.
fn command_lines(kind: &Kind) -> BTreeMap<String, Vec<String>> {
    let control_plane = ["etcd", "kube-apiserver", "kube-controller-manager"];
    let all = processes(&[kind.nodes()[0].init.pid]).into_iter();
    let lines = all.filter_map(|process| {
        let (program, args) = process.command.split_first()?;
        control_plane.contains(&program.as_str()).then(|| (program.clone(), args.to_vec()))
    });
    lines.collect()
}

/// Asks etcd itself, because the tag of its image can name another version. kab has no access to an external etcd.
async fn etcd_version(kind: &Kind) -> String {
    let Some(etcd) = kind.etcd() else { return UNKNOWN.to_owned() };
    etcd.version().await.unwrap_or_else(|_| UNKNOWN.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_controllers_keeps_those_that_start_pods() {
        let flags = |list: &str| Flags::from([("controllers".to_owned(), list.to_owned())]);
        assert_eq!(
            with_default_controllers(flags("ttl")),
            flags("ttl,*,bootstrapsigner,tokencleaner")
        );
        assert_eq!(with_default_controllers(flags("*,-ttl")), flags("*,-ttl"));
    }
}
