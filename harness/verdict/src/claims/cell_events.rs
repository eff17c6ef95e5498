//! Selects the events of one matrix cell from those of its run.

use kab_evidence::event::{Event, EventKind};
use kab_evidence::record::RunRecord;

use crate::measure::step_setup::end_of;

/// Ignores the other parts of a resumed run, which have another clock and other cells.
pub(super) fn events_of_cell<'e>(
    record: &RunRecord,
    index: usize,
    events: &'e [Event],
) -> impl Iterator<Item = &'e Event> + use<'e> {
    let cell = record.cells.get(index);
    let part = cell.map_or(0, |cell| cell.part);
    let previous = index.checked_sub(1).and_then(|index| record.cells.get(index));
    let start = previous.filter(|previous| previous.part == part).and_then(end_of);
    let end = cell.and_then(end_of);
    let events = events_of_part(events, part);
    events.iter().filter(move |event| {
        // A process of the previous cell may exit while that cell is torn down.
        let origin =
            start_of_exited(event, events).map_or(event.at, |started| started.at.min(event.at));
        start.is_none_or(|start| origin > start) && end.is_none_or(|end| event.at <= end)
    })
}

fn start_of_exited<'e>(exit: &Event, events: &'e [Event]) -> Option<&'e Event> {
    let EventKind::ChildDied { pid: exited, .. } = exit.what else { return None };
    events
        .iter()
        .rfind(|event| matches!(event.what, EventKind::ChildStarted { pid, .. } if pid == exited))
}

/// A part that was killed at its start may have no events.
fn events_of_part(events: &[Event], part: u32) -> &[Event] {
    let start_of = |wanted: u32| {
        let resumes =
            |event: &Event| matches!(event.what, EventKind::Resumed { part } if part >= wanted);
        events.iter().position(resumes).unwrap_or(events.len())
    };
    let from = if part == 0 { 0 } else { start_of(part) };
    &events[from..start_of(part.saturating_add(1))]
}
