//! A non-blocking client connection: a TCP socket, optional TLS, and an HTTP/1.1 or HTTP/2 codec.
//!
//! Callers queue requests with [`Connection::send`], write them with [`Connection::flush`], and
//! call [`Connection::on_ready`] when the reactor reports the socket. The connection tracks which
//! bytes reached the kernel, so a caller knows whether the server can have seen a failed request.

mod error;
mod open;
mod read;

use kab_evidence::clock::Mono;

use crate::message::{Event, Request};
use crate::peer::Peer;
use crate::reactor::{Reactor, Ready};
use crate::socket::{Socket, Transfer};
use crate::tls::Tls;
use crate::{h1, h2};

pub use error::ConnectionError;

const READ_BUFFER_BYTES: usize = 256 * 1024;

/// A read buffer that all connections of a thread share. It holds no data between reads.
#[derive(Debug)]
pub struct ReadBuffer(Vec<u8>);

impl Default for ReadBuffer {
    fn default() -> Self {
        Self(vec![0; READ_BUFFER_BYTES])
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Connecting,
    Tunnelling,
    Handshaking,
    Open,
    Closed,
}

enum Codec {
    H1(h1::Client),
    H2(Box<h2::Client>),
}

/// One connection. Dropping it closes it.
pub struct Connection {
    socket: Socket,
    key: u64,
    state: State,
    tls: Option<Tls>,
    /// `None` until the protocol is negotiated.
    codec: Option<Codec>,
    peer: std::rc::Rc<Peer>,
    /// Encoded, but not encrypted or written.
    plaintext: Vec<u8>,
    /// The total bytes ever appended to `plaintext`.
    encoded: u64,
    /// Bytes for the socket. The first `written` of them are already sent.
    outgoing: Vec<u8>,
    written: usize,
    /// The value of `encoded` when `outgoing` was last filled.
    flushed: u64,
    /// An upper bound on the encoded bytes that have reached the kernel.
    maybe_sent: u64,
    /// An incomplete TLS record or proxy response.
    partial: Vec<u8>,
    awaits_writable: bool,
}

impl Connection {
    /// Starts connecting to `peer`. The reactor reports this connection under `key`.
    pub fn open(
        reactor: &Reactor,
        key: u64,
        peer: &std::rc::Rc<Peer>,
    ) -> Result<Self, ConnectionError> {
        let tls = match &peer.tls {
            Some((config, name)) => Some(
                Tls::new(config, name, peer.alpn_protocols())
                    .map_err(ConnectionError::Handshake)?,
            ),
            None => None,
        };
        let socket = Socket::connect(peer.address).map_err(ConnectionError::Connect)?;
        reactor.add(&socket, key, true).map_err(ConnectionError::Connect)?;
        Ok(Self {
            socket,
            key,
            state: State::Connecting,
            tls,
            codec: None,
            peer: std::rc::Rc::clone(peer),
            plaintext: Vec::new(),
            encoded: 0,
            outgoing: Vec::new(),
            written: 0,
            flushed: 0,
            maybe_sent: 0,
            partial: Vec::new(),
            awaits_writable: true,
        })
    }

    /// Whether it is connected, and requests can be made.
    pub fn is_open(&self) -> bool {
        self.state == State::Open
    }

    /// Returns true if the connection accepts no new requests. Pending responses may still arrive.
    pub fn is_closing(&self) -> bool {
        match &self.codec {
            _ if self.state == State::Closed => true,
            Some(Codec::H1(h1)) => h1.is_closing(),
            Some(Codec::H2(h2)) => h2.is_closing(),
            None => false,
        }
    }

    /// Returns `None` until the protocol is negotiated.
    pub fn is_http2(&self) -> Option<bool> {
        self.codec.as_ref().map(|codec| matches!(codec, Codec::H2(_)))
    }

    /// Whether no request is in flight.
    pub fn is_idle(&self) -> bool {
        self.in_flight() == 0
    }

    pub fn in_flight(&self) -> usize {
        match &self.codec {
            Some(Codec::H1(h1)) => usize::from(h1.is_busy()),
            Some(Codec::H2(h2)) => h2.open_streams(),
            None => 0,
        }
    }

    /// Returns how many more requests can be sent now.
    pub fn capacity(&self) -> usize {
        match &self.codec {
            Some(Codec::H1(h1)) if self.is_open() => usize::from(h1.is_idle()),
            Some(Codec::H2(h2)) if self.is_open() => h2.capacity(),
            _ => 0,
        }
    }

