//! Decides the claims of a cell whose steps could not continue after a kill for exceeding the memory limit.
//!
//! The kill is a result, so the cell is valid. But it shows only that: any other claim could pass because its load never ran.

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{
    CellRecord, CutShort, RunRecord, StepOutcome, StepRecord, Verdict, VerdictRecord,
};
use kab_scenario::model::Claim;

use crate::findings::tone::Tone;
use crate::measure::measurements::CellMeasurements;
use crate::measure::query::path::Paths;
use crate::values::value::{Value, counted};

pub(crate) fn note(cell: &CellRecord) -> Option<String> {
    let CutShort { step, reason } = cell.cut_short.as_ref()?;
    Some(format!(
        "In {}, a server ran out of memory ({}), and kab takes that for the reason why step {step} failed. The later \
         steps did not run. Its error: {}.",
        cell.id,
        counted(cell.memory_kills.len() as u64, "kill"),
        reason.trim_end_matches('.')
    ))
}

/// Returns true for the step that failed, and for those that ran beside it.
pub(crate) fn was_cancelled(cell: &CellRecord, step: &StepRecord) -> bool {
    cell.cut_short.is_some() && cell.outcome_of(step) == StepOutcome::Cancelled
}

/// Returns the step at whose end each measurement of `verdict` was complete. That is `None` for a step that did not run, and
/// for what later steps add to: the events of watchers, a missing `check`, and measurements of the whole cell.
pub(super) fn steps_read<'a>(
    cell: &'a CellRecord,
    verdict: &'a VerdictRecord,
    paths: &'a Paths,
) -> impl Iterator<Item = Option<&'a StepRecord>> {
    verdict.measurements.keys().filter_map(|path| {
        let mut parts = path.split('.');
        let root = parts.next().filter(|root| !["run", "system", "host"].contains(root))?;
        let needs_later_steps = parts.any(|part| match part {
            "delivery" | "watched" => true,
            "stored" => paths.get(path).is_none(),
            _ => false,
        });
        let step = cell.steps.iter().find(|step| step.name == root);
        Some(step.filter(|step| step.verb != StepVerb::Subscribe && !needs_later_steps))
    })
}

/// Returns true if all steps that `verdict` needs have their results.
pub(super) fn has_all_steps(cell: &CellRecord, verdict: &VerdictRecord, paths: &Paths) -> bool {
    let is_done = |step| cell.outcome_of(step) == StepOutcome::Done;
    steps_read(cell, verdict, paths).all(|step| step.is_some_and(is_done))
}

/// Returns true if `verdict` needs a step that a kill kept from ending.
pub(crate) fn lacks_steps(cell: &CellRecord, verdict: &VerdictRecord, paths: &Paths) -> bool {
    cell.cut_short.is_some() && !has_all_steps(cell, verdict, paths)
}

/// Returns the ids of the control checks that have no verdict in a cell that was cut short.
pub(crate) fn skipped_controls(record: &RunRecord, claims: &[Claim]) -> Vec<String> {
    let is_skipped = |claim: &Claim, cell: &CellRecord| {
        cell.cut_short.is_some()
            && cell.limit.is_none()
            && claim.applies_to(&cell.system, &cell.axes)
            && !record
                .verdicts
                .iter()
                .any(|verdict| verdict.claim == claim.id && verdict.cell == cell.id)
    };
    let controls = claims.iter().filter(|claim| claim.control);
    let skipped = controls.filter(|claim| record.cells.iter().any(|cell| is_skipped(claim, cell)));
    skipped.map(|claim| claim.id.clone()).collect()
}

/// Keeps only the control checks, and the verdicts that report the kills or a lost write.
pub(crate) fn withdraw_others(
    record: &mut RunRecord,
    claims: &[Claim],
    cells: &[CellMeasurements],
) {
    for (cell, measured) in record.cells.iter().zip(cells).filter(|(cell, _)| cell.limit.is_none())
    {
        let Some(CutShort { step, .. }) = &cell.cut_short else { continue };
        let paths = Paths::of(measured);
        for verdict in record.verdicts.iter_mut().filter(|verdict| verdict.cell == cell.id) {
            let Some(claim) = claims.iter().find(|claim| claim.id == verdict.claim) else {
                continue;
            };
            let reports_loss = verdict.shows_loss && may_be_bad_news(claim, verdict);
            let has_other_reason = verdict.before_controls.is_some() || !cell.validity.is_valid();
            if !(claim.control
                || has_other_reason
                || reports_loss
                || reports_kills(claim, verdict, &paths))
            {
                verdict.verdict = Verdict::Inconclusive;
                verdict.summary = None;
                verdict.reason = format!(
                    "A server ran out of memory, so the run ended in step {step}. To test this claim, raise the limit or \
                     lower the load."
                );
            }
        }
    }
}

pub(super) fn reports_kills(claim: &Claim, verdict: &VerdictRecord, paths: &Paths) -> bool {
    shows_kills(verdict, paths) && may_be_bad_news(claim, verdict)
}

/// Returns true if `verdict` has read a count of kills above 0.
pub(super) fn shows_kills(verdict: &VerdictRecord, paths: &Paths) -> bool {
    let mut kills = verdict.measurements.keys().filter(|path| path.contains(".memory.kills"));
    kills.any(|path| matches!(paths.get(path), Some(Value::Count(1..))))
}

fn may_be_bad_news(claim: &Claim, verdict: &VerdictRecord) -> bool {
    verdict.verdict != Verdict::Inconclusive && Tone::of(claim, verdict.verdict) != Tone::Good
}
