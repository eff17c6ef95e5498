//! Yields the operations of a load in order of their start times. It hides the difference between
//! an open and a closed loop from the engine.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::num::NonZeroU32;
use std::time::Duration;

use kab_evidence::clock::Mono;

use crate::closed::{Closed, Until};
use crate::schedule::{Offsets, Schedule};

/// The load model, which decides when operations start.
#[derive(Debug, Clone, PartialEq)]
pub enum Arrivals {
    /// A fixed schedule, independent of the responses.
    Open(Schedule),
    /// Clients that wait for each response. This process runs part `slice` (from 0) of `of` parts.
    Closed { closed: Closed, slice: u32, of: NonZeroU32 },
}

impl Arrivals {
    /// Runs all clients of a closed loop in this process.
    pub const fn closed(closed: Closed) -> Self {
        Self::Closed { closed, slice: 0, of: NonZeroU32::MIN }
    }

    /// Returns the number of operations, if it is known in advance.
    pub fn count(&self) -> Option<u64> {
        match self {
            Self::Open(schedule) => Some(schedule.count()),
            Self::Closed { closed, slice, of } => closed.slice(*slice, *of)?.operations,
        }
    }
}

/// The index and the scheduled start of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Due {
    pub index: u64,
    pub at: Mono,
    /// The sending client, in a closed loop.
    pub client: Option<u32>,
}

/// The remaining operations of a running load.
pub(crate) enum ArrivalQueue {
    Open { offsets: Offsets, start: Mono },
    Closed(ClosedLoop),
    Finished,
}

/// The state of this process's clients, each of which waits for its response before it sends again.
pub(crate) struct ClosedLoop {
    closed: Closed,
    slice: u64,
    of: u64,
    /// The idle clients, as (end of think time, client, turn).
    ready: BinaryHeap<Reverse<(Mono, u32, u32)>>,
    turns: std::collections::HashMap<u32, u32>,
    started: u64,
    limit: Option<u64>,
    end: Option<Mono>,
}

impl ArrivalQueue {
    pub(crate) fn begin(arrivals: &Arrivals, start: Mono) -> Self {
        match arrivals {
            Arrivals::Open(schedule) => Self::Open { offsets: schedule.offsets(), start },
            Arrivals::Closed { closed, slice, of } => {
                let Some(clients) = closed.slice(*slice, *of) else { return Self::Finished };
                let (limit, of) = (clients.operations, clients.of);
                let ready = clients
                    .map(|client| Reverse((start.plus(closed.think(client, 0)), client, 0)))
                    .collect();
                let end = match closed.until {
                    Until::Elapsed(time) => Some(start.plus(time)),
                    Until::Operations(_) => None,
                };
                Self::Closed(ClosedLoop {
                    closed: closed.clone(),
                    slice: u64::from(*slice),
                    of: u64::from(of.get()),
                    ready,
                    turns: std::collections::HashMap::new(),
                    started: 0,
                    limit,
                    end,
                })
            }
        }
    }

    /// Takes the next operation. Returns `None` at the end, or while all clients await responses.
    pub(crate) fn next(&mut self) -> Option<Due> {
        match self {
            Self::Open { offsets, start } => {
                let due = offsets.next()?;
                Some(Due { index: due.index, at: start.plus(due.offset), client: None })
            }
            Self::Closed(closed) => closed.next(),
            Self::Finished => None,
        }
    }

    /// Call this after [`Self::next`] returned `None`. Returns true if no response can cause
    /// another operation.
    pub(crate) fn is_finished(&self) -> bool {
        match self {
            Self::Open { .. } => true,
            Self::Closed(closed) => closed.is_finished(),
            Self::Finished => true,
        }
    }

    /// Starts the think time of `client`, whose operation ended at `at`.
    pub(crate) fn ended(&mut self, client: Option<u32>, at: Mono) {
        if let (Self::Closed(closed), Some(client)) = (self, client) {
            let turn = closed.turns.get(&client).copied().unwrap_or(0);
            let think: Duration = closed.closed.think(client, turn);
            closed.ready.push(Reverse((at.plus(think), client, turn)));
        }
    }
}

impl ClosedLoop {
    fn is_finished(&self) -> bool {
        self.limit.is_some_and(|limit| self.started >= limit)
    }

    fn next(&mut self) -> Option<Due> {
        if self.is_finished() {
            return None;
        }
        let &Reverse((at, client, turn)) = self.ready.peek()?;
        if self.end.is_some_and(|end| at >= end) {
            // All other idle clients would start even later.
            self.ready.clear();
            self.limit = Some(self.started);
            return None;
        }
        self.ready.pop();
        self.turns.insert(client, turn + 1);
        let index = self.slice + self.started * self.of;
        self.started += 1;
        Some(Due { index, at, client: Some(client) })
    }
}

#[cfg(test)]
mod tests;
