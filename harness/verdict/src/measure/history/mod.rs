//! Evaluates `history` steps: checks their operations with [`kab_history`], and measures the
//! availability. The result has an example of each anomaly, so that reports need no evidence.
//!
//! A history is a log of random requests under random faults. An anomaly is a kind of response that
//! a correct database cannot return.

mod availability;
#[cfg(test)]
mod tests;

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::measure::Measure;
use kab_evidence::record::CellRecord;
use kab_evidence::results::HistoryResults;
use kab_history::{
    Anomaly, Findings, Key, Operation, Request, Response, RevisionScope, Validity, Violation,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::marks::{Mark, StepMarks};

pub use availability::{Answered, Availability, FaultImpact, MAX_GAP};

/// The evaluation of one `history` step. Points in time are nanoseconds on the run's clock.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CheckedHistory {
    #[schemars(transform = Measure::Hidden)]
    pub step: String,
    /// When the clients began.
    #[schemars(transform = Measure::Hidden)]
    pub start: u64,
    /// The names of the servers, by their number in the operations.
    pub servers: Vec<String>,
    /// An object's name is this text, followed by its key.
    #[schemars(transform = Measure::Hidden)]
    pub name_prefix: String,
    pub ops: HistoryOps,
    pub objects: HistoryObjects,
    /// Only those that occurred.
    pub anomalies: Vec<FoundAnomaly>,
    /// Why there can be violations that the check did not find.
    #[schemars(transform = Measure::Hidden)]
    pub limitation: Option<Limitation>,
    /// None if operations are missing.
    #[schemars(transform = Measure::Higher)]
    pub availability: Option<Availability>,
}

/// The requests of a history. A LIST counts once with all its pages; watches do not count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HistoryOps {
    #[schemars(transform = Measure::Total)]
    pub sent: u64,
    /// With a response about the data, including 404 and 409.
    pub checked: u64,
    // Requests that failed without an effect.
    pub rejected: u64,
    // Requests with an unknown outcome, as after a timeout.
    pub unknown: u64,
    /// Acknowledged writes.
    pub writes: u64,
    /// LISTs that succeeded.
    pub lists: u64,
    /// Events that watches delivered.
    pub events: u64,
}

/// The object names of a history.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HistoryObjects {
    pub checked: u64,
    /// Those for which the search for an order reached its limit.
    pub undecided: u64,
}

/// The violations of one kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FoundAnomaly {
    pub anomaly: Anomaly,
    pub count: u64,
    /// The object of the example.
    pub key: Option<Key>,
    /// The operations of one violation, the most suspect first.
    pub example: Vec<Operation>,
}

/// Why a history without violations does not count as valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Limitation {
    IncompleteFile,
    NoWrites,
    NotSettled,
    FaultWithoutEffect,
    SearchLimit,
}

impl Limitation {
    /// Returns the explanation for reports, as part of a sentence.
    pub const fn reason(self) -> &'static str {
        match self {
            Self::IncompleteFile => {
                "the history file does not have the recorded number of operations"
            }
            Self::NoWrites => "no write succeeded",
            Self::NotSettled => "a final read failed, or a watch did not catch up",
            Self::FaultWithoutEffect => "a fault did not take effect",
            Self::SearchLimit => {
                "the search for an order reached its limit; use more `keys` or fewer `clients`"
            }
        }
    }
}

/// Evaluates the finished `history` steps of `cell`, and adds their requests to `marks`. An interrupted step has
/// not logged all its writes.
pub(super) fn read(
    folder: &CellFolder,
    cell: &CellRecord,
    marks: &mut Vec<StepMarks>,
) -> Result<Vec<CheckedHistory>, JsonlError> {
    let mut histories = Vec::new();
    for step in cell.steps.iter().filter(|step| !step.results.is_empty()) {
        let Some(results) = step.results_of::<HistoryResults>() else { continue };
        let operations = jsonl::read(&folder.history_path(&step.name))?.values;
        histories.push(CheckedHistory::new(&step.name, &results, &operations));
        marks.push(StepMarks::new(&step.name, operations.iter().filter_map(mark).collect()));
    }
    Ok(histories)
}

