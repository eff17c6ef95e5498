//! The evidence of a `contend` step: every attempt, and the final value of every counter.

use serde::{Deserialize, Serialize};

use crate::attempt::Class;
use crate::clock::Mono;

/// One line of `contend.jsonl`: one attempt at one increment.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Attempt {
    pub step: String,
    /// The number of writers in this round.
    pub writers: u32,
    /// This writer's index, from 0.
    pub writer: u32,
    /// The index of the writer's increment, from 0.
    pub increment: u64,
    /// The number of the attempt at this increment, from 1.
    pub attempt: u32,
    /// The counter's index, from 0.
    pub key: u32,
    /// `Applied` means that the increment was acknowledged.
    pub outcome: Class,
    /// `None` if the writer sent no read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read: Option<Exchange>,
    /// `None` if the read failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub write: Option<Exchange>,
    /// The value that was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<u64>,
    /// The server's error message.
    #[serde(default, rename = "said", skip_serializing_if = "String::is_empty")]
    pub message: String,
}

/// A request and its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Exchange {
    pub sent: Mono,
    pub done: Mono,
    /// `None` without a response, and for SQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The size of both bodies; `None` for SQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
}

impl Exchange {
    /// Returns the time from the request to its response, in nanoseconds.
    pub fn nanos(&self) -> u64 {
        between(self.sent, self.done)
    }
}

/// Returns the nanoseconds between two instants.
pub const fn between(from: Mono, to: Mono) -> u64 {
    to.nanos().saturating_sub(from.nanos())
}

/// One line of `counters.jsonl`: a counter at the end of its round. Its value counts
/// from the start of the round.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FinalValue {
    pub step: String,
    /// The number of writers, which identifies the round.
    pub writers: u32,
    /// The counter's index, from 0.
    pub key: u32,
    pub name: String,
    /// None if it could not be read.
    pub value: Option<u64>,
    /// How often `metadata.generation` increased, if the counter has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub generations: Option<u64>,
}
