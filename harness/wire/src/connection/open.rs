//! Sets up a connected socket for requests: first the proxy's CONNECT tunnel, then the TLS
//! handshake. Both are optional.

use std::io;

use super::{Connection, ConnectionError, ReadBuffer, State};
use crate::peer::Protocol;
use crate::socket::Transfer;

const MAX_PROXY_RESPONSE: usize = 64 * 1024;

impl Connection {
    /// Checks that the TCP connection succeeded, and starts the tunnel, TLS or HTTP.
    pub(super) fn on_connected(&mut self) -> Result<(), ConnectionError> {
        self.socket.connected().map_err(ConnectionError::Connect)?;
        let Some(request) = &self.peer.tunnel else { return self.start_handshake() };
        self.outgoing.extend_from_slice(request.as_bytes());
        self.state = State::Tunnelling;
        Ok(())
    }

    /// Reads the response to CONNECT. No data follows it, because in TLS the client sends first.
    pub(super) fn read_proxy_response(
        &mut self,
        scratch: &mut ReadBuffer,
    ) -> Result<(), ConnectionError> {
        let failed =
            |what: &str| ConnectionError::Connect(io::Error::other(format!("the proxy {what}")));
        loop {
            match self.socket.read(&mut scratch.0).map_err(ConnectionError::Connect)? {
                Transfer::WouldBlock => return Ok(()),
                Transfer::Bytes(0) => return Err(failed("closed the connection")),
                Transfer::Bytes(read) => self.partial.extend_from_slice(&scratch.0[..read]),
            }
            let mut headers = [httparse::EMPTY_HEADER; 64];
            let mut response = httparse::Response::new(&mut headers);
            let is_complete = response.parse(&self.partial).map(|parsed| parsed.is_complete());
            match (is_complete, response.code) {
                (Ok(true), Some(200..300)) => break,
                (Ok(true), Some(status)) => {
                    return Err(failed(&format!("returned status {status}")));
                }
                (Ok(false), _) if self.partial.len() < MAX_PROXY_RESPONSE => {}
                _ => return Err(failed("sent no valid HTTP response")),
            }
        }
        self.partial.clear();
        self.start_handshake()
    }

    fn start_handshake(&mut self) -> Result<(), ConnectionError> {
        self.state = State::Handshaking;
        match &mut self.tls {
            Some(tls) => {
                tls.receive::<rustls::Error>(&mut [], &mut self.outgoing, |_| Ok(()))
                    .map_err(ConnectionError::Handshake)?;
            }
            None => self.start_http(self.peer.protocol == Protocol::Http2),
        }
        Ok(())
    }
}
