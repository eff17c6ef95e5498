//! Fills a table of steps: what each step did in each setup, and whether that is the harm.

use kab_evidence::attempt::Class;
use kab_evidence::credentials::{FINGERPRINT, is_fingerprint};
use kab_evidence::record::{CellRecord, Tally};
use kab_scenario::model::picture::TableRow;
use kab_scenario::model::remedy_of;
use kab_verdict::errors::Timed;
use kab_verdict::number::Number;
use kab_verdict::tone::Tone;
use kab_verdict::value::grouped;
use kab_verdict::{CellMeasurements, sample};
use serde::{Deserialize, Serialize};

use super::Shown;
use crate::display::numbers::{extremes, nonzero_counts, rough};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepTable {
    pub columns: Vec<String>,
    pub rows: Vec<StepRow>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepRow {
    pub label: String,
    /// One for each column, `None` where the step did not run. A band has no cells.
    pub cells: Vec<Option<StepCell>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepCell {
    pub text: String,
    /// The HTTP status or the SQLSTATE, if there is one, or how the rounds of a repeated run differ.
    pub detail: String,
    pub tone: Tone,
}

impl StepCell {
    pub const fn sign(&self) -> &'static str {
        ["✗ ", "", "✓ "][self.tone as usize]
    }
}

/// What a step or a measurement gave.
#[derive(Default)]
struct Found {
    text: String,
    detail: String,
    number: Option<f64>,
    /// How many requests succeeded, failed, and have an unknown outcome.
    requests: (u64, u64, u64),
}

pub(super) fn of(rows: &[TableRow], shown: &[Shown<'_>]) -> Option<StepTable> {
    let has_results = |shown: &&Shown<'_>| rows.iter().any(|row| cell(row, shown).is_some());
    let shown: Vec<_> = shown.iter().filter(has_results).collect();
    let fill = |row: &TableRow| {
        let is_band = row.value.is_none() && row.overrides.is_empty();
        let cells: Vec<_> =
            shown.iter().filter(|_| !is_band).map(|shown| cell(row, shown)).collect();
        (is_band || cells.iter().any(Option::is_some))
            .then(|| StepRow { label: row.label.clone(), cells })
    };
    (!shown.is_empty()).then(|| StepTable {
        columns: shown.iter().map(|shown| shown.setup.label.clone()).collect(),
        rows: rows.iter().filter_map(fill).collect(),
    })
}

/// Returns the step or the measurement that `row` shows for `cell`.
pub(crate) fn row_value<'a>(row: &'a TableRow, cell: &CellRecord) -> Option<&'a String> {
    let mut arms = remedy_of(&cell.axes).into_iter().chain([cell.system.as_str()]);
    arms.find_map(|arm| row.overrides.get(arm)).or(row.value.as_ref())
}

/// In a repeated run, a number is the median. Unless all rounds agree on the harm, the cell shows the worst of them, and has no tick.
fn cell(row: &TableRow, shown: &Shown<'_>) -> Option<StepCell> {
    let value = row_value(row, shown.record)?;
    let rounds = &shown.measured.rounds;
    let of_rounds: Vec<_> =
        rounds.iter().flatten().filter_map(|round| read(row, value, round)).collect();
    if let Some(worst) = of_rounds.iter().min_by_key(|cell| cell.tone) {
        let count = of_rounds.iter().filter(|cell| cell.tone == worst.tone).count();
        if count < rounds.len() && of_rounds.iter().any(|cell| cell.tone != Tone::Neutral) {
            return Some(StepCell {
                detail: Tally { count, of: rounds.len() }.to_string(),
                tone: worst.tone.min(Tone::Neutral),
                text: worst.text.clone(),
            });
        }
    }
    read(row, value, shown.measured)
}

fn read(row: &TableRow, value: &str, measured: &CellMeasurements) -> Option<StepCell> {
    let found = outcome(value, measured, row.harm.as_deref() == Some("works")).or_else(|| {
        let number = Number::at(value, measured)?.with_unit(row.unit);
        let timed = Timed::at(value, measured);
        if timed.and_then(Timed::instead_of_time).is_some() {
            // What never succeeds takes longer than any limit.
            return Some(Found {
                text: rough(&number),
                number: Some(f64::INFINITY),
                ..Found::default()
            });
        }
        let errors = timed.and_then(Timed::beside_time);
        let detail = Vec::from_iter(extremes(&number).into_iter().chain(errors)).join(", ");
        Some(Found { text: rough(&number), detail, number: number.value, ..Found::default() })
    })?;
    // Objects that are too small can make any number look better.
    let is_flattered = found.number.is_some() && sample::too_small_in(measured).is_some();
    let tone = match row.harm.as_deref().and_then(|harm| found.is(harm)) {
        Some(true) => Tone::Bad,
        Some(false) if !is_flattered => Tone::Good,
        _ => Tone::Neutral,
    };
    let words = row.words.get(&found.detail).or_else(|| row.words.get(&found.text));
    let cell = StepCell { text: words.cloned().unwrap_or(found.text), detail: found.detail, tone };
    let gave_up = measured.attempts.iter().any(|of| of.step == value && of.gave_up > 0);
    Some(if gave_up { after_giving_up(cell) } else { cell })
}

