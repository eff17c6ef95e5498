//! The words for the anomalies, requests and responses of a history.

use kab_history::{
    Anomaly, Consistency, Event, EventKind, Key, Operation, Precondition, Request, Response,
    Version,
};
use kab_verdict::history::FaultImpact;

/// The name of an anomaly, and the sentence that explains it.
pub(super) const fn anomaly(anomaly: Anomaly) -> (&'static str, &'static str) {
    match anomaly {
        Anomaly::IgnoredFinalizer => (
            "Ignored finalizer",
            "A DELETE removed an object that had a finalizer, instead of marking it for deletion.",
        ),
        Anomaly::IgnoredPrecondition => (
            "Ignored precondition",
            "A write that required one revision succeeded, although the object already had a newer one.",
        ),
        Anomaly::RepeatedRemoval => (
            "Repeated removal",
            "Two requests both reported that they removed the same object, but only one can have done so.",
        ),
        Anomaly::WrongRevision => (
            "Wrong revision",
            "The server stored a write, but returned another revision than the stored object has.",
        ),
        Anomaly::LostWrite => (
            "Lost write",
            "The server acknowledged a write, but it is missing afterwards, and no read or watch ever saw it.",
        ),
        Anomaly::DeletedObjectReturns => (
            "Deleted object returns",
            "A response contains an object, although the server had acknowledged its removal before the request began.",
        ),
        Anomaly::TornList => (
            "Torn LIST",
            "The items of a LIST differ from the objects that existed at the revision of that LIST.",
        ),
        Anomaly::StaleRead => (
            "Stale read",
            "A request had to see a change, but its response shows a state without that change.",
        ),
        Anomaly::DroppedEvent => {
            ("Dropped event", "A watch continued past a change without delivering it.")
        }
        Anomaly::WrongEvent => (
            "Wrong event",
            "A watch delivered an event twice, out of order, or with the wrong type.",
        ),
        Anomaly::PhantomWrite => (
            "Phantom write",
            "A response shows a change or a deletion that no request can have made.",
        ),
        Anomaly::AmbiguousRevision => (
            "Ambiguous revision",
            "Two different changes have the same revision, or one change has two revisions.",
        ),
        Anomaly::RevisionWentBack => (
            "Revision went back",
            "A write got a lower revision than one that a client had seen before the write began.",
        ),
        Anomaly::NotLinearizable => (
            "Not linearizable",
            "No order of the requests for an object explains one response; the example adds the closest writes.",
        ),
    }
}

/// Names a fault, with its targets in brackets.
pub(super) fn fault(fault: &FaultImpact) -> String {
    match fault.targets.is_empty() {
        true => fault.fault.clone(),
        false => format!("{} ({})", fault.fault, fault.targets.join(", ")),
    }
}

pub(super) const fn verb(request: Request) -> &'static str {
    match request {
        Request::Create { .. } => "CREATE",
        Request::Get(_) => "GET",
        Request::List(_) => "LIST",
        Request::Update { .. } => "UPDATE",
        Request::Patch { .. } => "PATCH",
        Request::Delete { .. } => "DELETE",
        Request::Watch { .. } => "WATCH",
    }
}

/// Describes a request with its conditions: `DELETE, only if at revision 7`.
pub(super) fn request(request: Request) -> String {
    let finalizer = match (request, request.finalizer()) {
        (_, Some(true)) => " with a finalizer",
        (Request::Create { .. }, _) | (_, None) => "",
        (_, Some(false)) => " to no finalizers",
    };
    let condition = match (request, request.precondition()) {
        (Request::Get(consistency) | Request::List(consistency), _) => match consistency {
            Consistency::Latest => String::new(),
            Consistency::NotOlderThan(revision) => format!(" not older than revision {revision}"),
            Consistency::Exact(revision) => format!(" at exactly revision {revision}"),
        },
        (Request::Watch { after }, _) => format!(" after revision {after}"),
        (_, Precondition::None) => String::new(),
        (_, Precondition::Revision(revision)) => format!(", only if at revision {revision}"),
        (_, Precondition::Uid(hash)) => format!(", only if it has {}", uid(hash)),
    };
    format!("{}{finalizer}{condition}", verb(request))
}

/// Describes the response in an excerpt about the object `key`.
pub(super) fn response(operation: &Operation, key: Option<Key>, name_prefix: &str) -> String {
    match &operation.response {
        Response::Object(object) => version(object),
        Response::Removed { uid: Some(hash) } => format!("object removed ({})", uid(*hash)),
        Response::Removed { uid: None } => "object removed".to_owned(),
        Response::NotFound => "not found".to_owned(),
        Response::AlreadyExists => "already exists".to_owned(),
        Response::Conflict => "conflict".to_owned(),
        Response::Rejected => "rejected".to_owned(),
        Response::Unknown => "unknown outcome".to_owned(),
        Response::List { revision, .. } if key.is_none() => format!("list at revision {revision}"),
        Response::List { revision, items } if items.is_empty() => {
            format!("list at revision {revision}, without the object")
        }
        Response::List { revision, items } => {
            let items: Vec<_> = items.iter().map(|(_, item)| version(item)).collect();
            format!(
                "list at revision {revision}, with the object at {}",
                items.join(" and again at ")
            )
        }
        Response::Events { bookmark, events } => {
            let events = events.iter().map(|one| event(one, key, name_prefix));
            let parts: Vec<_> = events
                .chain((*bookmark > 0).then(|| format!("BOOKMARK at revision {bookmark}")))
                .collect();
            parts.join(", then ")
        }
    }
}

fn event(event: &Event, key: Option<Key>, name_prefix: &str) -> String {
    let kind = match event.kind {
        EventKind::Added => "ADDED",
        EventKind::Modified => "MODIFIED",
        EventKind::Deleted => "DELETED",
    };
    match Some(event.key) == key {
        true => format!("{kind} at {}", version(&event.version)),
        false => {
            format!("{kind} at revision {} ({name_prefix}{})", event.version.revision, event.key)
        }
    }
}

fn version(version: &Version) -> String {
    let finalizer = if version.finalizer { ", finalizer" } else { "" };
    let deleting = if version.deleting { ", marked for deletion" } else { "" };
    format!(
        "revision {} (value of operation {}, {}{finalizer}{deleting})",
        version.revision,
        version.write,
        uid(version.uid)
    )
}

/// Four digits are enough to tell the objects of one example apart.
fn uid(hash: u64) -> String {
    format!("UID hash {:04x}", hash & 0xffff)
}
