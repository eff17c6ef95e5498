//! Cuts the operations of a violation down to what a reader needs: a LIST to one object, and a watch
//! to the events around one revision.

use crate::operation::{Event, Operation, Response};
use crate::violation::{Anomaly, Violation};

impl Violation {
    /// Returns the operations from `history`, the most suspect first. A watch starts and ends with the
    /// events that it keeps.
    pub fn excerpt(&self, history: &[Operation]) -> Vec<Operation> {
        let operations = self
            .operations
            .iter()
            .filter_map(|id| history.iter().find(|operation| operation.id == *id));
        operations.map(|operation| self.shorten(operation)).collect()
    }

    fn shorten(&self, operation: &Operation) -> Operation {
        match &operation.response {
            Response::List { revision, items } => {
                let items =
                    items.iter().filter(|(key, _)| Some(*key) == self.key).copied().collect();
                Operation { response: Response::List { revision: *revision, items }, ..*operation }
            }
            Response::Events { bookmark, events } => {
                let events = self.relevant(events);
                // The bookmark matters only if no event proves that the watch passed the revision.
                let has_passed = events.last().map(|event| event.version.revision) >= self.revision;
                let bookmark = if has_passed { 0 } else { *bookmark };
                Operation {
                    start: events.first().map_or(operation.start, |event| event.at),
                    end: events.last().map_or(operation.end, |event| event.at),
                    response: Response::Events { bookmark, events },
                    ..*operation
                }
            }
            _ => operation.clone(),
        }
    }

    /// The event with the violation's revision, or else the events on both sides of the gap.
    fn relevant(&self, events: &[Event]) -> Vec<Event> {
        let revision = self.revision.unwrap_or_default();
        // The response to a lost write can have the revision of another object's change.
        let is_meant = |event: &Event| {
            event.version.revision == revision && self.anomaly != Anomaly::LostWrite
        };
        let Some(at) = events.iter().rposition(is_meant) else {
            let before = events.iter().rfind(|event| event.version.revision <= revision);
            let after = events.iter().find(|event| event.version.revision > revision);
            return before.into_iter().chain(after).copied().collect();
        };
        // An event in a wrong place is wrong only beside the one before it.
        let is_about_sequence = matches!(self.anomaly, Anomaly::WrongEvent | Anomaly::DroppedEvent);
        let earlier = events[..at]
            .iter()
            .rfind(|event| event.version.revision >= revision || Some(event.key) == self.key);
        earlier.filter(|_| is_about_sequence).into_iter().chain([&events[at]]).copied().collect()
    }
}
