//! Shows which requests worked during each fault of a history, and the time to recover.

use kab_verdict::history::{Answered, CheckedHistory, MAX_GAP};
use kab_verdict::value::{grouped, percent};

use super::{between, wording};
use crate::display::numbers::or_no_data;
use crate::display::table::Table;

/// Returns a table with a row for each fault, or `None` without faults.
pub(super) fn table(history: &CheckedHistory) -> Option<Table> {
    let head =
        ["fault", "lasted", "writes", "consistent reads", "other reads", "longest gap", "recovery"];
    let mut table = Table::new("Requests that worked during each fault", &head);
    let worked = |Answered { sent, answered }| match sent {
        0 => "none sent".to_owned(),
        _ => format!("{} of {}", grouped(answered), grouped(sent)),
    };
    for fault in history.faults() {
        let cells = vec![
            between(fault.start, fault.end).to_string(),
            worked(fault.writes),
            worked(fault.consistent_reads),
            worked(fault.other_reads),
            fault.longest_gap.to_string(),
            fault.recovery.map_or_else(|| "not recovered".to_owned(), |time| time.to_string()),
        ];
        let remark = if fault.effect.is_none() { " (no effect)" } else { "" };
        table.row(format!("{}{remark}", fault.fault), cells);
    }
    (!table.rows.is_empty()).then_some(table)
}

/// Returns the paragraph that explains the table's columns.
pub(super) fn note(history: &CheckedHistory) -> String {
    let share = history.availability.as_ref().and_then(|availability| availability.during_faults);
    format!(
        "A request worked if it returned a result, even 404 or 409, before the fault ended. Each client waits \
         for its response, so an unresponsive server receives few requests. “Other reads” have a resourceVersion, \
         and may return older data. A gap is a time in which no server acknowledged a write. Share of the faults' \
         duration outside gaps above {MAX_GAP}: {}. Recovery lasts from the end of the fault until every server has \
         acknowledged a new write. It includes the start of a killed process.",
        or_no_data(share.map(percent)),
    )
}

/// Returns two texts for each fault: its start and name, and what proves its effect.
pub(super) fn effects(history: &CheckedHistory) -> Vec<(String, String)> {
    let effects = history.faults().iter().map(|fault| {
        let name = format!("{}: {}", between(history.start, fault.start), wording::fault(fault));
        (name, fault.effect.clone().unwrap_or_else(|| "kab saw no effect".to_owned()))
    });
    effects.collect()
}
