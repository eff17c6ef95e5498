//! The ordered history of one collection, merged from the operation log and all watch streams. It
//! is the reference for what each watcher should have received.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::join::{Joined, Trace};
use kab_evidence::oplog::Outcome;
use kab_evidence::watch::{ObjectChange, Revision};

use super::deletes::LoggedDelete;
use super::files::WatchFile;
use crate::measure::loss::{Loss, MAX_EXAMPLES};
use crate::measure::second_pass::deletes::AcknowledgedDelete;

/// Position of a change in the history, which is sorted by revision and then UID.
pub(super) type ChangeIndex = u32;

/// One change of one object.
#[derive(Debug)]
pub(super) struct Change {
    /// The object's resourceVersion after the change.
    pub rv: Revision,
    /// Empty if no stream delivered the change.
    uid: Box<str>,
    /// The object's name; `None` if no stream delivered the change.
    pub name: Option<Box<str>>,
    /// The operation that last wrote the object, if known.
    pub op: Option<OpId>,
    /// Scheduled start and step index of the write, if it is in the operation log.
    pub intended: Option<(Mono, u16)>,
}

/// All known changes of one collection, in order.
#[derive(Debug)]
pub(super) struct History {
    changes: Vec<Change>,
    /// The last change made by an acknowledged write.
    last_acknowledged: Option<ChangeIndex>,
}

/// The writes to one collection in the operation log.
pub(super) struct LoggedWrites<'a> {
    by_op: HashMap<OpId, &'a Trace>,
    /// Number of acknowledged writes, without deletes.
    pub acknowledged: u64,
    pub deletes: Vec<LoggedDelete<'a>>,
}

impl<'a> LoggedWrites<'a> {
    /// Collects the writes that `wrote` accepts.
    pub fn of(
        joined: &'a Joined,
        deletes: &'a HashMap<OpId, AcknowledgedDelete>,
        wrote: impl Fn(&Trace) -> bool,
    ) -> Self {
        // The event of a delete carries the id of the previous write, so deletes are matched separately.
        let deletes = joined.traces.iter().filter_map(|trace| {
            let delete = deletes.get(&trace.op)?;
            wrote(trace).then_some(LoggedDelete { delete, trace })
        });
        let all = joined.traces.iter().filter(|trace| trace.kind.has_payload());
        let all = all.filter(|trace| wrote(trace));
        let by_op: HashMap<_, _> = all.map(|trace| (trace.op, trace)).collect();
        let ok = by_op.values().filter(|trace| trace.outcome == Outcome::Ok).count();
        Self { by_op, acknowledged: ok as u64, deletes: deletes.collect() }
    }

    /// Returns the writes that succeeded, in no particular order.
    pub fn acknowledged(&self) -> impl Iterator<Item = &'a Trace> + '_ {
        self.by_op.values().copied().filter(|trace| trace.outcome == Outcome::Ok)
    }

    /// Counts the acknowledged writes that have no revision and are not in `seen`.
    pub fn unplaced(&self, seen: &HashSet<OpId>) -> u64 {
        let unplaced = |trace: &&Trace| trace.revision.is_none() && !seen.contains(&trace.op);
        self.acknowledged().filter(unplaced).count() as u64
    }
}

impl History {
    /// Merges the events of `files`, which watched the same collection, with the logged writes. `tolerance` is the
    /// maximum error of a time between two machines.
    pub fn of(files: &[&WatchFile], writes: &LoggedWrites<'_>, tolerance: Duration) -> Self {
        let mut changes: Vec<Change> =
            files.iter().flat_map(|file| &file.events).map(Change::of).collect();
        changes.sort_by(|a, b| (a.rv, &a.uid).cmp(&(b.rv, &b.uid)));
        changes.dedup_by(|a, b| (a.rv, &a.uid) == (b.rv, &b.uid));
        let known: HashSet<Revision> = changes.iter().map(|change| change.rv).collect();
        let unseen =
            writes.acknowledged().filter_map(|trace| Some((trace.op, trace.revision?.get())));
        let deletes = writes
            .deletes
            .iter()
            .filter_map(|logged| Some((logged.delete.op, logged.delete.revision?)));
        let unseen = unseen.chain(deletes).filter(|(_, rv)| !known.contains(rv));
        changes.extend(unseen.map(|(op, rv)| Change::unseen(op, rv)));
        changes.sort_by(|a, b| (a.rv, &a.uid).cmp(&(b.rv, &b.uid)));
        changes.dedup_by(|a, b| (a.rv, &a.uid) == (b.rv, &b.uid));
        let mut history = Self { changes, last_acknowledged: None };
        let joined = history.join(writes);
        history.join_by_revision(writes, &joined, files, tolerance);
        history
    }

