//! Describes the machine of a run or a calibration, because measurements are comparable only on
//! similar machines.
//!
//! A calibration checks kab's own measurements against a test server.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The hardware and operating system of a machine.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HostRecord {
    /// CPU cores available to this process.
    pub cores: u32,
    /// The CPU model.
    pub cpu: String,
    /// Memory, in bytes.
    pub memory_bytes: u64,
    /// Operating system's kernel and release.
    pub kernel: String,
    /// Type of the file system of the test cluster's data folder.
    pub file_system: String,
}
