//! Chooses the requests of a history, with preconditions from earlier responses.
//!
//! The API server checks finalizers and removes an object in two steps, both in a DELETE and in a
//! write that removes the last finalizer. A write in between makes the history invalid. So that this
//! known race hides nothing else, only one client writes to an object with finalizers, and abandons
//! it after an unknown outcome. `finalizerRaces` lifts this rule.

use std::ops::Range;

use kab_history::{Consistency, Key, Operation, Precondition, Request, Response, Version};
use kab_load::draw::Draw;
use kab_scenario::model::{History, HistoryRequests};

/// How many revisions a LIST of an exact revision goes back, at most.
const MAX_LIST_AGE: u64 = 20;

/// Which requests a server supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Features {
    BuiltInKind,
    /// No PUT without a `resourceVersion`.
    CustomResource,
    /// Only create, get, update and delete. Revisions increase only during the life of one object.
    Gateway,
}

/// The object that clients currently use in one place.
#[derive(Clone, Copy, Default)]
struct Slot {
    key: Key,
    /// The version in the last response.
    seen: Option<Version>,
    /// When the last create ended, unless the object was missing since.
    created: Option<u64>,
}

pub struct Generator {
    requests: HistoryRequests,
    features: Features,
    reuse_names: bool,
    /// First the slots of all clients, then one for each single client.
    slots: Vec<Slot>,
    shared: usize,
    next_key: Key,
}

impl Generator {
    pub fn new(step: &History, features: Features) -> Self {
        let next_key = step.keys + step.clients;
        Self {
            requests: step.requests,
            features,
            reuse_names: step.reuse_names && features != Features::Gateway,
            slots: (0..next_key).map(|key| Slot { key, ..Slot::default() }).collect(),
            shared: step.keys as usize,
            next_key,
        }
    }

    /// Returns an unused key, which is the number in an object's name.
    pub const fn new_key(&mut self) -> Key {
        self.next_key += 1;
        self.next_key - 1
    }

    /// All keys so far.
    pub const fn keys(&self) -> Range<Key> {
        0..self.next_key
    }

    /// Returns the next request of `client`, after the key of its object (`None` for a LIST).
    pub fn choose(&mut self, client: u32, draw: &mut Draw) -> (Option<Key>, Request) {
        if self.requests == HistoryRequests::Creates {
            return (Some(self.new_key()), Request::Create { finalizer: false });
        }
        let races = self.requests == HistoryRequests::FinalizerRaces;
        let is_own = !races && self.features != Features::Gateway && draw.below(5) == 0;
        let index = match is_own {
            true => self.shared + client as usize,
            false => usize::try_from(draw.below(self.shared as u64)).unwrap_or_default(),
        };
        let request = self.supported(self.request(self.slots[index], is_own || races, draw));
        if let Request::Create { .. } = request {
            if !self.reuse_names {
                self.slots[index].key = self.new_key();
            }
            self.slots[index].created = Some(u64::MAX);
        }
        ((!matches!(request, Request::List(_))).then_some(self.slots[index].key), request)
    }

    fn request(&self, slot: Slot, with_finalizers: bool, draw: &mut Draw) -> Request {
        let finalizer = with_finalizers && draw.below(2) == 0;
        if slot.created.is_none() && draw.below(2) == 0 {
            return Request::Create { finalizer };
        }
        let Some(seen) = slot.seen else { return Request::Get(Consistency::Latest) };
        let precondition = if draw.below(2) == 0 {
            Precondition::Revision(seen.revision)
        } else {
            Precondition::None
        };
        match draw.below(100) {
            0..20 => Request::Update { precondition, finalizer },
            20..32 => Request::Patch { precondition, finalizer: None },
            32..45 => {
                Request::Patch { precondition, finalizer: with_finalizers.then_some(finalizer) }
            }
            45..53 => Request::Delete { precondition },
            53..56 => Request::Delete { precondition: Precondition::Uid(seen.uid) },
            56..60 if self.reuse_names => Request::Create { finalizer },
            60..64 => Request::List(Consistency::Latest),
            64 => Request::List(Consistency::NotOlderThan(0)),
            65..67 => Request::List(Consistency::NotOlderThan(seen.revision)),
            67..69 => Request::List(Consistency::Exact(
                seen.revision.saturating_sub(draw.below(MAX_LIST_AGE)).max(1),
            )),
            69..71 => Request::Get(Consistency::NotOlderThan(0)),
            71..76 => Request::Get(Consistency::NotOlderThan(seen.revision)),
            _ => Request::Get(Consistency::Latest),
        }
    }

