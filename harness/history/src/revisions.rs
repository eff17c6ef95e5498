//! Checks the revisions, from which the other checks take the order of writes.

use std::collections::HashMap;

use crate::index::{Change, Index};
use crate::operation::{Consistency, Operation, Request, Response, Version};
use crate::violation::{Anomaly, Violation};

/// Finds writes whose response has another revision than other operations saw. Returns the history
/// with the stored revisions, if any differ: the other checks would take such a write for lost.
pub(crate) fn correct_responses(
    index: &Index<'_>,
    violations: &mut Vec<Violation>,
) -> Option<Vec<Operation>> {
    let mut corrections = HashMap::new();
    for (&key, object) in &index.objects {
        let unconfirmed = object.versions().filter(|change| !change.is_confirmed);
        let responses: HashMap<_, _> =
            unconfirmed.map(|change| (change.version.write, change.version)).collect();
        for stored in object.versions().filter(|change| change.is_confirmed) {
            let Version { write, revision, .. } = stored.version;
            if responses
                .get(&write)
                .is_some_and(|response| Version { revision, ..*response } == stored.version)
            {
                violations.push(
                    Violation::new(Anomaly::WrongRevision, key, [write, stored.seen_by])
                        .at(revision),
                );
                corrections.insert(write, stored.version);
            }
        }
    }
    let corrected = |operation: &Operation| match corrections.get(&operation.id) {
        Some(version) => Operation { response: Response::Object(*version), ..*operation },
        None => operation.clone(),
    };
    (!corrections.is_empty()).then(|| index.history.iter().map(corrected).collect())
}

/// Each change comes from a request that began before a client saw it, and has one revision.
pub(crate) fn check_origins(index: &Index<'_>, violations: &mut Vec<Violation>) {
    for (&key, object) in &index.objects {
        let by_id: HashMap<_, _> =
            object.operations.iter().map(|operation| (operation.id, operation)).collect();
        let mut versions = HashMap::new();
        for change in &object.changes {
            let version = change.version;
            let write = by_id.get(&version.write);
            let is_written = write.is_some_and(|write| {
                write.request.stores_value()
                    && write.start <= change.seen_at
                    && matches!(write.response, Response::Object(_) | Response::Unknown)
            });
            let needs_delete = change.is_deletion || version.deleting;
            if !is_written || (needs_delete && !object.may_be_deleted(version.uid, change.seen_at))
            {
                let operations = std::iter::once(change.seen_by).chain(write.map(|write| write.id));
                violations.push(
                    Violation::new(Anomaly::PhantomWrite, key, operations).at(version.revision),
                );
            }
            // A delete keeps the value: once when it marks the object, and once when it removes it.
            if let Some(other) = versions
                .insert((version.write, version.deleting, change.is_deletion), change.seen_by)
            {
                violations.push(
                    Violation::new(Anomaly::AmbiguousRevision, key, [change.seen_by, other])
                        .at(version.revision),
                );
            }
        }
    }
}

/// Across objects: no revision is used twice, and no write or LIST falls behind a known revision.
pub(crate) fn check_order(index: &Index<'_>, violations: &mut Vec<Violation>) {
    for pair in
        index.changes.windows(2).filter(|pair| pair[0].version.revision == pair[1].version.revision)
    {
        violations.push(
            Violation::new(
                Anomaly::AmbiguousRevision,
                pair[1].key,
                [pair[1].seen_by, pair[0].seen_by],
            )
            .at(pair[1].version.revision),
        );
    }
    // The changes that were the newest known when a client first saw them, the latest first.
    let mut newest: Vec<&Change> = Vec::new();
    for change in index.changes.iter().rev() {
        if newest.last().is_none_or(|later| change.seen_at < later.seen_at) {
            newest.push(change);
        }
    }
    for operation in index.history {
        let (anomaly, revision) = match (operation.request, &operation.response) {
            (request, Response::Object(version)) if request.stores_value() => {
                (Anomaly::RevisionWentBack, version.revision)
            }
            (Request::List(Consistency::Latest), Response::List { revision, .. }) => {
                (Anomaly::StaleRead, *revision)
            }
            _ => continue,
        };
        let known = newest.get(newest.partition_point(|change| change.seen_at >= operation.start));
        if let Some(known) = known.filter(|known| known.version.revision > revision) {
            violations.push(
                Violation::new(
                    anomaly,
                    operation.key.unwrap_or(known.key),
                    [operation.id, known.seen_by],
                )
                .at(known.version.revision),
            );
        }
    }
}
