//! Records each time that a killed, interrupted or failed run was resumed.
//!
//! Completed cells are kept. An incomplete cell runs again from the start, and its old evidence is
//! moved to a folder that is not evaluated.
//!
//! Each resumption starts a new part of the run. A part has its own clock anchor, because the
//! machine may have rebooted, and its own nonce, so that operation ids stay unique.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{CellRecord, Commit, Conditions, RunState};
use crate::clock::ClockAnchor;

/// One resumption of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Resumption {
    /// Version of the kab that resumed the run.
    pub kab_version: String,
    /// The commit of that kab; earlier versions recorded none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kab_commit: Option<Commit>,
    /// Maps this part's timestamps to wall-clock time; read at its start.
    pub clock: ClockAnchor,
    /// First half of this part's first operation id, as 16 hexadecimal digits.
    pub nonce: String,
    /// The state of the run before it was resumed.
    pub found: RunState,
    /// The environment of this part; none until one of its cells has started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conditions: Option<Conditions>,
    /// Cells that were started, but not complete. They run again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub set_aside: Vec<SetAside>,
}

/// An incomplete cell whose evidence was moved aside.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SetAside {
    /// The new location of its evidence, relative to the run folder; none if it had no evidence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// The record of the incomplete cell.
    pub cell: CellRecord,
}
