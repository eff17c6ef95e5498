//! The receive path of a connection: reads the socket, takes the timestamp, decrypts, and feeds the
//! HTTP codec.

use kab_evidence::clock::Mono;

use super::{Codec, Connection, ConnectionError, ReadBuffer, State};
use crate::message::Event;
use crate::peer::Protocol;
use crate::socket::Transfer;
use crate::{h1, h2};

impl Connection {
    /// Drains the socket, and passes all response events to `sink`.
    /// With each event, `sink` gets the time of the socket read and the caller's tag of the
    /// request.
    pub(super) fn read(
        &mut self,
        scratch: &mut ReadBuffer,
        sink: &mut impl FnMut(Mono, u64, Event<'_>),
    ) -> Result<(), ConnectionError> {
        loop {
            let kept = self.partial.len();
            let buffer = &mut scratch.0;
            buffer[..kept].copy_from_slice(&self.partial);
            let read = match self.socket.read(&mut buffer[kept..]).map_err(ConnectionError::Io)? {
                Transfer::WouldBlock => return Ok(()),
                Transfer::Bytes(0) => return Err(self.on_eof(sink)),
                Transfer::Bytes(read) => read,
            };
            let at = Mono::now();
            let space = buffer.len() - kept;
            let closed = self.process(at, &mut buffer[..kept + read], sink)?;
            if closed {
                return Err(self.on_eof(sink));
            }
            // A short read has emptied the socket.
            if read < space {
                return Ok(());
            }
        }
    }

    /// Decrypts and decodes `input`. Returns true if the server closed the TLS session.
    fn process(
        &mut self,
        at: Mono,
        input: &mut [u8],
        sink: &mut impl FnMut(Mono, u64, Event<'_>),
    ) -> Result<bool, ConnectionError> {
        let Some(mut tls) = self.tls.take() else {
            self.decode(at, input, sink)?;
            return Ok(false);
        };
        let mut outgoing = std::mem::take(&mut self.outgoing);
        let was_handshaking = self.state == State::Handshaking;
        let mut decode = |bytes: &[u8], this: &mut Self| this.decode(at, bytes, sink);
        let received = {
            // HTTP/2 data may arrive with the end of the handshake, before the codec exists.
            let this = &mut *self;
            let mut early = Vec::new();
            let received = tls.receive::<ConnectionError>(input, &mut outgoing, |bytes| {
                if this.codec.is_some() {
                    decode(bytes, this)
                } else {
                    early.extend_from_slice(bytes);
                    Ok(())
                }
            });
            if let Ok(received) = &received
                && received.open
                && this.codec.is_none()
            {
                let h2 = tls.chose_h2() || this.peer.protocol == Protocol::Http2;
                this.start_http(h2);
            }
            match received {
                Ok(received) if !early.is_empty() && this.codec.is_some() => {
                    decode(&early, this).map(|()| received)
                }
                other => other,
            }
        };
        self.outgoing = outgoing;
        self.tls = Some(tls);
        let received = received.map_err(|error| match error {
            ConnectionError::Tls(error) if was_handshaking => ConnectionError::Handshake(error),
            other => other,
        })?;
        self.partial.clear();
        self.partial.extend_from_slice(&input[received.consumed..]);
        if self.partial.is_empty() && self.partial.capacity() > 4096 {
            self.partial = Vec::new();
        }
        Ok(received.closed)
    }

    fn decode(
        &mut self,
        at: Mono,
        input: &[u8],
        sink: &mut impl FnMut(Mono, u64, Event<'_>),
    ) -> Result<(), ConnectionError> {
        let mut sink = |tag, event: Event<'_>| sink(at, tag, event);
        match &mut self.codec {
            Some(Codec::H1(h1)) => Ok(h1.receive(input, &mut sink)?),
            Some(Codec::H2(h2)) => {
                let before = self.plaintext.len();
                let received = h2.receive(input, &mut self.plaintext, &mut sink);
                self.encoded += (self.plaintext.len() - before) as u64;
                Ok(received?)
            }
            None => Ok(()),
        }
    }

    /// Creates the codec, and opens the connection for requests.
    pub(super) fn start_http(&mut self, http2: bool) {
        self.state = State::Open;
        let peer = &self.peer;
        self.codec = Some(if http2 {
            let secure = peer.tls.is_some();
            let h2 = h2::Client::new(&peer.authority, &peer.headers, secure, &mut self.plaintext);
            self.encoded += self.plaintext.len() as u64;
            Codec::H2(Box::new(h2))
        } else {
            let headers = peer.headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
            Codec::H1(h1::Client::new(&peer.authority, headers))
        });
    }

    /// Handles a clean close by the server, which completes an HTTP/1.1 body without a length.
    fn on_eof(&mut self, sink: &mut impl FnMut(Mono, u64, Event<'_>)) -> ConnectionError {
        let at = Mono::now();
        if let Some(Codec::H1(h1)) = &mut self.codec {
            h1.end(&mut |tag, event| sink(at, tag, event));
        }
        match self.state {
            State::Handshaking => ConnectionError::Handshake(rustls::Error::General(
                "the server closed the connection".to_owned(),
            )),
            _ => ConnectionError::Closed,
        }
    }
}
