//! The connection pool of the raw watchers. It fills one connection with streams before it uses the
//! next, and opens new ones on demand. Connections are identified by their slot in the pool.
//!
//! A dedicated pool instead has one connection for each watcher, whose slot is the tag of the watcher's requests.

use std::collections::VecDeque;
use std::rc::Rc;

use kab_evidence::clock::Mono;
use kab_wire::{Connection, ConnectionError, Event, Peer, Reactor, ReadBuffer, Ready, Request};

use super::health::Health;

/// Limits concurrent connects, so that watchers do not overwhelm a restarted server.
const MAX_CONNECTING: usize = 16;

/// The assumed streams per HTTP/2 connection, for estimating how many connections to open.
const EXPECTED_STREAMS: usize = 100;

/// Connections to one peer.
pub(super) struct Pool {
    peer: Rc<Peer>,
    links: Vec<Option<Link>>,
    vacant: Vec<usize>,
    /// The slots of connections that may have capacity, the fullest first.
    free: VecDeque<usize>,
    dirty: Vec<usize>,
    connecting: usize,
    is_http1: bool,
    is_dedicated: bool,
}

struct Link {
    connection: Connection,
    open: bool,
    is_free: bool,
    is_dirty: bool,
    health: Health,
}

/// A connection that has ended.
pub(super) struct ClosedConnection {
    /// Its unfinished requests.
    pub tags: Vec<u64>,
    pub error: ConnectionError,
    /// False if it failed while connecting.
    pub was_open: bool,
}

impl Pool {
    pub fn new(peer: Peer, is_dedicated: bool) -> Self {
        Self {
            peer: Rc::new(peer),
            links: Vec::new(),
            vacant: Vec::new(),
            free: VecDeque::new(),
            dirty: Vec::new(),
            connecting: 0,
            is_http1: false,
            is_dedicated,
        }
    }

    /// Starts enough connections for the requests that wait, which have the tags `waiting`.
    pub fn grow(
        &mut self,
        reactor: &Reactor,
        mut waiting: impl Iterator<Item = u64>,
    ) -> Result<(), ConnectionError> {
        if self.is_dedicated {
            return waiting.try_for_each(|tag| self.ensure_own(reactor, slot_of(tag)));
        }
        let per_connection = if self.is_http1 { 1 } else { EXPECTED_STREAMS };
        let needed = waiting.take(MAX_CONNECTING * per_connection).count().div_ceil(per_connection);
        while self.connecting < needed {
            let slot = self.vacant.pop().unwrap_or_else(|| {
                self.links.push(None);
                self.links.len() - 1
            });
            self.connect(reactor, slot).inspect_err(|_| self.vacant.push(slot))?;
        }
        Ok(())
    }

    fn ensure_own(&mut self, reactor: &Reactor, slot: usize) -> Result<(), ConnectionError> {
        if self.links.len() <= slot {
            self.links.resize_with(slot + 1, || None);
        }
        if self.links[slot].as_ref().is_some_and(|link| !link.connection.is_closing()) {
            return Ok(());
        }
        self.remove(slot);
        self.connect(reactor, slot)
    }

    fn connect(&mut self, reactor: &Reactor, slot: usize) -> Result<(), ConnectionError> {
        let connection = Connection::open(reactor, slot as u64, &self.peer)?;
        let health = Health::read_at(Mono::now());
        self.links[slot] =
            Some(Link { connection, open: false, is_free: false, is_dirty: false, health });
        self.connecting += 1;
        Ok(())
    }

    /// Whether the request with `tag` can be sent now, given that [`Self::has_capacity`] is true.
    pub fn can_send(&self, tag: u64) -> bool {
        let own = self.links.get(slot_of(tag)).and_then(Option::as_ref);
        !self.is_dedicated || own.is_some_and(|link| link.open && link.connection.capacity() > 0)
    }

    /// Whether a request can be sent now.
    pub fn has_capacity(&mut self) -> bool {
        while let Some(&slot) = self.free.front() {
            let link = self.links[slot].as_mut();
            if link.as_ref().is_some_and(|link| link.connection.capacity() > 0) {
                return true;
            }
            self.free.pop_front();
            if let Some(link) = link {
                link.is_free = false;
            }
        }
        false
    }

