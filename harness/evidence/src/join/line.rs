//! Parses lines of evidence into the fields that a trace needs.
//!
//! [`OpRecord`], [`Span`] and [`StoredEntity`] define the formats, but are too slow for millions of
//! lines: they own their strings, and serde buffers each object of an internally tagged enum. The
//! flat structs here borrow from the line instead.

use std::borrow::Cow;
use std::num::NonZeroU64;

use serde::Deserialize;
use serde::de::{DeserializeOwned, Error as _};
use serde_json::{Error, Result};

use super::server::{Layer, ServerLine};
use super::{GatewayTimes, Interval, Receipt, Receipts, Trace, intern};
use crate::clock::Mono;
use crate::id::OpId;
use crate::oplog::{OpKind, OpRecord, Outcome};
use crate::span::{Change, Span};
use crate::store::StoredEntity;

/// A [`Span`], reduced to the fields that a trace keeps.
/// `revision` is the resourceVersion, `seen` is when the informer decoded the change, and
/// `nameless` marks a notification without a UID.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum SpanLine {
    Gateway { op: Option<OpId>, times: GatewayTimes, revision: Option<NonZeroU64> },
    Validate { op: Option<OpId>, interval: Interval },
    Webhook { op: Option<OpId>, interval: Interval },
    Informer { op: Option<OpId>, seen: Mono, revision: Option<NonZeroU64> },
    Delivery { op: Option<OpId>, receipt: Receipt, revision: Option<NonZeroU64>, nameless: bool },
    Server(ServerLine),
}

/// Parses a line of the operation log into a trace without spans. Adds new names to `steps` and
/// `classes`, which the trace refers to by index.
pub(super) fn parse_operation(
    line: &[u8],
    steps: &mut Vec<String>,
    classes: &mut Vec<String>,
) -> Result<Trace> {
    let fields: OpFields<'_> = parse(line).ok_or_else(|| error_as::<OpRecord>(line))?;
    Ok(Trace {
        op: fields.op,
        step: intern(steps, &fields.step.0),
        kind: fields.kind,
        outcome: fields.outcome,
        class: intern(classes, &fields.class.0),
        intended: fields.intended,
        sent: fields.sent,
        done: fields.done,
        gateway: None,
        validate: None,
        webhook: None,
        seen: None,
        // A read returns the revision of another operation's write.
        revision: fields.rv.filter(|_| fields.kind.is_write()).and_then(|rv| rv.revision()),
        receipts: Receipts::default(),
    })
}

/// Parses a line of a span file.
pub(super) fn parse_span(line: &[u8]) -> Result<SpanLine> {
    parse(line).and_then(SpanFields::into_span).ok_or_else(|| error_as::<Span>(line))
}

/// Parses a line of `store.jsonl`, and returns the operation that last wrote the entity.
pub(super) fn parse_stored_op(line: &[u8]) -> Result<Option<OpId>> {
    let fields: StoredFields<'_> = parse(line).ok_or_else(|| error_as::<StoredEntity>(line))?;
    Ok(fields.op)
}

fn parse<'a, T: Deserialize<'a>>(line: &'a [u8]) -> Option<T> {
    // Validates UTF-8 once per line; `from_slice` would validate each key and value separately.
    serde_json::from_str(std::str::from_utf8(line).ok()?).ok()
}

/// Describes a malformed line with the error of `T`, the type that defines its format.
#[cold]
fn error_as<T: DeserializeOwned>(line: &[u8]) -> Error {
    serde_json::from_slice::<T>(line).err().unwrap_or_else(|| Error::custom("unexpected field"))
}

/// A string that is borrowed unless it has escapes. serde always copies an `Option<Cow<str>>`.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

impl Text<'_> {
    /// Parses a resourceVersion. No stored entity has version 0.
    fn revision(&self) -> Option<NonZeroU64> {
        self.0.parse().ok()
    }

    /// Parses a hexadecimal span id. Returns the invalid id 0 on failure.
    fn span_id(&self) -> u64 {
        u64::from_str_radix(&self.0, 16).unwrap_or(0)
    }
}

#[derive(Deserialize)]
struct OpFields<'a> {
    op: OpId,
    #[serde(borrow)]
    step: Text<'a>,
    kind: OpKind,
    intended: Mono,
    sent: Option<Mono>,
    done: Option<Mono>,
    outcome: Outcome,
    class: Text<'a>,
    rv: Option<Text<'a>>,
}

#[derive(Deserialize)]
#[allow(dead_code, reason = "a line without these fields is malformed")]
struct StoredFields<'a> {
    #[serde(borrow)]
    name: Text<'a>,
    uid: Text<'a>,
    rv: Text<'a>,
    op: Option<OpId>,
}

/// The fields of all variants of [`Span`].
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct SpanFields<'a> {
    #[serde(borrow)]
    span: Text<'a>,
    op: Option<OpId>,
    start: Option<Mono>,
    end: Option<Mono>,
    uid: Option<Text<'a>>,
    rv: Option<Text<'a>>,
    api_sent: Option<Mono>,
    api_done: Option<Mono>,
    status: Option<u16>,
    valid: Option<bool>,
    allowed: Option<bool>,
    change: Option<Change>,
    seen: Option<Mono>,
    subscriber: Option<u32>,
    received: Option<Mono>,
    trace: Option<OpId>,
    id: Option<Text<'a>>,
    parent: Option<Text<'a>>,
    name: Option<Text<'a>>,
}

