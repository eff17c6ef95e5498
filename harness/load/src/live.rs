//! Counters that another thread reads while a load runs, to show its progress. Results never come from them.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::oplog::{OpRecord, Outcome};
use serde::{Deserialize, Serialize};

/// The totals of a load, some time after the start of its schedule.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Sample {
    pub elapsed: Duration,
    pub ok: u64,
    pub failed: u64,
    pub unknown: u64,
    pub dropped: u64,
    /// The sum of all response times. It wraps around, so only differences are meaningful.
    pub response_nanos: u64,
}

impl Sample {
    /// Returns the operations that were sent and have ended.
    pub const fn completed(&self) -> u64 {
        self.ok + self.failed + self.unknown
    }
}

#[derive(Debug, Default)]
pub(crate) struct Counters {
    ok: AtomicU64,
    failed: AtomicU64,
    unknown: AtomicU64,
    dropped: AtomicU64,
    response_nanos: AtomicU64,
}

impl Counters {
    /// Only the engine's thread writes, so a plain load and store replace the slower atomic addition.
    pub(crate) fn count(&self, record: &OpRecord) {
        let add = |counter: &AtomicU64, amount| {
            counter.store(counter.load(Relaxed).wrapping_add(amount), Relaxed);
        };
        let outcome = match record.outcome {
            Outcome::Ok => &self.ok,
            Outcome::Failed => &self.failed,
            Outcome::Indeterminate => &self.unknown,
            Outcome::Dropped => &self.dropped,
        };
        add(outcome, 1);
        if let Some(done) = record.done {
            add(&self.response_nanos, done.nanos().saturating_sub(record.intended.nanos()));
        }
    }

    /// Waits for the next whole second after `start`, so that all workers of a load read at the same time.
    pub(crate) async fn next_sample(&self, start: Mono) -> Sample {
        let now = Mono::now();
        let next = start.plus(Duration::from_secs(now.since(start).as_secs() + 1));
        tokio::time::sleep(next.since(now)).await;
        Sample {
            elapsed: Mono::now().since(start),
            ok: self.ok.load(Relaxed),
            failed: self.failed.load(Relaxed),
            unknown: self.unknown.load(Relaxed),
            dropped: self.dropped.load(Relaxed),
            response_nanos: self.response_nanos.load(Relaxed),
        }
    }
}
