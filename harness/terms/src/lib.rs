//! Types and texts shared by `kab-scenario`, `kab-wire` and `kab-evidence`, which must not depend on each
//! other. Their serialized names are part of the scenario format and of stored runs.

pub mod controllers;
pub mod counts;
pub mod credentials;

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The annotation with the id of the operation that last wrote an object.
pub const OP_ANNOTATION: &str = "kab.dev/op";

/// The second API server of `cluster.aggregated`, and its etcd.
pub const AGGREGATED_APISERVER: &str = "apiextensions-apiserver";
pub const AGGREGATED_ETCD: &str = "apiextensions-etcd";

/// The kind of an operation.
// The order of the variants sorts a load's `mix`, and so decides which requests a seed produces.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum OpKind {
    /// Create an object.
    Create,
    /// Read one object.
    Get,
    /// Read the collection.
    List,
    /// Replace an object (PUT).
    Update,
    /// Change a part of an object (PATCH).
    Patch,
    /// Delete an object.
    Delete,
}

impl OpKind {
    pub const ALL: [Self; 6] =
        [Self::Create, Self::Get, Self::List, Self::Update, Self::Patch, Self::Delete];

    /// Returns the name used in scenarios and in the operation log.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Get => "get",
            Self::List => "list",
            Self::Update => "update",
            Self::Patch => "patch",
            Self::Delete => "delete",
        }
    }

    /// Returns true if the operation changes stored data.
    pub const fn is_write(self) -> bool {
        matches!(self, Self::Create | Self::Update | Self::Patch | Self::Delete)
    }

    /// Returns true if the operation targets an existing object.
    pub const fn needs_entity(self) -> bool {
        matches!(self, Self::Get | Self::Update | Self::Patch | Self::Delete)
    }

    /// Returns true if the request carries an object. Only these operations store their id in
    /// the object, where watchers find it; a delete event has the id of the previous write.
    pub const fn has_payload(self) -> bool {
        matches!(self, Self::Create | Self::Update | Self::Patch)
    }
}

impl fmt::Display for OpKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// HTTP version.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Protocol {
    /// The server's preferred version.
    // HTTP/2 if the server offers it in the TLS handshake; otherwise, or without TLS, HTTP/1.1.
    #[default]
    Auto,
    /// HTTP/1.1: one request at a time on each connection.
    Http1,
    /// HTTP/2: many parallel requests on each connection.
    // Without TLS, the client uses prior knowledge (RFC 9113, section 3.3).
    Http2,
}
