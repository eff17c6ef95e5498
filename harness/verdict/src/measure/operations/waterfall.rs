//! Splits the latency of a write into the segments of its path: queue, gateway, webhook, store.
//!
//! There are two chains of segments from the scheduled start: to the acknowledgement, and to the
//! first notification. Each uses the acknowledged writes that have all their spans. Segments have
//! no gaps or overlaps, so their means add up to the total; percentiles do not. A negative duration
//! means that two clocks disagree, and is kept and counted.

use kab_evidence::join::Trace;
use kab_evidence::measure::Measure;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::operations::delivery::acknowledged;
use crate::values::distribution::{mean, select_p50_p99};
use crate::values::value::{Nanos, Nanoseconds};

/// The two chains of a step's writes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Waterfall {
    /// From the scheduled start to the acknowledgement.
    pub acknowledgement: Chain,
    /// From the scheduled start to the first receipt.
    pub delivery: Chain,
}

/// Consecutive segments of the write path.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Chain {
    /// Number of writes with all spans.
    pub count: u64,
    /// Its segments, in the order in which they follow each other.
    pub segments: Vec<Segment>,
    /// The total of all segments.
    pub whole: Segment,
}

/// One segment of a chain.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Segment {
    /// Its name, as claims use it.
    #[schemars(transform = Measure::Hidden)]
    pub name: String,
    /// The median.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p50: Option<Nanos>,
    /// The 99th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Nanos>,
    /// The arithmetic mean.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mean: Option<Nanos>,
    /// Number of negative durations.
    pub negative: u64,
}

impl Segment {
    /// Summarises the durations of one segment, in nanoseconds.
    pub(crate) fn new(name: &str, mut durations: Vec<i64>) -> Self {
        let (p50, p99) = select_p50_p99(&mut durations);
        let negative = durations.iter().filter(|nanos| **nanos < 0).count() as u64;
        Self { name: name.to_owned(), p50, p99, mean: mean(&durations), negative }
    }
}

