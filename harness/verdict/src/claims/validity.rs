//! Finds reasons not to trust the measurements, such as missing evidence, crashed processes or a
//! late load generator. Each problem is a sentence for the report, and makes the verdicts
//! inconclusive.

use kab_evidence::event::{Event, EventKind};
use kab_evidence::folder::CellFolder;
use kab_evidence::kinds::{FaultKind, StepVerb};
use kab_evidence::record::{CellRecord, RunRecord, StepRecord, Validity};
use kab_evidence::results::LoadResults;
use kab_scenario::model::Claim;

use crate::claims::cell_events::events_of_cell;
use crate::claims::claim::paths_read;
use crate::claims::exits::exit_problem;
pub use crate::claims::exits::{crashes, died};
use crate::claims::{cut_short, unfinished};
use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::requests;
use crate::measure::step_setup::subscribers_of;
use crate::values::value::{Nanos, counted, grouped};

/// A higher send delay (p99, or the maximum of fewer than 100 operations) invalidates the cell.
/// Claims set stricter limits in `needs`; this one covers claims that set none.
const MAX_SEND_DELAY: Nanos = Nanos(500_000_000);

/// With a `{oneOf}` of two values, half of the writes change nothing. A note reports that.
const MAX_UNCHANGED_SHARE: f64 = 0.75;

/// The end of the problem that a send delay above the limit causes. Tests recognise it by this.
pub const LATE_LOAD: &str = "so it did not keep the schedule.";

/// Adds `reasons` to `validity` without duplicates, because a run can be evaluated again.
pub fn add_problems(validity: &mut Validity, reasons: impl IntoIterator<Item = String>) {
    for reason in reasons {
        if !validity.invalid_because.contains(&reason) {
            validity.invalidate(reason);
        }
    }
}

/// Returns the problems that invalidate the whole run. Stopping early invalidates only unfinished
/// cells: see [`crate::claims::unfinished`].
pub fn run_problems(record: &RunRecord, events: &[Event]) -> Vec<String> {
    let mut problems = Vec::new();
    if let Some(written) = record.events.filter(|written| *written != events.len() as u64) {
        problems.push(format!(
            "events.jsonl had {} when the run ended, but has {} now: it may not show every process \
             that exited.",
            counted(written, "line"),
            grouped(events.len() as u64)
        ));
    }
    if record.cells.is_empty() {
        problems.extend(unfinished::why(record));
        problems.push("Nothing was measured: no matrix cell was started.".into());
        problems.extend(events.iter().filter_map(exit_problem));
    }
    problems
}

/// Returns the problems that invalidate cell `index` of `record`, apart from its [`crashes`], and from the steps
/// that did not end.
pub fn cell_problems(
    record: &RunRecord,
    index: usize,
    measured: &CellMeasurements,
    events: &[Event],
) -> Vec<String> {
    let Some(cell) = record.cells.get(index) else { return Vec::new() };
    let mut problems = Vec::new();
    // The steps that a kill cut short have incomplete results, which decide no claim.
    let steps = || cell.steps.iter().filter(|step| !cut_short::was_cancelled(cell, step));
    for step in steps() {
        problems.extend(step_problems(step, measured.step(&step.name)));
    }
    for failure in cell.worker_pods.iter().filter_map(|pod| pod.failure.as_ref()) {
        // The step in which it failed may have named it already.
        if !problems.iter().any(|problem| problem.contains(failure)) {
            problems.push(format!("A worker failed: {failure}."));
        }
    }
    for lost in &cell.lost {
        problems.push(format!("Evidence was lost: {}.", lost.trim_end_matches('.')));
    }
    // A process that the scenario killed may leave an incomplete last line.
    let killed: Vec<String> = events_of_cell(record, index, events)
        .filter_map(|event| match &event.what {
            EventKind::Fault { fault: FaultKind::Kill, pid: Some(pid), .. } => {
                Some(format!("-{pid}.jsonl"))
            }
            _ => None,
        })
        .collect();
    let is_unexpected = |file: &&String| !killed.iter().any(|end| file.ends_with(end));
    for file in measured.join.truncated.iter().filter(is_unexpected) {
        problems.push(format!(
            "{file} ends in the middle of a line: its writer was killed, or the disk was full."
        ));
    }
    if measured.join.unfinished > 0 && cell.cut_short.is_none() {
        problems.push(format!(
            "The gateway received {} that the operation log does not contain.",
            counted(measured.join.unfinished, "request")
        ));
    }
    if let Some(watch) = measured.watch.as_ref().filter(|watch| watch.foreign > 0) {
        problems.push(format!(
            "The watch files contain {} of unknown watchers.",
            counted(watch.foreign, "line")
        ));
    }
    problems.extend(requests::validity_problems(steps(), &measured.attempts));
    problems
}

