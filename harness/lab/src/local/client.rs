//! A small HTTPS client for health checks, metrics and maintenance of control plane components.
//!
//! It is not meant for measured requests.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use bytes::{Bytes, BytesMut};
use http::{Method, Request, StatusCode, Uri, Version};
use http_body_util::{BodyExt, Full};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use rustls::client::WantsClientCert;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore};
use serde::de::DeserializeOwned;

use super::pki::Identity;
use crate::certificate::Certificate;

const TIMEOUT: Duration = Duration::from_secs(5);

/// How many characters of an error response go into the message.
const MAX_ERROR_CHARS: usize = 300;

struct RequestSpec {
    method: Method,
    path: String,
    body: Bytes,
    timeout: Duration,
}

impl RequestSpec {
    fn get(path: &str) -> Self {
        let (method, body) = (Method::GET, Bytes::new());
        Self { method, path: path.to_owned(), body, timeout: TIMEOUT }
    }
}

/// An error from a request to a component.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error("cannot set up TLS to {base}: {reason}")]
    Tls { base: String, reason: String },
    #[error("{method} {url}: {reason}")]
    Transport { method: Method, url: String, reason: String },
    /// The response had an error status or an unexpected body.
    #[error("{method} {url}: {status}: {body}")]
    Response {
        method: Method,
        url: String,
        status: StatusCode,
        /// The start of the response.
        body: String,
    },
}

/// All clients of this crate have this type, so that hyper is compiled for it only once.
pub(crate) type Http =
    hyper_util::client::legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>;

/// An HTTP/1.1 client for one component, with mutual TLS.
#[derive(Debug, Clone)]
pub struct Client {
    base: String,
    http: Http,
}

impl Client {
    /// Creates a client for a base URL such as `https://127.0.0.1:PORT`.
    pub fn new(base: &str, identity: &Identity) -> Result<Self, ClientError> {
        Self::with_credentials(base, &identity.pem)
    }

    pub(crate) fn with_credentials(base: &str, pem: &Certificate) -> Result<Self, ClientError> {
        let tls = tls(pem).map_err(|reason| ClientError::Tls { base: base.to_owned(), reason })?;
        Ok(Self::with_tls(base, tls))
    }

    /// Creates a client with a custom TLS configuration.
    pub fn with_tls(base: &str, tls: ClientConfig) -> Self {
        Self { base: base.to_owned(), http: http(tls, Version::HTTP_11) }
    }

    /// Creates a client for a server without TLS.
    pub(crate) fn plain(address: SocketAddr) -> Result<Self, ClientError> {
        let base = format!("http://{address}");
        let tls = trusting(RootCertStore::empty()).map(|tls| tls.with_no_client_auth());
        let tls = tls.map_err(|reason| ClientError::Tls { base: base.clone(), reason })?;
        Ok(Self::with_tls(&base, tls))
    }

    /// Sends a GET request, and returns the status and the whole body.
    #[boxed]
    pub async fn get(&self, path: &str) -> Result<(StatusCode, Bytes), ClientError> {
        let mut body = BytesMut::new();
        let status = self.get_in_pieces(path, |_, chunk| body.extend_from_slice(chunk)).await?;
        Ok((status, body.freeze()))
    }

    /// Sends a GET request and streams the body to `on_chunk`, along with the time when the headers
    /// arrived.
    pub async fn get_in_pieces(
        &self,
        path: &str,
        mut on_chunk: impl FnMut(Mono, &[u8]) + Send,
    ) -> Result<StatusCode, ClientError> {
        self.send(RequestSpec::get(path), &mut on_chunk).await
    }

    /// Posts `json` and streams the response body to `on_chunk`. Fails unless the status is 2xx.
    pub async fn post(
        &self,
        path: &str,
        json: &serde_json::Value,
        timeout: Duration,
        mut on_chunk: impl FnMut(&[u8]) + Send,
    ) -> Result<(), ClientError> {
        let query = RequestSpec {
            method: Method::POST,
            path: path.to_owned(),
            body: Bytes::from(json.to_string()),
            timeout,
        };
        // Keep the start of the body for the error message.
        let mut start = BytesMut::new();
        let status = self
            .send(query, &mut |_, chunk| {
                if start.len() < MAX_ERROR_CHARS {
                    start.extend_from_slice(chunk);
                }
                on_chunk(chunk);
            })
            .await?;
        if status.is_success() {
            return Ok(());
        }
        Err(self.response_error(Method::POST, path, status, &start))
    }

