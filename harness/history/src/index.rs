//! Sorts a history by object, and collects the changes that any response shows.

use std::collections::{BTreeMap, HashMap};

use crate::operation::{Consistency, EventKind, Key, Operation, Request, Response, Version};

/// A history, arranged for the look-ups of the checks.
pub(crate) struct Index<'a> {
    pub history: &'a [Operation],
    pub objects: BTreeMap<Key, ObjectHistory<'a>>,
    /// The changes of all objects, by revision.
    pub changes: Vec<Change>,
    pub lists: Vec<List<'a>>,
}

/// All that is known about one key.
#[derive(Default)]
pub(crate) struct ObjectHistory<'a> {
    pub operations: Vec<&'a Operation>,
    /// By revision. A deletion is here only if a watch delivered it: no response has its revision.
    pub changes: Vec<Change>,
    /// For each UID, the first operation that reported its removal.
    pub removals: HashMap<u64, &'a Operation>,
    /// When the first delete of each UID began; `None` stands for an unknown UID.
    deletes: HashMap<Option<u64>, u64>,
}

/// A new version of an object, or its deletion, that a client saw.
#[derive(Clone, Copy)]
pub(crate) struct Change {
    pub key: Key,
    pub version: Version,
    pub is_deletion: bool,
    /// When a client first saw it, in nanoseconds on the run's clock.
    pub seen_at: u64,
    /// The id of the operation that first saw it.
    pub seen_by: u64,
    /// True if an operation other than its own write saw it.
    pub is_confirmed: bool,
}

/// A LIST that succeeded.
pub(crate) struct List<'a> {
    pub operation: &'a Operation,
    pub consistency: Consistency,
    pub revision: u64,
    pub items: HashMap<Key, &'a Version>,
    /// A key that it contains twice.
    pub duplicate: Option<Key>,
}

impl<'a> Index<'a> {
    pub fn new(history: &'a [Operation]) -> Self {
        let mut objects = BTreeMap::<Key, ObjectHistory<'a>>::new();
        let mut lists = Vec::new();
        for operation in history {
            let mut record = |key, version: Version, is_deletion, seen_at| {
                let (seen_by, is_confirmed) = (operation.id, operation.id != version.write);
                objects.entry(key).or_default().changes.push(Change {
                    key,
                    version,
                    is_deletion,
                    seen_at,
                    seen_by,
                    is_confirmed,
                });
            };
            match (operation.key, operation.request, &operation.response) {
                (Some(key), _, Response::Object(version)) => {
                    record(key, *version, false, operation.end);
                }
                (_, Request::List(consistency), Response::List { revision, items: listed }) => {
                    let (mut items, mut duplicate) = (HashMap::with_capacity(listed.len()), None);
                    for (key, version) in listed {
                        record(*key, *version, false, operation.end);
                        duplicate = items.insert(*key, version).map(|_| *key).or(duplicate);
                    }
                    lists.push(List {
                        operation,
                        consistency,
                        revision: *revision,
                        items,
                        duplicate,
                    });
                }
                (_, _, Response::Events { events, .. }) => {
                    for event in events {
                        record(
                            event.key,
                            event.version,
                            event.kind == EventKind::Deleted,
                            event.at,
                        );
                    }
                }
                _ => {}
            }
            if let Some(key) = operation.key {
                objects.entry(key).or_default().add(operation);
            }
        }
        objects.values_mut().for_each(ObjectHistory::merge_sightings);
        let mut changes: Vec<_> =
            objects.values().flat_map(|object| &object.changes).copied().collect();
        changes.sort_unstable_by_key(|change| (change.version, change.key));
        Self { history, objects, changes, lists }
    }

    /// The operations on `key` that must be linearizable. A LIST counts as a GET of each key.
    pub fn calls(&self, key: Key) -> Vec<Operation> {
        let latest = Request::Get(Consistency::Latest);
        let own =
            self.objects[&key].operations.iter().filter(|operation| match operation.response {
                Response::Rejected => false,
                Response::Unknown => operation.request.is_write(),
                _ => operation.request.is_write() || operation.request == latest,
            });
        let listed =
            self.lists.iter().filter(|list| list.consistency == Consistency::Latest).map(|list| {
                let response = list
                    .items
                    .get(&key)
                    .map_or(Response::NotFound, |version| Response::Object(**version));
                Operation { key: Some(key), request: latest, response, ..*list.operation }
            });
        own.copied().cloned().chain(listed).collect()
    }
}

impl<'a> ObjectHistory<'a> {
    fn add(&mut self, operation: &'a Operation) {
        self.operations.push(operation);
        if let Response::Removed { uid: Some(uid) } = operation.response {
            let first = self.removals.entry(uid).or_insert(operation);
            *first = std::cmp::min_by_key(*first, operation, |removal| (removal.end, removal.id));
        }
        let Request::Delete { .. } = operation.request else { return };
        let uid = match operation.response {
            Response::Object(version) => Some(version.uid),
            Response::Removed { uid } => uid,
            Response::Unknown => None,
            _ => return,
        };
        let first = self.deletes.entry(uid).or_insert(operation.start);
        *first = operation.start.min(*first);
    }

    fn merge_sightings(&mut self) {
        self.changes
            .sort_unstable_by_key(|change| (change.version, change.is_deletion, change.seen_at));
        self.changes.dedup_by(|later, first| {
            let is_same = (later.version, later.is_deletion) == (first.version, first.is_deletion);
            first.is_confirmed |= is_same && later.is_confirmed;
            is_same
        });
        self.changes.shrink_to_fit();
    }

    /// The changes that are not deletions, by revision.
    pub fn versions(&self) -> impl DoubleEndedIterator<Item = &Change> {
        self.changes.iter().filter(|change| !change.is_deletion)
    }

    /// The version with which the object `uid` got a finalizer that it never lost.
    pub fn lasting_finalizer(&self, uid: u64) -> Option<&Change> {
        let versions = self.changes.iter().rev().filter(|change| change.version.uid == uid);
        versions.take_while(|change| change.version.finalizer).last()
    }

    /// The newest version that a client had seen before `time`.
    pub fn newest_before(&self, time: u64) -> Option<&Change> {
        self.versions().rfind(|change| change.seen_at < time)
    }

    /// The last known change up to `revision`, and the first after it.
    pub fn around(&self, revision: u64) -> (Option<&Change>, Option<&Change>) {
        let at = self.changes.partition_point(|change| change.version.revision <= revision);
        (self.changes[..at].last(), self.changes.get(at))
    }

    /// Returns true if a delete that began by `time` succeeded on this object, or may have.
    pub fn may_be_deleted(&self, uid: u64, time: u64) -> bool {
        self.deletes
            .get(&Some(uid))
            .into_iter()
            .chain(self.deletes.get(&None))
            .any(|start| *start <= time)
    }
}

impl Change {
    /// The operation to show for this change: its write, or else the first that saw it.
    pub const fn witness(&self) -> u64 {
        if self.is_deletion || self.version.deleting { self.seen_by } else { self.version.write }
    }
}
