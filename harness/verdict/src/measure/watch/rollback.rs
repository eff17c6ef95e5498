//! Detects that revisions went back, as after a restore from a backup.
//!
//! The watch check identifies and orders changes by their revisions. If a later write has the same
//! or a lower revision, the check can neither find losses nor rule them out. A write that changes
//! nothing is no sign of that: the API server returns the revision that the object already has.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::time::Duration;

use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::join::{Trace, oplog_files};
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::oplog::{OpKind, OpRecord};
use kab_evidence::watch::Revision;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::files::WatchFile;
use crate::measure::loss::{Loss, listed};
use crate::values::value::grouped;

/// The first write whose revision is not above that of a write acknowledged before it was sent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Rollback {
    /// The highest revision acknowledged before.
    pub from: Revision,
    /// The revision of that write.
    pub to: Revision,
    /// Acknowledged writes from that one on.
    pub writes: u64,
    /// Of these, in no event and no list of any watcher. They are matched by operation id.
    pub unseen: u64,
    /// The first of these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_unseen: Vec<Loss>,
}

/// Which object each write and each event is about.
#[derive(Default)]
pub(super) struct Objects<'a> {
    uids: HashMap<OpId, String>,
    watched: HashSet<(Revision, &'a str)>,
}

impl<'a> Objects<'a> {
    /// Collects the UIDs of writes, and of the events in `files`. Traces keep no UIDs, so this
    /// reads the operation log again.
    pub fn read(folder: &CellFolder, files: &'a [WatchFile]) -> Result<Self, JsonlError> {
        let mut uids = HashMap::new();
        for file in oplog_files(folder)? {
            jsonl::for_each(&file, |line: OpRecord| {
                uids.extend(line.uid.map(|uid| (line.op, uid)));
            })?;
        }
        let events = files.iter().flat_map(|file| &file.events);
        Ok(Self { uids, watched: events.map(|event| (event.rv, event.uid.as_str())).collect() })
    }
}

impl Rollback {
    /// Finds the first rollback among the `acknowledged` writes of one collection. `seen` has the
    /// operations that any watcher received. Writes less than `clock_error` apart count as concurrent.
    pub(super) fn find<'a>(
        acknowledged: impl Iterator<Item = &'a Trace>,
        seen: &HashSet<OpId>,
        objects: &Objects<'_>,
        clock_error: Duration,
    ) -> Option<Self> {
        let mut sent: Vec<&Trace> = acknowledged.collect();
        sent.sort_unstable_by_key(|trace| (trace.sent, trace.op));
        let mut done: Vec<_> = sent
            .iter()
            .filter_map(|t| Some((t.done?.plus(clock_error), t.revision?.get(), t.op)))
            .collect();
        done.sort_unstable();
        let mut done = done.into_iter().peekable();
        let mut from = 0;
        let (mut latest, mut owners) = (HashMap::new(), HashMap::new());
        // Concurrent writes may get their revisions in any order.
        let (first, to) = sent.iter().enumerate().find_map(|(index, trace)| {
            while let Some((_, revision, op)) = done.next_if(|(at, ..)| Some(*at) < trace.sent) {
                from = revision.max(from);
                if let Some(uid) = objects.uids.get(&op) {
                    let highest = latest.entry(uid).or_insert(revision);
                    *highest = revision.max(*highest);
                    owners.insert(revision, uid);
                }
            }
            let to = trace.revision?.get();
            let is_current = objects.uids.get(&trace.op).is_some_and(|uid| {
                let is_its_own = match owners.get(&to) {
                    Some(owner) => *owner == uid,
                    None => objects.watched.contains(&(to, uid.as_str())),
                };
                is_its_own && latest.get(&uid).is_none_or(|highest| *highest <= to)
            });
            let unchanged = is_current && trace.kind != OpKind::Create && !seen.contains(&trace.op);
            (to <= from && !unchanged).then_some((index, to))
        })?;
        let mut found = Self { from, to, writes: (sent.len() - first) as u64, ..Self::default() };
        for trace in sent.iter().skip(first).filter(|trace| !seen.contains(&trace.op)) {
            found.unseen += 1;
            Loss::note(&mut found.first_unseen, trace.op);
        }
        Some(found)
    }

    /// Why the guarantees cannot be checked.
    pub fn why(&self) -> String {
        match self.from == self.to {
            true => format!("revision {} was used twice", self.to),
            false => format!("revisions went back from {} to {}", self.from, self.to),
        }
    }
}

/// The reason, and what is known without revisions.
impl fmt::Display for Rollback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}, and {} of {} writes acknowledged since then reached no watcher{}",
            self.why(),
            grouped(self.unseen),
            grouped(self.writes),
            listed(&self.first_unseen)
        )
    }
}
