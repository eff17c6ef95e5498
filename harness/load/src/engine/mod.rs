//! The single-threaded event loop of the load generator. Each iteration starts the scheduled
//! operations, expires deadlines, and waits for a response or the next start time.
//!
//! `flight` tracks the operations in flight, `pool` their connections, `retry` starts rejected ones
//! again, and `completion` records how they end.

mod completion;
mod flight;
mod pool;
mod retry;
mod stop_signal;

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_wire::{Event, Reactor, ReadBuffer, Ready, Request};

use crate::arrivals::{ArrivalQueue, Due};
use crate::dialect::RequestBuffer;
use crate::live::Counters;
use crate::spec::{LoadSpec, Waiting};
use crate::summary::{LoadSummary, Tally};
use crate::work::Prepared;
use flight::{End, Flights, Location, Progress};
use pool::{LinkStatus, Pool};

pub(crate) use stop_signal::StopSignal;

/// Sockets are polled after this many starts, so that a late generator still reads its responses.
const MAX_STARTS_PER_POLL: u32 = 32;

/// The state of one running load.
pub(crate) struct Engine<'a> {
    spec: &'a LoadSpec,
    oplog: &'a JsonlWriter<OpRecord>,
    stop_signal: &'a StopSignal,
    counters: &'a Counters,
    reactor: Reactor,
    scratch: ReadBuffer,
    pools: Vec<Pool>,
    flights: Flights,
    arrivals: ArrivalQueue,
    tally: Tally,
    /// The next operation, prepared ahead of its start time.
    next: Option<(Due, Prepared)>,
    spare: Vec<RequestBuffer>,
    fields: Vec<u8>,
    ready: Vec<Ready>,
    closed: Vec<LinkStatus>,
    /// Operations whose response ended in the current read.
    ended: Vec<Completed>,
    /// The slots of operations that need another request: a follow-up or a resend.
    to_resend: Vec<usize>,
    /// The operations that wait for a retry: the end of the pause, the slot and the operation in it.
    paused: BinaryHeap<Reverse<(Mono, usize, OpId)>>,
}

/// A finished operation that is not logged yet.
struct Completed {
    slot: usize,
    at: Mono,
    end: End,
}

impl<'a> Engine<'a> {
    pub(crate) fn new(
        spec: &'a LoadSpec,
        oplog: &'a JsonlWriter<OpRecord>,
        stop_signal: &'a StopSignal,
        counters: &'a Counters,
        reactor: Reactor,
    ) -> Self {
        let max_connections = |index: usize| spec.connections_of(index);
        let peers = spec.work.peers.iter().enumerate();
        let mut pools: Vec<_> =
            peers.map(|(index, peer)| Pool::new(peer, index, max_connections(index))).collect();
        for (pool, peer) in pools.iter_mut().zip(&spec.work.peers) {
            if spec.opens_ahead(peer) {
                pool.fill(&reactor);
            }
        }
        Self {
            spec,
            oplog,
            stop_signal,
            counters,
            reactor,
            scratch: ReadBuffer::default(),
            pools,
            flights: Flights::default(),
            arrivals: ArrivalQueue::begin(&spec.arrivals, spec.start),
            tally: Tally::begin(spec.arrivals.count()),
            next: None,
            spare: Vec::new(),
            fields: Vec::new(),
            ready: Vec::new(),
            closed: Vec::new(),
            ended: Vec::new(),
            to_resend: Vec::new(),
            paused: BinaryHeap::new(),
        }
    }

    /// Runs the load to its end.
    pub(crate) fn run(mut self) -> std::io::Result<LoadSummary> {
        let limit = usize::try_from(self.spec.max_in_flight).unwrap_or(usize::MAX);
        loop {
            match self.stop_signal.level() {
                StopSignal::ABANDON => {
                    self.abandon();
                    break;
                }
                StopSignal::FINISH => self.stop_arrivals(),
                _ => {}
            }
            let behind = self.start_due(limit)?;
            self.retry_due();
            self.flush();
            self.expire();
            // A client of a closed loop whose request has just failed has no socket that would end the wait.
            self.prepare_next();
            if self.next.is_none() && self.flights.count() == 0 && self.arrivals.is_finished() {
                break;
            }
            let until = if behind { Some(Mono::from_nanos(0)) } else { self.next_wake_up() };
            self.wait(until)?;
        }
        Ok(self.tally.finish())
    }

    /// Starts the operations whose time has come. Returns true if more may be overdue.
    fn start_due(&mut self, limit: usize) -> std::io::Result<bool> {
        for _ in 0..MAX_STARTS_PER_POLL {
            self.prepare_next();
            let now = Mono::now();
            let Some((due, prepared)) = self.next.take_if(|(due, _)| due.at <= now) else {
                return Ok(false);
            };
            if self.flights.count() >= limit {
                // Read pending responses first, so that they cannot cause a dropped operation.
                self.flush();
                self.wait(Some(Mono::from_nanos(0)))?;
            }
            self.tally.reach(due.at);
            if self.flights.count() < limit {
                self.start(due, prepared);
            } else {
                self.drop_operation(due, prepared);
            }
        }
        Ok(true)
    }

    fn prepare_next(&mut self) {
        if self.next.is_some() {
            return;
        }
        if let Some(due) = self.arrivals.next() {
            let buffers = self.spare.pop().unwrap_or_default();
            let prepared = self.spec.work.prepare(due.index, due.at, buffers, &mut self.fields);
            self.next = Some((due, prepared));
        }
    }

