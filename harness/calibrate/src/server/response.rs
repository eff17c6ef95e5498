//! Builds the null server's responses, which imitate a custom resource endpoint. To keep them
//! cheap, only the name, UID and resourceVersion vary.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use bytes::Bytes;
use http::header::{CONTENT_TYPE, RETRY_AFTER};
use http::{HeaderValue, Response, StatusCode};
use hyper::body::{Body, Frame, SizeHint};

use super::config::Objects;
use super::status::failure;
use super::watch::Stream;

/// The type fields of every object.
const KIND: &str = r#""apiVersion":"kab.dev/v1","kind":"Todo""#;

/// A response body: either complete in memory, or a watch stream.
pub(super) enum ResponseBody {
    Complete(VecDeque<Bytes>),
    Watch(Box<Stream>),
}

impl From<Vec<u8>> for ResponseBody {
    fn from(body: Vec<u8>) -> Self {
        Self::Complete(VecDeque::from([Bytes::from(body)]))
    }
}

impl Body for ResponseBody {
    type Data = Bytes;
    type Error = std::convert::Infallible;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        match self.get_mut() {
            Self::Complete(rest) => Poll::Ready(rest.pop_front().map(|data| Ok(Frame::data(data)))),
            Self::Watch(stream) => {
                stream.poll_next(cx).map(|data| data.map(|data| Ok(Frame::data(data))))
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Complete(rest) if rest.is_empty())
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Complete(rest) => {
                SizeHint::with_exact(rest.iter().map(|part| part.len() as u64).sum())
            }
            Self::Watch(_) => SizeHint::new(),
        }
    }
}

/// Generates objects of the configured size, each with a new UID.
#[derive(Debug, Default)]
pub(super) struct ObjectFactory {
    /// Fills each object up to the configured size.
    padding: String,
    listed: Bytes,
    /// Prefix that keeps the UIDs of different servers apart.
    server: u32,
    next_uid: AtomicU64,
}

impl ObjectFactory {
    /// `server` becomes the prefix of all UIDs.
    pub(super) fn new(objects: &Objects, server: u32) -> Self {
        let mut factory = Self { server, ..Self::default() };
        let bare = factory.object("listed-00000000", 0, 0).len();
        factory.padding = "x".repeat(objects.bytes.saturating_sub(bare));
        let mut listed = Vec::new();
        for n in 0..objects.listed {
            if n > 0 {
                listed.push(b',');
            }
            listed.extend(factory.object(&format!("listed-{n:08}"), u64::from(n), 1));
        }
        listed.extend_from_slice(b"]}");
        factory.listed = listed.into();
        factory
    }

    /// Returns an object as JSON. It also has the gateway's `id` field, so that the null server can
    /// stand in for both an API server and a gateway.
    pub(super) fn object(&self, name: &str, number: u64, rv: u64) -> Vec<u8> {
        let server = self.server;
        let uid = format!("{server:08x}-0000-4000-8000-{:012x}", number & 0xffff_ffff_ffff);
        let padding = &self.padding;
        format!(
            "{{{KIND},\"metadata\":{{\"name\":\"{name}\",\"namespace\":\"kab\",\"uid\":\"{uid}\",\
             \"resourceVersion\":\"{rv}\"}},\"id\":\"{uid}\",\"spec\":{{\"message\":\"{padding}\"}}}}"
        )
        .into_bytes()
    }

    /// Returns the response to a write or GET of one object.
    pub(super) fn one(&self, status: StatusCode, name: &str, rv: u64) -> Response<ResponseBody> {
        let number = self.next_uid.fetch_add(1, Ordering::Relaxed);
        json(status, self.object(name, number, rv).into())
    }

    /// Returns the response to a LIST at `rv`, which always has the same objects.
    pub(super) fn list(&self, rv: u64) -> Response<ResponseBody> {
        let head = format!(
            "{{\"apiVersion\":\"kab.dev/v1\",\"kind\":\"TodoList\",\"metadata\":\
             {{\"resourceVersion\":\"{rv}\"}},\"items\":["
        );
        let parts = VecDeque::from([Bytes::from(head), self.listed.clone()]);
        json(StatusCode::OK, ResponseBody::Complete(parts))
    }

    /// Returns a `MODIFIED` watch event, including the newline.
    pub(super) fn event(&self, name: &str, number: u64, rv: u64) -> Vec<u8> {
        let object = self.object(name, number, rv);
        let mut line = Vec::with_capacity(object.len() + 40);
        line.extend_from_slice(br#"{"type":"MODIFIED","object":"#);
        line.extend(object);
        line.extend_from_slice(b"}\n");
        line
    }
}

/// Returns a `BOOKMARK` watch event, including the newline.
pub(super) fn bookmark(rv: u64) -> Vec<u8> {
    format!(
        "{{\"type\":\"BOOKMARK\",\"object\":{{{KIND},\"metadata\":{{\"resourceVersion\":\"{rv}\"}}}}}}\n"
    )
    .into_bytes()
}

/// Returns the response for a scripted rejection.
pub(super) fn rejection(status: u16) -> Response<ResponseBody> {
    let reason = if status == 429 { "TooManyRequests" } else { "ServiceUnavailable" };
    let body = failure(status, reason, "rejected by the script");
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::SERVICE_UNAVAILABLE);
    let mut response = json(status, body.into());
    response.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
    response
}

/// Returns a response with the JSON content type.
pub(super) fn json(status: StatusCode, body: ResponseBody) -> Response<ResponseBody> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

#[cfg(test)]
mod tests {
    use super::super::status::expired;
    use super::*;

    #[test]
    fn objects_have_the_configured_size() {
        for bytes in [1024, 4096] {
            let factory = ObjectFactory::new(&Objects { listed: 3, bytes }, 7);
            let object = factory.object("listed-00000001", 1, 5);
            assert_eq!(object.len(), bytes);
            let object: serde_json::Value = serde_json::from_slice(&object).unwrap();
            assert_eq!(object["metadata"]["resourceVersion"], "5");
            assert_eq!(object["metadata"]["uid"], object["id"]);
        }
        let small = ObjectFactory::new(&Objects { listed: 0, bytes: 1 }, 7).object("a", 1, 1);
        assert!(serde_json::from_slice::<serde_json::Value>(&small).is_ok());
    }

    #[test]
    fn lists_events_and_failures_are_json() {
        let factory = ObjectFactory::new(&Objects { listed: 3, bytes: 500 }, 7);
        let ResponseBody::Complete(parts) = factory.list(9).into_body() else {
            panic!("a list is whole")
        };
        let list: serde_json::Value =
            serde_json::from_slice(&parts.into_iter().flatten().collect::<Vec<_>>()).unwrap();
        assert_eq!(list["items"].as_array().map(Vec::len), Some(3));
        for line in [factory.event("a", 1, 2), bookmark(3), expired()] {
            let event: serde_json::Value = serde_json::from_slice(&line).unwrap();
            assert!(event["type"].is_string() && event["object"].is_object());
            assert_eq!(line.last(), Some(&b'\n'));
        }
    }
}
