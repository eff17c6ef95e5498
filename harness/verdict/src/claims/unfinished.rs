//! Finds the finished cells of a run that stopped early. These keep their verdicts; only the others
//! are inconclusive.

use kab_evidence::record::{CellRecord, RunRecord, RunState, Verdict, VerdictRecord};
use kab_scenario::Plan;
use kab_scenario::model::Claim;
use kab_scenario::plan;

use crate::claims::claim::evaluate_at;
use crate::claims::cut_short::has_all_steps;
use crate::measure::measurements::CellMeasurements;
use crate::measure::query::path::Paths;

/// Explains why the run is incomplete. Returns `None` for a complete run.
pub(crate) fn why(record: &RunRecord) -> Option<String> {
    match &record.state {
        RunState::Complete => None,
        RunState::Running => {
            Some("The run is incomplete: kab was killed, or is still running.".into())
        }
        RunState::Interrupted => Some("The run was interrupted.".into()),
        RunState::Failed { reason } => {
            Some(format!("The run failed: {}.", reason.trim_end_matches('.')))
        }
    }
}

/// Returns true if every `planned` step ended in `cell` or a kill cut them short, and its evidence files were counted.
pub fn is_finished(cell: &CellRecord, planned: &plan::Cell) -> bool {
    let steps = cell.steps.iter().filter(|step| step.ended.is_some());
    let planned = planned.spec.steps.iter().map(|step| step.name.as_str());
    cell.evidence.is_some()
        && (cell.cut_short.is_some() || steps.map(|step| step.name.as_str()).eq(planned))
}

/// Returns for each cell whether it finished. Without a `plan`, assumes that only the last cell of
/// a stopped run did not.
pub(crate) fn finished(record: &RunRecord, plan: Option<&Plan>) -> Vec<bool> {
    let cells = record.cells.iter().enumerate();
    let has_finished = |(index, cell): (usize, &CellRecord)| match plan {
        _ if record.state == RunState::Complete => true,
        Some(plan) => {
            let planned = plan.planned(&cell.id, &cell.system, &cell.axes);
            cell.limit.is_some() || planned.is_some_and(|planned| is_finished(cell, planned))
        }
        None => index + 1 < record.cells.len(),
    };
    cells.map(has_finished).collect()
}

/// Returns the validity problems of a cell that only say that it stopped early.
pub(crate) fn problems(record: &RunRecord, cell: &CellRecord, is_finished: bool) -> Vec<String> {
    let stopped = if is_finished { None } else { why(record) };
    let steps = cell.steps.iter().filter(|step| step.ended.is_none());
    stopped
        .into_iter()
        .chain(steps.map(|step| format!("Step {} did not end.", step.name)))
        .collect()
}

/// Returns the verdict of a control check that had already failed when a later step failed the run. Apart from that
/// failure, the measurements of `cell` must be valid.
pub(crate) fn failed_control(
    record: &RunRecord,
    cell: &CellRecord,
    measured: &CellMeasurements,
    paths: &Paths,
    claim: &Claim,
) -> Option<VerdictRecord> {
    if !claim.control || !matches!(record.state, RunState::Failed { .. }) {
        return None;
    }
    let verdict = evaluate_at(claim, &cell.axes, measured, paths, &[]);
    let has_failed = ![Verdict::Inconclusive, verdict.expected.unwrap_or(Verdict::Confirmed)]
        .contains(&verdict.verdict);
    (has_failed && has_all_steps(cell, &verdict, paths)).then_some(verdict)
}

/// Returns a note on how many cells of a stopped run are complete.
pub(crate) fn note(record: &RunRecord, finished: &[bool], plan: Option<&Plan>) -> Option<String> {
    let done = finished.iter().filter(|finished| **finished).count();
    let all = plan.map_or(finished.len(), |plan| plan.cells.len()).max(finished.len());
    let (how, rest) = match &record.state {
        // The unfinished cell has the reason. If resuming can help, the reason says so.
        RunState::Failed { .. } if done < finished.len() => ("The run failed.".to_owned(), ""),
        RunState::Failed { .. } => (why(record)?, ""),
        _ => (why(record)?, if done < all { "; `kab resume` runs the rest" } else { "" }),
    };
    Some(format!("{how} {done} of {all} cells are complete and evaluated{rest}."))
}
