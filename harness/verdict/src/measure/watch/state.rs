//! The state machine that follows one watcher through all its streams, and detects missing,
//! repeated and reordered events.
//!
//! The *frontier* is the first change that the watcher has not yet passed. An event moves it to the
//! event's revision; a bookmark or a list moves it past theirs. A change that it passes without an
//! event is missing. If that event arrives later, it counts as out of order instead.

use std::collections::HashMap;

use bit_set::BitSet;
use kab_evidence::watch::{Revision, StreamEnd, Watcher};

use super::counts::EventCounts;
use super::deletes::Missed;
use super::guarantee::Guarantee;
use super::history::{ChangeIndex, History};
use crate::measure::loss::MAX_EXAMPLES;

/// The line of the watch file that shows that a change was skipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Gap {
    /// The guarantee that the gap violates.
    pub guarantee: Guarantee,
    pub line: u32,
    /// Which of the watcher's streams skipped the change, from 1.
    pub stream: u32,
    /// The revision that arrived instead.
    pub instead: Revision,
}

/// A violation by an event or bookmark that should not have arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Fault {
    pub guarantee: Guarantee,
    pub after: After,
}

/// The earlier item that makes an arrival a violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum After {
    /// The same event.
    Itself,
    /// The revision from which the stream was requested.
    Asked(Revision),
    Bookmark(Revision),
    /// An event with a higher revision.
    Event(Revision),
    /// An event that split the changes of one revision.
    Between(Revision),
}

/// The classification of a received event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Receipt {
    /// The watcher had not received this change before.
    pub first: bool,
    /// The stream had delivered an earlier event.
    pub follows: bool,
    /// This is the first item on a stream that was requested from a revision.
    pub resumes: bool,
    /// Set if the event violates a guarantee.
    pub fault: Option<Fault>,
}

/// State of the watcher's current stream.
#[derive(Debug, Clone, Default)]
struct Stream {
    /// The stream must deliver only changes after this revision.
    asked: Revision,
    /// Whether the request named a revision.
    resumed: bool,
    /// Whether something was received.
    begun: bool,
    /// The highest revision received as an event.
    last: Revision,
    /// The revision received last.
    previous: Revision,
    bookmark: Revision,
    /// Changes up to this revision may repeat once, if the watcher resumed from before it.
    may_repeat_until: Revision,
    repeated: BitSet,
}

/// The progress of one watcher through the history of its collection.
#[derive(Debug, Default)]
pub(super) struct WatcherState {
    /// The watcher's number in its file, from 0.
    pub watcher: Watcher,
    /// The first expected change, once the starting revision is known.
    start: Option<ChangeIndex>,
    frontier: ChangeIndex,
    /// The highest revision reached.
    reached: Revision,
    seen: BitSet,
    missing: HashMap<ChangeIndex, Gap>,
    stream: Stream,
    /// Number of watch requests.
    pub asked: u32,
    /// Whether the server accepted at least one of these requests.
    pub opened: bool,
    /// Whether any stream delivered anything.
    pub has_received: bool,
    /// Whether the last stream ended unexpectedly, with no new request since.
    disconnected: bool,
    relisted: u64,
    coalesced: u64,
    /// The first changes that a list skipped.
    pub first_coalesced: Vec<ChangeIndex>,
    /// Every change received as an event, whatever its revision; kept only after a rollback.
    pub received: BitSet,
    skipped: u64,
    duplicated: u64,
}

impl WatcherState {
    pub fn new(watcher: Watcher) -> Self {
        Self { watcher, ..Self::default() }
    }

    /// Records a watch request that starts after `rv`.
    pub fn request(&mut self, history: &History, rv: Option<Revision>) {
        let from = rv.filter(|rv| *rv > 0);
        self.asked += 1;
        self.disconnected = false;
        self.stream = Stream {
            asked: from.unwrap_or(0),
            resumed: from.is_some(),
            may_repeat_until: self.reached,
            ..Stream::default()
        };
        let Some(from) = from else { return };
        if self.start.is_none() {
            self.begin(history.after(from));
        } else {
            // If the watcher resumes from a later revision than it had reached, it skips the
            // changes between.
            self.advance(history.after(from), |state, _| state.skipped += 1);
        }
        self.reached = self.reached.max(from);
    }

    fn begin(&mut self, at: ChangeIndex) {
        self.start = Some(at);
        self.frontier = at;
    }

    /// Records the event for the change at `index`.
    pub fn receive(&mut self, history: &History, index: ChangeIndex, line: u32) -> Receipt {
        let rv = history.get(index).map_or(0, |change| change.rv);
        self.has_received = true;
        if self.start.is_none() {
            self.begin(history.at_or_after(rv));
        }
        let follows = self.stream.last > 0;
        let resumes = self.stream.resumed && !self.stream.begun;
        let fault = self.fault(history, index, rv);
        let repeated = self.seen.contains(index as usize);
        let accounted = index < self.frontier && !self.missing.contains_key(&index);
        let first = !repeated && !accounted;
        if first {
            self.seen.insert(index as usize);
            self.missing.remove(&index);
            if rv <= self.stream.may_repeat_until {
                self.stream.repeated.insert(index as usize);
            }
        } else {
            self.duplicated += 1;
        }
        if fault.is_none() {
            let guarantee = if resumes { Guarantee::Resumable } else { Guarantee::Reliable };
            self.pass(history.at_or_after(rv), guarantee, line, rv);
            self.reached = self.reached.max(rv);
        }
        self.stream.begun = true;
        self.stream.last = self.stream.last.max(rv);
        self.stream.previous = rv;
        Receipt { first, follows, resumes, fault }
    }

