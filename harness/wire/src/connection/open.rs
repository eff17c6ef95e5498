//! From a connected socket to the first request: the tunnel of a proxy, then the TLS handshake.

use std::io;

use super::{Broken, Connection, Scratch, State};
use crate::peer::Protocol;
use crate::socket::Step;

const MAX_PROXY_RESPONSE: usize = 64 * 1024;

impl Connection {
    pub(super) fn on_connected(&mut self) -> Result<(), Broken> {
        self.socket.connected().map_err(Broken::Connect)?;
        let Some(request) = &self.peer.tunnel else { return self.start_handshake() };
        self.wire.extend_from_slice(request.as_bytes());
        self.state = State::Tunnelling;
        Ok(())
    }

    /// Nothing follows the proxy's response, because with TLS the client speaks first.
    pub(super) fn read_proxy_response(&mut self, scratch: &mut Scratch) -> Result<(), Broken> {
        let failed = |what: &str| Broken::Connect(io::Error::other(format!("the proxy {what}")));
        loop {
            match self.socket.read(&mut scratch.0).map_err(Broken::Connect)? {
                Step::Later => return Ok(()),
                Step::Bytes(0) => return Err(failed("closed the connection")),
                Step::Bytes(read) => self.partial.extend_from_slice(&scratch.0[..read]),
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

    fn start_handshake(&mut self) -> Result<(), Broken> {
        self.state = State::Handshaking;
        match &mut self.tls {
            Some(tls) => {
                tls.receive::<rustls::Error>(&mut [], &mut self.wire, |_| Ok(()))
                    .map_err(Broken::Handshake)?;
            }
            None => self.speak(self.peer.protocol == Protocol::Http2),
        }
        Ok(())
    }
}
