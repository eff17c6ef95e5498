//! Requests to an API server or a gateway.

use std::error::Error;

use async_recursion::async_recursion as boxed;
use bytes::{Bytes, BytesMut};
use http::Request;
use http_body_util::BodyExt;
use kube::Client;
use kube::client::Body;
use serde_json::Value;

type Boxed = Box<dyn Error + Send + Sync>;

/// Returns the status, at least the first `keep` bytes of the body, and the body's full size.
#[boxed]
pub async fn exchange(
    client: &Client,
    request: Request<Body>,
    keep: usize,
) -> Result<(u16, Bytes, u64), Boxed> {
    let response = client.send(request).await?;
    let status = response.status().as_u16();
    let (mut kept, mut size) = (BytesMut::new(), 0);
    let mut body = response.into_body();
    while let Some(frame) = body.frame().await {
        let Ok(piece) = frame?.into_data() else { continue };
        size += piece.len() as u64;
        if kept.len() < keep {
            kept.extend_from_slice(&piece);
        }
    }
    Ok((status, kept.freeze(), size))
}

/// Parses a response that a client reads between two measured requests.
#[inline(never)]
pub fn parse_json(body: &[u8]) -> serde_json::Result<Value> {
    serde_json::from_slice(body)
}
