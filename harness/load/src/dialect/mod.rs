//! Dialects translate operations into the HTTP API of a system, and interpret its responses. They
//! keep the engine independent of the system under test.
//!
//! [`Gateway`] targets the application's REST API. [`CustomResource`] and [`BuiltIn`] target the
//! Kubernetes API directly.

mod built_in;
mod cbor;
mod custom_resource;
mod gateway;
mod object;
mod protobuf;
mod response;
pub mod share;
mod spread;
mod template;

use std::fmt::Debug;

use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpKind, Outcome};
use kab_wire::{Media, Method};

pub use built_in::BuiltIn;
pub use custom_resource::CustomResource;
pub use gateway::Gateway;
pub use spread::Spread;
pub use template::Template;

/// An operation, independent of any API.
#[derive(Debug, Clone, Copy)]
pub struct OpInput<'a> {
    /// The operation's unique id, for tracing.
    pub op: OpId,
    pub kind: OpKind,
    /// The entity's name; empty for a list.
    pub name: &'a str,
    /// The entity's fields as members of a JSON object, without braces:
    /// `"message":"...","when":"..."`. Empty where nothing is written.
    pub fields: &'a [u8],
}

/// An HTTP request. Its buffers are reused between operations.
#[derive(Debug, Clone)]
pub struct RequestBuffer {
    pub method: Method,
    /// Path and query.
    pub path: String,
    pub content_type: &'static str,
    pub body: Vec<u8>,
    /// Marks this request as the read before a write. [`Dialect::compose_follow_up`] builds the
    /// write from its response.
    pub has_follow_up: bool,
    /// The prepared start of the follow-up request's body.
    pub follow_up_body: Vec<u8>,
}

impl Default for RequestBuffer {
    fn default() -> Self {
        Self {
            method: Method::Get,
            path: String::new(),
            content_type: "application/json",
            body: Vec::new(),
            has_follow_up: false,
            follow_up_body: Vec::new(),
        }
    }
}

impl RequestBuffer {
    /// Sets the path to `collection` for creates and lists, and to `collection/name` otherwise.
    fn set_path(&mut self, collection: &str, input: &OpInput<'_>) {
        self.path.clear();
        self.path.push_str(collection);
        if !matches!(input.kind, OpKind::Create | OpKind::List) {
            self.path.push('/');
            self.path.push_str(input.name);
        }
    }
}

/// The UID and resourceVersion that a response reports.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EntityVersion {
    pub uid: Option<String>,
    pub rv: Option<String>,
}

/// The HTTP API of a system under test.
pub trait Dialect: Debug + Send + Sync {
    /// Overwrites `request` with the request for `input`.
    fn compose(&self, input: &OpInput<'_>, request: &mut RequestBuffer);

    /// Maps a response status to an outcome. It depends on the system which errors rule out a
    /// write.
    fn classify(&self, kind: OpKind, status: u16) -> Outcome;

    /// Extracts the entity's version from a successful response.
    fn read(&self, kind: OpKind, media: Media, body: &[u8]) -> EntityVersion;

    /// Turns a request with [`RequestBuffer::has_follow_up`] into the write, using the version that
    /// was `read`. Returns false if the version is unusable; the operation then fails without a
    /// write.
    fn compose_follow_up(&self, read: &EntityVersion, request: &mut RequestBuffer) -> bool {
        let _ = (read, request);
        false
    }

    /// Extracts the error message from a binary response.
    fn error_message(&self, media: Media, body: &[u8]) -> Option<String> {
        let _ = (media, body);
        None
    }
}