    /// Queues `request`, and returns the slot of its connection. Returns `None` if all are full.
    pub fn send(&mut self, tag: u64, request: &Request<'_>) -> Option<usize> {
        if !self.has_capacity() {
            return None;
        }
        let slot = if self.is_dedicated { slot_of(tag) } else { *self.free.front()? };
        self.links[slot].as_mut()?.connection.send(tag, request);
        self.mark_dirty(slot);
        Some(slot)
    }

    /// Cancels the request with `tag` on the connection in `slot`.
    pub fn cancel(&mut self, slot: usize, tag: u64) {
        let Some(link) = self.links.get_mut(slot).and_then(Option::as_mut) else { return };
        if link.connection.cancel(tag) {
            self.remove(slot);
        } else {
            self.mark_dirty(slot);
            self.mark_free(slot);
        }
    }

    /// Writes all queued requests. Returns the connections that failed.
    pub fn flush(&mut self, reactor: &Reactor) -> Vec<ClosedConnection> {
        let mut closed = Vec::new();
        for slot in std::mem::take(&mut self.dirty) {
            let Some(link) = self.links[slot].as_mut() else { continue };
            link.is_dirty = false;
            if let Err(error) = link.connection.flush(reactor) {
                closed.extend(self.end(slot, error));
            }
        }
        closed
    }

    /// Handles a readiness event, and passes response events to `sink`. Returns the connection if
    /// it failed.
    pub fn on_ready(
        &mut self,
        reactor: &Reactor,
        ready: Ready,
        scratch: &mut ReadBuffer,
        sink: impl FnMut(Mono, u64, Event<'_>),
    ) -> Option<ClosedConnection> {
        let slot = usize::try_from(ready.key).ok()?;
        let link = self.links.get_mut(slot)?.as_mut()?;
        if ready.readable {
            link.health = Health::read_at(Mono::now());
        }
        if let Err(error) = link.connection.on_ready(reactor, ready, scratch, sink) {
            return self.end(slot, error);
        }
        if !link.open && link.connection.is_open() {
            link.open = true;
            self.connecting -= 1;
            self.is_http1 = link.connection.is_http2() == Some(false);
        }
        if link.connection.is_closing() && link.connection.is_idle() {
            self.remove(slot);
        } else {
            self.mark_free(slot);
        }
        None
    }

    /// Pings the connections that need it, and returns those that have timed out.
    pub fn check_health(&mut self, now: Mono, is_awaited: bool) -> Vec<ClosedConnection> {
        let mut closed = Vec::new();
        for slot in 0..self.links.len() {
            let Some(link) = self.links[slot].as_mut() else { continue };
            if link.health.has_timed_out(now) {
                closed.extend(self.end(slot, ConnectionError::Unresponsive));
            } else if link.health.needs_ping(now, is_awaited) && link.connection.ping() {
                link.health.pinged = Some(now);
                self.mark_dirty(slot);
            }
        }
        closed
    }

    /// Counts the requests on connections whose server has not responded to a ping.
    pub fn silent_streams(&self, now: Mono) -> usize {
        let silent = self.links.iter().flatten().filter(|link| link.health.is_silent(now));
        silent.map(|link| link.connection.in_flight()).sum()
    }

    /// Call it after a pause, in which nothing could be read.
    pub fn reset_health(&mut self, now: Mono) {
        self.links.iter_mut().flatten().for_each(|link| link.health = Health::read_at(now));
    }

    /// Adds a connection to the free list if it has capacity.
    fn mark_free(&mut self, slot: usize) {
        let Some(link) = self.links[slot].as_mut() else { return };
        if link.open && !link.is_free && link.connection.capacity() > 0 {
            link.is_free = true;
            self.free.push_back(slot);
        }
    }

    fn mark_dirty(&mut self, slot: usize) {
        let Some(link) = self.links[slot].as_mut() else { return };
        if !link.is_dirty {
            link.is_dirty = true;
            self.dirty.push(slot);
        }
    }

    fn end(&mut self, slot: usize, error: ConnectionError) -> Option<ClosedConnection> {
        let mut link = self.remove(slot)?;
        Some(ClosedConnection { tags: link.connection.abandon(), error, was_open: link.open })
    }

    fn remove(&mut self, slot: usize) -> Option<Link> {
        let link = self.links[slot].take()?;
        self.connecting -= usize::from(!link.open);
        if !self.is_dedicated {
            self.vacant.push(slot);
        }
        if link.is_free {
            self.free.retain(|free| *free != slot);
        }
        Some(link)
    }
}

fn slot_of(tag: u64) -> usize {
    usize::try_from(tag).unwrap_or_default()
}
