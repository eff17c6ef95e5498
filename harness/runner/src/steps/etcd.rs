//! `etcd`: runs a maintenance task, such as compaction or a restore, and measures its duration and
//! its effect on the database size.

use kab_backend::deploy::DeployError;
use kab_evidence::clock::Mono;
use kab_evidence::results::{DatabaseSize, EtcdResults};
use kab_lab::local::{EtcdStatus, LabError};
use kab_scenario::model::Maintenance;

use super::{StepError, nanoseconds};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;

pub async fn run(
    name: &str,
    task: Maintenance,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<EtcdResults, StepError> {
    let local = cluster.local().ok_or(DeployError::NoApiserver)?;
    let before = local.etcd_status().await.map_err(LabError::from)?;
    let began = Mono::now();
    match task {
        Maintenance::Compact => local.compact().await.map_err(LabError::from)?,
        Maintenance::Defragment => local.defragment().await.map_err(LabError::from)?,
        Maintenance::Disarm => local.disarm().await.map_err(LabError::from)?,
        Maintenance::Snapshot => {
            local.snapshot(&recorder.folder.snapshot_path(name)).await?;
        }
        Maintenance::Backup => local.back_up().await?,
        Maintenance::Restore => {
            local.restore(cluster.supervisor, None).await?;
            cluster.track_processes();
        }
        Maintenance::RestoreBumped => {
            let missing = "internal error: etcdutl was not resolved; please report it";
            let etcdutl = cluster.etcdutl.ok_or_else(|| StepError::Condition(missing.into()))?;
            local.restore(cluster.supervisor, Some(etcdutl)).await?;
            cluster.track_processes();
        }
        Maintenance::MoveLeader => local.move_leader().await.map_err(LabError::from)?,
        Maintenance::Status => {}
    }
    let took = Mono::now().since(began);
    let after = local.etcd_status().await.map_err(LabError::from)?;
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

fn database(status: &EtcdStatus) -> DatabaseSize {
    DatabaseSize { size: status.size, in_use: status.in_use }
}
