//! `seed`: make entities before anything is measured.

mod bulk;

use std::num::NonZeroU32;

use kab_load::{SeedSpec, seed};
use kab_scenario::model::Seed;
use serde_json::json;

pub use bulk::BulkError;

use super::{StepError, results};
use crate::cell::Cell;
use crate::recorder::StepResults;
use crate::target::{seeded_via, seeding};

/// An entity that takes longer than this to make is no seed.
const DEADLINE: std::time::Duration = std::time::Duration::from_secs(30);

pub async fn run(name: &str, step: &Seed, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    let spec = SeedSpec {
        work: seeding(name, step, DEADLINE, cell).await?,
        count: if step.bulk { 1 } else { step.count },
        in_flight: NonZeroU32::new(step.in_flight).unwrap_or(NonZeroU32::MIN),
    };
    let stop = cell.stop();
    let summary = seed(&spec, &cell.ledger(), stop.wait()).await?;
    let mut created = summary.outcomes.ok;
    if step.bulk {
        tokio::select! {
            biased;
            () = stop.wait() => {}
            written = bulk::rest(step, &spec.work, cell) => {
                written?;
                created = step.count;
            }
        }
    }
    cell.say(&format!("{created} objects created"));
    let mut found = results([
        ("scheduled", json!(summary.reached)),
        ("via", json!(seeded_via(step.resource, cell))),
    ]);
    if step.bulk {
        found.insert("objects".into(), json!(created));
        // The cost model covers only Kubernetes.
        if cell.system().await.database().is_none() {
            found.insert("shape".into(), json!(bulk::shape(&spec.work)));
        }
    }
    if step.resource.is_entity() {
        cell.acknowledged(&summary.acked);
    } else {
        found.extend(results([("resource", json!(step.resource.name()))]));
    }
    Ok(found)
}
