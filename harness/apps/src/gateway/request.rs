//! Reads the trace header and the JSON body of a request, for all handlers.

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use http::HeaderMap;
use http_body_util::LengthLimitError;
use kab_evidence::id::{OpId, TRACEPARENT};
use serde::Deserialize;

use super::Gateway;
use super::problem::ProblemKind;

/// Maximum request body in bytes: the default of Kestrel, the web server of the original
/// application. The API server's limit is much lower.
const BODY_LIMIT: usize = 30_000_000;

/// Returns the operation id in the `traceparent` header.
pub(super) fn op(headers: &HeaderMap) -> Option<OpId> {
    OpId::from_traceparent(headers.get(TRACEPARENT)?.to_str().ok()?)
}

impl<S> Gateway<S> {
    /// Reads the whole body. The error is the response to send.
    pub(super) async fn body(&self, body: Body) -> Result<Bytes, Response> {
        axum::body::to_bytes(body, BODY_LIMIT).await.map_err(|e| {
            let reason = e.to_string();
            let too_long = e.into_inner().is::<LengthLimitError>();
            let kind = if too_long { ProblemKind::TooLarge } else { ProblemKind::BadRequest };
            self.reject(kind, &reason)
        })
    }

    /// Parses a JSON body. The error is the response to send.
    pub(super) fn parse<'a, T: Deserialize<'a>>(&self, body: &'a [u8]) -> Result<T, Response> {
        serde_json::from_slice(body).map_err(|error| {
            let reason = if body.trim_ascii().is_empty() {
                "the body must be JSON, but it is empty".to_owned()
            } else if error.is_data() {
                format!("the body must be JSON with the fields of this route: {error}")
            } else {
                format!("the body must be JSON: {error}")
            };
            self.reject(ProblemKind::BadRequest, &reason)
        })
    }
}
