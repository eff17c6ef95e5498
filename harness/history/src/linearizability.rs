//! Checks that the operations on one object are linearizable.
//!
//! After a violation, the check resumes at the next acknowledged write, whose response shows the
//! whole object. Otherwise a frequent, known violation would hide all others.

use crate::index::ObjectHistory;
use crate::operation::{Operation, Response, Version};
use crate::search::{self, find_order};

/// After this many violations, the rest of an object's history is undecided.
const MAX_FAILURES: usize = 200;

pub(crate) struct Outcome {
    /// The operations whose responses no order explains.
    pub failures: Vec<Operation>,
    /// True if the check reached a limit before the end of the history.
    pub is_undecided: bool,
}

/// Searches for an order of `calls` that respects real time and explains each response.
pub(crate) fn check(object: &ObjectHistory<'_>, mut calls: Vec<Operation>) -> Outcome {
    let versions: Vec<_> = object.versions().map(|change| change.version).collect();
    let (mut failures, mut initial) = (Vec::new(), None);
    let is_undecided = loop {
        let failing = match find_order(&versions, initial, &calls) {
            search::Outcome::Linearizable => break false,
            search::Outcome::FailsAt(call) if failures.len() < MAX_FAILURES => call,
            _ => break true,
        };
        let next = next_write(&calls, failing.end);
        failures.push(failing);
        let Some((write, version)) = next else { break false };
        calls.retain_mut(|call| may_follow(call, &write, version));
        initial = versions.binary_search(&version).ok();
    };
    Outcome { failures, is_undecided }
}

/// The first write that began after `time` and stored a version.
fn next_write(calls: &[Operation], time: u64) -> Option<(Operation, Version)> {
    let writes = calls.iter().filter_map(|call| match call.response {
        Response::Object(version) if call.start > time && version.write == call.id => {
            Some((call, version))
        }
        _ => None,
    });
    writes.min_by_key(|(_, version)| *version).map(|(write, version)| (write.clone(), version))
}

/// Returns true if `call` matters after `write`. A concurrent removal may have come before or after
/// it, so its outcome becomes unknown.
fn may_follow(call: &mut Operation, write: &Operation, written: Version) -> bool {
    match call.response {
        Response::Unknown => true,
        _ if call.start > write.end => true,
        Response::Object(version) => version.revision > written.revision,
        Response::Removed { .. } if call.overlaps(write) => {
            call.response = Response::Unknown;
            true
        }
        _ => false,
    }
}
