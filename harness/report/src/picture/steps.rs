//! Fills a table of steps: what each step did in each setup, and whether that is the harm.

use kab_evidence::attempt::Class;
use kab_scenario::model::picture::TableRow;
use kab_scenario::model::remedy_of;
use kab_verdict::CellMeasurements;
use kab_verdict::number::Number;
use kab_verdict::tone::Tone;
use kab_verdict::value::grouped;
use serde::{Deserialize, Serialize};

use super::Shown;
use crate::display::numbers::rough;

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
    /// The HTTP status or the SQLSTATE, if there is one.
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
    /// How many requests succeeded, and how many did not.
    requests: (u64, u64),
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

fn cell(row: &TableRow, shown: &Shown<'_>) -> Option<StepCell> {
    let mut arms = remedy_of(&shown.record.axes).into_iter().chain([shown.record.system.as_str()]);
    let value = arms.find_map(|arm| row.overrides.get(arm)).or(row.value.as_ref())?;
    let found =
        outcome(value, shown.measured, row.harm.as_deref() == Some("works")).or_else(|| {
            let number = Number::at(value, shown.measured)?;
            Some(Found { text: rough(&number), number: number.value, ..Found::default() })
        })?;
    let tone = match row.harm.as_deref().and_then(|harm| found.is(harm)) {
        Some(true) => Tone::Bad,
        Some(false) => Tone::Good,
        None => Tone::Neutral,
    };
    let words = row.words.get(&found.detail).or_else(|| row.words.get(&found.text));
    Some(StepCell { text: words.cloned().unwrap_or(found.text), detail: found.detail, tone })
}

/// Says whether the requests or the statement of `step` worked. If only some did, it counts the harmful ones.
fn outcome(step: &str, measured: &CellMeasurements, is_success_harmful: bool) -> Option<Found> {
    let (ok, all, detail, is_rejection) = if let Some(of) =
        measured.attempts.iter().find(|of| of.step == step)
    {
        let ok = of.outcomes.get(Class::Applied.name()).copied().unwrap_or(0);
        // Of several outcomes, the status would be only the last one.
        let status = of.status.filter(|_| of.outcomes.len() == 1);
        let is_rejection = status.is_some_and(|status| status < 500 && status != 429);
        (ok, of.attempts, status.map(|status| status.to_string()).unwrap_or_default(), is_rejection)
    } else if let Some(of) = measured.found.iter().find(|of| of.step == step) {
        let state = of.results.get("state").and_then(|state| state.as_str()).unwrap_or_default();
        (u64::from(of.results.get("ok")?.as_bool()?), 1, state.to_owned(), true)
    } else {
        let ops = measured.step(step)?.ops.as_ref()?;
        (ops.ok, ops.ok + ops.failed + ops.indeterminate + ops.missed, String::new(), false)
    };
    let failed = all.saturating_sub(ok);
    let text = match (all, failed) {
        (0, _) => return None,
        (1, 0) => "works".to_owned(),
        (1, _) => if is_rejection { "rejected" } else { "fails" }.to_owned(),
        (_, 0) => format!("all {} work", grouped(all)),
        _ if ok == 0 => {
            format!("all {} {}", grouped(all), if is_rejection { "rejected" } else { "fail" })
        }
        _ if is_success_harmful => format!("{} of {} work", grouped(ok), grouped(all)),
        _ => format!("{} of {} fail", grouped(failed), grouped(all)),
    };
    Some(Found { text, detail, number: None, requests: (ok, failed) })
}

impl Found {
    /// Returns `None` if `harm` does not apply to this kind of result.
    fn is(&self, harm: &str) -> Option<bool> {
        let (ok, failed) = self.requests;
        let compared = |limit: &str| self.number.zip(limit.parse::<f64>().ok());
        match harm.split_once(' ') {
            Some(("above", limit)) => compared(limit).map(|(number, limit)| number > limit),
            Some(("below", limit)) => compared(limit).map(|(number, limit)| number < limit),
            Some((_, text)) => Some(self.text == text || self.detail == text),
            None => (ok + failed > 0).then_some(if harm == "works" { ok > 0 } else { failed > 0 }),
        }
    }
}
