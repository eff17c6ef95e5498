//! Looks up the examples of lost changes in the operation log, because traces do not keep keys.

use std::collections::HashMap;

use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::join::oplog_files;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::oplog::OpRecord;
use kab_evidence::record::CellRecord;

use crate::measure::loss::Loss;
use crate::measure::measurements::CellMeasurements;

impl CellMeasurements {
    /// Adds key, kind and time to each loss. Reads no file if nothing was lost.
    pub(crate) fn add_loss_details(
        &mut self,
        folder: &CellFolder,
        cell: &CellRecord,
    ) -> Result<(), JsonlError> {
        let mut by_op: HashMap<OpId, Vec<&mut Loss>> = HashMap::new();
        for loss in self.losses().into_iter().flatten() {
            if let Some(op) = loss.op {
                by_op.entry(op).or_default().push(loss);
            }
        }
        if by_op.is_empty() {
            return Ok(());
        }
        for file in oplog_files(folder)? {
            jsonl::for_each(&file, |line: OpRecord| {
                for loss in by_op.remove(&line.op).unwrap_or_default() {
                    loss.complete(&line, cell);
                }
            })?;
        }
        Ok(())
    }

    fn losses(&mut self) -> Vec<&mut Vec<Loss>> {
        let mut all = Vec::new();
        for step in &mut self.steps {
            all.extend(step.delivery.as_mut().map(|found| &mut found.first_lost));
            all.extend(step.stored.as_mut().map(|found| &mut found.first_missing));
            all.extend(step.deletes.as_mut().map(|found| &mut found.first_lost));
        }
        if let Some(watch) = &mut self.watch {
            all.extend(watch.rollback.as_mut().map(|found| &mut found.first_unseen));
            for group in &mut watch.groups {
                all.extend([&mut group.first_lost, &mut group.first_coalesced]);
            }
        }
        all
    }
}
