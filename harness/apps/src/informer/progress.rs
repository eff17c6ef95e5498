//! Tracks the revision up to which the informer has delivered all changes.
//!
//! Deliveries finish out of order, so the oldest pending change limits where another replica can
//! resume without losing one.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use tokio::sync::watch;

/// The pending changes, and the resulting resume position.
#[derive(Debug)]
pub(super) struct Progress {
    inner: Mutex<Inner>,
    delivered: watch::Sender<Option<u64>>,
}

#[derive(Debug, Default)]
struct Inner {
    /// All changes up to this revision were received.
    reached: Option<u64>,
    next_ticket: u64,
    /// For each pending ticket, in order of arrival: the value of `reached` when it arrived.
    pending: BTreeMap<u64, Option<u64>>,
}

/// Identifies a pending change.
#[derive(Debug)]
pub(super) struct Ticket(u64);

impl Default for Progress {
    fn default() -> Self {
        Self { inner: Mutex::default(), delivered: watch::Sender::new(None) }
    }
}

impl Progress {
    /// Registers a received change as pending.
    pub(super) fn begin(&self) -> Ticket {
        let mut inner = self.inner.lock().unwrap_or_else(PoisonError::into_inner);
        let ticket = inner.next_ticket;
        inner.next_ticket += 1;
        let before = inner.reached;
        inner.pending.insert(ticket, before);
        Ticket(ticket)
    }

    /// Notes that all changes up to `revision` were received.
    pub(super) fn reached(&self, revision: u64) {
        self.update(|inner| inner.reached = inner.reached.max(Some(revision)));
    }

    /// Marks a change as delivered, or as stored in a dead letter.
    pub(super) fn done(&self, ticket: &Ticket) {
        self.update(|inner| {
            inner.pending.remove(&ticket.0);
        });
    }

    /// Returns the revision up to which all changes are done, once there is one.
    pub(super) fn delivered(&self) -> Option<u64> {
        *self.delivered.borrow()
    }

    /// Waits until [`Self::delivered`] returns a revision.
    pub(super) async fn known(&self) {
        let _ = self.delivered.subscribe().wait_for(Option::is_some).await;
    }

    fn update(&self, modify: impl FnOnce(&mut Inner)) {
        let mut inner = self.inner.lock().unwrap_or_else(PoisonError::into_inner);
        modify(&mut inner);
        let oldest = inner.pending.first_key_value();
        let delivered = oldest.map_or(inner.reached, |(_, before)| *before);
        self.delivered.send_if_modified(|known| {
            let further = delivered > *known;
            *known = delivered.max(*known);
            further
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pending_change_holds_back_the_position() {
        let progress = Progress::default();
        assert_eq!(progress.delivered(), None);
        progress.reached(5);
        let [first, second] = [7, 9].map(|revision| {
            let ticket = progress.begin();
            progress.reached(revision);
            ticket
        });
        assert_eq!(progress.delivered(), Some(5));
        // Done out of order: the first one could still be lost.
        progress.done(&second);
        assert_eq!(progress.delivered(), Some(5));
        progress.done(&first);
        assert_eq!(progress.delivered(), Some(9));
    }

    #[test]
    fn a_list_counts_only_as_a_whole() {
        let progress = Progress::default();
        let ticket = progress.begin();
        progress.done(&ticket);
        assert_eq!(progress.delivered(), None);
        let ticket = progress.begin();
        progress.reached(20);
        assert_eq!(progress.delivered(), None);
        progress.done(&ticket);
        assert_eq!(progress.delivered(), Some(20));
    }
}
