//! A single-threaded HTTP client for measurements, without an async runtime.
//!
//! The load generator and the raw watchers need exact send and receive times, and a very low cost
//! per request. They must also know whether the server can have seen a failed request. CPU time
//! that the client uses is lost to the servers on the same machine, so `kab bench --only null`
//! compares it with that of hyper's client, for the same requests.
//!
//! | module | purpose |
//! |---|---|
//! | [`peer`] | the server's address, TLS settings and common headers |
//! | [`message`] | requests and response events |
//! | [`reactor`] | waits for sockets and an exact deadline in one system call |
//! | [`connection`] | combines a socket, optional TLS and a codec |
//! | [`h1`], [`h2`] | codecs that work on bytes, so their tests need no network |

pub mod connection;
pub mod h1;
pub mod h2;
pub mod message;
pub mod peer;
pub mod reactor;
mod socket;
mod tls;

pub use connection::{Connection, ConnectionError, ReadBuffer};
pub use message::{Aborted, Event, Head, Media, Method, Request};
pub use peer::{Peer, Protocol};
pub use reactor::{Reactor, Ready, Waker};
