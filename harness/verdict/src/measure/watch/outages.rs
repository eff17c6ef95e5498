//! Tracks how long watchers were disconnected: from the unexpected end of a stream until the next
//! working one.

use std::collections::HashMap;

use kab_evidence::clock::Mono;
use kab_evidence::histogram::Latencies;
use kab_evidence::watch::{StreamEnd, Watcher};

use super::WatchesOverTime;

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
}
