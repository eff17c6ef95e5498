//! Starts the second API server of `cluster.aggregated` and its etcd. Both are processes of kab, also beside kind.

use kab_backend::aggregation::{self, AggregatedServer};
use kab_evidence::record::Conditions;
use kab_lab::apiserver::Features;
use kab_lab::local::{AGGREGATED_SERVICE, AggregatedSpec, EtcdSpec, Local, LocalSpec};

use super::binaries::Versions;
use super::{StartArgs, local_spec};
use crate::cluster::ControlPlane;
use crate::error::CellError;

const FIDELITY: &str = " Where the CRD is aggregated, the stock apiextensions-apiserver and a second etcd run as \
    processes on this machine, with one replica each. That server uses an administrator's account for its own requests to the cluster.";

/// Starts both, lets `plane` serve the entity's kind from them, and adds them to `conditions`.
pub(super) async fn start(
    args: StartArgs<'_>,
    plane: &ControlPlane,
    conditions: &mut Conditions,
) -> Result<Option<Local>, CellError> {
    let StartArgs { cx, planned, supervisor, dir, folder } = args;
    let cluster = &planned.spec.cluster;
    let (Some(entity), true) = (&planned.spec.entity, cluster.aggregated) else { return Ok(None) };
    let program =
        cx.binaries.apiextensions.get(&Versions::of(cluster)).ok_or(CellError::NoBinaries)?;
    let aggregated = AggregatedSpec {
        program: program.clone(),
        cluster: plane.kubeconfig().to_owned(),
        host: plane.host()?,
    };
    let LocalSpec { etcd, features, logs, .. } = local_spec(cluster, Some(folder.logs_dir()));
    let spec = LocalSpec {
        etcd: EtcdSpec { members: 1, ..etcd },
        features: Features {
            cpus: features.cpus,
            go_mem_limit: features.go_mem_limit,
            ..Features::default()
        },
        aggregated: Some(aggregated),
        logs,
        ..LocalSpec::default()
    };
    cx.progress.status("starting apiextensions-apiserver and its etcd");
    let assets = cx.binaries.control_plane(cluster)?;
    let local =
        Local::start(&spec, assets, &dir.path().join("aggregated"), supervisor, cx.progress)
            .await?;
    dir.add_processes(local.pids())?;
    let server = AggregatedServer {
        kubeconfig: local.kubeconfig(),
        address: local.address(),
        service: AGGREGATED_SERVICE,
        authority: local.admin().authority(),
    };
    aggregation::serve(&entity.manifest, server, plane.kubeconfig()).await?;
    let own = local.conditions().clone();
    conditions.command_lines.extend(own.command_lines);
    conditions.assets.extend(own.assets);
    conditions.settings.insert("server of the CRD".to_owned(), program.name.clone());
    conditions.fidelity.push_str(FIDELITY);
    Ok(Some(local))
}
