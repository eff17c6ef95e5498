//! Tracks how long watchers were disconnected: from the unexpected end of a stream until the next
//! working one.

use std::collections::HashMap;

use kab_evidence::clock::Mono;
use kab_evidence::histogram::Latencies;
use kab_evidence::measure::Measure;
use kab_evidence::watch::{StreamEnd, Watcher};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::WatchesOverTime;
use crate::values::value::Nanos;

/// Outages that are shorter, and need no list, do not count for a recovery: every watch times out now and then.
const RESUME_NANOS: i64 = 1_000_000_000;

/// The return of all watchers after their watches ended.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    /// Watchers that had no working watch at the end.
    #[schemars(transform = Measure::Lower)]
    pub behind: u64,
    /// From the first disconnection until all watchers were current again; none if some never were.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub took: Option<Nanos>,
}

impl Recovery {
    pub(super) fn of<'a>(outages: impl Iterator<Item = &'a Outage> + Clone) -> Self {
        let is_resumed = |of: &&Outage| {
            !of.relisted && of.to.is_some_and(|to| to.signed_since(of.from) < RESUME_NANOS)
        };
        let outages = outages.filter(|outage| !is_resumed(outage));
        let behind = outages.clone().filter(|outage| outage.to.is_none()).count() as u64;
        let first = outages.clone().map(|outage| outage.from).min();
        let last = outages.filter_map(|outage| outage.to).max();
        let took = first.zip(last).map_or(0, |(first, last)| last.signed_since(first));
        Self { behind, took: (behind == 0).then_some(Nanos(took)) }
    }
}

/// A period in which one watcher had no stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outage {
    /// When its stream ended.
    pub from: Mono,
    /// When it reconnected, if it did.
    pub to: Option<Mono>,
    /// Whether it had to list in between.
    pub relisted: bool,
}

/// Connection state of a watcher. The numbers are indices into `Outages::all`.
#[derive(Debug, Clone, Copy)]
enum Connection {
    /// Its stream has delivered something.
    Receiving,
    /// Its stream is open, but has delivered nothing yet. Holds the outage that this stream ended.
    Accepted(Option<usize>),
    Disconnected(usize),
}

/// Collects the outages of one group of watchers.
#[derive(Debug, Default)]
pub(super) struct Outages {
    all: Vec<Outage>,
    connections: HashMap<Watcher, Connection>,
    first_opened: Vec<Mono>,
    relists: Vec<Mono>,
}

impl Outages {
    /// Records that the server accepted a watch request.
    pub fn opened(&mut self, watcher: Watcher, at: Mono) {
        let previous = match self.connections.get(&watcher) {
            Some(Connection::Disconnected(index)) => {
                if let Some(outage) = self.all.get_mut(*index) {
                    outage.to = Some(at);
                }
                Some(*index)
            }
            _ => None,
        };
        if self.connections.insert(watcher, Connection::Accepted(previous)).is_none() {
            self.first_opened.push(at);
        }
    }

    /// Records an event or a bookmark.
    pub fn received(&mut self, watcher: Watcher) {
        self.connections.insert(watcher, Connection::Receiving);
    }

    /// Records a LIST.
    pub fn listed(&mut self, watcher: Watcher, at: Mono) {
        if let Some(Connection::Disconnected(index)) = self.connections.get(&watcher)
            && let Some(outage) = self.all.get_mut(*index)
        {
            outage.relisted = true;
            self.relists.push(at);
        }
    }

    /// Records the end of a stream, or a failed watch request.
    pub fn ended(&mut self, watcher: Watcher, at: Mono, how: StreamEnd) {
        let index = match self.connections.get(&watcher) {
            _ if !how.is_unexpected() => return,
            None | Some(Connection::Disconnected(_)) => return,
            // The server rejects a watch with an error event on an accepted stream, so the outage
            // continues.
            Some(Connection::Accepted(Some(index))) if how == StreamEnd::Failed => *index,
            Some(Connection::Accepted(_) | Connection::Receiving) => {
                self.all.push(Outage { from: at, to: None, relisted: false });
                self.all.len() - 1
            }
        };
        if let Some(outage) = self.all.get_mut(index) {
            outage.to = None;
        }
        self.connections.insert(watcher, Connection::Disconnected(index));
    }

    /// Adds the outages of other watchers, whose replay has ended.
    pub fn merge(&mut self, other: Self) {
        self.all.extend(other.all);
        self.first_opened.extend(other.first_opened);
        self.relists.extend(other.relists);
    }

    pub fn over_time(&self) -> WatchesOverTime {
        WatchesOverTime::new(&self.first_opened, &self.all, self.relists.clone())
    }

    /// Returns all outages, including those that never ended.
    pub fn finish(self) -> Vec<Outage> {
        self.all
    }
}

/// Returns the durations of the outages that ended.
pub(super) fn durations<'a>(outages: impl IntoIterator<Item = &'a Outage>) -> Latencies {
    let mut durations = Latencies::default();
    for outage in outages {
        if let Some(to) = outage.to {
            durations.record_nanos(u64::try_from(to.signed_since(outage.from)).unwrap_or(0));
        }
    }
    durations
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(nanos: u64) -> Mono {
        Mono::from_nanos(nanos)
    }

    #[test]
    fn an_outage_lasts_until_a_stream_works() {
        let mut outages = Outages::default();
        outages.opened(0, at(1));
        outages.ended(0, at(10), StreamEnd::Closed);
        outages.ended(0, at(11), StreamEnd::Unconnected);
        // Accepted, then rejected by its first event.
        outages.opened(0, at(20));
        outages.ended(0, at(21), StreamEnd::Failed);
        outages.listed(0, at(25));
        outages.opened(0, at(30));
        outages.received(0);
        outages.ended(0, at(40), StreamEnd::Lost);
        let found = outages.finish();
        assert_eq!(
            found,
            [
                Outage { from: at(10), to: Some(at(30)), relisted: true },
                Outage { from: at(40), to: None, relisted: false },
            ]
        );
        assert_eq!(durations(&found).count(), 1);
    }

    #[test]
    fn never_connecting_or_closing_on_purpose_is_not_an_outage() {
        let mut outages = Outages::default();
        outages.ended(0, at(1), StreamEnd::Refused);
        outages.opened(1, at(2));
        outages.ended(1, at(3), StreamEnd::Ours);
        assert_eq!(outages.finish(), []);
    }

    #[test]
    fn a_recovery_lasts_until_the_last_watcher_is_back_and_ignores_timeouts() {
        let at = |seconds: u64| Mono::from_nanos(seconds * 1_000_000_000);
        let outage =
            |from, to: Option<u64>| Outage { from: at(from), to: to.map(at), relisted: false };
        let recovery = |outages: &[Outage]| {
            let Recovery { behind, took } = Recovery::of(outages.iter());
            (behind, took.map(Nanos::seconds))
        };
        let (timeout, early, late) =
            (outage(1, Some(1)), outage(10, Some(15)), outage(20, Some(70)));
        assert_eq!(recovery(&[timeout]), (0, Some(0.0)));
        assert_eq!(recovery(&[timeout, early, late]), (0, Some(60.0)));
        assert_eq!(recovery(&[early, outage(20, None)]), (1, None));
    }
}
