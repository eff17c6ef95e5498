//! Names a violation of linearizability, and picks the few operations that show it.
//!
//! The search proves the violation. The name is the most likely reading of it.

use crate::index::{Change, ObjectHistory};
use crate::operation::{Key, Operation, Precondition, Request, Response};
use crate::pairs::BadWrite;
use crate::violation::{Anomaly, Violation};

/// How many writes around the failing operation are shown if no simpler explanation fits.
const CONTEXT: usize = 4;

/// Explains why no order of the operations on `object` includes `failing`. Returns `None` if one of
/// the `known` violations explains it.
pub(crate) fn explain(
    key: Key,
    object: &ObjectHistory<'_>,
    failing: &Operation,
    known: &[BadWrite<'_>],
) -> Option<Violation> {
    let newest = object.newest_before(failing.start);
    let is_cause = |bad: &BadWrite<'_>| match bad.write.response {
        Response::Unknown => {
            bad.write.start <= failing.end
                && newest.is_some_and(|newest| newest.version.uid == bad.uid)
        }
        _ => bad.write.overlaps(failing),
    };
    if known.iter().any(is_cause) {
        return None;
    }
    let named =
        ignored_finalizer(key, object, failing).or_else(|| missed_write(key, newest?, failing));
    Some(
        named.unwrap_or_else(|| {
            Violation::new(Anomaly::NotLinearizable, key, context(object, failing))
        }),
    )
}

/// Another request can see the effect of a delete before the delete's own response arrives.
fn ignored_finalizer(
    key: Key,
    object: &ObjectHistory<'_>,
    failing: &Operation,
) -> Option<Violation> {
    object.operations.iter().filter(|other| other.overlaps(failing)).find_map(|delete| {
        let (Request::Delete { .. }, Response::Removed { uid: Some(uid) }) =
            (delete.request, &delete.response)
        else {
            return None;
        };
        let may_remove_finalizer = |other: &&Operation| {
            other.response == Response::Unknown
                && other.request.finalizer() == Some(false)
                && other.start <= delete.end
        };
        let added = object
            .lasting_finalizer(*uid)
            .filter(|_| !object.operations.iter().any(may_remove_finalizer))?;
        Some(Violation::new(Anomaly::IgnoredFinalizer, key, [delete.id, added.version.write]))
    })
}

/// `failing` acted as if `newest`, which a client had seen before, did not exist.
fn missed_write(key: Key, newest: &Change, failing: &Operation) -> Option<Violation> {
    let revision = newest.version.revision;
    let is_missed = match (failing.request, failing.request.precondition(), &failing.response) {
        (Request::Create { .. }, _, Response::Object(_)) | (_, _, Response::NotFound) => true,
        (_, Precondition::Revision(required), Response::Conflict) => required == revision,
        (_, Precondition::Revision(required), _) => required < revision,
        (_, _, Response::Object(version)) => version.revision < revision,
        _ => false,
    };
    match (is_missed, newest.is_confirmed) {
        (true, false) => {
            Some(Violation::new(Anomaly::LostWrite, key, [newest.version.write, failing.id]))
        }
        (true, true) if !failing.is_acknowledged_write() => {
            let operations = [failing.id, newest.witness(), newest.seen_by];
            Some(Violation::new(Anomaly::StaleRead, key, operations).at(revision))
        }
        _ => None,
    }
}

fn context(object: &ObjectHistory<'_>, failing: &Operation) -> Vec<u64> {
    let may_have_written = |other: &&&Operation| {
        other.request.is_write()
            && other.start <= failing.end
            && matches!(
                other.response,
                Response::Object(_) | Response::Removed { .. } | Response::Unknown
            )
    };
    let mut writes: Vec<_> = object.operations.iter().filter(may_have_written).collect();
    writes.sort_by_key(|write| std::cmp::Reverse(write.end));
    std::iter::once(failing.id).chain(writes.iter().take(CONTEXT).map(|write| write.id)).collect()
}
