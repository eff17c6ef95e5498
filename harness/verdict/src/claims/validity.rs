//! Finds reasons not to trust the measurements, such as missing evidence, crashed processes or a
//! late load generator. Each problem is a sentence for the report, and makes the verdicts
//! inconclusive.

use std::collections::BTreeMap;

use kab_evidence::event::{Event, EventKind};
use kab_evidence::folder::CellFolder;
use kab_evidence::process::{APISERVER, kind_of};
use kab_evidence::record::{CellRecord, RunRecord, StepRecord, Validity};
use kab_evidence::results::LoadResults;
use kab_scenario::model::Claim;

use crate::claims::unfinished;
use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::requests;
use crate::measure::step_setup::{end_of, subscribers_of};
use crate::values::value::{Nanos, grouped, pluralised};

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
            pluralised(written, "line"),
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

/// Returns the problems that invalidate cell `index` of `record`, apart from its [`crashes`].
pub fn cell_problems(
    record: &RunRecord,
    index: usize,
    measured: &CellMeasurements,
    events: &[Event],
) -> Vec<String> {
    let Some(cell) = record.cells.get(index) else { return Vec::new() };
    let mut problems = Vec::new();
    for step in &cell.steps {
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
            EventKind::Fault { fault, pid: Some(pid), .. } if fault == "kill" => {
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
    if measured.join.unfinished > 0 {
        problems.push(format!(
            "The gateway received {} that the operation log does not contain.",
            pluralised(measured.join.unfinished, "request")
        ));
    }
    if let Some(watch) = measured.watch.as_ref().filter(|watch| watch.foreign > 0) {
        problems.push(format!(
            "The watch files contain {} of unknown watchers.",
            pluralised(watch.foreign, "line")
        ));
    }
    problems.extend(requests::validity_problems(cell, &measured.attempts));
    problems
}

/// Returns a problem for each unexpected exit of a process during cell `index`.
pub fn crashes(record: &RunRecord, index: usize, events: &[Event]) -> Vec<String> {
    let Some(cell) = record.cells.get(index) else { return Vec::new() };
    // Exits listed in `toleratedExits` are results of the scenario. So are those of the clients of a server that has
    // run out of memory.
    let tolerated = |event: &&Event| match &event.what {
        EventKind::ChildDied { name, .. } => {
            let follows_kill = cell.memory_kills.first().is_some_and(|kill| *kill <= event.at);
            kind_of(name).is_some_and(|kind| cell.may_die.iter().any(|tolerated| tolerated == kind))
                || (follows_kill && !is_store_or_apiserver(name))
        }
        _ => false,
    };
    let exits = events_of_cell(record, index, events).filter(|event| !tolerated(event));
    let mut full = false;
    let exits =
        exits.filter(|event| !(track_full_disk(&mut full, &event.what) && is_server_exit(event)));
    exits.filter_map(exit_problem).collect()
}

fn is_store_or_apiserver(name: &str) -> bool {
    let servers = ["apiextensions-", "etcd", "kine", "kube-apiserver", "postgres", "nats-server"];
    servers.iter().any(|server| name.starts_with(server))
}

/// Updates and returns whether the store's disk is `full` after `event`. Servers may exit from that
/// fault until the store is ready again.
fn track_full_disk(full: &mut bool, event: &EventKind) -> bool {
    match event {
        EventKind::Fault { fault, .. } if fault == "full" => *full = true,
        EventKind::Ready { .. } => *full = false,
        _ => {}
    }
    *full
}

/// Returns true if `event` is the exit of a server, and not of an application process.
fn is_server_exit(event: &Event) -> bool {
    let is_server = |name| kind_of(name).is_none_or(|kind| kind == APISERVER);
    matches!(&event.what, EventKind::ChildDied { name, .. } if is_server(name))
}

/// Counts the unexpected exits during cell `index`, for each kind of process that was started.
pub fn died(record: &RunRecord, index: usize, events: &[Event]) -> BTreeMap<String, u64> {
    let mut died = BTreeMap::new();
    for event in events_of_cell(record, index, events) {
        let (name, count) = match &event.what {
            EventKind::ChildStarted { name, .. } => (name, 0),
            EventKind::ChildDied { name, .. } => (name, 1),
            _ => continue,
        };
        if let Some(kind) = kind_of(name) {
            *died.entry(kind.to_owned()).or_default() += count;
        }
    }
    died
}

/// Returns the events of cell `index`.
///
/// Ignores the other parts of a resumed run, which have another clock and other cells.
fn events_of_cell<'e>(
    record: &RunRecord,
    index: usize,
    events: &'e [Event],
) -> impl Iterator<Item = &'e Event> + use<'e> {
    let cell = record.cells.get(index);
    let part = cell.map_or(0, |cell| cell.part);
    let before = index.checked_sub(1).and_then(|i| record.cells.get(i));
    let after = before.filter(|before| before.part == part).and_then(end_of);
    let until = cell.and_then(end_of);
    let events = events_of_part(events, part);
    // A process of an earlier cell may exit while that cell is torn down.
    let earlier = move |pid: u32| {
        let mut started = events.iter().filter(
            |event| matches!(event.what, EventKind::ChildStarted { pid: of, .. } if of == pid),
        );
        let began = started.next_back().map(|event| event.at);
        after.zip(began).is_some_and(|(after, began)| began <= after)
    };
    events.iter().filter(move |event| {
        let of_earlier = matches!(event.what, EventKind::ChildDied { pid, .. } if earlier(pid));
        let since = after.is_none_or(|after| event.at > after);
        since && until.is_none_or(|end| event.at <= end) && !of_earlier
    })
}

/// Returns the events of one `part` of a resumed run. A part that was killed at its start may have
/// none.
fn events_of_part(events: &[Event], part: u32) -> &[Event] {
    let begins = |is: &dyn Fn(u32) -> bool| {
        let begins = |event: &Event| matches!(event.what, EventKind::Resumed { part } if is(part));
        events.iter().position(begins).unwrap_or(events.len())
    };
    let from = if part == 0 { 0 } else { begins(&|found| found == part) };
    let to = begins(&|found| found > part).max(from);
    &events[from..to]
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
            format!("{file} had {} when the cell ended, but {now}.", pluralised(*lines, "line"))
        })
        .collect()
}

