//! Searches for a legal order of the operations on one object.
//!
//! The search walks through time and keeps every state that can explain the responses so far. It
//! applies operations only when a response arrives. Three things keep the states few:
//!
//! - The versions that clients saw must appear in the order of their revisions.
//! - An operation that changes nothing is applied as soon as its response fits.
//! - Unconditional writes with an unknown outcome that no client saw are interchangeable. The
//!   search counts how many of each kind it has used, instead of trying each subset.

use std::collections::{HashMap, HashSet, VecDeque};

use crate::model::{Effect, Stored, apply};
use crate::operation::{Operation, Precondition, Request, Response, Version};

/// With more states than this at one response, the search gives up.
const MAX_STATES: usize = 2_000;

const UNSEEN_KINDS: [Request; 6] = [
    Request::Delete { precondition: Precondition::None },
    Request::Create { finalizer: false },
    Request::Create { finalizer: true },
    Request::Patch { precondition: Precondition::None, finalizer: None },
    Request::Patch { precondition: Precondition::None, finalizer: Some(false) },
    Request::Patch { precondition: Precondition::None, finalizer: Some(true) },
];

/// A number of unseen writes for each of [`UNSEEN_KINDS`].
type Counts = [u32; UNSEEN_KINDS.len()];

pub(crate) enum Outcome {
    Linearizable,
    /// No order explains the responses up to that of this operation.
    FailsAt(Operation),
    /// The search reached a limit.
    Undecided,
}

/// What to keep if two paths reach one state with different unseen writes.
#[derive(Clone, Copy)]
enum Merge {
    /// The path that used fewer. An order that this finds is real, but it can miss one.
    Cheapest,
    /// The lower count of each kind. A failure is real, but an order may not be.
    Lowest,
    /// Both paths. Exact, but their number can explode.
    Both,
}

