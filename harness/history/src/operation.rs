//! What clients requested and received. A history is a list of these operations.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The number in an object's name.
pub type Key = u32;

/// One request with its response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Operation {
    pub id: u64,
    pub client: u32,
    /// The number of the server that received the request.
    pub server: u8,
    /// Nanoseconds on the run's clock, read before the request was sent.
    pub start: u64,
    /// Read after the response arrived, or when the client gave up.
    pub end: u64,
    /// Absent for lists and watches, which cover all objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<Key>,
    pub request: Request,
    pub response: Response,
}

/// What a client requested. Create, update and patch store the operation's id in the object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Request {
    Create {
        finalizer: bool,
    },
    Get(Consistency),
    /// All pages of one LIST.
    List(Consistency),
    Update {
        precondition: Precondition,
        finalizer: bool,
    },
    /// Without a value for `finalizer`, the object keeps what it has.
    Patch {
        precondition: Precondition,
        finalizer: Option<bool>,
    },
    Delete {
        precondition: Precondition,
    },
    /// One connection, which asks for the changes after a revision.
    Watch {
        after: u64,
    },
}

/// What the stored object must have for a write to apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Precondition {
    None,
    Revision(u64),
    Uid(u64),
}

/// How recent the result of a read must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Consistency {
    Latest,
    /// `resourceVersion=0` is `NotOlderThan(0)`.
    NotOlderThan(u64),
    Exact(u64),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Response {
    Object(Version),
    /// A delete removed the object, or a write removed the finalizer that kept it.
    Removed {
        uid: Option<u64>,
    },
    NotFound,
    AlreadyExists,
    Conflict,
    List {
        revision: u64,
        items: Vec<(Key, Version)>,
    },
    /// The watch must have delivered all changes up to its last event, and up to `bookmark`.
    Events {
        bookmark: u64,
        events: Vec<Event>,
    },
    /// Certainly not applied, and without information about the object.
    Rejected,
    /// A write with this outcome may happen at any later time, or never.
    Unknown,
}

/// One stored state of an object.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[schemars(rename = "HistoryVersion")]
pub struct Version {
    pub revision: u64,
    /// The id of the operation whose value the object holds.
    pub write: u64,
    /// A hash of the UID, which differs between objects that had the same name.
    pub uid: u64,
    pub finalizer: bool,
    /// True if `deletionTimestamp` is set.
    pub deleting: bool,
}

/// A change that a watch delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "HistoryEvent")]
pub struct Event {
    /// When it arrived.
    pub at: u64,
    pub kind: EventKind,
    pub key: Key,
    /// For a deletion: the last state, with the revision of the deletion.
    pub version: Version,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "HistoryEventKind")]
pub enum EventKind {
    Added,
    Modified,
    Deleted,
}

impl Operation {
    /// Returns true if the response says something about the data, even if only "not found".
    pub const fn is_answered(&self) -> bool {
        !matches!(self.response, Response::Rejected | Response::Unknown)
    }

    /// Returns true if the server confirmed that it stored a value or removed the object.
    pub const fn is_acknowledged_write(&self) -> bool {
        match self.response {
            Response::Object(_) => self.request.stores_value(),
            Response::Removed { .. } => true,
            _ => false,
        }
    }

    /// Returns true if both operations were in flight at the same time.
    pub(crate) const fn overlaps(&self, other: &Self) -> bool {
        self.start <= other.end && other.start <= self.end
    }
}

impl Request {
    pub const fn is_write(self) -> bool {
        self.stores_value() || matches!(self, Self::Delete { .. })
    }

    pub(crate) const fn stores_value(self) -> bool {
        matches!(self, Self::Create { .. } | Self::Update { .. } | Self::Patch { .. })
    }

    pub const fn precondition(self) -> Precondition {
        match self {
            Self::Update { precondition, .. }
            | Self::Patch { precondition, .. }
            | Self::Delete { precondition } => precondition,
            _ => Precondition::None,
        }
    }

    /// Whether the object has a finalizer after this request, if the request decides that.
    pub const fn finalizer(self) -> Option<bool> {
        match self {
            Self::Create { finalizer } | Self::Update { finalizer, .. } => Some(finalizer),
            Self::Patch { finalizer, .. } => finalizer,
            _ => None,
        }
    }
}