    /// Queues `request` for the next [`Self::flush`]. Its response events carry `tag`. Requires
    /// free [`Self::capacity`].
    ///
    /// Returns the request's position in the output, for [`Self::is_unsent`].
    pub fn send(&mut self, tag: u64, request: &Request<'_>) -> u64 {
        let prefix = &self.peer.path_prefix;
        let prefixed = (!prefix.is_empty()).then(|| format!("{prefix}{}", request.path));
        let request = &Request { path: prefixed.as_deref().unwrap_or(request.path), ..*request };
        let before = self.plaintext.len();
        match &mut self.codec {
            Some(Codec::H1(h1)) => h1.send(tag, request, &mut self.plaintext),
            Some(Codec::H2(h2)) => h2.send(tag, request, &mut self.plaintext),
            None => {}
        }
        let mark = self.encoded;
        self.encoded += (self.plaintext.len() - before) as u64;
        mark
    }

    /// Returns true if no byte of the request at position `mark` has reached the kernel, so the
    /// server cannot have seen it.
    pub const fn is_unsent(&self, mark: u64) -> bool {
        self.maybe_sent <= mark
    }

    /// Cancels the request with `tag`. Returns true if this closes the connection, as with
    /// HTTP/1.1.
    pub fn cancel(&mut self, tag: u64) -> bool {
        match &mut self.codec {
            Some(Codec::H2(h2)) => {
                let before = self.plaintext.len();
                h2.cancel(tag, &mut self.plaintext);
                self.encoded += (self.plaintext.len() - before) as u64;
                false
            }
            _ => {
                self.state = State::Closed;
                true
            }
        }
    }

    /// Queues a PING for the next [`Self::flush`]. Returns false unless the connection is open and uses HTTP/2.
    pub fn ping(&mut self) -> bool {
        let can_ping = self.is_open() && self.is_http2() == Some(true);
        if can_ping {
            let before = self.plaintext.len();
            h2::Client::ping(&mut self.plaintext);
            self.encoded += (self.plaintext.len() - before) as u64;
        }
        can_ping
    }

    /// Marks the connection as closed, and returns the tags of all unfinished requests.
    pub fn abandon(&mut self) -> Vec<u64> {
        self.state = State::Closed;
        match &mut self.codec {
            Some(Codec::H1(h1)) => h1.abandon().into_iter().collect(),
            Some(Codec::H2(h2)) => h2.abandon(),
            None => Vec::new(),
        }
    }

    /// Writes queued bytes until the socket would block. An error ends the connection.
    pub fn flush(&mut self, reactor: &Reactor) -> Result<(), ConnectionError> {
        if matches!(self.state, State::Connecting | State::Closed) {
            return Ok(());
        }
        if self.state == State::Open && !self.plaintext.is_empty() {
            match &mut self.tls {
                Some(tls) => tls.encrypt(&self.plaintext, &mut self.outgoing)?,
                None if self.outgoing.is_empty() => {
                    std::mem::swap(&mut self.outgoing, &mut self.plaintext);
                }
                None => self.outgoing.extend_from_slice(&self.plaintext),
            }
            self.plaintext.clear();
            self.flushed = self.encoded;
        }
        while self.written < self.outgoing.len() {
            match self.socket.write(&self.outgoing[self.written..]).map_err(ConnectionError::Io)? {
                Transfer::Bytes(bytes) => {
                    self.written += bytes;
                    self.maybe_sent = self.flushed;
                }
                Transfer::WouldBlock => break,
            }
        }
        let drained = self.written == self.outgoing.len();
        if drained {
            self.outgoing.clear();
            self.written = 0;
        }
        if self.awaits_writable == drained {
            self.awaits_writable = !drained;
            reactor.modify(&self.socket, self.key, !drained).map_err(ConnectionError::Io)?;
        }
        Ok(())
    }

    /// Handles a readiness event. Passes each response event to `sink`, with the time of the socket
    /// read and the request's tag.
    ///
    /// # Errors
    /// If the connection has ended. [`Self::abandon`] then returns the unfinished requests.
    pub fn on_ready(
        &mut self,
        reactor: &Reactor,
        ready: Ready,
        scratch: &mut ReadBuffer,
        mut sink: impl FnMut(Mono, u64, Event<'_>),
    ) -> Result<(), ConnectionError> {
        if self.state == State::Connecting {
            if !ready.writable {
                return Ok(());
            }
            self.on_connected()?;
        }
        if ready.readable && self.state == State::Tunnelling {
            self.read_proxy_response(scratch)?;
        } else if ready.readable {
            self.read(scratch, &mut sink)?;
        }
        self.flush(reactor)
    }
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut debug = f.debug_struct("Connection");
        debug.field("key", &self.key).field("state", &self.state).finish_non_exhaustive()
    }
}
