//! The specification: what one request does to one object when nothing else runs.

use crate::operation::{Precondition, Request, Response, Version};

/// A stored object. A field is `None` if a write with an unknown outcome set it, unseen.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Stored {
    pub revision: Option<u64>,
    /// The id of the operation whose value the object holds.
    pub write: Option<u64>,
    pub uid: Option<u64>,
    /// True if the object has a finalizer.
    pub finalizer: bool,
    /// True if `deletionTimestamp` is set.
    pub deleting: bool,
}

impl From<Version> for Stored {
    fn from(Version { revision, write, uid, finalizer, deleting }: Version) -> Self {
        Self { revision: Some(revision), write: Some(write), uid: Some(uid), finalizer, deleting }
    }
}

pub(crate) enum Effect {
    /// Returns the object as it is.
    Reads(Stored),
    /// Changes nothing, and returns this error.
    Fails(Response),
    /// Stores and returns a new version. The server chooses its revision.
    Stores(Stored),
    Removes,
}

/// The effect of `request`, which stores the value `write`, on `object`.
pub(crate) fn apply(object: Option<Stored>, request: Request, write: Option<u64>) -> Effect {
    let object = match (object, request) {
        (None, Request::Create { finalizer }) => {
            return Effect::Stores(Stored { write, finalizer, ..Stored::default() });
        }
        (Some(_), Request::Create { .. }) => return Effect::Fails(Response::AlreadyExists),
        (None, _) => return Effect::Fails(Response::NotFound),
        (Some(object), _) => object,
    };
    let precondition_holds = match request.precondition() {
        Precondition::None => true,
        Precondition::Revision(revision) => object.revision == Some(revision),
        Precondition::Uid(uid) => object.uid == Some(uid),
    };
    let finalizer = request.finalizer().unwrap_or(object.finalizer);
    match request {
        _ if !precondition_holds => Effect::Fails(Response::Conflict),
        Request::Delete { .. } if !finalizer => Effect::Removes,
        Request::Delete { .. } if !object.deleting => {
            Effect::Stores(Stored { revision: None, deleting: true, ..object })
        }
        _ if !request.stores_value() => Effect::Reads(object),
        _ if object.deleting && !finalizer => Effect::Removes,
        _ => Effect::Stores(Stored { revision: None, write, finalizer, ..object }),
    }
}
