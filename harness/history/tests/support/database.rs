//! A database in memory, with optional bugs. It shares no logic with the checker.

use kab_history::{
    Consistency, Event, EventKind, Key, Operation, Precondition, Request, Response, Version,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// A GET returns the previous state of the object.
    StaleRead,
    /// A write is acknowledged, but not stored.
    LostWrite,
    IgnoredFinalizer,
    IgnoredPrecondition,
    /// Half of a LIST comes from an older revision.
    TornList,
}

pub struct Database {
    pub revision: u64,
    /// All changes, in order.
    pub log: Vec<Event>,
    by_key: Vec<Vec<(u64, Option<Version>)>>,
}

impl Database {
    pub fn new(keys: Key) -> Self {
        Self { revision: 1, log: Vec::new(), by_key: vec![vec![(0, None)]; keys as usize] }
    }

    /// Executes `operation` at the time `now`. Reads that allow it are `behind` by some revisions.
    pub fn execute(
        &mut self,
        operation: &Operation,
        now: u64,
        behind: u64,
        bug: Option<Bug>,
    ) -> Response {
        let key = operation.key.unwrap_or_default();
        let revision_for = |consistency| match consistency {
            Consistency::Latest => self.revision,
            Consistency::NotOlderThan(oldest) => self.revision.saturating_sub(behind).max(oldest),
            Consistency::Exact(revision) => revision,
        };
        match operation.request {
            Request::Get(consistency) => {
                let revision = match (bug, self.by_key[key as usize].last()) {
                    (Some(Bug::StaleRead), Some((last, _))) => last.saturating_sub(1),
                    _ => revision_for(consistency),
                };
                self.read(key, revision).map_or(Response::NotFound, Response::Object)
            }
            Request::List(consistency) => {
                let revision = revision_for(consistency);
                let items = (0..).take(self.by_key.len()).filter_map(|key: Key| {
                    let is_torn = bug == Some(Bug::TornList) && key.is_multiple_of(2);
                    Some((
                        key,
                        self.read(key, revision.saturating_sub(if is_torn { behind } else { 0 }))?,
                    ))
                });
                Response::List { revision, items: items.collect() }
            }
            _ => match self.change(key, operation, bug) {
                Ok((kind, version)) => self.commit(Event { at: now, kind, key, version }, bug),
                Err(response) => response,
            },
        }
    }

    fn read(&self, key: Key, revision: u64) -> Option<Version> {
        let states = &self.by_key[key as usize];
        states[states.partition_point(|(since, _)| *since <= revision) - 1].1
    }

    /// The change that a write makes, or else its response.
    fn change(
        &self,
        key: Key,
        operation: &Operation,
        bug: Option<Bug>,
    ) -> Result<(EventKind, Version), Response> {
        let (revision, write) = (self.revision + 1, operation.id);
        let stored = self.read(key, self.revision);
        if let Request::Create { finalizer } = operation.request {
            let new = Version { revision, write, uid: revision, finalizer, deleting: false };
            return if stored.is_none() {
                Ok((EventKind::Added, new))
            } else {
                Err(Response::AlreadyExists)
            };
        }
        let old = stored.ok_or(Response::NotFound)?;
        let accepted =
            [Precondition::None, Precondition::Revision(old.revision), Precondition::Uid(old.uid)];
        if !accepted.contains(&operation.request.precondition())
            && bug != Some(Bug::IgnoredPrecondition)
        {
            return Err(Response::Conflict);
        }
        let same = Version { revision, ..old };
        let finalizer = match operation.request {
            Request::Update { finalizer, .. } => finalizer,
            Request::Patch { finalizer, .. } => finalizer.unwrap_or(old.finalizer),
            _ if !old.finalizer || bug == Some(Bug::IgnoredFinalizer) => {
                return Ok((EventKind::Deleted, same));
            }
            _ if old.deleting => return Err(Response::Object(old)),
            _ => return Ok((EventKind::Modified, Version { deleting: true, ..same })),
        };
        Ok(match old.deleting && !finalizer {
            true => (EventKind::Deleted, same),
            false => (EventKind::Modified, Version { write, finalizer, ..same }),
        })
    }

    fn commit(&mut self, event: Event, bug: Option<Bug>) -> Response {
        let stored = (event.kind != EventKind::Deleted).then_some(event.version);
        self.revision += 1;
        if bug != Some(Bug::LostWrite) {
            self.by_key[event.key as usize].push((self.revision, stored));
            self.log.push(event);
        }
        stored.map_or(Response::Removed { uid: Some(event.version.uid) }, Response::Object)
    }
}