/// `versions` are all that clients saw, by revision. The object starts as the one with the index
/// `initial`, or as absent.
pub(crate) fn find_order(
    versions: &[Version],
    initial: Option<usize>,
    calls: &[Operation],
) -> Outcome {
    let initial = initial.map(|index| State::at(versions, index)).unwrap_or_default();
    let search = |merge| Search::new(versions, merge).run(initial, calls);
    match search(Merge::Cheapest) {
        Outcome::FailsAt(_) => match search(Merge::Lowest) {
            Outcome::Linearizable => search(Merge::Both),
            outcome => outcome,
        },
        outcome => outcome,
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct State {
    /// One bit for each slot of `Search::in_flight` whose operation is applied.
    applied: u128,
    /// The index of the version that must appear next.
    next: usize,
    /// True if the write whose value that version holds is applied already.
    next_is_written: bool,
    object: Option<Stored>,
}

impl State {
    fn at(versions: &[Version], index: usize) -> Self {
        let (version, next) = (versions[index], index + 1);
        let next_is_written = versions.get(next).is_some_and(|later| later.write == version.write);
        Self { object: Some(version.into()), next, next_is_written, applied: 0 }
    }
}

type Path = (State, Counts);

struct Search<'a> {
    versions: &'a [Version],
    merge: Merge,
    in_flight: Vec<Option<&'a Operation>>,
    // The writes with an unknown outcome that have begun.
    seen: HashMap<u64, Request>,
    conditional: HashMap<Precondition, Vec<Request>>,
    unseen: Counts,
}

impl<'a> Search<'a> {
    fn new(versions: &'a [Version], merge: Merge) -> Self {
        Self {
            versions,
            merge,
            in_flight: Vec::new(),
            seen: HashMap::new(),
            conditional: HashMap::new(),
            unseen: Counts::default(),
        }
    }

    fn run(mut self, initial: State, calls: &'a [Operation]) -> Outcome {
        let seen_writes: HashSet<_> = self.versions.iter().map(|version| version.write).collect();
        let answered = calls.iter().filter(|call| call.response != Response::Unknown);
        let starts = calls.iter().map(|call| (call.start, false, call));
        let mut timeline: Vec<_> =
            starts.chain(answered.map(|call| (call.end, true, call))).collect();
        timeline.sort_by_key(|&(time, is_end, _)| (time, is_end));

        let mut paths = vec![(initial, Counts::default())];
        for (_, is_end, call) in timeline {
            if is_end {
                match self.finish(call, paths) {
                    Some(left) if left.is_empty() => return Outcome::FailsAt(call.clone()),
                    Some(left) => paths = left,
                    None => return Outcome::Undecided,
                }
            } else if call.response == Response::Unknown {
                self.begin_unknown(call, seen_writes.contains(&call.id));
            } else if let Some(free) = self.in_flight.iter_mut().find(|slot| slot.is_none()) {
                *free = Some(call);
            } else if self.in_flight.len() < u128::BITS as usize {
                self.in_flight.push(Some(call));
            } else {
                return Outcome::Undecided;
            }
        }
        Outcome::Linearizable
    }

    fn begin_unknown(&mut self, call: &Operation, is_seen: bool) {
        let request = match call.request {
            Request::Update { precondition, finalizer } => {
                Request::Patch { precondition, finalizer: Some(finalizer) }
            }
            request => request,
        };
        if is_seen {
            self.seen.insert(call.id, request);
        } else if let Some(kind) = UNSEEN_KINDS.iter().position(|kind| *kind == request) {
            self.unseen[kind] += 1;
        } else {
            self.conditional.entry(request.precondition()).or_default().push(request);
        }
    }

    /// Extends `paths` until they include `call`. Returns `None` at the limit of states.
    fn finish(&mut self, call: &Operation, paths: Vec<Path>) -> Option<Vec<Path>> {
        let (slot, _) = self.open_calls(0).find(|(_, open)| open.id == call.id)?;
        let (mut queue, mut visited, mut finished) =
            (VecDeque::from(paths), Vec::new(), Vec::new());
        while let Some((mut state, used)) = queue.pop_front() {
            self.apply_reads(&mut state);
            if state.applied & (1 << slot) != 0 {
                state.applied &= !(1 << slot);
                self.keep(&mut finished, (state, used));
            } else if let Some(path) = self.keep(&mut visited, (state, used)) {
                self.successors(path, &mut queue);
            }
            if visited.len() + finished.len() > MAX_STATES {
                return None;
            }
        }
        self.in_flight[slot] = None;
        Some(finished)
    }

    /// The operations in flight, with their slots, that are not in `applied`.
    fn open_calls(&self, applied: u128) -> impl Iterator<Item = (usize, &'a Operation)> {
        let slots = self.in_flight.iter().enumerate();
        slots
            .filter(move |(slot, _)| applied & (1 << slot) == 0)
            .filter_map(|(slot, call)| Some((slot, (*call)?)))
    }

    fn apply_reads(&self, state: &mut State) {
        for (slot, call) in self.open_calls(state.applied) {
            let fits = match (apply(state.object, call.request, None), &call.response) {
                (Effect::Reads(object), Response::Object(version)) => object == (*version).into(),
                (Effect::Fails(error), response) => error == *response,
                _ => false,
            };
            state.applied |= u128::from(fits) << slot;
        }
    }

    /// Adds every path that is one write longer.
    fn successors(&self, (state, used): Path, queue: &mut impl Extend<Path>) {
        let mut add = |next: Option<State>, used| queue.extend(next.map(|next| (next, used)));
        let Stored { revision, uid, .. } = state.object.unwrap_or_default();
        for (slot, call) in self.open_calls(state.applied) {
            let applied = State { applied: state.applied | (1 << slot), ..state };
            let next = self.write(applied, call.request, Some(call.id)).filter(|next| {
                match call.response {
                    Response::Object(version) => next.object == Some(version.into()),
                    Response::Removed { uid: removed } => {
                        next.object.is_none() && removed.zip(uid).is_none_or(|(a, b)| a == b)
                    }
                    _ => false,
                }
            });
            add(next, used);
        }
        if let Some(version) = self.versions.get(state.next).filter(|_| !state.next_is_written)
            && let Some(request) = self.seen.get(&version.write)
        {
            add(
                self.write(State { next_is_written: true, ..state }, *request, Some(version.write)),
                used,
            );
        }
        // These need no count: a revision never returns, and a second delete of a UID does nothing.
        let met = [revision.map(Precondition::Revision), uid.map(Precondition::Uid)];
        for request in met.iter().flatten().filter_map(|met| self.conditional.get(met)).flatten() {
            add(self.write(state, *request, None), used);
        }
        for (kind, request) in UNSEEN_KINDS.into_iter().enumerate() {
            if used[kind] < self.unseen[kind] {
                let mut used = used;
                used[kind] += 1;
                add(self.write(state, request, None), used);
            }
        }
    }

    /// The state after `request`, if it changes the object.
    fn write(&self, state: State, request: Request, id: Option<u64>) -> Option<State> {
        let stored = match apply(state.object, request, id) {
            Effect::Stores(stored) => stored,
            Effect::Removes => return Some(State { object: None, ..state }),
            Effect::Reads(_) | Effect::Fails(_) => return None,
        };
        let is_next = self.versions.get(state.next).is_some_and(|version| {
            let uid = stored.uid.or(Some(version.uid));
            Stored { revision: Some(version.revision), uid, ..stored } == (*version).into()
        });
        Some(match is_next {
            true => State { applied: state.applied, ..State::at(self.versions, state.next) },
            false => State { object: Some(stored), ..state },
        })
    }

    /// Adds `path` to `paths` and returns it as merged, unless `paths` has one that is as good.
    fn keep(&self, paths: &mut Vec<Path>, (state, mut used): Path) -> Option<Path> {
        let is_as_good = |a: &Counts, b: &Counts| match self.merge {
            Merge::Cheapest => a.iter().sum::<u32>() <= b.iter().sum(),
            Merge::Lowest | Merge::Both => a.iter().zip(b).all(|(a, b)| a <= b),
        };
        for (_, other) in paths.iter().filter(|(other, _)| *other == state) {
            if is_as_good(other, &used) {
                return None;
            }
            if let Merge::Lowest = self.merge {
                used = std::array::from_fn(|kind| used[kind].min(other[kind]));
            }
        }
        paths.retain(|other| other.0 != state || !is_as_good(&used, &other.1));
        paths.push((state, used));
        Some((state, used))
    }
}
