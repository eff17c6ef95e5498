//! The errors that end a connection. They distinguish failures before the first request from later
//! ones, where the outcome of a request is unknown.

use std::io;

use crate::{h1, h2};

/// The reason why a connection ended. After `Connect` and `Handshake`, the server cannot have seen
/// any request.
#[derive(Debug, thiserror::Error)]
pub enum ConnectionError {
    #[error("connecting: {0}")]
    Connect(#[source] io::Error),
    #[error("the TLS handshake: {0}")]
    Handshake(#[source] rustls::Error),
    #[error("{0}")]
    Io(#[source] io::Error),
    #[error("TLS: {0}")]
    Tls(#[source] rustls::Error),
    #[error("the server closed the connection")]
    Closed,
    #[error("the server did not respond to a ping")]
    Unresponsive,
    #[error(transparent)]
    Http1(#[from] h1::BadResponse),
    #[error(transparent)]
    Http2(#[from] h2::ProtocolError),
}

impl From<rustls::Error> for ConnectionError {
    fn from(error: rustls::Error) -> Self {
        Self::Tls(error)
    }
}