    /// Returns the first guarantee that this event violates, if any.
    fn fault(&mut self, history: &History, index: ChangeIndex, rv: Revision) -> Option<Fault> {
        let stream = &mut self.stream;
        let violation = |guarantee, after| Some(Fault { guarantee, after });
        if rv <= stream.asked {
            return violation(Guarantee::Resumable, After::Asked(stream.asked));
        }
        if self.seen.contains(index as usize) {
            let may_repeat =
                rv <= stream.may_repeat_until && stream.repeated.insert(index as usize);
            return if may_repeat { None } else { violation(Guarantee::Unique, After::Itself) };
        }
        if rv <= stream.bookmark {
            return violation(Guarantee::Bookmarkable, After::Bookmark(stream.bookmark));
        }
        if rv >= stream.last {
            return None;
        }
        let begun = history.siblings(index).any(|sibling| self.seen.contains(sibling as usize));
        if begun && stream.previous != rv {
            return violation(Guarantee::Atomic, After::Between(stream.previous));
        }
        violation(Guarantee::Ordered, After::Event(stream.last))
    }

    /// Records a bookmark. Returns a fault if it is below an earlier revision on the stream.
    pub fn bookmark(&mut self, history: &History, rv: Revision, line: u32) -> Option<Fault> {
        self.has_received = true;
        if self.start.is_none() {
            self.begin(history.after(rv));
        }
        let before = self.stream.last.max(self.stream.bookmark);
        if rv < before {
            let after = After::Event(before);
            return Some(Fault { guarantee: Guarantee::Bookmarkable, after });
        }
        self.stream.begun = true;
        self.stream.bookmark = rv;
        self.reached = self.reached.max(rv);
        self.pass(history.after(rv), Guarantee::Bookmarkable, line, rv);
        None
    }

    /// Records a list at `rv`, and returns true if it is the watcher's starting point. `contains`
    /// tests whether the list contains a change.
    pub fn list(
        &mut self,
        history: &History,
        rv: Revision,
        contains: impl Fn(ChangeIndex) -> bool,
    ) -> bool {
        let first = self.start.is_none();
        // A list before the first stream does not show that streams work.
        self.has_received |= self.opened;
        if first {
            self.begin(history.after(rv));
        } else {
            self.advance(history.after(rv), |state, index| {
                if contains(index) {
                    state.relisted += 1;
                } else {
                    state.coalesced += 1;
                    if state.first_coalesced.len() < MAX_EXAMPLES {
                        state.first_coalesced.push(index);
                    }
                }
            });
        }
        self.reached = self.reached.max(rv);
        // A stream with initial events continues from here.
        self.stream.asked = self.stream.asked.max(rv);
        first
    }

    /// Records the end of a stream, or a failed watch request.
    pub fn end(&mut self, how: StreamEnd) {
        self.disconnected = how.is_unexpected();
    }

    /// Moves the frontier to `to`, and marks the unseen changes before it as missing.
    fn pass(&mut self, to: ChangeIndex, guarantee: Guarantee, line: u32, instead: Revision) {
        let gap = Gap { guarantee, line, stream: self.asked, instead };
        self.advance(to, |state, index| {
            state.missing.insert(index, gap);
        });
    }

    fn advance(&mut self, to: ChangeIndex, mut unseen: impl FnMut(&mut Self, ChangeIndex)) {
        for index in self.frontier..to {
            if !self.seen.contains(index as usize) {
                unseen(self, index);
            }
        }
        self.frontier = self.frontier.max(to);
    }

    /// Returns the first change that the watcher should receive.
    pub const fn start(&self) -> Option<ChangeIndex> {
        self.start
    }

    /// Returns the changes that never arrived, although later ones did.
    pub fn missing(&self) -> impl Iterator<Item = (ChangeIndex, Gap)> + '_ {
        self.missing.iter().map(|(index, gap)| (*index, *gap))
    }

    /// Counts the expected events by outcome.
    pub fn account(&self, history: &History, deletes: &Missed<'_>) -> EventCounts {
        let Some(start) = self.start else { return EventCounts::default() };
        let unseen_deletes =
            (deletes.lost.len() + deletes.coalesced.len()) as u64 + deletes.outstanding;
        let expected = u64::from(history.len().saturating_sub(start)) + unseen_deletes;
        let delivered = self.seen.count() as u64;
        let lost = (self.missing.len() + deletes.lost.len()) as u64;
        let coalesced = self.coalesced + deletes.coalesced.len() as u64;
        let settled = delivered + lost + self.relisted + coalesced + self.skipped;
        let rest = expected.saturating_sub(settled);
        let (cut_off, silent, pending) =
            match (self.disconnected, self.opened && !self.has_received) {
                (true, _) => (rest, 0, 0),
                (false, true) => (0, rest, 0),
                (false, false) => (0, 0, rest),
            };
        EventCounts {
            expected,
            delivered,
            relisted: self.relisted,
            coalesced,
            cut_off: cut_off + self.skipped,
            pending,
            silent,
            lost,
            duplicated: self.duplicated,
        }
    }
}
