//! The operation log, `ops.jsonl`: one line with the times and the outcome of each operation of a
//! load.
//!
//! The log includes operations that were scheduled but never sent. Correctness checks use all four
//! outcomes, and each percentile states which outcomes it covers.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Mono;
use crate::id::OpId;

pub use kab_terms::OpKind;

/// How an operation ended, as far as its sender can know.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    /// The system acknowledged the operation.
    Ok,
    /// Certainly not applied: it failed before sending, or the response rules out a write.
    Failed,
    /// Unknown outcome: a timeout, a lost connection, or an ambiguous response.
    Indeterminate,
    /// Dropped: never sent, because too many operations were in flight.
    #[serde(rename = "missed")]
    Dropped,
}

/// One line in the operation log: one operation of the schedule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OpRecord {
    pub op: OpId,
    /// The scenario step it belongs to.
    pub step: String,
    pub kind: OpKind,
    /// The entity's name, where it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The scheduled start.
    pub intended: Mono,
    /// When it was handed to the transport; none if it never was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Mono>,
    /// When its outcome was known; none if it never was sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub done: Option<Mono>,
    pub outcome: Outcome,
    /// The reason for the outcome, from a small set so that it can be counted: `http-201`,
    /// `connect-refused`, `deadline`, `connection-lost`, `in-flight-limit`.
    pub class: String,
    /// The entity's UID, if the response named one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<String>,
    /// The entity's resourceVersion, if the response named one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rv: Option<String>,
    /// Bytes of request body sent.
    #[serde(default)]
    pub bytes_out: u64,
    /// Bytes of response body read.
    #[serde(default)]
    pub bytes_in: u64,
    /// An excerpt of the error, if the operation did not succeed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

/// Ends the class of an operation that succeeded only after a retry.
pub const RETRIED: &str = "-retried";

/// The class of an operation that got no complete response within its deadline.
pub const DEADLINE: &str = "deadline";

impl OpRecord {
    /// Returns the response time, measured from the scheduled start. A stalled server or a late
    /// generator thus shows in every operation that it delayed.
    pub fn response_nanos(&self) -> Option<u64> {
        self.done.map(|done| nanos(done.since(self.intended)))
    }

    /// Returns the service time, measured from the actual send.
    pub fn service_nanos(&self) -> Option<u64> {
        Some(nanos(self.done?.since(self.sent?)))
    }

    /// Returns the time from the scheduled start to the actual send.
    pub fn send_delay_nanos(&self) -> Option<u64> {
        self.sent.map(|sent| nanos(sent.since(self.intended)))
    }
}

fn nanos(d: std::time::Duration) -> u64 {
    u64::try_from(d.as_nanos()).unwrap_or(u64::MAX)
}
