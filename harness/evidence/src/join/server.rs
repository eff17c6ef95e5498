//! Assigns the API server's tracing spans to operations, and classifies them by [`Layer`].
//!
//! Only the request span names its operation. It ends last, so its children come earlier in the
//! file. Spans are therefore resolved after all files are read.

use std::collections::{HashMap, HashSet};

use super::{Interval, OpIndex};
use crate::id::OpId;

/// The stage of request handling that a span covers, based on the span names of Kubernetes v1.36.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Layer {
    /// The whole request: `POST /apis/GROUP/VERSION/RESOURCE`.
    Request,
    /// The filters before the handler: audit, API Priority and Fairness, authorization.
    /// Authentication runs before the trace starts, so its time counts towards `Request`.
    Filter,
    /// The handler: `Create`, `Update`, `Patch`, `Delete`, `Get`, `List`.
    Handler,
    /// A call of an admission webhook.
    Webhook,
    /// The storage layer: encoding, preconditions, the watch cache.
    Storage,
    /// A call to etcd.
    Etcd,
    /// Writing the response: `SerializeObject`.
    Answer,
    Other,
}

impl Layer {
    /// Classifies a span by its name.
    pub fn of(name: &str) -> Self {
        const METHODS: [&str; 7] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];
        match name {
            "audit"
            | "authentication"
            | "authorization"
            | "impersonation"
            | "constrainedimpersonation"
            | "priorityandfairness"
            | "maxinflight" => Self::Filter,
            "Create" | "Update" | "Patch" | "Delete" | "Get" | "List" => Self::Handler,
            "Call validating webhook" | "Call mutating webhook" => Self::Webhook,
            "SerializeObject" => Self::Answer,
            _ if name.starts_with("etcdserverpb.") => Self::Etcd,
            // The API server's outgoing HTTP requests, which go to webhooks here.
            _ if name.starts_with("HTTP ") => Self::Webhook,
            _ if name.ends_with(" etcd3") || name.starts_with("cacher.") => Self::Storage,
            _ if METHODS.contains(&name.split(' ').next().unwrap_or_default()) => Self::Request,
            _ => Self::Other,
        }
    }
}

/// A span of the API server that belongs to an operation in the operation log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServerSpan {
    /// The operation, as an index into [`super::Joined::traces`].
    pub trace: u32,
    /// The span's own id, which its children have as `parent`.
    pub id: u64,
    /// The id of the parent span. For a request span, this is the client's span or 0.
    pub parent: u64,
    pub layer: Layer,
    pub interval: Interval,
}

/// A parsed [`crate::span::Span::Server`], with numeric span ids. `parent` is 0 for a root span.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct ServerLine {
    /// The W3C trace id. It equals the operation id if the API server continued the client's trace.
    pub trace: OpId,
    /// The operation that the span links to. Only request spans have it.
    pub op: Option<OpId>,
    pub id: u64,
    pub parent: u64,
    pub layer: Layer,
    pub interval: Interval,
}

/// Spans whose operation is not known yet.
#[derive(Default)]
pub(super) struct Unresolved {
    spans: Vec<ServerLine>,
    /// Maps each trace that the API server started to the operation that it links to.
    links: HashMap<OpId, u32>,
}

impl Unresolved {
    /// Keeps `line` until all files are read, and notes which operation its trace belongs to.
    pub(super) fn add(&mut self, index: &OpIndex, line: ServerLine) {
        if let Some(trace) = line.op.and_then(|op| index.get(op)) {
            self.links.insert(line.trace, trace);
        }
        self.spans.push(line);
    }

    /// Returns the spans of the operations in `index`, and the number of other spans.
    pub(super) fn resolve(self, index: &OpIndex) -> (Vec<ServerSpan>, u64) {
        let total = self.spans.len();
        let ids: HashSet<_> = self.spans.iter().map(|span| (span.trace, span.id)).collect();
        let mut resolved: Vec<ServerSpan> = Vec::new();
        for ServerLine { trace, id, parent, layer, interval, .. } in self.spans {
            // Since Kubernetes 1.38, an outgoing request has the name of an incoming one.
            let is_outgoing = layer == Layer::Request && ids.contains(&(trace, parent));
            let layer = if is_outgoing { Layer::Webhook } else { layer };
            let linked = self.links.get(&trace).copied();
            if let Some(trace) = linked.or_else(|| index.get(trace)) {
                resolved.push(ServerSpan { trace, id, parent, layer, interval });
            }
        }
        resolved.sort_by_key(|span| span.trace);
        let others = (total - resolved.len()) as u64;
        (resolved, others)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::Mono;

    fn line(trace: u64, op: Option<u64>, id: u64, parent: u64, layer: Layer) -> ServerLine {
        let interval = Interval { start: Mono::from_nanos(1), end: Mono::from_nanos(2) };
        let [trace, op] = [Some(trace), op].map(|n| n.map(|n| OpId::new(n, 0)));
        ServerLine { trace: trace.unwrap(), op, id, parent, layer, interval }
    }

    #[test]
    fn classifies_span_names() {
        for (name, layer) in [
            ("POST /apis/kab.dev/v1/namespaces/{:namespace}/todos", Layer::Request),
            ("GET", Layer::Request),
            ("priorityandfairness", Layer::Filter),
            ("Create", Layer::Handler),
            ("Call validating webhook", Layer::Webhook),
            ("HTTP POST", Layer::Webhook),
            ("Create etcd3", Layer::Storage),
            ("List(recursive=true) etcd3", Layer::Storage),
            ("cacher.GetList", Layer::Storage),
            ("etcdserverpb.KV/Txn", Layer::Etcd),
            ("SerializeObject", Layer::Answer),
            ("Creation", Layer::Other),
            ("", Layer::Other),
        ] {
            assert_eq!(Layer::of(name), layer, "{name}");
        }
    }

    #[test]
    fn resolves_by_link_or_trace_id_in_any_order() {
        let index: OpIndex = [OpId::new(1, 0), OpId::new(2, 0)].into_iter().collect();
        let mut spans = Unresolved::default();
        for line in [
            // The API server started this trace, and only its last span names the operation.
            line(70, None, 2, 1, Layer::Handler),
            line(70, Some(2), 1, 0, Layer::Request),
            // A privileged client's trace.
            line(1, None, 3, 9, Layer::Request),
            // One span without an operation, and one with an unknown operation.
            line(80, None, 4, 0, Layer::Request),
            line(90, Some(8), 5, 0, Layer::Request),
        ] {
            spans.add(&index, line);
        }
        let (resolved, others) = spans.resolve(&index);
        let of: Vec<(u32, u64)> = resolved.iter().map(|span| (span.trace, span.id)).collect();
        assert_eq!((of, others), (vec![(0, 3), (1, 2), (1, 1)], 2));
    }

    #[test]
    fn a_request_within_a_request_is_the_call_of_a_webhook() {
        let index: OpIndex = [OpId::new(1, 0)].into_iter().collect();
        let mut spans = Unresolved::default();
        // The names of Kubernetes 1.38. The parent of the last span is the client's.
        for (id, parent, name) in
            [(3, 2, "POST"), (2, 1, "Call validating webhook"), (1, 9, "POST /api/v1/secrets")]
        {
            spans.add(&index, line(1, None, id, parent, Layer::of(name)));
        }
        let layers: Vec<_> = spans.resolve(&index).0.iter().map(|span| span.layer).collect();
        assert_eq!(layers, [Layer::Webhook, Layer::Webhook, Layer::Request]);
    }
}
