//! The workloads that every tool in the comparison runs.
//!
//! The null server is kab's own test server, which stores nothing.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A workload on Todos with a message of [`MESSAGE_BYTES`] bytes.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Task {
    /// Creates `count` objects in a closed loop, with `in_flight` concurrent requests.
    Create { count: u64, in_flight: u32 },
    /// Creates objects in an open loop, at a constant rate.
    Rate { per_second: f64, seconds: u64 },
    /// Like `Get`, but against the null server, so that the tool's own cost dominates.
    NullGet { count: u64, in_flight: u32 },
    /// Reads one object `count` times in a closed loop.
    Get { count: u64, in_flight: u32 },
}

/// Size of each Todo's message.
pub const MESSAGE_BYTES: usize = 1024;

/// A tool is killed if it runs longer than this.
pub const TIMEOUT: Duration = Duration::from_secs(300);

/// Returns a token for the null server, which needs none. It gives requests their real size.
pub(crate) fn dummy_token() -> String {
    "t".repeat(900)
}

impl Task {
    /// Returns the heading of the result table.
    pub fn title(self) -> String {
        match self {
            Self::Create { count, in_flight } => format!("create {count}, {in_flight} in flight"),
            Self::Rate { per_second, seconds } => {
                format!("create {per_second}/s for {seconds} s, open loop")
            }
            Self::Get { count, in_flight } => format!("get {count}, {in_flight} in flight"),
            Self::NullGet { count, in_flight } => {
                format!("get {count} of the null server over TLS, {in_flight} in flight")
            }
        }
    }

    /// Returns the total number of requests.
    pub fn operations(self) -> u64 {
        match self {
            Self::Create { count, .. } | Self::Get { count, .. } | Self::NullGet { count, .. } => {
                count
            }
            // Rates of the bench are whole numbers.
            #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
            Self::Rate { per_second, seconds } => per_second as u64 * seconds,
        }
    }

    /// Returns true if the task creates objects.
    pub const fn creates(self) -> bool {
        matches!(self, Self::Create { .. } | Self::Rate { .. })
    }
}
