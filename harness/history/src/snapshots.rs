//! Checks reads against revisions: a LIST shows all objects at one revision, and a read that
//! allows stale data is not older than the revision that it names.

use crate::index::{Change, Index, List, ObjectHistory};
use crate::operation::{Consistency, Request, Response};
use crate::violation::{Anomaly, Violation};

/// Adds a violation for each read that is too old, and each LIST that is not a snapshot.
pub(crate) fn check(index: &Index<'_>, violations: &mut Vec<Violation>) {
    for list in &index.lists {
        check_list(index, list, violations);
    }
    for (&key, object) in &index.objects {
        for get in &object.operations {
            let Request::Get(Consistency::NotOlderThan(revision)) = get.request else { continue };
            let (Some(last), _) = object.around(revision) else { continue };
            let is_stale = match get.response {
                Response::Object(version) => version.revision < last.version.revision,
                Response::NotFound => {
                    !last.is_deletion && !object.may_be_deleted(last.version.uid, get.end)
                }
                _ => false,
            };
            if is_stale {
                violations.push(
                    Violation::new(Anomaly::StaleRead, key, [get.id, last.witness()])
                        .at(last.version.revision),
                );
            }
        }
    }
}

fn check_list(index: &Index<'_>, list: &List<'_>, violations: &mut Vec<Violation>) {
    let id = list.operation.id;
    let keeps_promise = match list.consistency {
        Consistency::Latest => true,
        Consistency::NotOlderThan(revision) => list.revision >= revision,
        Consistency::Exact(revision) => list.revision == revision,
    };
    if !keeps_promise {
        violations.push(Violation::new(Anomaly::StaleRead, None, [id]));
    }
    violations.extend(list.duplicate.map(|key| Violation::new(Anomaly::TornList, key, [id])));
    for (&key, object) in &index.objects {
        let contradiction = match list.items.get(&key) {
            Some(item) if item.revision > list.revision => object.around(item.revision).0,
            Some(item) => {
                object.around(list.revision).0.filter(|last| last.version.revision > item.revision)
            }
            None => missing_object(object, list),
        };
        violations.extend(contradiction.map(|change| {
            Violation::new(Anomaly::TornList, key, [id, change.witness()])
                .at(change.version.revision)
        }));
    }
}

/// The version that `list` lacks, if the object certainly existed at the list's revision.
fn missing_object<'a>(object: &'a ObjectHistory<'_>, list: &List<'_>) -> Option<&'a Change> {
    let (last, next) = object.around(list.revision);
    last.filter(|last| {
        let uid = last.version.uid;
        let outlives_list = next.is_some_and(|next| next.version.uid == uid);
        !last.is_deletion && (outlives_list || !object.may_be_deleted(uid, list.operation.end))
    })
}
