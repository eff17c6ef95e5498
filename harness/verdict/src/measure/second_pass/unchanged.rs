//! Counts the writes that changed nothing. The API server acknowledges these with the resourceVersion that the object
//! had already.
//!
//! kab knows only the versions of its own writes. So after each change by another client, it misses one such write.

use std::collections::{HashMap, HashSet};

use kab_evidence::folder::CellFolder;
use kab_evidence::join::{Joined, oplog_files};
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::kinds::StepVerb;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_evidence::record::CellRecord;
use kab_evidence::results::EtcdResults;

use crate::measure::measurements::CellMeasurements;

impl CellMeasurements {
    /// Sets `ops.unchanged` of each step. Reads no file if all writes have different revisions.
    pub(crate) fn add_unchanged(
        &mut self,
        folder: &CellFolder,
        cell: &CellRecord,
        joined: &Joined,
    ) -> Result<(), JsonlError> {
        let repeated = repeated_revisions(joined);
        if repeated.is_empty() {
            return Ok(());
        }
        // After a restore, different objects can get the same revision.
        let mut by_version: HashMap<(String, u64), Vec<OpRecord>> = HashMap::new();
        for file in oplog_files(folder)? {
            jsonl::for_each(&file, |line: OpRecord| {
                let revision = line.rv.as_ref().and_then(|rv| rv.parse().ok());
                if let Some((key, revision)) = line.key.clone().zip(revision)
                    && is_stored(line.kind, line.outcome)
                    && repeated.contains(&revision)
                {
                    by_version.entry((key, revision)).or_default().push(line);
                }
            })?;
        }
        for ((_, revision), mut writes) in by_version {
            writes.sort_by_key(|write| write.sent);
            for (earlier, write) in writes.iter().zip(&writes[1..]) {
                if write.kind != OpKind::Create && !was_restored(cell, revision, earlier, write) {
                    self.count_unchanged(write);
                }
            }
        }
        Ok(())
    }

    fn count_unchanged(&mut self, write: &OpRecord) {
        let Some(step) = self.steps.iter_mut().find(|step| step.name == write.step) else { return };
        let of_kind = step.kinds.iter_mut().filter(|of| of.kind == write.kind);
        for ops in step.ops.iter_mut().chain(of_kind.map(|of| &mut of.ops)) {
            ops.unchanged += 1;
        }
    }
}

/// Returns true if a step between the two writes has set the database back, so that it gave out `revision` again.
fn was_restored(cell: &CellRecord, revision: u64, earlier: &OpRecord, later: &OpRecord) -> bool {
    let mut between = cell
        .steps
        .iter()
        .filter(|step| earlier.sent < step.ended && Some(step.started) < later.done);
    between.any(|step| match step.results_of::<EtcdResults>() {
        Some(etcd) => etcd.revision < revision,
        // In PostgreSQL, each update gets a new revision, so only a restore can repeat one.
        None => step.verb == StepVerb::Servers,
    })
}

fn is_stored(kind: OpKind, outcome: Outcome) -> bool {
    kind.has_payload() && outcome == Outcome::Ok
}

fn repeated_revisions(joined: &Joined) -> HashSet<u64> {
    let writes = joined.traces.iter().filter(|trace| is_stored(trace.kind, trace.outcome));
    let mut revisions: Vec<u64> = writes.filter_map(|trace| Some(trace.revision?.get())).collect();
    revisions.sort_unstable();
    revisions.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect()
}