    fn response_error(
        &self,
        method: Method,
        path: &str,
        status: StatusCode,
        body: &[u8],
    ) -> ClientError {
        let body = String::from_utf8_lossy(body).chars().take(MAX_ERROR_CHARS).collect();
        ClientError::Response { method, url: format!("{}{path}", self.base), status, body }
    }

    #[boxed]
    async fn send(
        &self,
        query: RequestSpec,
        on_chunk: &mut (dyn FnMut(Mono, &[u8]) + Send),
    ) -> Result<StatusCode, ClientError> {
        let RequestSpec { method, path, body, timeout } = query;
        let url = format!("{}{path}", self.base);
        let transport_error = |reason: String| ClientError::Transport {
            method: method.clone(),
            url: url.clone(),
            reason,
        };
        let uri: Uri =
            url.parse().map_err(|e: http::uri::InvalidUri| transport_error(e.to_string()))?;
        let mut request = Request::new(Full::new(body));
        *request.method_mut() = method.clone();
        *request.uri_mut() = uri;
        let exchange = async {
            let response =
                self.http.request(request).await.map_err(|e| transport_error(with_causes(&e)))?;
            let (status, responded) = (response.status(), Mono::now());
            let mut body = response.into_body();
            while let Some(frame) = body.frame().await {
                let frame = frame.map_err(|e| transport_error(with_causes(&e)))?;
                if let Some(chunk) = frame.data_ref() {
                    on_chunk(responded, chunk);
                }
            }
            Ok(status)
        };
        tokio::time::timeout(timeout, exchange)
            .await
            .unwrap_or_else(|_| Err(transport_error(format!("no response within {timeout:?}"))))
    }

    /// Fetches and parses a JSON document.
    pub async fn json<T: DeserializeOwned>(&self, path: &str) -> Result<T, ClientError> {
        let (status, body) = self.get(path).await?;
        let parsed = status.is_success().then(|| serde_json::from_slice(&body).ok()).flatten();
        parsed.ok_or_else(|| self.response_error(Method::GET, path, status, &body))
    }
}

/// Returns a client without Nagle's algorithm.
pub(crate) fn http(tls: ClientConfig, version: Version) -> Http {
    let mut tcp = HttpConnector::new();
    tcp.set_nodelay(true);
    tcp.enforce_http(false);
    let is_http2 = version == Version::HTTP_2;
    let connector = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
    let connector = match is_http2 {
        true => connector.enable_http2().wrap_connector(tcp),
        false => connector.enable_http1().wrap_connector(tcp),
    };
    hyper_util::client::legacy::Client::builder(TokioExecutor::new())
        .http2_only(is_http2)
        .build(connector)
}

#[expect(deprecated, reason = "see rustls in Cargo.toml")]
fn trusting(roots: RootCertStore) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, String> {
    let builder = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(|e| e.to_string())?;
    Ok(builder.with_root_certificates(roots))
}

/// Returns a mutual TLS configuration that trusts only the CA of `pem`.
pub(crate) fn tls(pem: &Certificate) -> Result<ClientConfig, String> {
    let mut roots = RootCertStore::empty();
    for ca in CertificateDer::pem_slice_iter(pem.authority.as_bytes()) {
        roots.add(ca.map_err(|e| e.to_string())?).map_err(|e| e.to_string())?;
    }
    let chain = CertificateDer::pem_slice_iter(pem.certificate.as_bytes())
        .collect::<Result<Vec<_>, _>>()
        .map_err(|e| e.to_string())?;
    let key = PrivateKeyDer::from_pem_slice(pem.key.as_bytes());
    trusting(roots)?
        .with_client_auth_cert(chain, key.map_err(|e| e.to_string())?)
        .map_err(|e| e.to_string())
}
