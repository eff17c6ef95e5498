//! Notes that reports show before the numbers, regardless of the claims: the error of clocks, broken
//! watch guarantees, writes that changed nothing, closed loops, and waits for a connection.

use kab_evidence::record::{CellRecord, RunRecord, StepRecord, UNTESTED_VERSIONS};
use kab_evidence::results::LoadResults;

use crate::claims::cut_short;
use crate::measure::measurements::CellMeasurements;
use crate::measure::step_results::UnreadableStep;
use crate::measure::step_setup::is_closed_loop;
use crate::values::value::grouped;

/// Returns the notes for all cells. `cells` are in the order of `record.cells`.
pub(crate) fn caveats(record: &RunRecord, cells: &[CellMeasurements]) -> Vec<String> {
    let mut caveats = Vec::new();
    if let Some(versions) =
        record.cells.iter().find_map(|cell| cell.settings.get(UNTESTED_VERSIONS))
    {
        caveats.push(format!(
            "This run did not test these versions of the installed CRD: {versions}. It does not show \
             whether clients can read or write them."
        ));
    }
    if let Some(error) = cells.iter().filter_map(|cell| cell.clock_error).max() {
        caveats.push(format!(
            "Loads and watchers ran in pods with their own clocks, so a delivery latency can be wrong by \
             up to {error}. A claim that depends on a smaller difference is inconclusive. Response times \
             are exact, because each uses one clock."
        ));
    }
    let mut pods = record.cells.iter().flat_map(|cell| &cell.worker_pods);
    if let Some(limit) = pods.find_map(|pod| pod.cpu_limit.as_ref()) {
        caveats.push(format!(
            "The cluster gave the worker pods a CPU limit of {limit}. If that throttled them, the latencies include \
             their waiting time."
        ));
    }
    for (cell, measured) in record.cells.iter().zip(cells) {
        if let Some(rollback) = measured.watch.as_ref().and_then(|watch| watch.rollback.as_ref()) {
            caveats.push(format!(
                "The watch guarantees cannot be checked in {}: {rollback}.",
                cell.id
            ));
        }
        for result in measured.watch.iter().flat_map(|watch| &watch.guarantees) {
            if result.broken > 0 {
                caveats.push(format!(
                    "Watch guarantee {} was broken {} times in {}: the watch streams do not match \
                     the writes.",
                    result.guarantee.name(),
                    grouped(result.broken),
                    cell.id
                ));
            }
        }
        caveats.extend(cut_short::note(cell));
        for UnreadableStep { step, why, .. } in &measured.unreadable {
            caveats.push(format!("Step {step} of {} has no result: {why}.", cell.id));
        }
        for requests in measured.attempts.iter().filter(|requests| requests.gave_up > 0) {
            caveats.push(format!(
                "In step {} of {}, kab gave up waiting, because `until` was not met within `atMost`.",
                requests.step, cell.id
            ));
        }
        for step in &measured.steps {
            if let Some(ops) = step.ops.as_ref().filter(|ops| ops.unchanged > 0) {
                caveats.push(format!(
                    "In step {} of {}, {} of the acknowledged writes changed nothing. Such a write costs the API \
                     server less, because it stores nothing and sends no event.",
                    step.name,
                    cell.id,
                    grouped(ops.unchanged)
                ));
            }
        }
        for step in &cell.steps {
            let closed_loop = closed_loop_note(record, cell, step);
            caveats.extend(closed_loop.filter(|note| !caveats.contains(note)));
            if let Some(waited) =
                step.results_of::<LoadResults>().and_then(|load| load.waited_for_connection)
            {
                caveats.push(format!(
                    "In step {} of {}, operations waited for a free connection of kab ({waited}), \
                     which adds to their service time. The load's `connections` sets their number.",
                    step.name, cell.id
                ));
            }
        }
    }
    caveats
}

/// If the step is a closed loop in each of several cells, they all get the same note, which names no cell.
fn closed_loop_note(record: &RunRecord, cell: &CellRecord, step: &StepRecord) -> Option<String> {
    if !is_closed_loop(step) {
        return None;
    }
    let has_it = |cell: &CellRecord| {
        cell.steps.iter().any(|other| other.name == step.name && is_closed_loop(other))
    };
    let is_shared = record.cells.len() > 1 && record.cells.iter().all(has_it);
    Some(closed_loop_text(&step.name, if is_shared { "each setup" } else { &cell.id }))
}

fn closed_loop_text(step: &str, setup: &str) -> String {
    format!(
        "Step {step} of {setup} used a closed loop, so a slow server received fewer requests. Its rate is a result. Its \
         percentiles omit the requests that were not sent because of that (coordinated omission)."
    )
}

/// The stored `notes` of earlier versions have one for each cell.
pub(crate) fn merge_closed_loop_notes(record: &RunRecord, notes: &mut Vec<String>) {
    for cell in &record.cells {
        for step in &cell.steps {
            let Some(merged) = closed_loop_note(record, cell, step) else { continue };
            let stored = closed_loop_text(&step.name, &cell.id);
            let Some(position) = notes.iter().position(|note| *note == stored) else { continue };
            notes.remove(position);
            if !notes.contains(&merged) {
                notes.insert(position, merged);
            }
        }
    }
}
