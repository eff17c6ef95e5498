//! The HTTP client for calls between apps: no TLS, no retries, and pooled connections.

use bytes::Bytes;
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, Request, Response, StatusCode, Uri, header,
};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper_util::client::legacy::{Client, connect::HttpConnector};
use hyper_util::rt::{TokioExecutor, TokioTimer};

/// Header with the same value in every copy of a notification, so that subscribers can drop
/// duplicates.
pub(crate) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// Returns the unique key of a change. The revision alone is not enough: other instances on the
/// same broker also count from 1.
pub(crate) fn idempotency_key(id: &str, revision: &str) -> String {
    format!("{id}/{revision}")
}

/// Posts JSON to another app.
#[derive(Debug, Clone)]
pub(crate) struct HttpClient(Client<HttpConnector, Full<Bytes>>);

/// The request got no complete response.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PostError {
    /// The connection failed or closed before the response.
    #[error("{0}")]
    Request(#[from] hyper_util::client::legacy::Error),
    /// The connection closed during the response body.
    #[error("incomplete response: {0}")]
    Body(#[from] hyper::Error),
}

impl HttpClient {
    pub(crate) fn new() -> Self {
        let mut tcp = HttpConnector::new();
        tcp.set_nodelay(true);
        let client = Client::builder(TokioExecutor::new()).pool_timer(TokioTimer::new()).build(tcp);
        Self(client)
    }

    /// Sends `request`, and returns once the response headers arrive.
    pub(crate) async fn send(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, hyper_util::client::legacy::Error> {
        self.0.request(request).await
    }

    /// Posts the JSON `body`, and reads the whole response. Has no timeout, like Go's default
    /// client, which the original application uses.
    pub(crate) async fn post(
        &self,
        url: Uri,
        headers: HeaderMap,
        body: Vec<u8>,
    ) -> Result<(StatusCode, Bytes), PostError> {
        let mut request = Request::new(Full::from(body));
        *request.method_mut() = Method::POST;
        *request.uri_mut() = url;
        *request.headers_mut() = headers;
        let json = HeaderValue::from_static("application/json");
        request.headers_mut().insert(header::CONTENT_TYPE, json);
        let response = self.send(request).await?;
        let status = response.status();
        Ok((status, response.into_body().collect().await?.to_bytes()))
    }
}
