//! Sends the store's HTTP requests to the API server, and times them.
//!
//! This bypasses `kube::Api` because it is on the measured path: each object is serialized once,
//! callers decode only what they need, and the timestamps cover only the transport.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, header};
use http_body_util::BodyExt;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::id::{OpId, TRACEPARENT};
use kube::Client;
use kube::client::Body;

use super::status::{Access, classify, inconclusive};
use crate::store::{StoreError, Timed};

const JSON: HeaderValue = HeaderValue::from_static("application/json");
const MERGE_PATCH: HeaderValue = HeaderValue::from_static("application/merge-patch+json");

/// An API server client with a request timeout.
#[derive(Clone)]
pub(super) struct Upstream {
    pub(super) client: Client,
    pub(super) timeout: Duration,
}

/// A request to the API server. `op` becomes the `traceparent` header.
pub(super) struct ApiRequest<'a> {
    pub(super) method: Method,
    pub(super) path: &'a str,
    pub(super) body: Vec<u8>,
    pub(super) op: Option<OpId>,
}

impl Upstream {
    /// Sends a request, and returns the whole body of a successful response.
    pub(super) async fn request(&self, request: ApiRequest<'_>) -> Timed<Bytes> {
        let access = match request.method {
            Method::GET => Access::Read,
            _ => Access::Write,
        };
        let sent = Mono::now();
        let exchange = self.exchange(request, access);
        let (status, result) = match tokio::time::timeout(self.timeout, exchange).await {
            Ok(Ok((status, headers, body))) if !status.is_success() => {
                (Some(status), Err(classify(access, status, &headers, &body)))
            }
            Ok(Ok((status, _, body))) => (Some(status), Ok(body)),
            Ok(Err(reason)) => (None, Err(reason)),
            Err(_) => {
                let reason = format!("no response within {} s", self.timeout.as_secs());
                (None, Err(inconclusive(access, reason)))
            }
        };
        Timed { result, sent, done: Mono::now(), status: status.map(|status| status.as_u16()) }
    }

    async fn exchange(
        &self,
        request: ApiRequest<'_>,
        access: Access,
    ) -> Result<(StatusCode, HeaderMap, Bytes), StoreError> {
        let (head, body) = self.send(request, access).await?.into_parts();
        let body = body.collect().await.map_err(|e| inconclusive(access, with_causes(&e)))?;
        Ok((head.status, head.headers, body.to_bytes()))
    }

    /// Sends a request, and returns once the response headers arrive, whatever the status.
    async fn send(
        &self,
        request: ApiRequest<'_>,
        access: Access,
    ) -> Result<Response<Body>, StoreError> {
        let ApiRequest { method, path, body, op } = request;
        let content = if method == Method::PATCH { MERGE_PATCH } else { JSON };
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::ACCEPT, JSON)
            .header(header::CONTENT_TYPE, content)
            .header(header::USER_AGENT, HeaderValue::from_static("TodoApp"))
            .body(Body::from(body));
        let mut request = request.map_err(|e| StoreError::Invalid(e.to_string()))?;
        if let Some(op) = op
            && let Ok(value) = HeaderValue::from_str(op.traceparent_text().as_str())
        {
            request.headers_mut().insert(TRACEPARENT, value);
        }
        self.client.send(request).await.map_err(|e| {
            let reason = with_causes(&e);
            // Without a connection, nothing was sent.
            if is_connect_error(&e) {
                StoreError::Unavailable(reason)
            } else {
                inconclusive(access, reason)
            }
        })
    }

    /// Starts a streaming GET, such as a watch. The timeout does not apply to the returned body.
    pub(super) async fn open(&self, path: &str) -> Timed<Body> {
        let sent = Mono::now();
        let request = ApiRequest { method: Method::GET, path, body: Vec::new(), op: None };
        let opening = async {
            let response =
                self.send(request, Access::Read).await.map_err(|reason| (None, reason))?;
            let (head, body) = response.into_parts();
            if head.status.is_success() {
                return Ok((head.status, body));
            }
            let status = Some(head.status);
            let body = body.collect().await;
            let body = body.map_err(|e| (status, inconclusive(Access::Read, with_causes(&e))))?;
            Err((status, classify(Access::Read, head.status, &head.headers, &body.to_bytes())))
        };
        let opened = tokio::time::timeout(self.timeout, opening).await.unwrap_or_else(|_| {
            let reason = format!("no response within {} s", self.timeout.as_secs());
            Err((None, StoreError::Unavailable(reason)))
        });
        let (status, result) = match opened {
            Ok((status, body)) => (Some(status), Ok(body)),
            Err((status, reason)) => (status, Err(reason)),
        };
        Timed { result, sent, done: Mono::now(), status: status.map(|status| status.as_u16()) }
    }
}

/// Whether the request failed because there was no connection to send it on.
fn is_connect_error(error: &(dyn std::error::Error + 'static)) -> bool {
    std::iter::successors(Some(error), |error| error.source()).any(|error| {
        error
            .downcast_ref::<hyper_util::client::legacy::Error>()
            .is_some_and(hyper_util::client::legacy::Error::is_connect)
    })
}
