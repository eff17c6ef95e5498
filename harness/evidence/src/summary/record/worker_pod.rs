//! What the record keeps of the workers that ran inside an existing cluster.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::CellRecord;

/// A pod that sent loads and ran watchers. The evidence has its times on the run's clock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkerPodRecord {
    pub name: String,
    pub node: String,
    /// How far its clock was estimated to be ahead of the run's, in nanoseconds, in the step with the
    /// largest error.
    pub clock_offset: i64,
    /// The maximum error of that estimate, in nanoseconds.
    pub clock_error: u64,
    /// The CPU limit that the cluster gave it, as a quantity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cpu_limit: Option<String>,
    /// The pod's name and the cause, if it failed. The cell's measurements are then incomplete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
}

impl WorkerPodRecord {
    pub fn new(name: String, node: String) -> Self {
        Self { name, node, ..Self::default() }
    }
}

impl CellRecord {
    /// The maximum error of a duration that starts on one machine and ends on another. `None` if all
    /// times come from one clock.
    pub fn clock_error(&self) -> Option<Duration> {
        let largest = self.worker_pods.iter().map(|pod| pod.clock_error).max()?;
        Some(Duration::from_nanos(largest.saturating_mul(2)))
    }

    pub fn has_lost_worker(&self) -> bool {
        self.worker_pods.iter().any(|pod| pod.failure.is_some())
    }
}