/// Reports evidence files that were deleted or changed after the cell ended. Missing evidence must
/// not look like lost writes.
pub fn missing_evidence(folder: &CellFolder, cell: &CellRecord) -> Vec<String> {
    let Some(written) = &cell.evidence else { return Vec::new() };
    let present = match folder.inventory() {
        Ok(present) => present,
        Err(error) => {
            return vec![format!("kab cannot count the records of the matrix cell: {error}.")];
        }
    };
    let changed = written.iter().filter(|(file, lines)| present.get(*file) != Some(lines));
    changed
        .map(|(file, lines)| {
            let now = present
                .get(file)
                .map_or("no longer exists".to_owned(), |n| format!("now has {}", grouped(*n)));
            format!("{file} had {} when the cell ended, but {now}.", counted(*lines, "line"))
        })
        .collect()
}

fn step_problems(step: &StepRecord, measured: Option<&StepMeasurements>) -> Vec<String> {
    let name = &step.name;
    let load = step.results_of::<LoadResults>().unwrap_or_default();
    let mut problems = Vec::new();
    if step.verb == StepVerb::Load && step.ended.is_some() && load.scheduled.is_none() {
        problems.push(format!(
            "Step {name} did not record how many operations it scheduled, so the operation log may \
             be incomplete."
        ));
    }
    if step.verb == StepVerb::Subscribe && step.ended.is_some() && subscribers_of(step).is_none() {
        problems.push(format!("Step {name} did not record how many subscribers it started."));
    }
    for worker in load.lost_workers {
        problems.push(format!("A worker of step {name} failed: {worker}."));
    }
    let Some(measured) = measured else { return problems };
    if let Some(count) = measured.classes.get("own-limit") {
        problems.push(format!(
            "In step {name}, kab reached a limit of the operating system (open files, ports or \
             memory) and did not send {}.",
            counted(*count, "operation")
        ));
    }
    if let Some(count) = measured.classes.get("proxy-failed") {
        problems.push(format!(
            "In step {name}, kab got no connection through the proxy and did not send {}.",
            counted(*count, "operation")
        ));
    }
    if let Some(capacity) = &measured.capacity {
        problems.extend(capacity.disagreements.iter().cloned());
    } else if step.verb == StepVerb::Search && step.ended.is_some() {
        problems.push(format!("Step {name} did not record its result."));
    }
    if let Some(ops) = &measured.ops {
        let planned = ops.scheduled.unwrap_or(ops.recorded);
        if ops.recorded != planned {
            problems.push(format!(
                "Step {name} scheduled {}, but the operation log contains {}.",
                counted(planned, "operation"),
                grouped(ops.recorded)
            ));
        }
    }
    if let Some(delivery) = measured.delivery.as_ref().filter(|d| d.unknown > 0) {
        problems.push(format!(
            "{} of step {name} came from a subscriber that no step started.",
            counted(delivery.unknown, "notification")
        ));
    }
    let late = measured.lateness.p99.or(measured.lateness.max).unwrap_or_default();
    if step.verb == StepVerb::Load && late > MAX_SEND_DELAY {
        problems.push(format!(
            "The load generator of step {name} had a send delay of {late} (limit {MAX_SEND_DELAY}), \
             {LATE_LOAD}"
        ));
    }
    problems
}

/// Reports each load that mostly wrote what was stored already, because the API server then stores and sends nothing.
/// A scenario whose `claims` read that count of the step has meant it.
pub fn idle_writes(measured: &CellMeasurements, claims: &[Claim]) -> Vec<String> {
    let is_read = |step: &str| {
        let mut paths = claims.iter().flat_map(paths_read);
        paths.any(|path| path.split('.').next() == Some(step) && path.ends_with(".unchanged"))
    };
    let problem = |step: &StepMeasurements| {
        let updates = step.kinds.iter().filter(|of| of.kind.has_payload()).map(|of| of.ops.ok);
        let ops = step.ops.as_ref()?;
        let writes = if step.kinds.is_empty() { ops.ok } else { updates.sum() };
        let is_idle = ops.unchanged as f64 > MAX_UNCHANGED_SHARE * writes as f64;
        (is_idle && !is_read(&step.name)).then(|| {
            format!(
                "In step {}, {} of {} changed nothing, so etcd stored nothing and no watcher got an event. Put a \
                 placeholder such as `{{op}}` into the template.",
                step.name,
                grouped(ops.unchanged),
                counted(writes, "acknowledged write")
            )
        })
    };
    measured.steps.iter().filter_map(problem).collect()
}
