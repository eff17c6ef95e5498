//! Tells a step that found nothing from one that could not look.

use super::{CellRecord, StepRecord};
use crate::kinds::StepVerb;

/// How a step ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepOutcome<'a> {
    /// It has its results.
    Done,
    /// It could not read what it should observe, so it has no counts. The run continued.
    Unreadable { why: &'a str },
    /// It failed, or was stopped by a signal or by the failure of another step.
    Cancelled,
}

impl CellRecord {
    pub fn outcome_of<'a>(&self, step: &'a StepRecord) -> StepOutcome<'a> {
        if let Some(why) = step.results.why_unreadable() {
            return StepOutcome::Unreadable { why };
        }
        match (step.ended, step.results.is_empty()) {
            (None, _) => StepOutcome::Cancelled,
            // A cell that is cut short gives its running steps an end, but no results.
            (_, true) if self.cut_short.is_some() => StepOutcome::Cancelled,
            // Runs up to commit b30c9540 store nothing for a check that could not read.
            (_, true) if step.verb == StepVerb::Check => {
                StepOutcome::Unreadable { why: "the database did not return its objects" }
            }
            _ => StepOutcome::Done,
        }
    }
}
