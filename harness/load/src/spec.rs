//! The input of [`crate::run_load`]: which operations to send, when, and within which limits.

use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_wire::{Peer, Protocol};

use crate::arrivals::Arrivals;
use crate::work::Work;

/// The default is above one, because a server may handle each connection on a single CPU core.
const DEFAULT_HTTP2_CONNECTIONS: u32 = 4;

/// The settings of a load.
#[derive(Debug, Clone)]
pub struct LoadSpec {
    /// What the operations contain, and where they are sent.
    pub work: Work,
    /// When operations start: on a schedule, or in a closed loop.
    pub arrivals: Arrivals,
    /// The start of the schedule, shared by all workers. Set it a few milliseconds ahead, so that
    /// the first operation is not late.
    pub start: Mono,
    /// Operations beyond this limit are dropped, and logged as missed.
    pub max_in_flight: u32,
    /// The connection limit per identity. Defaults to `max_in_flight` for HTTP/1.1, and 4 for
    /// HTTP/2.
    pub connections: Option<u32>,
    pub waiting: Waiting,
    /// Stops the load at the first operation that is not acknowledged.
    pub must_succeed: bool,
    /// How often an operation starts again after a conflict or status 429.
    pub retries: u32,
}

/// How the generator waits for the next start time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Waiting {
    /// Sleeps on a kernel timer: tens of microseconds late, with almost no CPU use.
    #[default]
    Timer,
    /// Sleeps until shortly before the start time, then spins.
    Hybrid,
    /// Never sleeps: the most precise mode, but it uses a full CPU core.
    Spin,
}

impl Waiting {
    /// How long before the instant [`Self::Hybrid`] stops sleeping.
    pub(crate) const MARGIN: Duration = Duration::from_micros(100);
}

impl LoadSpec {
    /// Returns the connection limit of identity `index`.
    pub(crate) fn connections_of(&self, index: usize) -> usize {
        let http2 = self.work.peers.get(index).is_some_and(uses_http2);
        let default_limit = if http2 { DEFAULT_HTTP2_CONNECTIONS } else { self.max_in_flight };
        usize::try_from(self.connections.unwrap_or(default_limit)).unwrap_or(usize::MAX)
    }

    /// Returns true if connections are opened in advance. This keeps handshakes out of the first
    /// operations, and is done only if the pool is small or has an explicit size.
    pub(crate) fn opens_ahead(&self, peer: &Peer) -> bool {
        uses_http2(peer) || self.connections.is_some()
    }
}

fn uses_http2(peer: &Peer) -> bool {
    match peer.protocol {
        Protocol::Http1 => false,
        Protocol::Http2 => true,
        Protocol::Auto => peer.tls.is_some(),
    }
}
