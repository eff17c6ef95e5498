//! Requests and response events, shared by HTTP/1.1 and HTTP/2. They borrow their data, so that
//! sending and receiving need no copies.

use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Method {
    Get,
    Post,
    Put,
    Patch,
    Delete,
}

impl Method {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }
}

/// An HTTP request. Header names must be lower case, and names and values must not contain line
/// breaks. The caller must check this for untrusted text.
#[derive(Debug, Clone, Copy)]
pub struct Request<'a> {
    pub method: Method,
    /// Path and query.
    pub path: &'a str,
    /// Sent in addition to [`crate::Peer::headers`].
    pub headers: &'a [(&'a str, &'a str)],
    pub body: &'a [u8],
}

/// The status of a response, and the few headers that kab uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Head {
    pub status: u16,
    /// `Retry-After`, if it is given in seconds.
    pub retry_after: Option<Duration>,
    pub media: Media,
}

/// The `Content-Type` of a response, reduced to the encodings of the API server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Media {
    /// The header is missing.
    #[default]
    Unspecified,
    /// `application/json`
    Json,
    /// `application/cbor`, or a sequence of it (`application/cbor-seq`)
    Cbor,
    /// `application/vnd.kubernetes.protobuf`
    Protobuf,
    Other,
}

impl Media {
    /// Parses a `Content-Type` value, ignoring parameters such as `;stream=watch`.
    pub fn of(value: &[u8]) -> Self {
        let end = value.iter().position(|&byte| byte == b';').unwrap_or(value.len());
        let is = |name: &str| value[..end].trim_ascii().eq_ignore_ascii_case(name.as_bytes());
        if is("application/json") {
            Self::Json
        } else if is("application/vnd.kubernetes.protobuf") {
            Self::Protobuf
        } else if is("application/cbor") || is("application/cbor-seq") {
            Self::Cbor
        } else {
            Self::Other
        }
    }
}

/// A part of a response. The order is `Head`, any number of `Data`, then `End`. `Aborted` can end
/// the sequence at any point.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event<'a> {
    Head(Head),
    /// A piece of the body, never empty.
    Data(&'a [u8]),
    /// The response is complete.
    End,
    /// The server ended this request early, but the connection stays open.
    Aborted(Aborted),
}

/// The reason why the server ended an HTTP/2 stream early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Aborted {
    /// The server did not process the request: it sent `REFUSED_STREAM`, or a `GOAWAY` with an
    /// earlier last stream (RFC 9113, sections 6.8 and 8.7).
    Unprocessed,
    /// The server reset the stream with this error code (RFC 9113, section 7).
    Reset(u32),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_media_types_and_ignores_parameters() {
        for (value, media) in [
            ("application/json", Media::Json),
            ("Application/JSON ; charset=utf-8", Media::Json),
            ("application/json;stream=watch", Media::Json),
            ("application/cbor", Media::Cbor),
            ("application/cbor-seq", Media::Cbor),
            ("application/vnd.kubernetes.protobuf;stream=watch", Media::Protobuf),
            ("application/merge-patch+json", Media::Other),
            ("text/plain; charset=utf-8", Media::Other),
            ("application/jsonx", Media::Other),
            (";application/json", Media::Other),
            ("", Media::Other),
        ] {
            assert_eq!(Media::of(value.as_bytes()), media, "{value}");
        }
    }
}
