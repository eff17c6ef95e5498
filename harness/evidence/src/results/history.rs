//! Results of a `history` step: what the evaluation needs besides the file of operations.
//!
//! The step records random requests under random faults, for a later check of consistency.

use serde::{Deserialize, Serialize};

/// Times are nanoseconds on the run's clock, like those of the operations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct HistoryResults {
    /// The number of lines in the file. A history with fewer cannot be checked.
    pub operations: u64,
    /// True if only the revisions of one object can be compared.
    pub per_key: bool,
    /// The names of the servers, by their number in the operations.
    pub servers: Vec<String>,
    /// An object's name is this text, followed by its key.
    pub name_prefix: String,
    /// When the clients began and stopped. The final reads come later.
    pub start: u64,
    pub end: u64,
    /// True if every server responded to the final reads, and every watch caught up.
    pub settled: bool,
    /// In the order of time. They do not overlap.
    pub faults: Vec<FaultWindow>,
}

/// One fault during a `history` step.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct FaultWindow {
    /// As in the scenario, such as `killLeader`.
    pub fault: String,
    /// The affected processes, such as `etcd-1`.
    pub targets: Vec<String>,
    /// When the fault was in place.
    pub start: u64,
    /// When kab began to revert it. The start of a killed process counts as recovery.
    pub end: u64,
    /// What kab saw that proves the effect, such as `etcd-2 became the leader`. `None` if the fault
    /// did not take effect.
    pub effect: Option<String>,
}
