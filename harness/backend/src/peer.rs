//! Turns a kubeconfig into a [`Peer`]: the address, TLS settings and credentials for `kab-wire`.
//!
//! Loads and raw watchers use that client instead of kube's, to control exactly when they send.

use std::net::{SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_recursion::async_recursion as boxed;
use kab_cluster::client::{ClientError, config, config_of};
use kab_cluster::route::{Route, host};
use kab_wire::{Peer, Protocol};
use kube::config::Config;

/// The default `Accept` header.
const JSON: &str = "application/json";

/// A kubeconfig could not be turned into a [`Peer`].
#[derive(Debug, thiserror::Error)]
pub enum PeerError {
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The host name could not be resolved.
    #[error("cannot find the address of {server}, which is named in kubeconfig {}: {why}", path.display())]
    Address {
        path: PathBuf,
        /// The host name of the server, or of its proxy.
        server: String,
        why: String,
    },
    /// The token file could not be read.
    #[error(
        "cannot use the credentials in kubeconfig {}: {why}; a load needs a certificate or a token \
         in the file", path.display()
    )]
    Credentials { path: PathBuf, why: String },
}

/// Returns the API server of the kubeconfig at `path`. Requests authenticate with the user's
/// certificate or token, and accept JSON.
#[boxed]
pub async fn peer(path: &Path, protocol: Protocol) -> Result<Peer, PeerError> {
    from_config(path, &config(path).await?, protocol, JSON)
}

/// Like [`peer`], for a worker that received the kubeconfig as `text`.
/// `name` identifies it in errors, and `accept` is the `Accept` header.
#[boxed]
pub async fn peer_of(
    name: &Path,
    text: &str,
    protocol: Protocol,
    accept: &str,
) -> Result<Peer, PeerError> {
    from_config(name, &config_of(name, text).await?, protocol, accept)
}

fn from_config(
    path: &Path,
    config: &Config,
    protocol: Protocol,
    accept: &str,
) -> Result<Peer, PeerError> {
    let unusable =
        |source| ClientError::Credentials { path: path.to_owned(), source: Box::new(source) };
    let (route, server) = (Route::of(config).map_err(unusable)?, &config.cluster_url);
    let port = server.port_u16().unwrap_or(443);
    let address = match &route.proxy {
        Some(proxy) => address(path, host(proxy), proxy.port_u16().unwrap_or(80))?,
        None => address(path, host(server), port)?,
    };
    let mut peer = Peer::plain(address, protocol).with_header("accept", accept);
    if route.proxy.is_some() {
        let target = format!("{}:{port}", server.host().unwrap_or_default());
        peer = peer.with_tunnel(&target, route.proxy_authorization().as_deref());
    }
    peer.authority = server.authority().map_or_else(|| address.to_string(), ToString::to_string);
    peer.path_prefix = server.path().trim_end_matches('/').to_owned();
    peer.tls = Some((Arc::new(route.tls), route.server_name));
    if let Some(token) = token(path, config)? {
        peer = peer.with_header("authorization", &format!("Bearer {token}"));
    }
    Ok(peer)
}

fn address(path: &Path, host: &str, port: u16) -> Result<SocketAddr, PeerError> {
    let unresolved =
        |why: String| PeerError::Address { path: path.to_owned(), server: host.to_owned(), why };
    let mut found =
        (host, port).to_socket_addrs().map_err(|error| unresolved(error.to_string()))?;
    found.next().ok_or_else(|| unresolved("it has no address".to_owned()))
}

fn token(path: &Path, config: &Config) -> Result<Option<String>, PeerError> {
    use secrecy::ExposeSecret;
    let user = &config.auth_info;
    if let Some(token) = &user.token {
        return Ok(Some(token.expose_secret().to_owned()));
    }
    let Some(file) = &user.token_file else { return Ok(None) };
    let why = |error: std::io::Error| PeerError::Credentials {
        path: path.to_owned(),
        why: format!("cannot read {file}: {error}"),
    };
    Ok(Some(std::fs::read_to_string(file).map_err(why)?.trim().to_owned()))
}