impl SpanFields<'_> {
    /// Returns `None` if the variant is unknown, or one of its required fields is missing.
    fn into_span(self) -> Option<SpanLine> {
        let op = self.op;
        let interval = self.start.zip(self.end).map(|(start, end)| Interval { start, end });
        let revision = self.rv.as_ref().and_then(Text::revision);
        Some(match &*self.span.0 {
            "gateway" if self.status.is_some() => {
                let api = Interval { start: self.api_sent?, end: self.api_done? };
                SpanLine::Gateway { op, times: GatewayTimes { whole: interval?, api }, revision }
            }
            "validate" if self.valid.is_some() => SpanLine::Validate { op, interval: interval? },
            "webhook" if self.allowed.is_some() => SpanLine::Webhook { op, interval: interval? },
            "informer" if self.uid.is_some() && self.change.is_some() && self.rv.is_some() => {
                SpanLine::Informer { op, seen: self.seen?, revision }
            }
            "delivery" => {
                let receipt = Receipt { subscriber: self.subscriber?, received: self.received? };
                SpanLine::Delivery { op, receipt, revision, nameless: self.uid?.0.is_empty() }
            }
            "server" => SpanLine::Server(ServerLine {
                trace: self.trace?,
                op,
                id: self.id?.span_id(),
                parent: self.parent.as_ref().map_or(0, Text::span_id),
                layer: Layer::of(&self.name?.0),
                interval: interval?,
            }),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One span of each variant, with its expected parse result.
    fn spans() -> [(Span, SpanLine); 6] {
        let [start, api_sent, api_done, end] = [1, 2, 3, 4].map(Mono::from_nanos);
        let (interval, api) =
            (Interval { start, end }, Interval { start: api_sent, end: api_done });
        let (op, trace, revision) = (Some(OpId::new(1, 2)), OpId::new(3, 4), NonZeroU64::new(9));
        let rv = || Some("9".to_owned());
        let receipt = Receipt { subscriber: 3, received: end };
        [
            (
                Span::Gateway {
                    op,
                    start,
                    api_sent,
                    api_done,
                    end,
                    status: 201,
                    api_status: Some(201),
                    uid: Some("é\"".into()),
                    rv: rv(),
                },
                SpanLine::Gateway { op, times: GatewayTimes { whole: interval, api }, revision },
            ),
            (Span::Validate { op, start, end, valid: true }, SpanLine::Validate { op, interval }),
            (Span::Webhook { op, start, end, allowed: false }, SpanLine::Webhook { op, interval }),
            (
                Span::Informer {
                    op,
                    change: Change::Listed,
                    uid: "u".into(),
                    rv: "9".into(),
                    seen: start,
                    posted: Some(end),
                    status: None,
                },
                SpanLine::Informer { op, seen: start, revision },
            ),
            (
                Span::Delivery { op, subscriber: 3, uid: String::new(), rv: rv(), received: end },
                SpanLine::Delivery { op, receipt, revision, nameless: true },
            ),
            (
                Span::Server {
                    trace,
                    op,
                    id: "0a".into(),
                    parent: Some("0b".into()),
                    name: "Create".into(),
                    start,
                    end,
                },
                SpanLine::Server(ServerLine {
                    trace,
                    op,
                    id: 10,
                    parent: 11,
                    layer: Layer::Handler,
                    interval,
                }),
            ),
        ]
    }

    #[test]
    fn parses_every_span_variant() {
        for (span, expected) in spans() {
            assert_eq!(parse_span(&serde_json::to_vec(&span).unwrap()).unwrap(), expected);
        }
    }

    #[test]
    fn requires_the_same_fields_as_span() {
        for (span, _) in spans() {
            let complete = serde_json::to_value(span).unwrap();
            for key in complete.as_object().unwrap().keys() {
                let line = complete.to_string().replace(&format!("\"{key}\":"), "\"unknown\":");
                let expected = serde_json::from_str::<Span>(&line).is_ok();
                assert_eq!(parse_span(line.as_bytes()).is_ok(), expected, "{line}");
            }
        }
    }

    #[test]
    fn parses_operations_and_keeps_only_revisions_of_writes() {
        let [intended, sent, done] = [1, 2, 3].map(Mono::from_nanos);
        for (kind, revision) in [(OpKind::Create, NonZeroU64::new(17)), (OpKind::Get, None)] {
            let record = OpRecord {
                op: OpId::new(1, 2),
                step: "write".into(),
                kind,
                key: Some("a".into()),
                intended,
                sent: Some(sent),
                done: Some(done),
                outcome: Outcome::Ok,
                class: "é\"".into(),
                uid: None,
                rv: Some("17".into()),
                bytes_out: 3,
                bytes_in: 0,
                detail: None,
            };
            let (line, mut classes) = (serde_json::to_vec(&record).unwrap(), Vec::new());
            let trace = parse_operation(&line, &mut vec!["seed".into()], &mut classes).unwrap();
            assert_eq!((trace.op, trace.step, trace.revision), (record.op, 1, revision));
            assert_eq!(
                (trace.intended, trace.sent, trace.done),
                (intended, Some(sent), Some(done))
            );
            assert_eq!(classes, [record.class]);
        }
    }

    #[test]
    fn rejects_incomplete_stored_entity() {
        let error = parse_stored_op(br#"{"name":"a","uid":"b"}"#).unwrap_err();
        assert!(error.to_string().contains("missing field `rv`"), "{error}");
    }
}
