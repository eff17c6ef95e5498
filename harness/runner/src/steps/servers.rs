//! `servers`: runs an administrative task on PostgreSQL or NATS, such as a backup, and times it.

use kab_evidence::clock::Mono;
use kab_evidence::results::ServersResults;
use kab_lab::servers::ServersError::NoProcess;
use kab_scenario::model::ServersTask;

use super::{StepError, nanoseconds};
use crate::cluster::Cluster;
use crate::workload::Workload;

pub async fn run(
    task: &ServersTask,
    cluster: &Cluster<'_>,
    workload: &Workload,
) -> Result<ServersResults, StepError> {
    let servers = cluster.servers.as_ref().ok_or(StepError::NoDatabase)?;
    let began = Mono::now();
    match task {
        ServersTask::Backup => {
            servers.back_up()?;
            workload.note_backup();
        }
        ServersTask::Restore => {
            servers.restore(cluster.supervisor).await?;
            workload.note_restore();
        }
        ServersTask::RevokeSubscribers => {
            servers.nats().ok_or(NoProcess)?.revoke_subscribers().await?;
        }
        ServersTask::Replicate { delay } => {
            let primary = servers.postgres().ok_or(NoProcess)?;
            primary.replicate(delay.duration(), cluster.supervisor).await?;
        }
    }
    let took = Mono::now().since(began);
    cluster.track_processes();
    Ok(ServersResults { took: nanoseconds(took) })
}
