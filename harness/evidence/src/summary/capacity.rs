//! The stored result of a `search` step, which probes several rates to find the highest one that
//! meets an objective.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Mono;

/// A search for the highest rate that meets an objective.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CapacityRecord {
    /// The objective, as CEL over the measurements of one probe.
    pub hold: String,
    /// A probe with a longer send delay is not valid.
    #[schemars(with = "serde_json::Value")]
    pub late_at_most: Duration,
    /// Every probe, in order.
    pub probes: Vec<ProbeRecord>,
    /// The highest rate that certainly meets the objective; none if there is none.
    #[serde(rename = "held", default, skip_serializing_if = "Option::is_none")]
    pub passed: Option<f64>,
    /// The lowest rate that certainly misses the objective; none if there is none.
    #[serde(rename = "broke", default, skip_serializing_if = "Option::is_none")]
    pub failed: Option<f64>,
    /// The rate that the load generator could not send, if the result may be above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceiling: Option<f64>,
    /// Pairs of a rate that missed the objective and an equal or higher rate that met it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contradictions: Vec<(f64, f64)>,
    /// Rates whose repeats did not agree.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub split: Vec<f64>,
    /// Whether the search ran to completion.
    pub complete: bool,
    /// The result as a sentence.
    pub summary: String,
}

/// One load at a fixed rate during a search.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProbeRecord {
    /// Name of its operations in the operation log: `creates@200#1`.
    pub step: String,
    /// Operations per second.
    pub rate: f64,
    /// The end of the warm-up. Operations scheduled earlier do not count.
    pub counted_from: Mono,
    /// The number of operations scheduled after the warm-up.
    pub scheduled: u64,
    /// `climb`, `halve`, `confirm` or `recheck`.
    pub purpose: String,
    /// Whether the probe met the objective.
    pub outcome: ProbeResult,
    /// Why the probe failed or is invalid; empty if it met the objective.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// The result of a probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum ProbeResult {
    /// The probe met the objective.
    #[serde(rename = "held")]
    Passed,
    /// The probe missed the objective.
    #[serde(rename = "broke")]
    Failed,
    /// The generator did not produce the load.
    Invalid,
}
