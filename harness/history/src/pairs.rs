//! Finds two responses about one object that contradict each other, whatever else happened.
//!
//! This needs no search, and gives exact names. It also uses watch events, and so finds violations
//! that the search would excuse with a write whose outcome is unknown.

use crate::index::{Change, ObjectHistory};
use crate::operation::{Key, Operation, Precondition, Request, Response};
use crate::violation::{Anomaly, Violation};

/// A write to the object `uid` that must not have succeeded.
pub(crate) struct BadWrite<'a> {
    pub write: &'a Operation,
    pub uid: u64,
    pub violation: Violation,
}

/// Finds writes that ignored a finalizer or a precondition, or removed an object a second time.
pub(crate) fn check_writes<'a>(key: Key, object: &ObjectHistory<'a>) -> Vec<BadWrite<'a>> {
    let deletions =
        object.changes.iter().filter(|change| change.is_deletion && change.version.finalizer);
    let mut found: Vec<_> =
        deletions.filter_map(|deletion| ignored_finalizer(object, deletion)).collect();
    for &write in &object.operations {
        let (uid, revision) = match write.response {
            Response::Object(version) => (version.uid, version.revision),
            Response::Removed { uid: Some(uid) } => (uid, u64::MAX),
            _ => continue,
        };
        if let Precondition::Revision(required) = write.request.precondition()
            && let (_, Some(newer)) = object.around(required)
            && newer.is_confirmed
            && !newer.is_deletion
            && newer.version.uid == uid
            && newer.version.revision < revision
        {
            let violation =
                Violation::new(Anomaly::IgnoredPrecondition, key, [write.id, newer.witness()]);
            found.push(BadWrite { write, uid, violation: violation.at(newer.version.revision) });
        }
        if let Response::Removed { .. } = write.response
            && let Some(first) = object.removals.get(&uid).filter(|first| first.id != write.id)
        {
            let violation = Violation::new(Anomaly::RepeatedRemoval, key, [write.id, first.id]);
            found.push(BadWrite { write, uid, violation });
        }
    }
    found
}

/// The object had a finalizer at its `deletion`. That is right only if an earlier delete marked the
/// object, and an update then removed the finalizer.
fn ignored_finalizer<'a>(object: &ObjectHistory<'a>, deletion: &Change) -> Option<BadWrite<'a>> {
    let uid = deletion.version.uid;
    let is_delete = |operation: &&Operation| matches!(operation.request, Request::Delete { .. });
    let write = match object.removals.get(&uid) {
        Some(removal) => Some(*removal).filter(is_delete)?,
        None if deletion.version.deleting => return None,
        None => {
            let deletes = object.operations.iter().copied().filter(is_delete);
            let unknown = deletes.filter(|delete| {
                delete.response == Response::Unknown && delete.start <= deletion.seen_at
            });
            unknown.max_by_key(|delete| delete.start)?
        }
    };
    let operations = [write.id, object.lasting_finalizer(uid)?.version.write, deletion.seen_by];
    let violation = Violation::new(Anomaly::IgnoredFinalizer, deletion.key, operations);
    Some(BadWrite { write, uid, violation: violation.at(deletion.version.revision) })
}

/// No response of `calls` has a version whose end a client had seen before the request was sent.
pub(crate) fn check_reads(
    key: Key,
    object: &ObjectHistory<'_>,
    calls: &[Operation],
    violations: &mut Vec<Violation>,
) {
    for call in calls {
        let Response::Object(version) = call.response else { continue };
        if let Some(removal) =
            object.removals.get(&version.uid).filter(|removal| removal.end < call.start)
        {
            violations.push(Violation::new(
                Anomaly::DeletedObjectReturns,
                key,
                [call.id, removal.id],
            ));
        } else if !call.request.is_write()
            && let (_, Some(newer)) = object.around(version.revision)
            && newer.is_confirmed
            && newer.seen_at < call.start
        {
            let operations = [call.id, newer.witness(), newer.seen_by];
            violations.push(
                Violation::new(Anomaly::StaleRead, key, operations).at(newer.version.revision),
            );
        }
    }
}
