//! Counts how many deletes the subscribers were notified of.
//!
//! A delete stores no operation id, so its notifications are matched by the object's UID and by
//! time.

use std::collections::{HashMap, HashSet};

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::join::Joined;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_evidence::record::CellRecord;
use kab_evidence::span::Span;

use crate::measure::loss::Loss;
use crate::measure::measurements::{CellMeasurements, Deletes};
use crate::measure::step_setup::subscribers_before;

pub(crate) struct AcknowledgedDelete {
    pub op: OpId,
    pub step: String,
    pub name: Option<String>,
    pub uid: Option<String>,
    /// Only a response with the object has one, as after a delete that waits for a finalizer.
    pub revision: Option<u64>,
    pub sent: Mono,
    pub done: Mono,
}

impl CellMeasurements {
    /// Adds [`Deletes`] to each step that deleted objects. Reads no file if no delete was
    /// acknowledged.
    pub(crate) fn add_deletes(
        &mut self,
        folder: &CellFolder,
        cell: &CellRecord,
        joined: &Joined,
    ) -> Result<(), JsonlError> {
        let deleted = acknowledged(folder, joined)?;
        if deleted.is_empty() {
            return Ok(());
        }
        let by_uid = receipts(folder, joined)?;
        for step in &mut self.steps {
            let subscribers = subscribers_before(cell, &step.name);
            let of_step = || deleted.iter().filter(|deleted| deleted.step == step.name);
            let expected = of_step().count() as u64 * u64::from(subscribers);
            if expected == 0 {
                continue;
            }
            let notified_subscribers = |deleted: &AcknowledgedDelete| -> u64 {
                let Some(receipts) = deleted.uid.as_ref().and_then(|uid| by_uid.get(uid)) else {
                    return 0;
                };
                let after = receipts.iter().filter(|(_, at)| *at > deleted.sent);
                let by: HashSet<u32> =
                    after.map(|(by, _)| *by).filter(|by| *by < subscribers).collect();
                by.len() as u64
            };
            let announced = of_step().map(notified_subscribers).sum();
            let mut first_lost = Vec::new();
            for deleted in
                of_step().filter(|deleted| notified_subscribers(deleted) < u64::from(subscribers))
            {
                Loss::note(&mut first_lost, deleted.op);
            }
            step.deletes = Some(Deletes { expected, announced, first_lost });
        }
        Ok(())
    }
}

/// Reads the acknowledged deletes. If a response has no UID, uses that of the last object created
/// with the same key.
pub(crate) fn acknowledged(
    folder: &CellFolder,
    joined: &Joined,
) -> Result<Vec<AcknowledgedDelete>, JsonlError> {
    if !joined
        .traces
        .iter()
        .any(|trace| trace.kind == OpKind::Delete && trace.outcome == Outcome::Ok)
    {
        return Ok(Vec::new());
    }
    let mut created: HashMap<String, String> = HashMap::new();
    let mut deleted = Vec::new();
    for file in kab_evidence::join::oplog_files(folder)? {
        jsonl::for_each(&file, |line: OpRecord| {
            if line.outcome != Outcome::Ok {
                return;
            }
            match line.kind {
                OpKind::Create => {
                    created.extend(line.key.zip(line.uid));
                }
                OpKind::Delete => deleted.push(line),
                _ => {}
            }
        })?;
    }
    let resolve = |OpRecord { op, step, key, uid, rv, sent, done, .. }| {
        let uid = uid.or_else(|| created.get(key.as_ref()?).cloned());
        let revision = rv.and_then(|rv| rv.parse().ok());
        Some(AcknowledgedDelete { op, step, name: key, uid, revision, sent: sent?, done: done? })
    };
    Ok(deleted.into_iter().filter_map(resolve).collect())
}

/// Returns subscriber and time of each notification, by object UID. Leaves out notifications of
/// creates and updates, which may arrive after the delete was sent.
fn receipts(
    folder: &CellFolder,
    joined: &Joined,
) -> Result<HashMap<String, Vec<(u32, Mono)>>, JsonlError> {
    let written: HashMap<OpId, u64> = joined
        .traces
        .iter()
        .filter(|trace| trace.kind.has_payload())
        .filter_map(|trace| Some((trace.op, trace.revision?.get())))
        .collect();
    let is_for_write = |op: Option<OpId>, rv: Option<&String>| {
        let revision = rv.and_then(|rv| rv.parse::<u64>().ok());
        revision.is_some() && op.and_then(|op| written.get(&op).copied()) == revision
    };
    let mut by_uid: HashMap<String, Vec<(u32, Mono)>> = HashMap::new();
    for file in kab_evidence::join::span_files(folder)? {
        let name = file.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if !name.starts_with("subscriber-") {
            continue;
        }
        jsonl::for_each(&file, |span: Span| {
            if let Span::Delivery { op, subscriber, uid, rv, received } = span
                && !uid.is_empty()
                && !is_for_write(op, rv.as_ref())
            {
                by_uid.entry(uid).or_default().push((subscriber, received));
            }
        })?;
    }
    Ok(by_uid)
}
