//! The connection pool of one identity. It opens connections on demand, up to a limit. With
//! HTTP/1.1 it reuses the most recently freed connection, and with HTTP/2 it rotates among all.

use std::collections::VecDeque;
use std::rc::Rc;

use kab_evidence::clock::Mono;
use kab_wire::{Connection, ConnectionError, Event, Peer, Reactor, ReadBuffer, Ready, Request};

/// Connections to one peer.
pub(crate) struct Pool {
    peer: Rc<Peer>,
    number: u64,
    max_connections: usize,
    links: Vec<Option<Link>>,
    vacant: Vec<usize>,
    /// The slots of connections with capacity. The next request uses the last one.
    free: VecDeque<usize>,
    /// The slots of connections with unwritten data.
    dirty: Vec<usize>,
    connecting: usize,
    /// When a connection was last known to be open.
    connected: Option<Mono>,
    /// Operations that wait for a connection, in order.
    pub waiting: VecDeque<usize>,
}

struct Link {
    connection: Connection,
    open: bool,
    is_free: bool,
    is_dirty: bool,
}

/// The state of a connection after I/O.
pub(crate) enum LinkStatus {
    Alive,
    /// The connection ended with the operations `tags` unfinished.
    Closed {
        tags: Vec<u64>,
        connection: Box<Connection>,
        cause: ConnectionError,
    },
}

impl Pool {
    /// Creates a pool of up to `max_connections`. `number` makes its reactor keys unique among all
    /// pools.
    pub(crate) fn new(peer: &Peer, number: usize, max_connections: usize) -> Self {
        Self {
            peer: Rc::new(peer.clone()),
            number: number as u64,
            max_connections: max_connections.max(1),
            links: Vec::new(),
            vacant: Vec::new(),
            free: VecDeque::new(),
            dirty: Vec::new(),
            connecting: 0,
            connected: None,
            waiting: VecDeque::new(),
        }
    }

    pub(crate) fn has_proxy(&self) -> bool {
        self.peer.tunnel.is_some()
    }

    /// Splits a reactor key into the pool number and the connection's slot.
    pub(crate) fn split_key(key: u64) -> (usize, usize) {
        let low = |n: u64| usize::try_from(n & u64::from(u32::MAX)).unwrap_or(usize::MAX);
        (low(key >> 32), low(key))
    }

    /// Connections that are open or being opened.
    fn count(&self) -> usize {
        self.links.len() - self.vacant.len()
    }

    /// Whether any connection is open.
    pub(crate) fn is_connected(&self) -> bool {
        self.count() > self.connecting
    }

    /// Returns true if the pool is at its limit, and at least one connection is open.
    pub(crate) fn is_full(&self) -> bool {
        self.count() >= self.max_connections && self.is_connected()
    }

    /// Whether a connection was open at `then` or later.
    pub(crate) fn was_connected_since(&self, then: Mono) -> bool {
        self.is_connected() || self.connected.is_some_and(|at| at >= then)
    }

    /// Starts one more connection. Returns false if the pool is at its limit.
    pub(crate) fn grow(&mut self, reactor: &Reactor) -> Result<bool, ConnectionError> {
        if self.count() >= self.max_connections {
            return Ok(false);
        }
        let slot = self.vacant.pop().unwrap_or_else(|| {
            self.links.push(None);
            self.links.len() - 1
        });
        let key = self.number << 32 | slot as u64;
        match Connection::open(reactor, key, &self.peer) {
            Ok(connection) => {
                let link = Link { connection, open: false, is_free: false, is_dirty: false };
                self.links[slot] = Some(link);
                self.connecting += 1;
                Ok(true)
            }
            Err(error) => {
                self.vacant.push(slot);
                Err(error)
            }
        }
    }

    /// Opens all allowed connections before the first request.
    pub(crate) fn fill(&mut self, reactor: &Reactor) {
        // An error recurs when an operation needs the connection, and is reported then.
        while self.grow(reactor).unwrap_or(false) {}
    }

    /// Starts a connection for each waiting operation, up to the limit.
    pub(crate) fn connect_waiting(&mut self, reactor: &Reactor) -> Result<(), ConnectionError> {
        while self.waiting.len() > self.connecting && self.grow(reactor)? {}
        Ok(())
    }