/// A response such as 404 or 409 counts as a success, because it is an answer about the data.
fn mark(operation: &Operation) -> Option<Mark> {
    let [start, end] = [operation.start, operation.end].map(Mono::from_nanos);
    let is_watch = matches!(operation.request, Request::Watch { .. });
    (!is_watch).then(|| {
        Mark::new(
            start,
            end,
            operation.is_answered(),
            operation.response == kab_history::Response::Unknown,
        )
    })
}

impl CheckedHistory {
    /// Checks the `operations` that the step named `step` recorded.
    pub fn new(step: &str, results: &HistoryResults, operations: &[Operation]) -> Self {
        let step = step.to_owned();
        // Each read of a write that is missing in the file would look like a violation.
        if operations.len() as u64 != results.operations {
            return Self { step, limitation: Some(Limitation::IncompleteFile), ..Self::default() };
        }
        let scope = if results.per_key { RevisionScope::PerKey } else { RevisionScope::Global };
        let Findings { objects, violations, undecided } = kab_history::check(operations, scope);
        let ops = count(operations);
        let limitations = [
            (ops.writes == 0, Limitation::NoWrites),
            (!results.settled, Limitation::NotSettled),
            (
                results.faults.iter().any(|fault| fault.effect.is_none()),
                Limitation::FaultWithoutEffect,
            ),
            (!undecided.is_empty(), Limitation::SearchLimit),
        ];
        let by_anomaly = violations.chunk_by(|a, b| a.anomaly == b.anomaly);
        Self {
            step,
            start: results.start,
            servers: results.servers.clone(),
            name_prefix: results.name_prefix.clone(),
            ops,
            objects: HistoryObjects { checked: objects as u64, undecided: undecided.len() as u64 },
            anomalies: by_anomaly
                .filter_map(|violations| with_example(violations, operations))
                .collect(),
            limitation: limitations
                .into_iter()
                .find_map(|(applies, limitation)| applies.then_some(limitation)),
            availability: Some(Availability::new(results, operations)),
        }
    }

    /// Returns the number of violations of all kinds.
    pub fn violations(&self) -> u64 {
        self.anomalies.iter().map(|found| found.count).sum()
    }

    /// Any anomaly makes the history violated. Without one, a limitation makes it undecided.
    pub const fn validity(&self) -> Validity {
        match (self.anomalies.is_empty(), self.limitation) {
            (false, _) => Validity::Violated,
            (true, Some(_)) => Validity::Undecided,
            (true, None) => Validity::Valid,
        }
    }

    /// Returns what clients saw of each fault; empty if operations are missing in the file.
    pub fn faults(&self) -> &[FaultImpact] {
        self.availability.as_ref().map_or(&[], |availability| &availability.faults)
    }
}

/// The example is the earliest violation, because a later one can be its consequence.
fn with_example(violations: &[Violation], operations: &[Operation]) -> Option<FoundAnomaly> {
    let first = violations.iter().min_by_key(|violation| &violation.operations)?;
    Some(FoundAnomaly {
        anomaly: first.anomaly,
        count: violations.len() as u64,
        key: first.key,
        example: first.excerpt(operations),
    })
}

fn count(operations: &[Operation]) -> HistoryOps {
    let mut ops = HistoryOps::default();
    for operation in operations {
        match &operation.response {
            Response::Events { events, .. } => ops.events += events.len() as u64,
            _ if matches!(operation.request, Request::Watch { .. }) => {}
            Response::Rejected => ops.rejected += 1,
            Response::Unknown => ops.unknown += 1,
            response => {
                ops.checked += 1;
                ops.lists += u64::from(matches!(response, Response::List { .. }));
                ops.writes += u64::from(operation.is_acknowledged_write());
            }
        }
    }
    HistoryOps { sent: ops.checked + ops.rejected + ops.unknown, ..ops }
}
