//! Checks that each watch delivered exactly the changes in its range of revisions.

use std::collections::{BTreeMap, HashMap, HashSet};

use crate::index::Index;
use crate::operation::{Event, EventKind, Request, Response};
use crate::violation::{Anomaly, Violation};

/// Adds a violation for each event that is missing, repeated, out of order or of the wrong type.
pub(crate) fn check(index: &Index<'_>, violations: &mut Vec<Violation>) {
    // For each position in `index.changes`, the watches that skipped it.
    let mut skipped = BTreeMap::<usize, Vec<u64>>::new();
    let mut sequence_errors = Vec::new();
    for watch in index.history {
        let (Request::Watch { after }, Response::Events { bookmark, events }) =
            (watch.request, &watch.response)
        else {
            continue;
        };
        let delivered: HashSet<_> =
            events.iter().map(|event| (event.version.revision, event.key)).collect();
        let last = events.iter().map(|event| event.version.revision).fold(*bookmark, u64::max);
        let end_of =
            |revision| index.changes.partition_point(|change| change.version.revision <= revision);
        let changes = index.changes.iter().enumerate();
        for (position, change) in changes.take(end_of(last)).skip(end_of(after)) {
            if !delivered.contains(&(change.version.revision, change.key)) {
                skipped.entry(position).or_default().push(watch.id);
            }
        }
        check_sequence(watch.id, after, events, &mut sequence_errors);
    }
    // Watches that skipped the same stored write share a fault, so they may have skipped others together, too.
    let unreliable: HashSet<u64> = skipped
        .iter()
        .filter(|(position, watches)| index.changes[**position].is_confirmed && watches.len() > 1)
        .flat_map(|(_, watches)| watches.iter().copied())
        .collect();
    for (position, watches) in skipped {
        let change = &index.changes[position];
        let violation = |anomaly, operations: &[u64]| {
            Violation::new(anomaly, change.key, operations.iter().copied())
                .at(change.version.revision)
        };
        // If only one watch lacks a write, the fault may be the watch's.
        let mut reliable = watches.iter().filter(|watch| !unreliable.contains(watch));
        if !change.is_confirmed
            && let (Some(first), Some(second)) = (reliable.next(), reliable.next())
        {
            violations.push(violation(Anomaly::LostWrite, &[change.witness(), *first, *second]));
        } else {
            violations.extend(
                watches
                    .iter()
                    .map(|watch| violation(Anomaly::DroppedEvent, &[*watch, change.witness()])),
            );
        }
    }
    violations.append(&mut sequence_errors);
}

/// Revisions increase, and each object is added, then modified, then deleted.
fn check_sequence(
    watch: u64,
    mut revision: u64,
    events: &[Event],
    violations: &mut Vec<Violation>,
) {
    let mut previous = HashMap::new();
    for event in events {
        let anomaly = match previous.insert(event.key, event) {
            _ if event.version.revision <= revision => Some(Anomaly::WrongEvent),
            Some(before) => {
                let (ended, begins) =
                    (before.kind == EventKind::Deleted, event.kind == EventKind::Added);
                if before.version.uid == event.version.uid {
                    (ended || begins).then_some(Anomaly::WrongEvent)
                } else {
                    (!ended || !begins).then_some(Anomaly::DroppedEvent)
                }
            }
            None => None,
        };
        violations.extend(anomaly.map(|anomaly| {
            Violation::new(anomaly, event.key, [watch, event.version.write])
                .at(event.version.revision)
        }));
        revision = revision.max(event.version.revision);
    }
}
