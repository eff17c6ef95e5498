//! `etcd`: what etcd's operators have it do by hand.

use kab_backend::deploy::DeployError;
use kab_evidence::clock::Mono;
use kab_lab::local::{EtcdStatus, LabError};
use kab_scenario::model::Maintenance;
use serde_json::{Value, json};

use super::{StepError, nanoseconds, results};
use crate::cell::Cell;
use crate::recorder::StepResults;

pub async fn run(name: &str, task: Maintenance, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    let local = cell.local().ok_or(DeployError::NoApiserver)?;
    let before = local.etcd_status().await.map_err(LabError::from)?;
    let began = Mono::now();
    match task {
        Maintenance::Compact => local.compact().await.map_err(LabError::from)?,
        Maintenance::Defragment => local.defragment().await.map_err(LabError::from)?,
        Maintenance::Disarm => local.disarm().await.map_err(LabError::from)?,
        Maintenance::Snapshot => {
            local.snapshot(&cell.folder().path().join(format!("{name}.db"))).await?;
        }
        Maintenance::Backup => local.back_up().await?,
        Maintenance::Restore => {
            local.restore(cell.supervisor, None).await?;
            cell.note_processes();
        }
        Maintenance::RestoreBumped => {
            let version = cell.local().map(|local| local.conditions().versions["etcd"].clone());
            let etcdutl = kab_lab::assets::go_tool::etcdutl(&version.unwrap_or_default());
            let etcdutl = etcdutl.find(cell.supervisor, cell.progress).await;
            let etcdutl = etcdutl.map_err(StepError::Condition)?;
            local.restore(cell.supervisor, Some(&etcdutl)).await?;
            cell.note_processes();
        }
        Maintenance::MoveLeader => local.move_leader().await.map_err(LabError::from)?,
        Maintenance::Status => {}
    }
    let took = Mono::now().since(began);
    let after = local.etcd_status().await.map_err(LabError::from)?;
    cell.say(&format!(
        "etcd: {} took {:.3} s; {} kB, {} kB in use",
        task.name(),
        took.as_secs_f64(),
        after.size / 1_000,
        after.in_use / 1_000
    ));
    Ok(results([
        ("took", json!(nanoseconds(took))),
        ("before", database(&before)),
        ("after", database(&after)),
        ("revision", json!(after.revision)),
        ("alarms", json!(after.alarms)),
    ]))
}

fn database(of: &EtcdStatus) -> Value {
    json!({ "size": of.size, "inUse": of.in_use })
}
