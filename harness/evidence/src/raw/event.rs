//! The format of `events.jsonl`: the timeline of a run's steps, processes, faults and warnings.
//! Validity checks and reports read it to learn what happened during a measurement.
//!
//! `naive` is the system under test with known defects.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Mono;
use crate::kinds::FaultKind;

/// One line of `events.jsonl`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Event {
    pub at: Mono,
    #[serde(flatten)]
    pub what: EventKind,
}

/// The type of an [`Event`], with its details.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "event", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum EventKind {
    StepStarted {
        step: String,
    },
    StepEnded {
        step: String,
    },
    /// A part of the environment became ready: `control plane`, `naive`. This also ends the outage of a server that
    /// ran out of memory, or of a database whose disk was full.
    Ready {
        what: String,
    },
    /// A process of the test cluster or of the system under test was started.
    ChildStarted {
        /// For example `etcd`, `kube-apiserver` or `gateway`.
        name: String,
        pid: u32,
    },
    /// A process exited unexpectedly.
    ChildDied {
        name: String,
        pid: u32,
        /// How it ended: `exit status 1`, `signal 9`.
        how: String,
        /// The last lines of its log.
        log_tail: Vec<String>,
    },
    /// A server was killed because it exceeded the memory limit of the scenario.
    OutOfMemory {
        name: String,
        pid: u32,
    },
    /// The scenario injected a fault into a process or a subscriber.
    Fault {
        /// For example `kill`, `stop`, `continue`, `restart` or `refuse`.
        #[schemars(with = "String")]
        fault: FaultKind,
        /// For example `webhook` or `subscriber-0`.
        target: String,
        /// `None` if the target is not a process.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pid: Option<u32>,
    },
    /// The run was resumed; later events use the clock of this part.
    Resumed {
        /// Which part of the run begins, from 1.
        part: u32,
    },
    /// A caveat about the measurements.
    Warning {
        text: String,
    },
}

impl EventKind {
    /// Creates an event of this kind with the current time.
    pub fn now(self) -> Event {
        Event { at: Mono::now(), what: self }
    }
}
