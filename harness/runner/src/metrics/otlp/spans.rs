//! Decodes the spans of an OTLP export, and converts them to evidence.
//!
//! The messages declare only the fields that kab needs. Names and tags are those of
//! `opentelemetry/proto/collector/trace/v1` and `opentelemetry/proto/trace/v1`.

use kab_evidence::clock::WallOffset;
use kab_evidence::id::OpId;
use kab_evidence::span::Span;
use prost::{DecodeError, Message};

#[derive(Message)]
struct ExportTraceServiceRequest {
    #[prost(message, repeated, tag = "1")]
    resource_spans: Vec<ResourceSpans>,
}

#[derive(Message)]
struct ResourceSpans {
    #[prost(message, repeated, tag = "2")]
    scope_spans: Vec<ScopeSpans>,
}

#[derive(Message)]
struct ScopeSpans {
    #[prost(message, repeated, tag = "2")]
    spans: Vec<OtlpSpan>,
}

/// A span as the API server sends it.
#[derive(Clone, Message)]
pub struct OtlpSpan {
    #[prost(bytes = "vec", tag = "1")]
    pub trace_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub span_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    pub parent_span_id: Vec<u8>,
    /// Read as bytes, so that invalid UTF-8 does not fail the whole export.
    #[prost(bytes = "vec", tag = "5")]
    pub name: Vec<u8>,
    #[prost(fixed64, tag = "7")]
    pub start_time_unix_nano: u64,
    #[prost(fixed64, tag = "8")]
    pub end_time_unix_nano: u64,
    #[prost(message, repeated, tag = "13")]
    pub links: Vec<Link>,
}

/// A reference to the client's trace, whose id is that of the operation.
#[derive(Clone, Message)]
pub struct Link {
    #[prost(bytes = "vec", optional, tag = "1")]
    trace_id: Option<Vec<u8>>,
}

impl OtlpSpan {
    /// Returns the span's trace id. It has the same 16-byte format as an operation id.
    pub fn trace(&self) -> OpId {
        OpId::from_bytes(id(&self.trace_id))
    }

    /// Returns true if the span is part of `trace`, or has a link to it.
    pub fn belongs_to(&self, trace: OpId) -> bool {
        let mut links = self.links.iter().filter_map(|link| link.trace_id.as_deref());
        self.trace() == trace || links.any(|link| OpId::from_bytes(id(link)) == trace)
    }

    /// Converts the span, and its times to the run's monotonic clock.
    pub fn to_evidence(&self, clock: WallOffset) -> Span {
        let hex = |id: [u8; 8]| format!("{:016x}", u64::from_be_bytes(id));
        let link = self.links.iter().find_map(|link| link.trace_id.as_deref());
        let parent: [u8; 8] = id(&self.parent_span_id);
        Span::Server {
            trace: self.trace(),
            op: link.map(|trace| OpId::from_bytes(id(trace))),
            id: hex(id(&self.span_id)),
            parent: (parent != [0; 8]).then(|| hex(parent)),
            name: String::from_utf8_lossy(&self.name).into_owned(),
            start: clock.monotonic(self.start_time_unix_nano),
            end: clock.monotonic(self.end_time_unix_nano),
        }
    }
}

/// Returns all spans of an `ExportTraceServiceRequest`.
pub fn decode(message: &[u8]) -> Result<Vec<OtlpSpan>, DecodeError> {
    let resources = ExportTraceServiceRequest::decode(message)?.resource_spans.into_iter();
    Ok(resources.flat_map(|resource| resource.scope_spans).flat_map(|scope| scope.spans).collect())
}

/// An id of the wrong length becomes all zeros, which OTLP defines as invalid.
fn id<const N: usize>(bytes: &[u8]) -> [u8; N] {
    bytes.try_into().unwrap_or([0; N])
}

#[cfg(test)]
pub mod tests {
    use super::*;

    /// Encodes an export of `spans`.
    pub fn message(spans: &[OtlpSpan]) -> Vec<u8> {
        let scope_spans = vec![ScopeSpans { spans: spans.to_vec() }];
        ExportTraceServiceRequest { resource_spans: vec![ResourceSpans { scope_spans }] }
            .encode_to_vec()
    }

    /// The message is encoded by hand, to check the tags. Field 9 is one that kab ignores.
    #[test]
    fn a_span_becomes_evidence_on_the_runs_clock() {
        let field = |tag: u8, value: &[u8]| {
            [&[(tag << 3) | 2, u8::try_from(value.len()).unwrap()][..], value].concat()
        };
        let time = |tag: u8, value: u64| [&[(tag << 3) | 1][..], &value.to_le_bytes()].concat();
        let span = [
            field(1, &[1; 16]),
            field(2, &10_u64.to_be_bytes()),
            field(4, &11_u64.to_be_bytes()),
            field(5, b"Create"),
            time(7, 1_000),
            time(8, 1_500),
            field(9, &field(1, b"key")),
            field(13, &field(1, &[2; 16])),
        ];
        let export = field(1, &field(2, &field(2, &span.concat())));
        assert!(decode(&export[..export.len() - 1]).is_err());

        let clock = WallOffset { ahead: 900, error: 1 };
        let span = decode(&export).unwrap()[0].to_evidence(clock);
        let Span::Server { trace, op, id, parent, name, start, end } = span else {
            panic!("{span:?}")
        };
        assert_eq!((trace, op), (OpId::from_bytes([1; 16]), Some(OpId::from_bytes([2; 16]))));
        assert_eq!([id, parent.unwrap(), name], ["000000000000000a", "000000000000000b", "Create"]);
        assert_eq!((start.nanos(), end.nanos()), (100, 600));
        assert!(matches!(
            OtlpSpan::default().to_evidence(clock),
            Span::Server { parent: None, op: None, .. }
        ));
    }
}
