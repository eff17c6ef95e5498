//! The message that the relay publishes to NATS for each change, and that consumers forward.

use std::borrow::Cow;

use kab_evidence::span::Change;
use serde::{Deserialize, Serialize};

use crate::store::ChangeKind;

/// A change of a Todo: the body of both the NATS message and the subscriber's notification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Announcement<'a> {
    #[serde(borrow)]
    pub(super) todo_id: Cow<'a, str>,
    /// Time of the change (RFC 3339).
    #[serde(borrow)]
    pub(super) issued_at: Cow<'a, str>,
    pub(super) change: ChangeKind,
    /// Revision after the change. Notifications can arrive out of order: the highest is the newest.
    #[serde(borrow)]
    pub(super) revision: Cow<'a, str>,
}

impl Announcement<'_> {
    /// Returns the kind of change to record in a span.
    pub(super) const fn span_change(&self) -> Change {
        match self.change {
            ChangeKind::Created | ChangeKind::Updated => Change::Applied,
            ChangeKind::Deleted => Change::Deleted,
        }
    }
}
