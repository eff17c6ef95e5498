//! The settings for connecting to one server as one identity: address, proxy, TLS, protocol and
//! headers.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls::pki_types::ServerName;

pub use kab_terms::Protocol;

/// A server, and what all requests to it have in common.
#[derive(Clone)]
pub struct Peer {
    /// The address of the server, or of its proxy.
    pub address: SocketAddr,
    /// `host:port`, for the `Host` header or `:authority`.
    pub authority: String,
    /// Prepended to every request path, for example `/k8s/clusters/one`.
    pub path_prefix: String,
    /// The CONNECT request with which each connection begins, if `address` is a proxy.
    pub tunnel: Option<String>,
    /// The TLS settings, and the name that the certificate must have; `None` for plain TCP.
    pub tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
    pub protocol: Protocol,
    /// Headers of every request: `authorization`, `accept`, `user-agent`.
    /// Names in lower case.
    pub headers: Vec<(String, String)>,
}

impl Peer {
    /// A server on plain TCP.
    pub fn plain(address: SocketAddr, protocol: Protocol) -> Self {
        let authority = address.to_string();
        Self {
            address,
            authority,
            path_prefix: String::new(),
            tunnel: None,
            tls: None,
            protocol,
            headers: Vec::new(),
        }
    }

    /// Enables TLS, with the IP address as the server name.
    #[must_use]
    pub fn with_tls(mut self, config: Arc<ClientConfig>) -> Self {
        self.tls = Some((config, ServerName::IpAddress(self.address.ip().into())));
        self
    }

    /// Treats the address as an HTTP proxy, and tunnels through it to `target`: `host:port`.
    #[must_use]
    pub fn with_tunnel(mut self, target: &str, authorization: Option<&str>) -> Self {
        let header = authorization
            .map(|value| format!("proxy-authorization: {value}\r\n"))
            .unwrap_or_default();
        self.tunnel = Some(format!("CONNECT {target} HTTP/1.1\r\nhost: {target}\r\n{header}\r\n"));
        self
    }

    /// Adds a header to every request.
    #[must_use]
    pub fn with_header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Returns the protocols to offer in the TLS handshake.
    pub(crate) fn alpn_protocols(&self) -> Vec<Vec<u8>> {
        let (h1, h2) = (b"http/1.1".to_vec(), b"h2".to_vec());
        match self.protocol {
            Protocol::Http1 => vec![h1],
            Protocol::Http2 => vec![h2],
            Protocol::Auto => vec![h2, h1],
        }
    }
}

impl fmt::Debug for Peer {
    /// Omits the headers, which may contain a token.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("Peer");
        debug.field("address", &self.address).field("protocol", &self.protocol);
        debug.field("tls", &self.tls.is_some()).finish_non_exhaustive()
    }
}
