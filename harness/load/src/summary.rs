//! Counts outcomes and the generator's own delays during a load. The runner needs these totals
//! immediately, without reading the operation log.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use kab_evidence::clock::{Mono, process_cpu, thread_cpu};
use kab_evidence::histogram::Latencies;
use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpKind, Outcome};
use kab_wire::Media;
use serde::{Deserialize, Serialize};

/// The totals of one load.
#[derive(Debug, Clone)]
pub struct LoadSummary {
    /// The planned number of operations. For a closed loop with a duration, this equals `reached`.
    pub scheduled: u64,
    /// Operations whose start time came before the load stopped. Each is in the operation log.
    pub reached: u64,
    /// The acknowledged creates, updates and patches, in order. Watchers must see these ids.
    pub acked: Vec<OpId>,
    /// The acknowledged deletes.
    pub deletes: Vec<OpId>,
    pub outcomes: Outcomes,
    /// The number of operations per outcome class, such as `http-201` or `deadline`.
    pub classes: BTreeMap<String, u64>,
    /// The responses by encoding. An update with a read before its write counts twice.
    pub media: EncodingCounts,
    /// The scheduled start of the first reached operation.
    pub first_intended: Option<Mono>,
    /// The scheduled start of the last reached operation.
    pub last_intended: Option<Mono>,
    /// The send delays of all sent operations. They are caused by the generator, not by the server.
    pub lateness: Latencies,
    /// The first operation that was not acknowledged.
    pub first_failure: Option<Failure>,
    /// The waiting times for a connection while the pool was at its limit. This part of the service
    /// time is caused by kab.
    pub waited: Latencies,
    pub in_flight_peak: u32,
    /// The CPU time of the whole process during the load.
    pub cpu: Duration,
    /// CPU time of the generator's own thread.
    pub generator_cpu: Duration,
}

/// An operation that was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The operation's number within its load.
    pub index: u64,
    /// The entity's name, where it has one.
    pub key: Option<String>,
    /// The outcome's class.
    pub class: String,
    /// The error message, or an excerpt of the response.
    pub detail: Option<String>,
}

/// The number of operations per [`Outcome`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Outcomes {
    pub ok: u64,
    /// Certainly not applied.
    pub failed: u64,
    /// Unknown outcome: the server may have applied them.
    pub indeterminate: u64,
    /// Dropped by the generator, and never sent.
    pub dropped: u64,
}

/// The number of complete responses per body encoding, for all statuses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodingCounts {
    pub json: u64,
    pub cbor: u64,
    pub protobuf: u64,
    /// Any other content type, or none.
    pub other: u64,
}

impl EncodingCounts {
    /// Adds the counts of another worker.
    pub const fn merge(&mut self, other: Self) {
        self.json += other.json;
        self.cbor += other.cbor;
        self.protobuf += other.protobuf;
        self.other += other.other;
    }

    pub(crate) const fn add(&mut self, media: Media) {
        match media {
            Media::Json => self.json += 1,
            Media::Cbor => self.cbor += 1,
            Media::Protobuf => self.protobuf += 1,
            Media::Other | Media::Unspecified => self.other += 1,
        }
    }
}

impl Outcomes {
    pub const fn total(self) -> u64 {
        self.ok + self.failed + self.indeterminate + self.dropped
    }
}

impl LoadSummary {
    /// Returns the operations that never started because the load stopped early. They are not
    /// logged.
    pub const fn not_reached(&self) -> u64 {
        self.scheduled - self.reached
    }
}

/// The data of a finished operation that the summary needs.
#[derive(Debug)]
pub(crate) struct Ended {
    pub op: OpId,
    pub kind: OpKind,
    pub outcome: Outcome,
    /// Nanoseconds from the scheduled start to sending; `None` if it was dropped.
    pub send_delay: Option<u64>,
    pub class: Cow<'static, str>,
}

/// Builds a [`LoadSummary`] while the load runs.
pub(crate) struct Tally {
    summary: LoadSummary,
    is_counted: bool,
    cpu_before: Duration,
    thread_before: Duration,
}

impl Tally {
    /// Call this on the generator's thread, because it reads the thread's CPU time.
    pub(crate) fn begin(scheduled: Option<u64>) -> Self {
        let summary = LoadSummary {
            scheduled: scheduled.unwrap_or(0),
            reached: 0,
            acked: Vec::new(),
            deletes: Vec::new(),
            outcomes: Outcomes::default(),
            classes: BTreeMap::new(),
            media: EncodingCounts::default(),
            first_intended: None,
            last_intended: None,
            lateness: Latencies::new(),
            first_failure: None,
            waited: Latencies::new(),
            in_flight_peak: 0,
            cpu: Duration::ZERO,
            generator_cpu: Duration::ZERO,
        };
        let (cpu_before, thread_before) = (process_cpu(), thread_cpu());
        Self { summary, is_counted: scheduled.is_some(), cpu_before, thread_before }
    }

    /// Counts an operation whose start time has come.
    pub(crate) fn reach(&mut self, intended: Mono) {
        self.summary.reached += 1;
        self.summary.first_intended.get_or_insert(intended);
        self.summary.last_intended = Some(intended);
    }

    /// Records the time that an operation waited for a full pool.
    pub(crate) fn waited(&mut self, time: Duration) {
        self.summary.waited.record_nanos(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX));
    }

    pub(crate) const fn first_failure(&self) -> Option<&Failure> {
        self.summary.first_failure.as_ref()
    }

    /// Records the first failure.
    pub(crate) fn fail(&mut self, failure: Failure) {
        self.summary.first_failure = Some(failure);
    }

    /// Updates the peak with the current number of operations in flight.
    pub(crate) fn in_flight(&mut self, now: usize) {
        let now = u32::try_from(now).unwrap_or(u32::MAX);
        self.summary.in_flight_peak = self.summary.in_flight_peak.max(now);
    }

    pub(crate) const fn count_response(&mut self, media: Media) {
        self.summary.media.add(media);
    }

    /// Counts a finished operation.
    pub(crate) fn end(&mut self, ended: &Ended) {
        let outcomes = &mut self.summary.outcomes;
        match ended.outcome {
            Outcome::Ok => outcomes.ok += 1,
            Outcome::Failed => outcomes.failed += 1,
            Outcome::Indeterminate => outcomes.indeterminate += 1,
            Outcome::Dropped => outcomes.dropped += 1,
        }
        if ended.outcome == Outcome::Ok && ended.kind.has_payload() {
            self.summary.acked.push(ended.op);
        }
        if ended.outcome == Outcome::Ok && ended.kind == OpKind::Delete {
            self.summary.deletes.push(ended.op);
        }
        if let Some(nanos) = ended.send_delay {
            self.summary.lateness.record_nanos(nanos);
        }
        match self.summary.classes.get_mut(ended.class.as_ref()) {
            Some(count) => *count += 1,
            None => {
                self.summary.classes.insert(ended.class.as_ref().to_owned(), 1);
            }
        }
    }

    pub(crate) fn finish(mut self) -> LoadSummary {
        if !self.is_counted {
            self.summary.scheduled = self.summary.reached;
        }
        self.summary.cpu = process_cpu().saturating_sub(self.cpu_before);
        self.summary.generator_cpu = thread_cpu().saturating_sub(self.thread_before);
        self.summary
    }
}
