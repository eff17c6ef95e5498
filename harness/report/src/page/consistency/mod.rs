//! The section about a `history` step: its result, an example of each anomaly, and the availability.

mod availability;
mod example;
mod wording;

use kab_evidence::record::CellRecord;
use kab_history::Validity;
use kab_verdict::Nanos;
use kab_verdict::history::CheckedHistory;
use kab_verdict::tone::Tone;
use kab_verdict::value::grouped;

pub use example::Example;

use super::CellPair;
use crate::display::labels::{Status, cell_name};
use crate::display::numbers::counted;
use crate::display::prose::{Prose, prose};
use crate::display::table::Table;

#[derive(Debug, Clone, PartialEq)]
pub struct HistorySection {
    pub title: String,
    pub status: Status,
    /// `Valid`, `Violated` or `Cannot be decided`, with the number of violations or the reason.
    pub result: Prose,
    /// How much was checked. Empty if nothing was.
    pub extent: String,
    pub examples: Vec<Example>,
    /// One row for each fault. `None` without faults.
    pub availability: Option<Table>,
    /// Explains the columns of that table.
    pub availability_note: String,
    /// For each fault: when it was active, and what proves its effect.
    pub faults: Vec<(String, String)>,
}

impl HistorySection {
    /// Stands before the command of the run.
    pub const REPEAT: &str = "This command repeats the run with the same seed. The timing differs, so a rare violation can need several runs.";

    fn new(cell: &CellRecord, history: &CheckedHistory) -> Self {
        let reason = history.limitation.map(|limitation| limitation.reason());
        let (tone, result) = match history.validity() {
            Validity::Valid => (Tone::Good, "Valid: no violation found.".to_owned()),
            Validity::Undecided => {
                (Tone::Neutral, format!("Cannot be decided: {}.", reason.unwrap_or_default()))
            }
            Validity::Violated => {
                let more = reason
                    .map(|reason| format!(" There may be more: {reason}."))
                    .unwrap_or_default();
                (
                    Tone::Bad,
                    format!(
                        "Violated: {} found.{more}",
                        counted(history.violations(), "violation")
                    ),
                )
            }
        };
        Self {
            title: format!("History of step “{}”: {}", history.step, cell_name(cell)),
            status: Status::of(tone),
            result: prose(&result),
            extent: extent(history),
            examples: history.anomalies.iter().map(|found| Example::new(history, found)).collect(),
            availability: availability::table(history),
            availability_note: availability::note(history),
            faults: availability::effects(history),
        }
    }
}

/// Returns a section for each `history` step of each cell.
pub(super) fn sections<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Vec<HistorySection> {
    let sections = cells.flat_map(|(cell, measured)| {
        measured.histories.iter().map(move |history| HistorySection::new(cell, history))
    });
    sections.collect()
}

fn extent(history: &CheckedHistory) -> String {
    let ops = history.ops;
    if ops.sent == 0 {
        return String::new();
    }
    format!(
        "kab checked {} and {}. The responses include {} and {}. Other requests: {} rejected, {} with an unknown outcome.",
        counted(ops.checked, "response"),
        counted(ops.events, "watch event"),
        counted(ops.writes, "acknowledged write"),
        counted(ops.lists, "LIST"),
        grouped(ops.rejected),
        grouped(ops.unknown),
    )
}

/// The time between two readings of the run's clock, or 0 if `to` is earlier.
const fn between(from: u64, to: u64) -> Nanos {
    Nanos(to.saturating_sub(from).cast_signed())
}
