//! Accounts for the operations of a failed worker. Those missing from its operation log are added
//! to the cell's log, so that every scheduled operation is recorded.

use std::collections::HashSet;

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::{self, JsonlError, JsonlWriter};
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_load::workers::{Indices, Report};
use kab_load::{Arrivals, LoadSpec};

/// The outcome class of the added operations.
const CLASS: &str = "worker-lost";

/// Rebuilds the report of a worker that failed at `lost` while it sent `spec`.
///
/// Operations in `worker_log` count as logged. The others have an unknown outcome if they were
/// scheduled before the failure, and are dropped otherwise. A closed loop has no schedule, so
/// nothing is added for it.
pub fn account_for(
    spec: &LoadSpec,
    workers: u32,
    worker_log: &std::path::Path,
    lost: Mono,
    oplog: &JsonlWriter<OpRecord>,
) -> Result<Report, JsonlError> {
    let mut report = Report::default();
    let (mut written, mut acked) = (HashSet::new(), Vec::new());
    let first = spec.work.first_sequence;
    // A truncated last line is reported later, when the evidence is joined.
    jsonl::for_each(worker_log, |record: OpRecord| {
        let index = record.op.number().wrapping_sub(first);
        if written.insert(index) {
            report.count(record.outcome, &record.class);
            acked.extend((record.outcome == Outcome::Ok).then_some(index));
            report.ledger_lines += 1;
        }
    })?;
    if let Arrivals::Open(schedule) = &spec.arrivals {
        report.scheduled = schedule.count();
        for due in schedule.offsets() {
            if written.contains(&due.index) {
                continue;
            }
            let intended = spec.start.plus(due.offset);
            let outcome = if intended <= lost { Outcome::Indeterminate } else { Outcome::Dropped };
            report.count(outcome, CLASS);
            oplog.append(OpRecord {
                op: spec.work.op(due.index),
                step: spec.work.step.clone(),
                kind: spec.work.mix.action(due.index).kind(),
                key: spec.work.key(due.index),
                intended,
                sent: None,
                done: None,
                outcome,
                class: CLASS.to_owned(),
                uid: None,
                rv: None,
                bytes_out: 0,
                bytes_in: 0,
                detail: None,
            });
        }
    }
    report.reached = report.scheduled.max(report.ledger_lines);
    report.acked = Indices::of(acked, workers.into());
    Ok(report)
}
