//! `servers`: what an administrator does with PostgreSQL and NATS.

use kab_evidence::clock::Mono;
use kab_lab::servers::ServersError::NoProcess;
use kab_scenario::model::ServersTask;
use serde_json::json;

use super::{StepError, nanoseconds, results};
use crate::cell::Cell;
use crate::recorder::StepResults;

pub async fn run(task: &ServersTask, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    let servers = cell.servers.as_ref().ok_or(StepError::NoDatabase)?;
    let began = Mono::now();
    match task {
        ServersTask::Backup => servers.back_up()?,
        ServersTask::Restore => servers.restore(cell.supervisor).await?,
        ServersTask::RevokeSubscribers => {
            servers.nats().ok_or(NoProcess)?.revoke_subscribers().await?;
        }
        ServersTask::Replicate { delay } => {
            let primary = servers.postgres().ok_or(NoProcess)?;
            primary.replicate(delay.duration(), cell.supervisor).await?;
        }
    }
    let took = Mono::now().since(began);
    cell.note_processes();
    Ok(results([("took", json!(nanoseconds(took)))]))
}