/// The last response can show a harm, but no success, because it was not the awaited one.
fn after_giving_up(cell: StepCell) -> StepCell {
    const GAVE_UP: &str = "kab gave up waiting";
    if cell.tone != Tone::Bad {
        return StepCell { text: GAVE_UP.to_owned(), tone: Tone::Neutral, ..cell };
    }
    let separator = if cell.detail.is_empty() { "" } else { ", " };
    StepCell { detail: format!("{}{separator}{GAVE_UP}", cell.detail), ..cell }
}

/// Says whether the requests or the statement of `step` worked. If only some did, it counts the harmful ones.
fn outcome(step: &str, measured: &CellMeasurements, is_success_harmful: bool) -> Option<Found> {
    let unknown;
    let mut dropped = 0;
    let (ok, all, detail, is_rejection) = if let Some(of) =
        measured.attempts.iter().find(|of| of.step == step)
    {
        unknown = of.count(Class::Indeterminate);
        // Of several outcomes, the status would be only the last one.
        let status = of.status.filter(|_| of.outcomes.len() == 1);
        let is_rejection = status.is_some_and(|status| status < 500 && status != 429);
        (
            of.count(Class::Applied),
            of.attempts,
            status.map(|status| status.to_string()).unwrap_or_default(),
            is_rejection,
        )
    } else if let Some(of) = measured.found.iter().find(|of| of.step == step) {
        let state = of.results.get("state").and_then(|state| state.as_str()).unwrap_or_default();
        let ok = of.results.get("ok")?.as_bool()?;
        // PostgreSQL gives each error a SQLSTATE, so there was no response.
        unknown = u64::from(!ok && state.is_empty());
        (u64::from(ok), 1, state.to_owned(), true)
    } else {
        let ops = measured.step(step)?.ops.as_ref()?;
        (unknown, dropped) = (ops.indeterminate, ops.dropped);
        (ops.ok, ops.ok + ops.failed + ops.indeterminate + ops.dropped, String::new(), false)
    };
    let failed = all.saturating_sub(ok + unknown + dropped);
    let text = match (all, failed) {
        (0, _) => return None,
        (1, _) if unknown == 1 => "unknown outcome".to_owned(),
        _ if unknown + dropped > 0 => {
            let counts = [
                (ok, "work"),
                (failed, "fail"),
                (unknown, "with unknown outcome"),
                (dropped, "dropped by kab"),
            ];
            nonzero_counts(&counts)
        }
        (1, 0) => "works".to_owned(),
        (1, _) => if is_rejection { "rejected" } else { "fails" }.to_owned(),
        (_, 0) => format!("all {} work", grouped(all)),
        _ if ok == 0 => {
            format!("all {} {}", grouped(all), if is_rejection { "rejected" } else { "fail" })
        }
        _ if is_success_harmful => format!("{} of {} work", grouped(ok), grouped(all)),
        _ => format!("{} of {} fail", grouped(failed), grouped(all)),
    };
    Some(Found { text, detail, number: None, requests: (ok, failed, unknown) })
}

/// Applies a `harm` such as `above 0` or `below 200`. Returns `None` for any other.
pub(super) fn is_beyond(number: f64, harm: &str) -> Option<bool> {
    let (side, limit) = harm.split_once(' ')?;
    let limit: f64 = limit.parse().ok()?;
    match side {
        "above" => Some(number > limit),
        "below" => Some(number < limit),
        _ => None,
    }
}

impl Found {
    /// Returns `None` if `harm` does not apply to this kind of result.
    fn is(&self, harm: &str) -> Option<bool> {
        let (ok, failed, unknown) = self.requests;
        match harm.split_once(' ') {
            Some(("above" | "below", _)) => is_beyond(self.number?, harm),
            Some((_, text))
                if is_fingerprint(&self.text)
                    && !(is_fingerprint(text) && self.text.starts_with(FINGERPRINT)) =>
            {
                None
            }
            Some((_, text)) => Some(self.text == text || self.detail == text),
            // A request with an unknown outcome may have worked.
            None if harm == "works" => (ok > 0 || (failed > 0 && unknown == 0)).then_some(ok > 0),
            None => (ok + failed + unknown > 0).then_some(failed + unknown > 0),
        }
    }
}