    fn start(&mut self, due: Due, mut prepared: Prepared) {
        let now = Mono::now();
        prepared.record.sent = Some(now);
        let deadline = now.plus(self.spec.work.deadlines.of(prepared.kind));
        let peer = prepared.peer;
        let slot = self.flights.begin(prepared, due.client, deadline);
        self.tally.in_flight(self.flights.count());
        if !self.pools[peer].waiting.is_empty() || !self.try_send(slot) {
            let full = self.pools[peer].is_full();
            if let Some(flight) = self.flights.get(slot) {
                // Only waiting for a full pool counts as kab's time. Connecting is the server's.
                flight.queued = full;
            }
            self.pools[peer].waiting.push_back(slot);
            self.connect_waiting(peer);
        }
    }

    /// Queues the operation in `slot` on a connection. Returns false if none has capacity.
    fn try_send(&mut self, slot: usize) -> bool {
        let Some(flight) = self.flights.get(slot) else { return true };
        let (op, request) = (flight.record.op, &flight.request);
        let traceparent = op.traceparent_text();
        let trace = traceparent.as_str();
        let mut headers = [("traceparent", trace), ("content-type", request.content_type)];
        let count = if request.body.is_empty() { 1 } else { 2 };
        let wire = Request {
            method: request.method,
            path: &request.path,
            headers: &headers.as_mut_slice()[..count],
            body: &request.body,
        };
        let Some((link, mark)) = self.pools[flight.peer].send(slot, &wire) else { return false };
        flight.location = Location::Assigned { link, mark };
        flight.was_assigned = true;
        if std::mem::take(&mut flight.queued)
            && let Some(sent) = flight.record.sent
        {
            self.tally.waited(Mono::now().since(sent));
        }
        true
    }

    /// Opens connections for the waiting operations.
    fn connect_waiting(&mut self, peer: usize) {
        while let Err(error) = self.pools[peer].connect_waiting(&self.reactor) {
            if !self.on_connect_error(peer, &error) {
                return;
            }
        }
    }

    fn drop_operation(&mut self, due: Due, prepared: Prepared) {
        let slot = self.flights.begin(prepared, due.client, due.at);
        if let Some(flight) = self.flights.end(slot) {
            self.log(flight, None, Outcome::Dropped, "in-flight-limit".into(), None);
        }
    }

    /// Returns the next start time, retry or deadline, whichever is earliest.
    fn next_wake_up(&self) -> Option<Mono> {
        let due = self.next.as_ref().map(|(due, _)| match self.spec.waiting {
            Waiting::Timer => due.at,
            Waiting::Hybrid => due.at.minus(Waiting::MARGIN),
            Waiting::Spin => Mono::from_nanos(0),
        });
        [due, self.next_retry(), self.flights.next_deadline()].into_iter().flatten().min()
    }

    /// Waits for sockets, reads the responses, and logs the finished operations.
    fn wait(&mut self, until: Option<Mono>) -> std::io::Result<()> {
        let mut ready = std::mem::take(&mut self.ready);
        self.reactor.wait(until, &mut ready)?;
        for ready in ready.drain(..) {
            let (pool, _) = Pool::split_key(ready.key);
            let (flights, tally) = (&mut self.flights, &mut self.tally);
            let (ended, to_resend) = (&mut self.ended, &mut self.to_resend);
            let (dialect, retries) = (&*self.spec.work.dialect, self.spec.retries);
            let paused = &mut self.paused;
            let mut sink = |at: Mono, tag: u64, event: Event<'_>| {
                let slot = usize::try_from(tag).unwrap_or(usize::MAX);
                let Some(flight) = flights.get(slot) else { return };
                let media = match flight.on_event(event, dialect, retries) {
                    Progress::Pending => return,
                    Progress::Resend => return to_resend.push(slot),
                    Progress::FollowUp(media) => {
                        to_resend.push(slot);
                        Some(media)
                    }
                    Progress::Retry(media, pause) => {
                        paused.push(Reverse((at.plus(pause), slot, flight.record.op)));
                        Some(media)
                    }
                    Progress::Ended(media, end) => {
                        ended.push(Completed { slot, at, end });
                        media
                    }
                };
                media.into_iter().for_each(|media| tally.count_response(media));
            };
            let status =
                self.pools[pool].on_ready(&self.reactor, ready, &mut self.scratch, &mut sink);
            self.log_completed();
            // These go first, because they started earlier than the waiting operations.
            self.to_resend.drain(..).for_each(|slot| self.pools[pool].waiting.push_front(slot));
            self.on_link_status(pool, status);
        }
        self.ready = ready;
        // Dispatch last: a new connection may reuse a slot, and must not get the old one's events.
        (0..self.pools.len()).for_each(|pool| self.dispatch(pool));
        Ok(())
    }

    fn log_completed(&mut self) {
        let mut ended = std::mem::take(&mut self.ended);
        for Completed { slot, at, end: (outcome, class, detail) } in ended.drain(..) {
            if let Some(flight) = self.flights.end(slot) {
                self.log(flight, Some(at), outcome, class, detail);
            }
        }
        self.ended = ended;
    }

    /// Assigns waiting operations to connections, in order.
    fn dispatch(&mut self, pool: usize) {
        while let Some(&slot) = self.pools[pool].waiting.front() {
            if !self.try_send(slot) {
                self.connect_waiting(pool);
                return;
            }
            self.pools[pool].waiting.pop_front();
        }
    }

    fn flush(&mut self) {
        for pool in 0..self.pools.len() {
            let mut closed = std::mem::take(&mut self.closed);
            self.pools[pool].flush(&self.reactor, &mut closed);
            closed.drain(..).for_each(|status| self.on_link_status(pool, status));
            self.closed = closed;
        }
    }
}
