//! A minimal unary gRPC client for bulk writes to etcd, whose JSON gateway uses three times the
//! CPU.

use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use http::{Method, Request, Version, header};
use http_body_util::{BodyExt, Full};
use kab_evidence::error::with_causes;
use prost::Message;

use crate::certificate::Certificate;
use crate::local::ClientError;
use crate::local::client::{Http, http, tls};

/// The size of a gRPC frame header: a compression flag and the message length.
const PREFIX: usize = 5;

/// A client for one server, with mutual TLS.
pub(super) struct Grpc {
    base: String,
    http: Http,
}

impl Grpc {
    /// Creates a client for a base URL such as `https://127.0.0.1:PORT`.
    pub(super) fn new(base: &str, credentials: &Certificate) -> Result<Self, ClientError> {
        let tls = tls(credentials)
            .map_err(|reason| ClientError::Tls { base: base.to_owned(), reason })?;
        Ok(Self { base: base.to_owned(), http: http(tls, Version::HTTP_2) })
    }

    /// Calls `method` and decodes the response.
    pub(super) async fn call<A: Message + Default>(
        &self,
        method: &str,
        message: &impl Message,
        timeout: Duration,
    ) -> Result<A, ClientError> {
        let url = format!("{}{method}", self.base);
        let exchange = async {
            let request = Request::post(&url)
                .header(header::CONTENT_TYPE, "application/grpc")
                .header(header::TE, "trailers")
                .body(Full::new(framed(message)))
                .map_err(|error| with_causes(&error))?;
            let response = self.http.request(request).await.map_err(|error| with_causes(&error))?;
            let head = response.headers().clone();
            let body = response.into_body().collect().await.map_err(|error| with_causes(&error))?;
            // Error responses have no body, and carry their status in the headers.
            let metadata = body.trailers().unwrap_or(&head);
            let text = |name: &str| metadata.get(name).and_then(|value| value.to_str().ok());
            if text("grpc-status") != Some("0") {
                return Err(text("grpc-message")
                    .unwrap_or("the response has no status")
                    .to_owned());
            }
            let response = body.to_bytes();
            A::decode(response.get(PREFIX..).unwrap_or_default())
                .map_err(|error| with_causes(&error))
        };
        let timed_out = |_| Err(format!("no response within {timeout:?}"));
        let response = tokio::time::timeout(timeout, exchange).await.unwrap_or_else(timed_out);
        response.map_err(|reason| ClientError::Transport {
            method: Method::POST,
            url: url.clone(),
            reason,
        })
    }
}

fn framed(message: &impl Message) -> Bytes {
    let length = message.encoded_len();
    let mut body = BytesMut::with_capacity(PREFIX + length);
    body.put_u8(0);
    body.put_u32(u32::try_from(length).unwrap_or(u32::MAX));
    // Cannot fail, because the buffer grows as needed.
    let _ = message.encode(&mut body);
    body.freeze()
}
