//! The [`Store`] trait: the storage interface behind the gateway, implemented for custom resources
//! ([`kubernetes`]) and for a table ([`postgres`]). The backend's conformance tests check both, and
//! also the gateway's client.
//!
//! The gateway is generic over the store, so no system pays for the abstraction.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use futures::stream::BoxStream;
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use serde::{Deserialize, Serialize};

pub mod kubernetes;
pub(crate) mod lines;
pub mod postgres;
pub(crate) mod url;

const DEFAULT_PAGE_SIZE: u32 = 100;
const MAX_PAGE_SIZE: u32 = 500;

/// An opaque position in a store's history: the version of an entity, or the start of a stream of
/// changes. Only the store that issued revisions can order them.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Revision(pub String);

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The content that a client writes to a Todo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft<'a> {
    /// Unique business key.
    #[serde(borrow)]
    pub code: Cow<'a, str>,
    #[serde(borrow)]
    pub message: Cow<'a, str>,
    /// Due date (RFC 3339).
    #[serde(borrow)]
    pub when: Cow<'a, str>,
    /// An update without them keeps those that are stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub records: Option<Vec<Record>>,
}

/// An item of a Todo's list. Many small fields cost the API server far more than one text of the same size.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Record {
    /// Article number.
    pub sku: String,
    /// Quantity.
    pub count: i32,
    /// Place in the warehouse.
    pub bin: String,
}

/// A stored Todo.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entity {
    /// Unique id. A later entity with the same code has another id.
    pub id: String,
    /// Unique business key.
    pub code: String,
    pub message: String,
    /// Due date (RFC 3339).
    pub when: String,
    pub records: Option<Vec<Record>>,
    /// Changes with each write.
    pub revision: Revision,
    /// The load operation that wrote this version, if known.
    pub op: Option<OpId>,
}

/// A result from the cache for outages.
#[derive(Debug)]
pub struct Stale<T> {
    pub value: T,
    /// The time since the cache was last in contact with the store.
    pub age: Duration,
}

/// Filter and paging of a list request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Query {
    /// Only entities with exactly this due date.
    pub when: Option<String>,
    /// Maximum page size; `None` for the store's default.
    pub limit: Option<u32>,
    /// [`Page::next`] of the previous page.
    pub from: Option<String>,
    /// Allows a stale result from a cache, if the store has one.
    pub cached: bool,
}

impl Query {
    /// Returns the requested limit, or the default, within the allowed range.
    fn page_size(&self) -> u32 {
        self.limit.unwrap_or(DEFAULT_PAGE_SIZE).clamp(1, MAX_PAGE_SIZE)
    }
}

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    /// Sorted by code.
    pub items: Vec<Entity>,
    /// Token for the next page; `None` on the last page.
    pub next: Option<String>,
    /// The position from which to follow changes after this page, if the store reports it.
    pub revision: Option<Revision>,
}

/// What happened to an entity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ChangeKind {
    Created,
    Updated,
    Deleted,
}

/// A change of an entity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    pub kind: ChangeKind,
    /// The entity after the change. For a delete: its last content, with the revision of the
    /// delete.
    pub entity: Entity,
}

/// Changes in order. The stream ends after an error.
pub type ChangeStream = BoxStream<'static, Result<Change, StoreError>>;

/// Where a stream of changes starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Position {
    Now,
    After(Revision),
}

/// A write, as part of a transaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Write<'a> {
    #[serde(borrow)]
    Create(Draft<'a>),
    #[serde(borrow)]
    Update(Draft<'a>),
    /// Deletes the entity with this code.
    #[serde(borrow)]
    Delete(Cow<'a, str>),
}

/// Why a request to a store failed. Each variant carries the store's message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// The entity already exists, has another revision than expected, or was written concurrently.
    #[error("conflict: {0}")]
    Conflict(String),
    #[error("not found: {0}")]
    NotFound(String),
    /// The client lacks permission.
    #[error("denied: {0}")]
    Denied(String),
    /// The request is malformed or violates a business rule.
    #[error("invalid: {0}")]
    Invalid(String),
    /// The entity is too large, or there are too many entities.
    #[error("too large: {0}")]
    TooLarge(String),
    /// The store is overloaded; a retry can succeed.
    #[error("throttled: {reason}")]
    Throttled {
        reason: String,
        /// Retry delay, if the store gave one.
        after: Option<Duration>,
    },
    /// The store no longer has the history after the requested position.
    #[error("expired: {0}")]
    Expired(String),
    /// The store lacks this feature: see [`Limitation`].
    #[error("unsupported: {0}")]
    Unsupported(String),
    /// A required component is down. Nothing was written.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// The write may or may not have been stored.
    #[error("unknown outcome: {0}")]
    Indeterminate(String),
}

/// The result of a store request, with the timestamps for its span.
#[derive(Debug, Clone)]
pub struct Timed<T> {
    pub result: Result<T, StoreError>,
    /// When the request was handed to the transport.
    pub sent: Mono,
    /// When the last byte of the response was read, or the request failed.
    pub done: Mono,
    /// HTTP status, if the store uses HTTP and responded.
    pub status: Option<u16>,
}

/// A feature of [`Store`] that a system lacks. The conformance tests verify each declared
/// limitation, and reports show it as a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Limitation {
    /// Several writes cannot be atomic.
    NoTransaction,
    /// Any query other than by code reads all entities.
    NoQuery,
    /// Lists ignore the limit.
    NoPage,
    /// Updates and deletes cannot require a revision.
    NoPrecondition,
    /// Clients cannot distinguish kinds of error.
    OneRefusal,
    /// Invalid entities are accepted.
    NoRules,
    /// Old positions expire, so streams cannot resume from them.
    PositionsExpire,
    /// Codes must be DNS subdomains.
    PlainCodes,
    /// Codes that are not DNS subdomains are listed out of order.
    OwnOrder,
    /// Some valid entities are too large to store.
    SmallEntities,
}

