//! Accounts for the acknowledged deletes that no stream shows.
//!
//! The response to a delete has no revision, so such a delete has no place in the history, and time must order it instead. A
//! watcher has lost it if it received a write that was sent after the delete was acknowledged.

use std::collections::HashMap;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::join::Trace;
use kab_evidence::watch::{ObjectChange, Revision, WatchKind};

use super::files::WatchFile;
use super::history::{ChangeIndex, History};
use crate::measure::loss::Loss;
use crate::measure::second_pass::deletes::AcknowledgedDelete;

pub(super) struct LoggedDelete<'a> {
    pub delete: &'a AcknowledgedDelete,
    pub trace: &'a Trace,
}

/// The deletes of one collection that have no revision.
#[derive(Default)]
pub(super) struct Deletes<'a> {
    /// Those without an event, in the order of their responses.
    unseen: Vec<&'a AcknowledgedDelete>,
    /// The others, by their events.
    pub seen: HashMap<ChangeIndex, &'a Trace>,
    /// The maximum error of a time between two machines.
    tolerance: Duration,
}

/// An event that no create or update of the operation log explains.
struct Candidate<'a> {
    event: &'a ObjectChange,
    index: ChangeIndex,
    received: Mono,
}

impl<'a> Deletes<'a> {
    pub fn of(
        logged: &[LoggedDelete<'a>],
        files: &[&WatchFile],
        history: &History,
        tolerance: Duration,
    ) -> Self {
        let mut found = Self { tolerance, ..Self::default() };
        let mut logged: Vec<_> =
            logged.iter().filter(|logged| logged.delete.revision.is_none()).collect();
        if logged.is_empty() {
            return found;
        }
        let candidates = by_name_and_uid(files, history);
        // After a restore, an object can be deleted again. An event then belongs to the last delete before it.
        logged.sort_by_key(|logged| std::cmp::Reverse(logged.delete.sent));
        for &LoggedDelete { delete, trace } in logged {
            // The gateway does not say whether a finalizer has kept the object, so that the event is a modification.
            let is_through_gateway = trace.gateway.is_some();
            let keys = delete.name.iter().chain(&delete.uid);
            let mut events = keys.filter_map(|key| candidates.get(key.as_str())).flatten();
            let removal = events.clone().find(|candidate| {
                candidate.event.kind == WatchKind::Deleted
                    && candidate.received.plus(tolerance) >= delete.sent
                    && !found.seen.contains_key(&candidate.index)
            });
            if let Some(removal) = removal {
                found.seen.insert(removal.index, trace);
            } else if !(is_through_gateway
                && events.any(|candidate| candidate.event.kind != WatchKind::Deleted))
            {
                found.unseen.push(delete);
            }
        }
        found.unseen.sort_by_key(|delete| delete.done);
        found
    }
}

fn by_name_and_uid<'a>(
    files: &[&'a WatchFile],
    history: &History,
) -> HashMap<&'a str, Vec<Candidate<'a>>> {
    let mut candidates: HashMap<_, Vec<_>> = HashMap::new();
    for file in files {
        for event in &file.events {
            let Some((index, &received)) =
                history.find(event).zip(file.first_receipts.get(&event.e))
            else {
                continue;
            };
            let is_explained = history.get(index).is_some_and(|change| change.intended.is_some());
            if event.kind == WatchKind::Deleted || !is_explained {
                for key in [&event.name, &event.uid] {
                    candidates.entry(key.as_str()).or_default().push(Candidate {
                        event,
                        index,
                        received,
                    });
                }
            }
        }
    }
    candidates
}

/// What became of the unseen deletes for one watcher.
#[derive(Default)]
pub(super) struct Missed<'a> {
    /// The watcher should receive the deletes that were sent after this.
    started: Option<Mono>,
    last_list: Option<Mono>,
    /// How many of the unseen deletes have their outcome.
    settled: usize,
    pub lost: Vec<LostDelete<'a>>,
    /// A list has shown that the object no longer exists.
    pub coalesced: Vec<&'a AcknowledgedDelete>,
    /// Nothing later has arrived.
    pub outstanding: u64,
}

pub(super) struct LostDelete<'a> {
    pub delete: &'a AcknowledgedDelete,
    /// The line of the watch file with the later change, and its revision.
    pub line: u32,
    pub instead: Revision,
}

impl<'a> Missed<'a> {
    pub fn opened(&mut self, at: Mono) {
        self.started.get_or_insert(at);
    }

    pub fn listed(&mut self, at: Mono, is_first: bool) {
        if is_first {
            self.started = Some(at);
        } else {
            self.last_list = Some(at);
        }
    }

    pub fn received(
        &mut self,
        index: ChangeIndex,
        line: u32,
        history: &History,
        deletes: &Deletes<'a>,
    ) {
        while let Some(delete) = deletes.unseen.get(self.settled)
            && let Some(change) = history.get(index)
            && let Some(sent) =
                change.intended.map(|(at, _)| at).or_else(|| deletes.seen.get(&index)?.sent)
            && delete.done.plus(deletes.tolerance) < sent
        {
            if self.settle(delete, deletes.tolerance) {
                self.lost.push(LostDelete { delete, line, instead: change.rv });
            }
        }
    }

    pub fn finish(&mut self, deletes: &Deletes<'a>) {
        for delete in &deletes.unseen[self.settled..] {
            self.outstanding += u64::from(self.settle(delete, deletes.tolerance));
        }
    }

    /// Returns true if only an event could have notified the watcher of `delete`.
    fn settle(&mut self, delete: &'a AcknowledgedDelete, tolerance: Duration) -> bool {
        self.settled += 1;
        let sent = Some(delete.sent.minus(tolerance));
        if self.started.is_none() || sent <= self.started {
            return false;
        }
        let is_listed = sent < self.last_list;
        if is_listed {
            self.coalesced.push(delete);
        }
        !is_listed
    }
}

impl AcknowledgedDelete {
    pub(super) fn as_loss(&self) -> Loss {
        Loss { op: Some(self.op), key: self.name.clone(), ..Loss::default() }
    }
}
