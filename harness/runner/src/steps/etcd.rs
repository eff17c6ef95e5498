//! `etcd`: runs a maintenance task, such as compaction or a restore, and measures its duration and
//! its effect on the database size.

use std::path::Path;

use kab_backend::deploy::DeployError;
use kab_backend::entity::{GROUP, PLURAL};
use kab_evidence::clock::Mono;
use kab_evidence::results::{DatabaseSize, EtcdResults};
use kab_lab::etcd::EtcdStatus;
use kab_lab::local::LabError;
use kab_scenario::model::Maintenance;

use super::{StepError, nanoseconds};
use crate::cluster::{Cluster, ControlPlane};
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

pub async fn run(
    name: &str,
    task: Maintenance,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<EtcdResults, StepError> {
    let etcd = cluster.etcd().ok_or(DeployError::NoApiserver)?;
    let before = etcd.status().await.map_err(LabError::from)?;
    let began = Mono::now();
    match task {
        Maintenance::Compact => etcd.compact().await.map_err(LabError::from)?,
        Maintenance::Defragment => etcd.defragment().await.map_err(LabError::from)?,
        Maintenance::Disarm => etcd.disarm().await.map_err(LabError::from)?,
        Maintenance::Snapshot => {
            etcd.snapshot(&recorder.folder.snapshot_path(name)).await?;
        }
        Maintenance::Backup => match &cluster.plane {
            Some(ControlPlane::Local(local)) => local.back_up().await?,
            Some(ControlPlane::Kind(kind)) => kind.back_up().await?,
            _ => return Err(DeployError::NoApiserver.into()),
        },
        Maintenance::Restore => restore(cluster, None, recorder).await?,
        Maintenance::RestoreBumped => {
            let missing = "internal error: etcdutl was not resolved; please report it";
            let etcdutl = cluster.etcdutl.ok_or_else(|| StepError::Condition(missing.into()))?;
            restore(cluster, Some(etcdutl), recorder).await?;
        }
        Maintenance::MoveLeader => etcd.move_leader().await.map_err(LabError::from)?,
        Maintenance::DeleteObjects => {
            let own = system.entity.as_ref();
            let (group, plural) = own.map_or((GROUP, PLURAL), |own| (&own.group, &own.plural));
            etcd.delete_folder(&format!("/registry/{group}/{plural}"))
                .await
                .map_err(LabError::from)?;
        }
        Maintenance::Status => {}
    }
    let took = Mono::now().since(began);
    match task {
        Maintenance::Backup => workload.note_backup(),
        Maintenance::Restore | Maintenance::RestoreBumped => workload.note_restore(),
        _ => {}
    }
    let after = etcd.status().await.map_err(LabError::from)?;
    recorder.notice(&format!(
        "etcd: {} took {:.3} s; {} kB, {} kB in use",
        task.name(),
        took.as_secs_f64(),
        after.size / 1_000,
        after.in_use / 1_000
    ));
    Ok(EtcdResults {
        took: nanoseconds(took),
        before: database(&before),
        after: database(&after),
        revision: after.revision,
        alarms: after.alarms,
    })
}

async fn restore(
    cluster: &Cluster<'_>,
    etcdutl: Option<&Path>,
    recorder: &CellRecorder<'_>,
) -> Result<(), StepError> {
    match &cluster.plane {
        Some(ControlPlane::Local(local)) => local.restore(cluster.supervisor, etcdutl).await?,
        Some(ControlPlane::Kind(kind)) => {
            let pid = locked(&cluster.node_processes).get("etcd");
            pid.into_iter().for_each(|pid| locked(&cluster.node_processes).expect_exit(pid));
            kind.restore(cluster.supervisor, etcdutl, &recorder.folder.logs_dir()).await?;
        }
        _ => return Err(DeployError::NoApiserver.into()),
    }
    cluster.track_processes();
    Ok(())
}

fn database(status: &EtcdStatus) -> DatabaseSize {
    DatabaseSize { size: status.size, in_use: status.in_use }
}
