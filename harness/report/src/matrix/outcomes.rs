//! The table with a column for each Kubernetes version or database, and a row for each claim and request cost.

use kab_evidence::record::VerdictRecord;
use kab_scenario::model::{Claim, ProblemIf};
use kab_verdict::CellMeasurements;
use kab_verdict::number::Number;
use kab_verdict::results::RunResults;
use kab_verdict::tone::Tone;
use serde::Serialize;

use crate::changes::cell_label;
use crate::display::labels::Status;
use crate::display::numbers::rough;

/// One row: the result of a claim or measurement with each version or database.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct OutcomeRow {
    /// The scenario.
    pub run: String,
    /// The system under test and its axis values.
    pub system: String,
    /// The problem, or what was measured.
    pub what: String,
    /// One for each version or database.
    pub found: Vec<Outcome>,
}

/// The result with one version or database.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outcome {
    /// Whether the problem was found.
    pub tone: Tone,
    /// The number that shows it; empty if there is none.
    pub text: String,
}

impl Outcome {
    /// Returns the status symbol. A neutral result with a text has none.
    pub fn sign(&self) -> &'static str {
        match self.tone {
            Tone::Neutral if !self.text.is_empty() => "",
            tone => Status::of(tone).sign,
        }
    }
}

/// The label of each cost row, and its measurement path within a step.
const COSTS: [(&str, &str); 4] = [
    ("Requests sent per second, failed ones included", "rate.achieved"),
    ("Response time, p99", "response.p99"),
    ("CPU time per acknowledged request, of all servers", "cost.cpuPerOp"),
    ("Written to the disk per acknowledged request", "cost.bytesPerOp"),
];

/// Returns a row for each claim and matrix cell. `by_version` has the same runs for each version or database.
pub(super) fn problems(by_version: &[Vec<RunResults>]) -> Vec<OutcomeRow> {
    let mut all = Vec::new();
    for (index, run) in by_version.iter().take(1).flatten().enumerate() {
        for claim in run.claims.iter().filter(|claim| !claim.control) {
            for cell in &run.cells {
                let outcome_in = |runs: &Vec<RunResults>| outcome(&runs[index], claim, &cell.cell);
                let found: Vec<_> = by_version.iter().map(outcome_in).collect();
                if found.iter().any(Option::is_some) {
                    all.push(OutcomeRow {
                        run: run.name.clone(),
                        system: cell_label(&cell.system, &cell.cell),
                        what: problem(claim),
                        found: found.into_iter().map(Option::unwrap_or_default).collect(),
                    });
                }
            }
        }
    }
    all
}

/// Phrases `claim` so that it describes the problem.
fn problem(claim: &Claim) -> String {
    let statement = match (claim.problem, &claim.otherwise) {
        (Some(ProblemIf::Confirmed | ProblemIf::Never) | None, _) => {
            return claim.statement.clone();
        }
        (_, Some(otherwise)) => return otherwise.clone(),
        (_, None) => claim.statement.trim_end_matches('.'),
    };
    format!("Not true: “{statement}”")
}

/// Looks up the result of `claim` in one matrix cell.
fn outcome(run: &RunResults, claim: &Claim, cell: &str) -> Option<Outcome> {
    let matches = |verdict: &&VerdictRecord| verdict.claim == claim.id && verdict.cell == cell;
    let verdict = run.record.verdicts.iter().find(matches)?;
    let measured = run.cells.iter().find(|measured| measured.cell == cell)?;
    // The headline number belongs to the first claim. Other claims have no number that is known to match their text.
    let first = run.claims.iter().find(|claim| !claim.control);
    let number = first.filter(|one| one.id == claim.id).and_then(|_| run.headline_of(measured));
    let text = number.as_ref().map(rough).unwrap_or_default();
    let tone = Tone::of(claim, verdict.verdict);
    // A neutral verdict has no symbol, so spell it out.
    let text = match tone {
        Tone::Neutral if text.is_empty() => verdict.verdict.to_string(),
        Tone::Neutral => format!("{}: {text}", verdict.verdict),
        _ => text,
    };
    Some(Outcome { tone, text })
}

/// Returns the cost rows for the step with the most acknowledged requests in the suite.
pub(super) fn costs(by_version: &[Vec<RunResults>]) -> Vec<OutcomeRow> {
    let sent = |cell: &CellMeasurements| {
        let steps = cell.steps.iter().filter(|step| step.cost.is_some());
        let steps = steps.filter_map(|step| Some((step.ops.as_ref()?.ok, step.name.clone())));
        steps.max()
    };
    let runs = by_version.iter().take(1).flatten().enumerate();
    let busiest = runs.filter_map(|(index, run)| {
        let cells = run.cells.iter();
        Some((cells.filter_map(|cell| Some((sent(cell)?, &cell.cell, &cell.system))).max()?, index))
    });
    let Some((((_, step), cell, system), index)) = busiest.max() else { return Vec::new() };
    let rows = COSTS.iter().map(|(what, path)| {
        let found = by_version.iter().map(|runs| {
            let measured = runs[index].cells.iter().find(|measured| measured.cell == *cell);
            let number = measured.and_then(|values| Number::at(&format!("{step}.{path}"), values));
            let text = number.as_ref().map(rough).unwrap_or_default();
            Outcome { tone: Tone::Neutral, text }
        });
        let (run, system) = (by_version[0][index].name.clone(), cell_label(system, cell));
        OutcomeRow { run, system, what: (*what).to_owned(), found: found.collect() }
    });
    let rows: Vec<_> = rows.collect();
    // A step in which servers crash has no costs, and its response times are those of the outage.
    let is_measured = |row: &OutcomeRow| row.found.iter().any(|one| !one.text.is_empty());
    if rows.iter().all(is_measured) { rows } else { Vec::new() }
}
