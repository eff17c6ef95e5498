//! Whether revisions went back, as after a restore from a backup.
//!
//! The watch check identifies and orders changes by their revisions. If a later write has the same
//! or a lower revision, the check can neither find losses nor rule them out.

use std::collections::HashSet;
use std::fmt;

use kab_evidence::id::OpId;
use kab_evidence::join::Trace;
use kab_evidence::watch::Revision;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::loss::{Loss, listed};
use crate::value::grouped;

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

impl Rollback {
    /// Searches the `acknowledged` writes of one collection; watchers have `seen` these operations.
    pub(super) fn find<'a>(
        acknowledged: impl Iterator<Item = &'a Trace>,
        seen: &HashSet<OpId>,
    ) -> Option<Self> {
        let mut sent: Vec<&Trace> = acknowledged.collect();
        sent.sort_unstable_by_key(|trace| (trace.sent, trace.op));
        let mut done: Vec<_> = sent.iter().filter_map(|t| t.done.zip(t.revision)).collect();
        done.sort_unstable();
        let mut done = done.into_iter().peekable();
        let mut from = 0;
        // Concurrent writes may get their revisions in any order.
        let (first, to) = sent.iter().enumerate().find_map(|(index, trace)| {
            while let Some((_, revision)) = done.next_if(|(at, _)| Some(*at) < trace.sent) {
                from = revision.get().max(from);
            }
            let to = trace.revision?.get();
            (to <= from).then_some((index, to))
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