/// Storage for the entities of one tenant: a namespace, or the tenant's rows. The `op` arguments
/// identify the load operation, for tracing.
pub trait Store: Send + Sync + 'static {
    /// Returns the features that this store lacks.
    fn limitations(&self) -> Vec<Limitation>;

    /// Creates an entity. Fails with `Conflict` if its code exists.
    fn create(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
    ) -> impl Future<Output = Timed<Entity>> + Send;

    /// Reads the entity with this code.
    fn get(&self, op: Option<OpId>, code: &str) -> impl Future<Output = Timed<Entity>> + Send;

    /// Reads one page of the entities that match `query`.
    fn list(&self, op: Option<OpId>, query: &Query) -> impl Future<Output = Timed<Page>> + Send;

    /// Returns the last known version of an entity, if the store keeps a cache for outages.
    fn get_stale(&self, _code: &str) -> Option<Stale<Entity>> {
        None
    }

    /// Returns a page from that cache.
    fn list_stale(&self, _query: &Query) -> Option<Stale<Page>> {
        None
    }

    /// Replaces an entity; with `expected`, only if it still has that revision.
    fn update(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> impl Future<Output = Timed<Entity>> + Send;

    /// Deletes and returns an entity; with `expected`, only if it still has that revision.
    fn delete(
        &self,
        op: Option<OpId>,
        code: &str,
        expected: Option<&Revision>,
    ) -> impl Future<Output = Timed<Entity>> + Send;

    /// Applies all writes or none. Returns the entities in order; for a delete, the last version.
    fn transact(
        &self,
        op: Option<OpId>,
        writes: &[Write<'_>],
    ) -> impl Future<Output = Timed<Vec<Entity>>> + Send;

    /// Streams each change after `from` once, in order. If the stream ends, resume it from the
    /// revision of the last change.
    fn changes(&self, from: Position) -> impl Future<Output = Timed<ChangeStream>> + Send;
}

/// A notification that the application received for a Todo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Notice {
    pub todo_id: String,
    /// Time of the notification, as its sender reported it.
    pub issued_at: String,
}

/// Storage for notifications that all gateway replicas share, and that survives restarts.
pub trait NoticeStore: Send + Sync + 'static {
    /// Replaces the last notice of an entity. `code` speeds up the lookup. Does nothing if the
    /// entity is deleted.
    fn save_notice(
        &self,
        notice: &Notice,
        code: Option<&str>,
    ) -> impl Future<Output = Result<(), StoreError>> + Send;

    /// Returns the last notice of each existing entity, sorted by id.
    fn notices(&self) -> impl Future<Output = Result<Vec<Notice>, StoreError>> + Send;
}

impl StoreError {
    /// Returns the store's message, without the kind of error.
    pub fn reason(&self) -> &str {
        match self {
            Self::Conflict(reason)
            | Self::NotFound(reason)
            | Self::Denied(reason)
            | Self::Invalid(reason)
            | Self::TooLarge(reason)
            | Self::Throttled { reason, .. }
            | Self::Expired(reason)
            | Self::Unsupported(reason)
            | Self::Unavailable(reason)
            | Self::Indeterminate(reason) => reason,
        }
    }
}

impl<T> Timed<T> {
    /// Like [`Result::map`]; keeps the timestamps.
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Timed<U> {
        self.and_then(|value| Ok(convert(value)))
    }

    /// Like [`Result::and_then`]; keeps the timestamps.
    pub fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, StoreError>) -> Timed<U> {
        let Self { result, sent, done, status } = self;
        Timed { result: result.and_then(convert), sent, done, status }
    }

    /// Wraps an error that occurred before any request was sent.
    pub fn unsent(error: StoreError) -> Self {
        let now = Mono::now();
        Self { result: Err(error), sent: now, done: now, status: None }
    }
}
