//! A TLS client on the unbuffered API of rustls. It decrypts records in the caller's buffer, so
//! thousands of connections can share one read buffer.

use std::sync::Arc;

use rustls::client::{ClientConnectionData, UnbufferedClientConnection};
use rustls::pki_types::ServerName;
use rustls::unbuffered::{
    ConnectionState, EncodeError, EncodeTlsData, EncryptError, UnbufferedStatus,
};
use rustls::{ClientConfig, Error};

/// The maximum plaintext of a record. [`RECORD_OVERHEAD`] is a generous bound on what TLS adds.
const MAX_RECORD_BYTES: usize = 16 * 1024;
const RECORD_OVERHEAD: usize = 128;

/// The client state of a TLS session.
pub(crate) struct Tls(Box<UnbufferedClientConnection>);

/// The result of [`Tls::receive`].
pub(crate) struct Received {
    /// The number of input bytes processed. The rest is an incomplete record.
    pub consumed: usize,
    /// The handshake is over: application data may be sent.
    pub open: bool,
    /// The server closed the session cleanly.
    pub closed: bool,
}

impl Tls {
    /// Prepares a session with the server `name`. The handshake offers `alpn_protocols`, such as
    /// `h2`.
    pub(crate) fn new(
        config: &Arc<ClientConfig>,
        name: &ServerName<'static>,
        alpn_protocols: Vec<Vec<u8>>,
    ) -> Result<Self, Error> {
        let config = Arc::clone(config);
        let conn = UnbufferedClientConnection::new_with_alpn(config, name.clone(), alpn_protocols)?;
        Ok(Self(Box::new(conn)))
    }

    /// Returns true if ALPN selected HTTP/2.
    pub(crate) fn chose_h2(&self) -> bool {
        self.0.alpn_protocol() == Some(b"h2")
    }

    /// Decrypts the complete records in `input`, and passes their data to `plaintext`. Appends
    /// outgoing handshake messages to `out`.
    pub(crate) fn receive<E: From<Error>>(
        &mut self,
        input: &mut [u8],
        out: &mut Vec<u8>,
        mut plaintext: impl FnMut(&[u8]) -> Result<(), E>,
    ) -> Result<Received, E> {
        let mut received = Received { consumed: 0, open: false, closed: false };
        loop {
            let rest = input.get_mut(received.consumed..).unwrap_or_default();
            let UnbufferedStatus { mut discard, state } = self.0.process_tls_records(rest);
            let mut more = true;
            match state? {
                ConnectionState::ReadTraffic(mut traffic) => {
                    while let Some(record) = traffic.next_record() {
                        let record = record?;
                        discard += record.discard;
                        plaintext(record.payload)?;
                    }
                }
                ConnectionState::EncodeTlsData(mut data) => {
                    append(out, &mut data);
                }
                // The data is already in `out`, which the caller sends first.
                ConnectionState::TransmitTlsData(transmit) => transmit.done(),
                ConnectionState::WriteTraffic(_) => {
                    received.open = true;
                    more = false;
                }
                ConnectionState::PeerClosed | ConnectionState::Closed => {
                    received.closed = true;
                    more = false;
                }
                _ => more = false,
            }
            received.consumed += discard;
            if !more {
                return Ok(received);
            }
        }
    }

    /// Encrypts `plaintext` and appends it to `out`.
    pub(crate) fn encrypt(&mut self, plaintext: &[u8], out: &mut Vec<u8>) -> Result<(), Error> {
        let mut no_input = [0_u8; 0];
        loop {
            let UnbufferedStatus { state, .. } = self.0.process_tls_records(&mut no_input);
            match state? {
                ConnectionState::WriteTraffic(mut traffic) => {
                    let size = plaintext.len()
                        + (plaintext.len() / MAX_RECORD_BYTES + 1) * RECORD_OVERHEAD;
                    let start = out.len();
                    out.resize(start + size, 0);
                    let written = traffic.encrypt(plaintext, &mut out[start..]);
                    out.truncate(start + written.as_ref().copied().unwrap_or(0));
                    return match written {
                        Ok(_) => Ok(()),
                        Err(EncryptError::EncryptExhausted) => Err(Error::EncryptError),
                        Err(error) => Err(Error::General(error.to_string())),
                    };
                }
                ConnectionState::EncodeTlsData(mut data) => {
                    append(out, &mut data);
                }
                ConnectionState::TransmitTlsData(transmit) => transmit.done(),
                other => return Err(Error::General(format!("cannot send in state {other:?}"))),
            }
        }
    }
}

/// Appends a pending TLS protocol message to `out`.
fn append(out: &mut Vec<u8>, data: &mut EncodeTlsData<'_, ClientConnectionData>) {
    let start = out.len();
    let mut size = 1024;
    loop {
        out.resize(start + size, 0);
        match data.encode(&mut out[start..]) {
            Ok(written) => return out.truncate(start + written),
            // Encoded already: nothing is left to append.
            Err(EncodeError::AlreadyEncoded) => return out.truncate(start),
            Err(EncodeError::InsufficientSize(needs)) => size = needs.required_size.max(size + 1),
        }
    }
}
