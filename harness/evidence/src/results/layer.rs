//! Identifies the component that rejected an oversized request, from the status and the message.

use schemars::JsonSchema;
use serde::Serialize;

/// A component that can reject a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Layer {
    /// etcd itself: `--max-request-bytes`.
    Etcd,
    /// The API server's etcd client, which limits messages to 2 MiB.
    EtcdClient,
    /// The API server's limit on request bodies.
    Apiserver,
    /// Schema validation, such as a maximum length.
    Validation,
    /// An admission webhook.
    Webhook,
    /// The gateway's limit on request bodies.
    Gateway,
    /// There was no response.
    #[serde(rename = "nobody")]
    NoResponse,
    /// The response names none of these.
    Other,
}

impl Layer {
    /// Its name in claims.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::EtcdClient => "etcdClient",
            Self::Apiserver => "apiserver",
            Self::Validation => "validation",
            Self::Webhook => "webhook",
            Self::Gateway => "gateway",
            Self::NoResponse => "nobody",
            Self::Other => "other",
        }
    }

    /// Returns the component that rejected a request, or `None` if it was accepted. The text takes
    /// precedence over the status, because a gateway forwards the errors of other components.
    pub fn of(status: Option<u16>, text: &str) -> Option<Self> {
        let Some(status) = status else { return Some(Self::NoResponse) };
        if status < 400 {
            return None;
        }
        let words = [
            ("etcdserver: request is too large", Self::Etcd),
            ("trying to send message larger than max", Self::EtcdClient),
            ("failed calling webhook", Self::Webhook),
            ("denied the request", Self::Webhook),
            ("length limit exceeded", Self::Gateway),
            ("Request entity too large", Self::Apiserver),
        ];
        let matched = words.into_iter().find(|(words, _)| text.contains(words));
        Some(match (matched, status) {
            (Some((_, layer)), _) => layer,
            (None, 413) => Self::Apiserver,
            (None, 422) => Self::Validation,
            _ if text.contains("is invalid: ") => Self::Validation,
            _ => Self::Other,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The messages are those of kube-apiserver 1.36 and etcd 3.6.
    #[test]
    fn the_response_identifies_the_rejecting_component() {
        for (status, text, layer) in [
            (Some(201), "etcdserver: request is too large", None),
            (None, "connection reset", Some(Layer::NoResponse)),
            (Some(500), "etcdserver: request is too large", Some(Layer::Etcd)),
            (Some(413), r#"{"detail":"etcdserver: request is too large"}"#, Some(Layer::Etcd)),
            (
                Some(500),
                "trying to send message larger than max (2097546 vs. 2097152)",
                Some(Layer::EtcdClient),
            ),
            (Some(413), "Request entity too large: limit is 3145728", Some(Layer::Apiserver)),
            (Some(422), "metadata.annotations: Too long", Some(Layer::Validation)),
            (Some(400), r#"Todo "a" is invalid: spec"#, Some(Layer::Validation)),
            (Some(400), r#"admission webhook "w" denied the request"#, Some(Layer::Webhook)),
            (Some(413), "length limit exceeded", Some(Layer::Gateway)),
            (Some(500), "out of memory", Some(Layer::Other)),
        ] {
            assert_eq!(Layer::of(status, text), layer, "{status:?} {text}");
        }
    }
}
