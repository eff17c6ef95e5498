//! Turns a detected fault into a [`Violation`] for the report, with its location and a description.

use kab_evidence::watch::Revision;

use super::deletes::LostDelete;
use super::files::WatchFile;
use super::guarantee::{Guarantee, Violation};
use super::history::{ChangeIndex, History};
use super::state::{After, Fault, Gap, WatcherState};

/// The watcher and the line of its file at which a violation was detected.
pub(super) struct Location<'a> {
    pub file: &'a WatchFile,
    /// All known changes of the watched collection, in order.
    pub history: &'a History,
    /// The watcher's progress through these changes.
    pub state: &'a WatcherState,
    pub line: u32,
}

/// The item that should not have arrived.
#[derive(Debug, Clone, Copy)]
pub(super) enum Arrival {
    Change(ChangeIndex),
    Bookmark(Revision),
}

impl Location<'_> {
    /// Describes an event or bookmark that should not have arrived.
    pub fn fault(&self, arrival: Arrival, fault: Fault) -> Violation {
        let what = match (fault.after, arrival) {
            (After::Itself, _) => "received again".to_owned(),
            (After::Asked(asked), _) => {
                format!("received on a stream that started after {asked}")
            }
            (After::Bookmark(at), _) => format!("received after a bookmark of {at}"),
            (After::Event(last), Arrival::Change(_)) => format!("received after {last}"),
            (After::Event(last), Arrival::Bookmark(_)) => {
                format!("a bookmark received after {last}")
            }
            (After::Between(other), _) => {
                format!("received after {other}, separately from the rest of its revision")
            }
        };
        match arrival {
            Arrival::Change(index) => self.violation(index, self.state.asked, what),
            Arrival::Bookmark(rv) => {
                Violation { rv, ..self.violation(ChangeIndex::MAX, self.state.asked, what) }
            }
        }
    }

    /// Describes a change that never arrived.
    /// `index` is its position in the history, and `gap` says what arrived instead.
    pub fn missing(&self, index: ChangeIndex, gap: Gap) -> Violation {
        let instead = gap.instead;
        let what = match gap.guarantee {
            Guarantee::Bookmarkable => {
                format!("never received, although the bookmark {instead} says that it was sent")
            }
            Guarantee::Resumable => {
                format!("never received: the stream began with {instead}")
            }
            _ => format!("never received, although {instead} was"),
        };
        self.violation(index, gap.stream, what)
    }

    pub fn lost_delete(&self, lost: &LostDelete<'_>) -> Violation {
        let what = "a delete before this revision was never received".to_owned();
        Violation {
            rv: lost.instead,
            name: lost.delete.name.clone(),
            op: Some(lost.delete.op),
            ..self.violation(ChangeIndex::MAX, self.state.asked, what)
        }
    }

    fn violation(&self, index: ChangeIndex, stream: u32, what: String) -> Violation {
        let change = self.history.get(index);
        Violation {
            step: self.file.group.step.clone(),
            line: self.line,
            watcher: self.state.watcher,
            stream,
            rv: change.map_or(0, |change| change.rv),
            name: change.and_then(|change| change.name.as_deref()).map(str::to_owned),
            op: change.and_then(|change| change.op),
            what,
        }
    }
}
