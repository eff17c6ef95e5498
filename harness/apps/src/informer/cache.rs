//! The informer's cache of Todos. It compares lists and watch events with the last known state, and
//! returns the changes that the subscriber has not received yet.

use std::collections::HashMap;

use kab_evidence::span::Change;

use crate::entity::Todo;
use crate::store::ChangeKind;

/// A change to deliver to the subscriber.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Delta {
    /// Whether the change came from a list or from the watch, for the span.
    pub(super) change: Change,
    pub(super) kind: ChangeKind,
    /// The Todo after the change; for a delete, its last version.
    pub(super) todo: Todo,
}

/// The last known version of each Todo, by name.
#[derive(Debug, Default)]
pub(super) struct Cache {
    known: HashMap<String, Todo>,
    /// All changes up to this revision are processed, by this process or an earlier one.
    position: Option<u64>,
    /// Todos up to this revision can be missing, because the initial list failed.
    unlisted_before: Option<u64>,
    /// `Defect::ReplayOnStart`: every listed Todo counts as a change.
    replay: bool,
    /// Whether the CRD has a status. Changes of only the status are then ignored.
    has_status: bool,
    /// A resync list and its revision, held until the watch catches up.
    pending_resync: Option<(u64, Vec<Todo>)>,
}

impl Cache {
    /// Creates an empty cache. With `replay`, every listed Todo counts as a change. With
    /// `has_status`, changes of only the status are ignored.
    pub(super) fn new(replay: bool, has_status: bool) -> Self {
        Self { replay, has_status, ..Self::default() }
    }

    /// Returns the revision up to which all changes are processed.
    pub(super) const fn position(&self) -> Option<u64> {
        self.position
    }

    /// Resumes at `position`, with the Todos that existed then if they could be listed.
    pub(super) fn restore(&mut self, position: u64, todos: Option<Vec<Todo>>) {
        self.position = Some(position);
        self.unlisted_before = todos.is_none().then_some(position);
        self.known = by_name(todos.unwrap_or_default());
    }

    /// Replaces the cache with a list at `revision`, and returns the missed changes. The very first
    /// list has none, unless `replay` is set.
    pub(super) fn on_list(&mut self, revision: u64, todos: Vec<Todo>) -> Vec<Delta> {
        self.pending_resync = None;
        self.unlisted_before = None;
        let mut unlisted = std::mem::take(&mut self.known);
        let mut deltas = Vec::new();
        for todo in todos {
            let before = unlisted.remove(todo.name());
            let before = before.filter(|before| {
                let same = before.uid() == todo.uid();
                if !same {
                    deltas.push(deleted(before.clone()));
                }
                same
            });
            self.known.insert(todo.name().to_owned(), todo.clone());
            let missed = self.position.is_some_and(|position| revision_number(&todo) > position)
                && !before.as_ref().is_some_and(|before| self.is_unchanged(before, &todo));
            if self.replay || missed {
                let kind = match &before {
                    None if todo.metadata.generation.is_none_or(|n| n == 1) => ChangeKind::Created,
                    _ => ChangeKind::Updated,
                };
                deltas.push(Delta { change: Change::Listed, kind, todo });
            }
        }
        deltas.extend(unlisted.into_values().map(deleted));
        if !self.replay {
            deltas.sort_by_key(|delta| revision_number(&delta.todo));
        }
        self.position = Some(revision);
        deltas
    }

    /// Applies a watch event, and returns the changes to deliver.
    pub(super) fn on_event(&mut self, kind: ChangeKind, todo: Todo) -> Vec<Delta> {
        let revision = revision_number(&todo);
        let mut deltas = self.catch_up(revision.saturating_sub(1));
        self.position = self.position.max(Some(revision));
        let name = todo.name();
        let before = match kind {
            ChangeKind::Deleted => self.known.remove(name),
            _ => self.known.insert(name.to_owned(), todo.clone()),
        };
        let change = match kind {
            ChangeKind::Deleted => Change::Deleted,
            ChangeKind::Created | ChangeKind::Updated => Change::Applied,
        };
        let is_known = kind != ChangeKind::Deleted
            && before.is_some_and(|before| self.is_unchanged(&before, &todo));
        if !is_known {
            deltas.push(Delta { change, kind, todo });
        }
        deltas
    }

    /// Applies a bookmark, and returns the changes that a pending resync shows as missed.
    pub(super) fn on_bookmark(&mut self, revision: u64) -> Vec<Delta> {
        self.position = self.position.max(Some(revision));
        self.catch_up(revision)
    }

    /// Accepts a list taken while the watch runs. Once the watch reaches `revision`, any difference
    /// between the list and the cache is a change that the watch missed.
    pub(super) fn on_resync(&mut self, revision: u64, todos: Vec<Todo>) -> Vec<Delta> {
        self.pending_resync = Some((revision, todos));
        self.catch_up(self.position.unwrap_or_default())
    }

    fn catch_up(&mut self, watch_position: u64) -> Vec<Delta> {
        let Some((_, todos)) =
            self.pending_resync.take_if(|(revision, _)| *revision <= watch_position)
        else {
            return Vec::new();
        };
        let unlisted_before = self.unlisted_before.take();
        let mut unlisted = std::mem::take(&mut self.known);
        let mut deltas = Vec::new();
        for todo in todos {
            let before = unlisted.remove(todo.name());
            let is_known = match &before {
                Some(before) => {
                    revision_number(before) >= revision_number(&todo)
                        || self.is_unchanged(before, &todo)
                }
                None => unlisted_before.is_some_and(|first| revision_number(&todo) <= first),
            };
            if !is_known {
                let same = before.is_some_and(|before| before.uid() == todo.uid());
                let kind = if same { ChangeKind::Updated } else { ChangeKind::Created };
                deltas.push(Delta { change: Change::Listed, kind, todo: todo.clone() });
            }
            self.known.insert(todo.name().to_owned(), todo);
        }
        deltas.extend(unlisted.into_values().map(deleted));
        deltas.sort_by_key(|delta| revision_number(&delta.todo));
        deltas
    }

    /// Returns true if `now` contains no change that the subscriber needs after `before`.
    fn is_unchanged(&self, before: &Todo, now: &Todo) -> bool {
        let same = before.uid() == now.uid();
        let older = revision_number(now) <= revision_number(before);
        same && (older || self.has_status && same_but_for_status(before, now))
    }
}

fn deleted(todo: Todo) -> Delta {
    Delta { change: Change::Deleted, kind: ChangeKind::Deleted, todo }
}

fn same_but_for_status(one: &Todo, other: &Todo) -> bool {
    let (a, b) = (&one.metadata, &other.metadata);
    one.spec == other.spec
        && a.annotations == b.annotations
        && a.labels == b.labels
        && a.finalizers == b.finalizers
        && a.owner_references == b.owner_references
        && a.deletion_timestamp == b.deletion_timestamp
}

fn by_name(todos: Vec<Todo>) -> HashMap<String, Todo> {
    todos.into_iter().map(|todo| (todo.name().to_owned(), todo)).collect()
}

/// Parses the resourceVersion. Kubernetes guarantees since 1.35 that these compare as numbers, and
/// they have always been etcd revisions.
pub(super) fn revision_number(todo: &Todo) -> u64 {
    todo.revision().parse().unwrap_or_default()
}

#[cfg(test)]
mod tests;