fn step_problems(step: &StepRecord, measured: Option<&StepMeasurements>) -> Vec<String> {
    let name = &step.name;
    let load = step.results_of::<LoadResults>().unwrap_or_default();
    let mut problems = Vec::new();
    if step.ended.is_none() {
        problems.push(format!("Step {name} did not end."));
    } else if step.verb == "load" && load.scheduled.is_none() {
        problems.push(format!(
            "Step {name} did not record how many operations it scheduled, so the operation log may \
             be incomplete."
        ));
    }
    if step.verb == "subscribe" && step.ended.is_some() && subscribers_of(step).is_none() {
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
            pluralised(*count, "operation")
        ));
    }
    if let Some(count) = measured.classes.get("proxy-failed") {
        problems.push(format!(
            "In step {name}, kab got no connection through the proxy and did not send {}.",
            pluralised(*count, "operation")
        ));
    }
    if let Some(capacity) = &measured.capacity {
        problems.extend(capacity.disagreements.iter().cloned());
    } else if step.verb == "search" && step.ended.is_some() {
        problems.push(format!("Step {name} did not record its result."));
    }
    if let Some(ops) = &measured.ops {
        let planned = ops.scheduled.unwrap_or(ops.recorded);
        if ops.recorded != planned {
            problems.push(format!(
                "Step {name} scheduled {}, but the operation log contains {}.",
                pluralised(planned, "operation"),
                grouped(ops.recorded)
            ));
        }
    }
    if let Some(delivery) = measured.delivery.as_ref().filter(|d| d.unknown > 0) {
        problems.push(format!(
            "{} of step {name} came from a subscriber that no step started.",
            pluralised(delivery.unknown, "notification")
        ));
    }
    let late = measured.lateness.p99.or(measured.lateness.max).unwrap_or_default();
    if step.verb == "load" && late > MAX_SEND_DELAY {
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
        let expressions = claims
            .iter()
            .flat_map(|claim| claim.needs.iter().chain([&claim.confirmed, &claim.refuted]));
        let mut paths =
            expressions.flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '.'));
        paths.any(|path| path.split('.').next() == Some(step) && path.ends_with(".unchanged"))
    };
    let problem = |step: &StepMeasurements| {
        let updates = step.kinds.iter().filter(|of| of.kind.has_payload()).map(|of| of.ops.ok);
        let ops = step.ops.as_ref().filter(|_| !is_read(&step.name))?;
        let writes = if step.kinds.is_empty() { ops.ok } else { updates.sum() };
        (ops.unchanged as f64 > MAX_UNCHANGED_SHARE * writes as f64).then(|| {
            format!(
                "In step {}, {} of {} changed nothing, so etcd stored nothing and no watcher got an event. Put a \
                 placeholder such as `{{op}}` into the template.",
                step.name,
                grouped(ops.unchanged),
                pluralised(writes, "acknowledged write")
            )
        })
    };
    measured.steps.iter().filter_map(problem).collect()
}

fn exit_problem(event: &Event) -> Option<String> {
    let EventKind::ChildDied { name, how, .. } = &event.what else { return None };
    Some(format!("Process {name} exited unexpectedly: {how}."))
}
