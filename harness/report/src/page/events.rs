//! Formats the run's event log: steps, process starts and exits, faults and warnings.

use kab_evidence::event::{Event, EventKind};
use kab_scenario::renamed::current;
use kab_verdict::{Evaluation, Nanos};

/// Further events are only counted.
const MAX_EVENTS: usize = 300;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventRow {
    /// Time since the start of the run.
    pub at: String,
    pub text: String,
    /// The last log lines of a process that exited unexpectedly.
    pub log: Vec<String>,
}

/// Returns only unexpected process exits and warnings.
pub(super) fn incidents(evaluation: &Evaluation) -> Vec<EventRow> {
    let is_incident = |event: &&Event| {
        matches!(event.what, EventKind::ChildDied { .. } | EventKind::Warning { .. })
    };
    rows(evaluation, evaluation.events.iter().filter(is_incident).collect())
}

/// Returns all events in order.
pub(super) fn all(evaluation: &Evaluation) -> Vec<EventRow> {
    rows(evaluation, evaluation.events.iter().collect())
}

fn rows(evaluation: &Evaluation, events: Vec<&Event>) -> Vec<EventRow> {
    let mut rows: Vec<_> = events
        .iter()
        .take(MAX_EVENTS)
        .map(|event| {
            let (text, log) = describe(&event.what);
            EventRow { at: since_start(evaluation, event).to_string(), text, log }
        })
        .collect();
    if events.len() > MAX_EVENTS {
        let text = format!("{} more in events.jsonl", events.len() - MAX_EVENTS);
        rows.push(EventRow { at: String::new(), text, log: Vec::new() });
    }
    rows
}

/// Returns the time from the start of the run to `event`. The offset of a resumed part comes from the wall clock,
/// because a reboot resets the monotonic clock.
fn since_start(evaluation: &Evaluation, event: &Event) -> Nanos {
    let record = &evaluation.record;
    let earlier = evaluation.events.iter().take_while(|other| !std::ptr::eq(*other, event));
    let part = earlier.chain([event]).filter_map(|event| match event.what {
        EventKind::Resumed { part } => Some(part),
        _ => None,
    });
    let part = part.last().unwrap_or(0);
    let clock = record.clock_of(part);
    let offset = if part == 0 {
        0
    } else {
        let offset = clock.wall.as_nanosecond() - record.clock.wall.as_nanosecond();
        i64::try_from(offset).unwrap_or(i64::MAX)
    };
    Nanos(event.at.signed_since(clock.monotonic).saturating_add(offset))
}

fn describe(what: &EventKind) -> (String, Vec<String>) {
    let plain = |text: String| (text, Vec::new());
    match what {
        EventKind::StepStarted { step } => plain(format!("step {step} began")),
        EventKind::StepEnded { step } => plain(format!("step {step} ended")),
        EventKind::Ready { what } => plain(format!("{what} is ready")),
        EventKind::ChildStarted { name, pid } => plain(format!("{name} started, process {pid}")),
        EventKind::ChildDied { name, pid, how, log_tail } => {
            let text = format!("{name}, process {pid}, exited unexpectedly: {how}");
            (text, log_tail.clone())
        }
        EventKind::OutOfMemory { name, pid } => {
            plain(format!("{name}, process {pid}, was killed: it exceeded its memory limit"))
        }
        EventKind::Fault { fault, target, pid } => {
            let process = pid.map(|pid| format!(", process {pid}")).unwrap_or_default();
            plain(format!("the scenario: {} {target}{process}", current(fault.name())))
        }
        EventKind::Resumed { part } => plain(format!("the run was resumed (part {part})")),
        EventKind::Warning { text } => plain(format!("warning: {text}")),
    }
}
