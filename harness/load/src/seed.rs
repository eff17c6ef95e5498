//! Creates the initial entities before a measurement. It runs a closed loop that stops at the first
//! failure, because later steps rely on every entity.

use std::future::Future;
use std::num::NonZeroU32;
use std::sync::Arc;

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::oplog::OpRecord;

use crate::arrivals::Arrivals;
use crate::closed::{Closed, ThinkTime, Until};
use crate::draw::Draws;
use crate::generator::{LoadError, run_load};
use crate::spec::{LoadSpec, Waiting};
use crate::summary::LoadSummary;
use crate::work::Work;

/// The settings of a seeding step.
#[derive(Debug, Clone)]
pub struct SeedSpec {
    /// What the operations contain, and where they are sent.
    pub work: Work,
    /// The number of entities to create.
    pub count: u64,
    /// The number of concurrent requests.
    pub in_flight: NonZeroU32,
}

/// Seeding did not succeed.
#[derive(Debug, thiserror::Error)]
pub enum SeedError {
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(
        "cannot create object {key} at {address}: {class}{detail}; {created} objects were created \
         before. Check the logs of the gateway and the API server. To write during a fault, use `load`, because \
         `seed` must create each object"
    )]
    Refused { key: String, address: String, class: String, detail: String, created: u64 },
}

/// Creates the entities as fast as `spec.in_flight` allows, or until `stop` completes. Logs every
/// started operation once. Its scheduled start is the moment when a client becomes free.
///
/// # Errors
/// If an operation fails. No further operations start, and those in flight are awaited.
pub async fn seed(
    spec: &SeedSpec,
    oplog: &Arc<JsonlWriter<OpRecord>>,
    stop: impl Future<Output = ()>,
) -> Result<LoadSummary, SeedError> {
    let closed = Closed {
        clients: spec.in_flight,
        think: ThinkTime::None,
        until: Until::Operations(spec.count),
        draws: Draws::new(0, "seed"),
    };
    let load = LoadSpec {
        work: spec.work.clone(),
        arrivals: Arrivals::closed(closed),
        start: Mono::now(),
        max_in_flight: spec.in_flight.get(),
        connections: None,
        waiting: Waiting::Timer,
        must_succeed: true,
        retries: 0,
    };
    let summary = run_load(&load, oplog, stop).await?;
    let Some(failure) = &summary.first_failure else { return Ok(summary) };
    let address = spec.work.peers.first().map(|peer| peer.address.to_string());
    Err(SeedError::Refused {
        key: failure.key.clone().unwrap_or_default(),
        address: address.unwrap_or_default(),
        class: failure.class.clone(),
        detail: failure.detail.as_ref().map(|message| format!(": {message}")).unwrap_or_default(),
        created: summary.outcomes.ok,
    })
}