/// A segment's name, and the function that extracts its duration from a trace.
type SegmentRule = (&'static str, fn(&Trace) -> Nanoseconds);

/// The segments until the acknowledgement. The spans are nested (gateway, store, webhook, business
/// rules), and each segment excludes the span inside it.
pub const ACKNOWLEDGEMENT: [&str; 7] =
    ["queue", "toGateway", "gateway", "store", "webhookHop", "rules", "back"];

/// The segments until the first notification. Without a webhook, `storeAndWatch` starts at the
/// gateway.
pub const DELIVERY: [&str; 6] =
    ["queue", "toGateway", "toWebhook", "webhook", "storeAndWatch", "notify"];

fn acknowledgement_parts() -> [SegmentRule; 7] {
    let [queue, to_gateway, gateway, store, webhook_hop, rules, back] = ACKNOWLEDGEMENT;
    [
        (queue, |t| Some(t.sent?.signed_since(t.intended))),
        (to_gateway, |t| Some(t.gateway?.whole.start.signed_since(t.sent?))),
        (gateway, |t| {
            let own = t.gateway?;
            let before = own.api.start.signed_since(own.whole.start);
            Some(before + own.whole.end.signed_since(own.api.end))
        }),
        (store, |t| {
            let (api, webhook) = (t.gateway?.api, t.webhook?);
            Some(api.end.signed_since(api.start) - webhook.end.signed_since(webhook.start))
        }),
        (webhook_hop, |t| {
            let (webhook, rules) = (t.webhook?, t.validate?);
            Some(webhook.end.signed_since(webhook.start) - rules.end.signed_since(rules.start))
        }),
        (rules, |t| t.validate.map(|rules| rules.end.signed_since(rules.start))),
        (back, |t| Some(t.done?.signed_since(t.gateway?.whole.end))),
    ]
}

fn parts_without_webhook() -> [SegmentRule; 5] {
    let [queue, to_gateway, gateway, _, _, _, back] = acknowledgement_parts();
    let [.., store, _, _, _] = ACKNOWLEDGEMENT;
    let whole = |t: &Trace| t.gateway.map(|own| own.api.end.signed_since(own.api.start));
    [queue, to_gateway, gateway, (store, whole), back]
}

fn delivery_parts_without_webhook() -> [SegmentRule; 4] {
    let [queue, to_gateway, _, _, _, notify] = delivery_parts();
    let [.., store_and_watch, _] = DELIVERY;
    let seen = |t: &Trace| Some(t.seen?.signed_since(t.gateway?.whole.start));
    [queue, to_gateway, (store_and_watch, seen), notify]
}

/// The segments until the acknowledgement for writes that bypass the gateway.
fn direct_parts() -> [SegmentRule; 4] {
    let [queue, _, _, (store, _), webhook_hop, rules, _] = acknowledgement_parts();
    let outside_webhook = |t: &Trace| {
        let webhook = t.webhook?;
        Some(t.done?.signed_since(t.sent?) - webhook.end.signed_since(webhook.start))
    };
    [queue, (store, outside_webhook), webhook_hop, rules]
}

fn direct_parts_without_webhook() -> [SegmentRule; 2] {
    let [queue, ..] = direct_parts();
    let [.., store, _, _, _] = ACKNOWLEDGEMENT;
    [queue, (store, |t| Some(t.done?.signed_since(t.sent?)))]
}

fn delivery_parts() -> [SegmentRule; 6] {
    let [queue, to_gateway, to_webhook, webhook, store_and_watch, notify] = DELIVERY;
    [
        (queue, |t| Some(t.sent?.signed_since(t.intended))),
        (to_gateway, |t| Some(t.gateway?.whole.start.signed_since(t.sent?))),
        (to_webhook, |t| Some(t.webhook?.start.signed_since(t.gateway?.whole.start))),
        (webhook, |t| t.webhook.map(|hook| hook.end.signed_since(hook.start))),
        (store_and_watch, |t| Some(t.seen?.signed_since(t.webhook?.end))),
        (notify, |t| Some(t.receipts.first()?.received.signed_since(t.seen?))),
    ]
}

/// Measures both chains. The delivery chain is empty for writes that bypass the gateway.
pub(crate) fn waterfall<'a, I>(traces: I, bypasses_gateway: bool, has_webhook: bool) -> Waterfall
where
    I: Iterator<Item = &'a Trace> + Clone,
{
    if bypasses_gateway {
        let parts =
            if has_webhook { &direct_parts()[..] } else { &direct_parts_without_webhook()[..] };
        return Waterfall { acknowledgement: chain(traces, parts), delivery: Chain::default() };
    }
    if !has_webhook {
        return Waterfall {
            acknowledgement: chain(traces.clone(), &parts_without_webhook()),
            delivery: chain(traces, &delivery_parts_without_webhook()),
        };
    }
    Waterfall {
        acknowledgement: chain(traces.clone(), &acknowledgement_parts()),
        delivery: chain(traces, &delivery_parts()),
    }
}

fn chain<'a, I>(traces: I, parts: &[SegmentRule]) -> Chain
where
    I: Iterator<Item = &'a Trace> + Clone,
{
    let complete = |trace: &&Trace| parts.iter().all(|(_, length)| length(trace).is_some());
    let traces = traces.filter(acknowledged).filter(complete);
    // One segment at a time, so that a million traces need one buffer.
    let segment = |name: &str, length: &dyn Fn(&Trace) -> Nanoseconds| {
        Segment::new(name, traces.clone().filter_map(length).collect())
    };
    Chain {
        count: traces.clone().count() as u64,
        segments: parts.iter().map(|(name, length)| segment(name, length)).collect(),
        whole: segment("whole", &|trace| parts.iter().map(|(_, length)| length(trace)).sum()),
    }
}
