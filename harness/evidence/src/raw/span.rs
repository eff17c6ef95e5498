//! The format of spans: the timestamps that each process of the system under test records for an
//! operation.
//!
//! Every process appends to its own file, `spans/<process>-<pid>.jsonl`. [`crate::join`] combines
//! the files after the run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Mono;
use crate::id::OpId;

/// The environment variable with the folder for a process's spans. If unset, no spans are written.
pub const SPANS_DIR_ENV: &str = "KAB_SPANS_DIR";

/// The environment variable with a prefix for span file names, such as `kab02-`. It distinguishes
/// the instances of a system.
pub const SPANS_PREFIX_ENV: &str = "KAB_SPANS_PREFIX";

/// Which change of an entity an informer saw.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Change {
    /// The entity already existed: it came from a LIST, or from the initial events of a watch.
    Listed,
    /// Watch event ADDED or MODIFIED. Some client libraries do not distinguish them.
    Applied,
    /// Watch event DELETED.
    Deleted,
}

/// One process's part of one operation. All times are on the run's clock.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "span", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Span {
    /// The gateway handled a write.
    Gateway {
        /// The operation, if the request named one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        /// When the request headers were read.
        start: Mono,
        /// When the request to the API server or database was sent.
        api_sent: Mono,
        /// When its response was read.
        api_done: Mono,
        /// When the handler returned its response.
        end: Mono,
        /// The status that the gateway returned.
        status: u16,
        /// The status that the API server returned, if it responded.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        api_status: Option<u16>,
        /// UID of the stored entity.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        uid: Option<String>,
        /// resourceVersion of the stored entity.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        rv: Option<String>,
    },
    /// The gateway validated an entity for the webhook.
    Validate {
        /// The operation, from the entity's annotation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        start: Mono,
        end: Mono,
        valid: bool,
    },
    /// The admission webhook handled a review.
    Webhook {
        /// The operation, from the entity's annotation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        start: Mono,
        end: Mono,
        allowed: bool,
    },
    /// The informer received a change and notified its subscriber.
    Informer {
        /// The operation, from the entity's annotation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        change: Change,
        uid: String,
        /// The entity's resourceVersion.
        rv: String,
        /// When the event was decoded from the watch stream.
        seen: Mono,
        /// When the notification was sent, if at all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        posted: Option<Mono>,
        /// The status that the subscriber returned, if it responded.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<u16>,
    },
    /// A subscriber received a notification.
    Delivery {
        /// The operation, if the notification named one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        /// Which subscriber, from 0.
        subscriber: u32,
        /// The entity's UID; empty if the notification had none.
        uid: String,
        /// The entity's resourceVersion, if the notification named one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        rv: Option<String>,
        received: Mono,
    },
    /// A tracing span of the API server: a request, or a stage of one.
    Server {
        /// The W3C trace id. The API server continues only the traces of privileged clients. For
        /// other clients, it starts a new trace with a link to the client's trace.
        trace: OpId,
        /// The linked trace id, which is the operation id. Only request spans have it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        /// Its id: 16 hexadecimal digits.
        id: String,
        /// The id of the parent span; `None` for a root span.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        parent: Option<String>,
        name: String,
        /// Converted from wall-clock time.
        start: Mono,
        /// `start` plus the duration that the API server measured.
        end: Mono,
    },
}
