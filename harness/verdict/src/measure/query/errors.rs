//! Finds the errors behind a measured time. The time until an error must not pass for that of the work.

use crate::measure::measurements::CellMeasurements;
use crate::values::value::grouped;

/// The requests whose response time a measurement describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timed {
    all: u64,
    errors: u64,
}

impl Timed {
    /// Returns `None` if `path` is no response time, or only that of acknowledged requests.
    pub fn at(path: &str, cell: &CellMeasurements) -> Option<Self> {
        let parts = Vec::from_iter(path.split('.'));
        if let Some(step) = cell.step(parts[0]) {
            let (ops, rest) = match &parts[1..] {
                ["kinds", kind, rest @ ..] => {
                    (&step.kinds.iter().find(|measured| measured.kind.name() == *kind)?.ops, rest)
                }
                rest => (step.ops.as_ref()?, rest),
            };
            let is_time = matches!(rest, ["response" | "service", statistic, ..] if !["ok", "count"].contains(statistic));
            let errors = ops.failed + ops.indeterminate;
            return is_time.then_some(Self { all: ops.ok + errors, errors });
        }
        let requests = cell.attempts.iter().find(|requests| requests.step == parts[0])?;
        let is_time = match &parts[1..] {
            ["took"] => requests.all_failed(),
            ["response", statistic, ..] => *statistic != "count" && !requests.is_awaited,
            _ => false,
        };
        let errors = requests.attempts - requests.succeeded();
        is_time.then_some(Self { all: requests.attempts, errors })
    }

    /// Returns the text that replaces the time, if no request has succeeded.
    pub fn instead_of_time(self) -> Option<String> {
        match self.all {
            all if all == 0 || self.errors < all => None,
            1 => Some("did not succeed".to_owned()),
            all => Some(format!("none of {} succeeded", grouped(all))),
        }
    }

    /// Returns the text that belongs beside the time, if only some requests have succeeded.
    pub fn beside_time(self) -> Option<String> {
        (0 < self.errors && self.errors < self.all)
            .then(|| format!("{} of {} did not succeed", grouped(self.errors), grouped(self.all)))
    }
}
