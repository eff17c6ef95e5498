//! The gRPC framing for a single method, OpenTelemetry's `TraceService/Export`, over HTTP/2 without
//! TLS. See <https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md>.

use std::convert::Infallible;
use std::future::{Ready, ready};

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Request, Response, header};
use http_body_util::combinators::WithTrailers;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;

const EXPORT: &str = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

/// The API server sends up to 512 spans per message.
const MAX_MESSAGE_BYTES: usize = 16 << 20;

const STATUS: HeaderName = HeaderName::from_static("grpc-status");
const MESSAGE: HeaderName = HeaderName::from_static("grpc-message");

/// A response with its gRPC status in the trailers.
pub type GrpcResponse =
    Response<WithTrailers<Full<Bytes>, Ready<Option<Result<HeaderMap, Infallible>>>>>;

/// A gRPC error code and its message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GrpcError(pub u16, pub &'static str);

pub const INVALID_ARGUMENT: u16 = 3;
const RESOURCE_EXHAUSTED: u16 = 8;
const UNIMPLEMENTED: u16 = 12;

/// Reads the message of a call. Rejects other methods, and compressed, oversized or truncated
/// messages.
pub async fn message(request: Request<Incoming>) -> Result<Bytes, GrpcError> {
    if request.uri().path() != EXPORT {
        return Err(GrpcError(UNIMPLEMENTED, "only TraceService/Export is supported"));
    }
    let body = Limited::new(request.into_body(), MAX_MESSAGE_BYTES).collect().await;
    let body =
        body.map_err(|_| GrpcError(RESOURCE_EXHAUSTED, "the message is incomplete or too long"))?;
    unframe(&body.to_bytes())
}

/// Strips the frame header: a compression flag and a four-byte length.
fn unframe(framed: &Bytes) -> Result<Bytes, GrpcError> {
    match framed.split_first_chunk::<5>() {
        Some(([0, a, b, c, d], rest)) => {
            let length = u32::from_be_bytes([*a, *b, *c, *d]);
            let length = usize::try_from(length).unwrap_or(usize::MAX);
            if rest.len() != length {
                return Err(GrpcError(INVALID_ARGUMENT, "not exactly one message"));
            }
            Ok(framed.slice(5..))
        }
        Some(_) => Err(GrpcError(UNIMPLEMENTED, "compressed messages are not supported")),
        None => Err(GrpcError(INVALID_ARGUMENT, "no message")),
    }
}

/// Builds an empty `ExportTraceServiceResponse`, or an error response.
pub fn response(outcome: Result<(), GrpcError>) -> GrpcResponse {
    const GRPC: HeaderValue = HeaderValue::from_static("application/grpc");
    let mut trailers = HeaderMap::new();
    let body = match outcome {
        Ok(()) => {
            trailers.insert(STATUS, HeaderValue::from(0));
            Bytes::from_static(&[0; 5])
        }
        Err(GrpcError(status, why)) => {
            trailers.insert(STATUS, HeaderValue::from(status));
            trailers.insert(MESSAGE, HeaderValue::from_static(why));
            Bytes::new()
        }
    };
    let mut response = Response::new(Full::new(body).with_trailers(ready(Some(Ok(trailers)))));
    response.headers_mut().insert(header::CONTENT_TYPE, GRPC);
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_complete_uncompressed_frame_is_accepted() {
        let of = |bytes: &'static [u8]| unframe(&Bytes::from_static(bytes));
        assert_eq!(of(b"\0\0\0\0\x02ab"), Ok(Bytes::from_static(b"ab")));
        assert_eq!(of(b"\0\0\0\0\0"), Ok(Bytes::new()));
        assert_eq!(of(b"\x01\0\0\0\x02ab").unwrap_err().0, UNIMPLEMENTED);
        for bad in [&b"\0\0\0"[..], b"\0\0\0\0\x03ab", b"\0\0\0\0\x01ab", b"\0\xff\xff\xff\xffab"] {
            assert_eq!(of(bad).unwrap_err().0, INVALID_ARGUMENT, "{bad:?}");
        }
    }
}