    /// Replaces a request that the server does not support with the closest one that it does.
    fn supported(&self, request: Request) -> Request {
        match (self.features, request) {
            (
                Features::CustomResource,
                Request::Update { precondition: Precondition::None, finalizer },
            ) => Request::Patch { precondition: Precondition::None, finalizer: Some(finalizer) },
            (Features::Gateway, Request::Patch { precondition, .. }) => {
                Request::Update { precondition, finalizer: false }
            }
            (Features::Gateway, Request::Delete { precondition: Precondition::Uid(_) }) => {
                Request::Delete { precondition: Precondition::None }
            }
            (Features::Gateway, Request::Get(_) | Request::List(_)) => {
                Request::Get(Consistency::Latest)
            }
            _ => request,
        }
    }

    /// Updates what the clients know about the object of `operation`.
    pub fn learn(&mut self, operation: &Operation) {
        let Some(index) = self.slots.iter().position(|slot| Some(slot.key) == operation.key) else {
            return;
        };
        let slot = &mut self.slots[index];
        match operation.request {
            Request::Create { .. } => slot.created = Some(operation.end),
            Request::Get(Consistency::NotOlderThan(_)) => return,
            _ => {}
        }
        match operation.response {
            Response::Object(version) => slot.seen = Some(version),
            Response::Removed { .. } | Response::NotFound => {
                slot.created = slot.created.filter(|end| *end > operation.start);
            }
            Response::Unknown if index >= self.shared && operation.request.is_write() => {
                self.slots[index] = Slot { key: self.new_key(), ..Slot::default() };
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{HashMap, HashSet};

    use kab_load::draw::Draws;
    use serde_json::{Value, json};

    use super::*;

    /// The writes of three clients, by key. Every tenth request has an unknown outcome.
    fn writes(step: Value) -> HashMap<Option<Key>, Vec<Operation>> {
        let mut generator =
            Generator::new(&serde_json::from_value(step).unwrap(), Features::BuiltInKind);
        let (mut draw, mut writes) = (Draws::new(1, "").at(0), HashMap::<_, Vec<_>>::new());
        for (id, client) in (1..2_000).zip((0..3).cycle()) {
            let (key, request) = generator.choose(client, &mut draw);
            let response = match request {
                _ if id % 10 == 0 => Response::Unknown,
                Request::Delete { .. } => Response::Removed { uid: None },
                _ => Response::Object(Version {
                    revision: id,
                    write: id,
                    uid: 0,
                    finalizer: false,
                    deleting: false,
                }),
            };
            let operation =
                Operation { id, client, server: 0, start: id, end: id, key, request, response };
            generator.learn(&operation);
            writes.entry(key).or_default().extend(request.is_write().then_some(operation));
        }
        writes
    }

    #[test]
    fn writes_to_objects_with_finalizers_overlap_only_on_request() {
        let can_race = |requests: &str| {
            writes(json!({ "operations": 1, "requests": requests })).values().any(|writes| {
                let clients: HashSet<_> = writes.iter().map(|write| write.client).collect();
                let is_pending =
                    writes.iter().rev().skip(1).any(|write| write.response == Response::Unknown);
                let adds = |write: &Operation| {
                    matches!(write.request, Request::Update { finalizer: true, .. })
                };
                writes.iter().any(adds) && (clients.len() > 1 || is_pending)
            })
        };
        assert!(can_race("finalizerRaces") && !can_race("all"));
    }

    #[test]
    fn a_name_is_created_twice_only_with_reuse() {
        for reuse in [true, false] {
            let is_create = |write: &&Operation| matches!(write.request, Request::Create { .. });
            let writes = writes(json!({ "operations": 1, "reuseNames": reuse }));
            assert_eq!(
                writes.values().any(|writes| writes.iter().filter(is_create).count() > 1),
                reuse
            );
        }
    }
}
