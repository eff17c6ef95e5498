//! `check`: saves a list of the entities in the database. The evaluation compares it with the
//! operation log to find lost writes.

use std::time::Duration;

use kab_evidence::error::with_causes;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::{CheckResults, StepResults};
use kab_evidence::store::StoredEntity;
use kab_scenario::model::Check;

use super::StepError;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// Time limit for the list, plus 1 ms per seeded object. Without etcd, an API server would take a
/// minute to fail.
const TIMEOUT: Duration = Duration::from_secs(20);

pub async fn run(
    step: &Check,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<StepResults, StepError> {
    let seeded: u64 = locked(&workload.seeded).values().map(|seed| seed.count).sum();
    let timeout = TIMEOUT + Duration::from_millis(seeded);
    let stored = tokio::time::timeout(timeout, async { system.read().await.stored().await }).await;
    // An unreadable database does not fail the step: the other evidence is still useful.
    let why = match stored {
        Ok(Ok(stored)) => return Ok(save(step, stored, recorder)?.into()),
        Ok(Err(error)) => with_causes(&error),
        Err(_) => format!("no response within {} s", timeout.as_secs()),
    };
    let results = CheckResults { stored: Some(step.stored.clone()), entities: None };
    Ok(StepResults::from(results).unreadable(format!("cannot read the database: {why}")))
}

fn save(
    step: &Check,
    stored: Vec<StoredEntity>,
    recorder: &CellRecorder<'_>,
) -> Result<CheckResults, StepError> {
    let found = stored.len();
    let file = JsonlWriter::append_to(&recorder.folder.store_path())?;
    stored.into_iter().for_each(|entity| file.append(entity));
    file.finish()?;
    Ok(CheckResults { stored: Some(step.stored.clone()), entities: Some(found) })
}
