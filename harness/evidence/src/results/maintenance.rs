//! Results of the steps that inject faults or maintain the databases.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::Measure;

/// Results of a `fault` step, which disrupts a process, node or subscriber, or reverts that.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct FaultResults {
    /// The kind of fault, such as `kill`.
    #[schemars(transform = Measure::Hidden)]
    pub fault: String,
    /// The process, node or subscriber.
    #[schemars(transform = Measure::Hidden)]
    pub target: String,
    /// In nanoseconds.
    #[schemars(transform = Measure::Duration)]
    pub took: u64,
}

/// Results of an `etcd` step. `revision` and `alarms` are read after the task.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct EtcdResults {
    /// In nanoseconds.
    #[schemars(transform = Measure::Duration)]
    pub took: u64,
    pub before: DatabaseSize,
    pub after: DatabaseSize,
    pub revision: u64,
    /// The number of active alarms, such as NOSPACE.
    pub alarms: u64,
}

/// The size of etcd's database, in bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DatabaseSize {
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub size: u64,
    /// The part that a defragmentation would keep.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub in_use: u64,
}

/// Results of a `servers` step, which maintains PostgreSQL and NATS.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct ServersResults {
    /// In nanoseconds.
    #[schemars(transform = Measure::Duration)]
    pub took: u64,
}
