//! Counts which instance's webhook validated each write. With several instances of a system in one
//! cluster, a webhook with too broad a scope also receives the writes of the others.

use std::collections::HashMap;

use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::join::Joined;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::process::{instance_of, kind_of};
use kab_evidence::span::Span;

use crate::measure::measurements::{CellMeasurements, Reviews};

impl CellMeasurements {
    /// Adds [`Reviews`] to each step, if any webhook ran. Loads always write to the first instance.
    pub(crate) fn add_reviews(
        &mut self,
        folder: &CellFolder,
        joined: &Joined,
    ) -> Result<(), JsonlError> {
        let files = kab_evidence::join::span_files(folder)?;
        let name = |file: &std::path::Path| {
            file.file_stem().and_then(|name| name.to_str()).unwrap_or_default().to_owned()
        };
        let webhook_files: Vec<_> =
            files.iter().filter(|file| kind_of(&name(file)) == Some("webhook")).collect();
        if webhook_files.is_empty() {
            return Ok(());
        }
        let has_other_instances =
            webhook_files.iter().any(|file| instance_of(&name(file)).0.is_some());
        let zero = Reviews { own: 0, foreign: has_other_instances.then_some(0) };
        let mut reviews = vec![zero; joined.steps.len()];
        if has_other_instances {
            let steps: HashMap<OpId, u16> =
                joined.traces.iter().map(|trace| (trace.op, trace.step)).collect();
            for file in webhook_files {
                let own = instance_of(&name(file)).0.is_none();
                jsonl::for_each(file, |span: Span| {
                    let Span::Webhook { op: Some(op), .. } = span else { return };
                    let step = steps.get(&op).and_then(|step| reviews.get_mut(usize::from(*step)));
                    if let Some(reviews) = step {
                        *(if own { &mut reviews.own } else { reviews.foreign.get_or_insert(0) }) +=
                            1;
                    }
                })?;
            }
        } else {
            // With one instance the traces are enough. Reading the files again takes a second per
            // million operations.
            for trace in joined.traces.iter().filter(|trace| trace.webhook.is_some()) {
                if let Some(reviews) = reviews.get_mut(usize::from(trace.step)) {
                    reviews.own += 1;
                }
            }
        }
        for (name, counts) in joined.steps.iter().zip(reviews) {
            if let Some(step) = self.steps.iter_mut().find(|step| step.name == *name) {
                step.reviews = Some(counts);
            }
        }
        Ok(())
    }
}
