//! Completes operations, and writes them to the operation log. After a lost connection, a timeout
//! or a shutdown, the outcome depends on whether the server can have seen the request.

use std::borrow::Cow;

use kab_evidence::clock::Mono;
use kab_evidence::oplog::{DEADLINE, Outcome};
use kab_wire::ConnectionError;

use super::Engine;
use super::flight::{Flight, Location};
use super::pool::LinkStatus;
use crate::arrivals::ArrivalQueue;
use crate::summary::Failure;

/// How often an unsent request moves to another connection after its connection fails.
const MAX_REQUEUES: u8 = 3;

/// The class of operations that were dropped because all allowed connections were busy.
const NO_CONNECTION: &str = "no-connection";

/// The class of operations that were dropped because kab reached a limit of the operating system.
const OWN_LIMIT: &str = "own-limit";

/// Returns true if kab ran out of file descriptors (EMFILE, ENFILE), ports (EADDRNOTAVAIL) or
/// memory (ENOBUFS, ENOMEM).
fn is_own_limit(error: &std::io::Error) -> bool {
    matches!(error.raw_os_error(), Some(23 | 24 | 99 | 105 | 12))
}

impl Engine<'_> {
    /// If a connection has closed, requeues or ends its operations.
    pub(super) fn on_link_status(&mut self, pool: usize, status: LinkStatus) {
        let LinkStatus::Closed { tags, connection, cause } = status else { return };
        for tag in tags {
            let slot = usize::try_from(tag).unwrap_or(usize::MAX);
            let Some(flight) = self.flights.get(slot) else { continue };
            let Location::Assigned { mark, .. } = flight.location else { continue };
            // The server cannot have seen the request, so this is not a retry.
            if connection.is_unsent(mark) && flight.requeues < MAX_REQUEUES {
                flight.requeues += 1;
                flight.location = Location::Waiting;
                self.pools[pool].waiting.push_front(slot);
                continue;
            }
            let (outcome, class, detail) = if connection.is_unsent(mark) {
                (Outcome::Failed, "not-sent".into(), Some(cause.to_string()))
            } else {
                flight.lost(&cause.to_string())
            };
            self.end(slot, outcome, class, detail);
        }
        if matches!(cause, ConnectionError::Connect(_) | ConnectionError::Handshake(_)) {
            self.on_connect_error(pool, &cause);
        }
    }

    /// Handles a failed connect. If no other connection is open, ends the longest-waiting
    /// operation. Returns true if it ended one.
    pub(super) fn on_connect_error(&mut self, pool: usize, cause: &ConnectionError) -> bool {
        if self.pools[pool].is_connected() {
            return false;
        }
        let Some(slot) = self.pools[pool].waiting.pop_front() else { return false };
        let refused = |e: &std::io::Error| e.kind() == std::io::ErrorKind::ConnectionRefused;
        let class = match cause {
            ConnectionError::Connect(error) if is_own_limit(error) => OWN_LIMIT,
            ConnectionError::Connect(_) if self.pools[pool].has_proxy() => "proxy-failed",
            ConnectionError::Connect(error) if refused(error) => "connect-refused",
            _ => "connect-failed",
        };
        let outcome = if class == OWN_LIMIT { Outcome::Dropped } else { Outcome::Failed };
        self.end(slot, outcome, class.into(), Some(cause.to_string()));
        true
    }

    /// Ends all operations that have passed their deadline.
    pub(super) fn expire(&mut self) {
        let now = Mono::now();
        while let Some(slot) = self.flights.expired(now) {
            let Some(flight) = self.flights.get(slot) else { continue };
            let (peer, location, outcome_without_response) =
                (flight.peer, flight.location, flight.outcome_without_response());
            let (never_assigned, intended) = (!flight.was_assigned, flight.record.intended);
            debug_assert!(flight.deadline() <= now);
            let pool = &mut self.pools[peer];
            let (outcome, class, detail) = match location {
                Location::Waiting if never_assigned && pool.was_connected_since(intended) => {
                    (Outcome::Dropped, NO_CONNECTION, "all of kab's connections were in use")
                }
                Location::Waiting if pool.is_connected() => {
                    (Outcome::Failed, "not-sent", "no connection was free within the deadline")
                }
                Location::Waiting => {
                    (Outcome::Failed, "connect-timeout", "no connection within the deadline")
                }
                Location::Assigned { link, mark } if pool.is_unsent(link, mark) => (
                    Outcome::Failed,
                    "not-sent",
                    "connected, but the request could not be written in time",
                ),
                Location::Assigned { .. } => {
                    (outcome_without_response, DEADLINE, "no complete response within the deadline")
                }
            };
            match location {
                Location::Waiting => pool.waiting.retain(|waiting| *waiting != slot),
                Location::Assigned { link, .. } => pool.cancel(link, slot),
            }
            self.end(slot, outcome, class.into(), Some(detail.to_owned()));
        }
    }

    /// Starts no further operations.
    pub(super) fn stop_arrivals(&mut self) {
        self.next = None;
        self.arrivals = ArrivalQueue::Finished;
    }

    /// Logs all operations in flight without waiting for their responses.
    pub(super) fn abandon(&mut self) {
        self.stop_arrivals();
        for slot in self.flights.all() {
            let Some(flight) = self.flights.get(slot) else { continue };
            let (outcome, detail) = (
                flight.outcome_without_response(),
                "kab stopped waiting for the response".to_owned(),
            );
            self.end(slot, outcome, "abandoned".into(), Some(detail));
        }
    }

    fn end(
        &mut self,
        slot: usize,
        outcome: Outcome,
        class: Cow<'static, str>,
        detail: Option<String>,
    ) {
        if let Some(flight) = self.flights.end(slot) {
            self.log(flight, Some(Mono::now()), outcome, class, detail);
        }
    }

    /// Writes an operation's line into the operation log.
    pub(super) fn log(
        &mut self,
        mut flight: Flight,
        done: Option<Mono>,
        outcome: Outcome,
        class: Cow<'static, str>,
        detail: Option<String>,
    ) {
        flight.record.done = done;
        if outcome == Outcome::Dropped {
            // A dropped operation must not count in any latency.
            (flight.record.sent, flight.record.done) = (None, None);
        }
        if self.was_sent(&flight, &class) {
            flight.record.bytes_out = flight.request.body.len() as u64;
        }
        let (index, client) = (flight.index, flight.client);
        if outcome != Outcome::Ok && self.tally.first_failure().is_none() {
            let (key, class) = (flight.record.key.clone(), class.to_string());
            self.tally.fail(Failure { index, key, class, detail: detail.clone() });
            if self.spec.must_succeed {
                self.stop_arrivals();
            }
        }
        let (record, ended, request, body) = flight.close(outcome, class, detail);
        self.counters.count(&record);
        self.oplog.append(record);
        self.tally.end(&ended);
        self.spare.push(request);
        self.flights.recycle(body);
        self.arrivals.ended(client, done.unwrap_or_else(Mono::now));
    }

    /// Returns true if any byte of the request may have been sent.
    fn was_sent(&self, flight: &Flight, class: &str) -> bool {
        match flight.location {
            Location::Waiting => false,
            Location::Assigned { .. } => class != "not-sent",
        }
    }
}