    /// Links each change to its write by operation id and revision. A write without a revision gets
    /// the first change with its id. Returns the linked writes.
    fn join(&mut self, writes: &LoggedWrites<'_>) -> HashSet<OpId> {
        let mut joined: HashSet<OpId> = HashSet::new();
        for (index, change) in (0..).zip(&mut self.changes) {
            let Some(trace) = change.op.and_then(|op| writes.by_op.get(&op)) else { continue };
            if trace.revision.is_none_or(|rv| rv.get() == change.rv) && joined.insert(trace.op) {
                change.intended = Some((trace.intended, trace.step));
                if trace.outcome == Outcome::Ok {
                    self.last_acknowledged = Some(index);
                }
            }
        }
        joined
    }

    /// Links the events that lack the id of their write. The API server ignores the id in a write to `/status`, and a
    /// delete has none.
    fn join_by_revision(
        &mut self,
        writes: &LoggedWrites<'_>,
        joined: &HashSet<OpId>,
        files: &[&WatchFile],
        tolerance: Duration,
    ) {
        let updates =
            writes.acknowledged().filter_map(|trace| Some((trace.revision?.get(), trace)));
        let deletes = writes
            .deletes
            .iter()
            .filter_map(|logged| Some((logged.delete.revision?, logged.trace)));
        let mut open: Vec<_> =
            updates.chain(deletes).filter(|(_, trace)| !joined.contains(&trace.op)).collect();
        if open.is_empty() {
            return;
        }
        let mut received: HashMap<ChangeIndex, Mono> = HashMap::new();
        for file in files {
            for event in &file.events {
                if let Some((index, &at)) = self.find(event).zip(file.first_receipts.get(&event.e))
                {
                    received.entry(index).and_modify(|first| *first = at.min(*first)).or_insert(at);
                }
            }
        }
        // A write that changes nothing returns the revision of an earlier one, which may be another client's.
        open.sort_by_key(|(_, trace)| trace.sent);
        for (revision, trace) in open {
            let events = (self.at_or_after(revision)..self.after(revision))
                .filter(|index| self.changes[*index as usize].intended.is_none())
                .filter_map(|index| Some((*received.get(&index)?, index)));
            let first = events.filter(|(at, _)| Some(at.plus(tolerance)) >= trace.sent).min();
            if let Some((_, index)) = first {
                let change = &mut self.changes[index as usize];
                change.op = Some(trace.op);
                change.intended = Some((trace.intended, trace.step));
                self.last_acknowledged = self.last_acknowledged.max(Some(index));
            }
        }
    }

    pub fn len(&self) -> ChangeIndex {
        ChangeIndex::try_from(self.changes.len()).unwrap_or(ChangeIndex::MAX)
    }

    pub fn get(&self, index: ChangeIndex) -> Option<&Change> {
        self.changes.get(index as usize)
    }

    /// Returns the index of the change that `event` reports.
    pub fn find(&self, event: &ObjectChange) -> Option<ChangeIndex> {
        let key = (event.rv, event.uid.as_str());
        let index = self.changes.binary_search_by(|c| (c.rv, &*c.uid).cmp(&key)).ok()?;
        ChangeIndex::try_from(index).ok()
    }

    /// The earliest of the changes at `indices`, as losses.
    pub fn losses(&self, indices: impl Iterator<Item = ChangeIndex>) -> Vec<Loss> {
        let first = indices.collect::<BTreeSet<_>>().into_iter().take(MAX_EXAMPLES);
        let loss = |change: &Change| Loss {
            // A delete carries the id of the write before it.
            op: change.intended.and(change.op),
            key: change.name.as_deref().map(str::to_owned),
            revision: Some(change.rv),
            ..Loss::default()
        };
        first.filter_map(|index| self.get(index)).map(loss).collect()
    }

    /// The first change at or after `rv`.
    pub fn at_or_after(&self, rv: Revision) -> ChangeIndex {
        let index = self.changes.partition_point(|change| change.rv < rv);
        ChangeIndex::try_from(index).unwrap_or(ChangeIndex::MAX)
    }

    /// The first change after `rv`.
    pub fn after(&self, rv: Revision) -> ChangeIndex {
        rv.checked_add(1).map_or(self.len(), |next| self.at_or_after(next))
    }

    /// The other changes of the same revision.
    pub fn siblings(&self, index: ChangeIndex) -> impl Iterator<Item = ChangeIndex> {
        let rv = self.get(index).map_or(0, |change| change.rv);
        (self.at_or_after(rv)..self.after(rv)).filter(move |other| *other != index)
    }

    /// Whether an acknowledged write is among the changes from `from` on.
    pub fn acknowledged_from(&self, from: ChangeIndex) -> bool {
        self.last_acknowledged.is_some_and(|last| last >= from)
    }
}

impl Change {
    fn of(event: &ObjectChange) -> Self {
        Self {
            rv: event.rv,
            uid: event.uid.as_str().into(),
            name: Some(event.name.as_str().into()),
            op: event.op,
            intended: None,
        }
    }

    fn unseen(op: OpId, rv: Revision) -> Self {
        Self { rv, uid: "".into(), name: None, op: Some(op), intended: None }
    }
}