    /// Whether a request can be sent now.
    pub(crate) fn has_capacity(&mut self) -> bool {
        while let Some(&slot) = self.free.back() {
            let link = self.links[slot].as_mut();
            if link.as_ref().is_some_and(|link| link.connection.capacity() > 0) {
                return true;
            }
            self.free.pop_back();
            if let Some(link) = link {
                link.is_free = false;
            }
        }
        false
    }

    /// Queues `request`, and returns the connection's slot and the output position. Returns `None`
    /// if no connection has capacity.
    pub(crate) fn send(&mut self, tag: usize, request: &Request<'_>) -> Option<(usize, u64)> {
        if !self.has_capacity() {
            return None;
        }
        let slot = self.free.pop_back()?;
        let link = self.links[slot].as_mut()?;
        let mark = link.connection.send(tag as u64, request);
        link.is_free = false;
        if link.connection.capacity() > 0 {
            // HTTP/2: the next request goes to the least recently used connection.
            link.is_free = true;
            self.free.push_front(slot);
        }
        if !link.is_dirty {
            link.is_dirty = true;
            self.dirty.push(slot);
        }
        Some((slot, mark))
    }

    /// See [`Connection::is_unsent`].
    pub(crate) fn is_unsent(&self, slot: usize, mark: u64) -> bool {
        let link = self.links.get(slot).and_then(Option::as_ref);
        link.is_some_and(|link| link.connection.is_unsent(mark))
    }

    /// Cancels operation `tag` on the connection in `slot`.
    pub(crate) fn cancel(&mut self, slot: usize, tag: usize) {
        let Some(link) = self.links.get_mut(slot).and_then(Option::as_mut) else { return };
        if link.connection.cancel(tag as u64) {
            self.remove(slot);
        } else if !link.is_dirty {
            link.is_dirty = true;
            self.dirty.push(slot);
        }
    }

    /// Writes all queued requests. Appends the connections that fail to `closed`.
    pub(crate) fn flush(&mut self, reactor: &Reactor, closed: &mut Vec<LinkStatus>) {
        while let Some(slot) = self.dirty.pop() {
            let Some(link) = self.links[slot].as_mut() else { continue };
            link.is_dirty = false;
            if let Err(cause) = link.connection.flush(reactor) {
                closed.push(self.close(slot, cause));
            }
        }
    }

    /// Handles a readiness event, and passes response events to `sink`.
    pub(crate) fn on_ready(
        &mut self,
        reactor: &Reactor,
        ready: Ready,
        scratch: &mut ReadBuffer,
        sink: impl FnMut(Mono, u64, Event<'_>),
    ) -> LinkStatus {
        let (_, slot) = Self::split_key(ready.key);
        // The connection may have been closed earlier in this batch of events.
        let Some(link) = self.links.get_mut(slot).and_then(Option::as_mut) else {
            return LinkStatus::Alive;
        };
        if let Err(cause) = link.connection.on_ready(reactor, ready, scratch, sink) {
            return self.close(slot, cause);
        }
        if !link.open && link.connection.is_open() {
            link.open = true;
            self.connecting -= 1;
        }
        if link.connection.is_closing() && link.connection.is_idle() {
            return self.close(slot, ConnectionError::Closed);
        }
        if !link.is_free && link.connection.capacity() > 0 {
            link.is_free = true;
            self.free.push_back(slot);
        }
        LinkStatus::Alive
    }

    fn close(&mut self, slot: usize, cause: ConnectionError) -> LinkStatus {
        let Some(mut link) = self.remove(slot) else { return LinkStatus::Alive };
        let tags = link.connection.abandon();
        LinkStatus::Closed { tags, connection: Box::new(link.connection), cause }
    }

    fn remove(&mut self, slot: usize) -> Option<Link> {
        let link = self.links[slot].take()?;
        self.vacant.push(slot);
        self.free.retain(|free| *free != slot);
        if link.open {
            self.connected = Some(Mono::now());
        } else {
            self.connecting -= 1;
        }
        Some(link)
    }
}
