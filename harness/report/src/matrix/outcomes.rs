//! What each scenario found with every version of Kubernetes, or every database, side by side.

use kab_evidence::record::VerdictRecord;
use kab_scenario::model::{Claim, ProblemIf};
use kab_verdict::CellMeasurements;
use kab_verdict::number::Number;
use kab_verdict::results::RunResults;
use kab_verdict::tone::Tone;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::of_cell;
use crate::words::Status;

/// What one question came to with each version or database.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Outcomes {
    /// The scenario.
    pub run: String,
    /// The system under test, and its place in the matrix.
    pub system: String,
    /// The problem, or what was measured.
    pub what: String,
    /// One for each version or database.
    pub found: Vec<Outcome>,
}

/// What it came to with one of them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Outcome {
    /// Whether the problem was found.
    pub tone: Tone,
    /// The number that shows it; empty if there is none.
    pub text: String,
}

impl Outcome {
    /// How it is marked: not at all, if it is only a number.
    pub fn sign(&self) -> &'static str {
        match self.tone {
            Tone::Neutral if !self.text.is_empty() => "",
            tone => Status::of(tone).sign,
        }
    }
}

/// What a write costs, and where that is measured in a step.
const COSTS: [(&str, &str); 4] = [
    ("Requests sent per second, failed ones included", "rate.achieved"),
    ("Response time, p99", "response.p99"),
    ("CPU time per request, of all servers", "cost.cpuPerOp"),
    ("Written to the disk per request", "cost.bytesPerOp"),
];

/// Every problem that was examined. `by_version` has the same runs for each version or database.
pub(super) fn problems(by_version: &[Vec<RunResults>]) -> Vec<Outcomes> {
    let mut all = Vec::new();
    for (place, run) in by_version.iter().take(1).flatten().enumerate() {
        for claim in run.claims.iter().filter(|claim| !claim.control) {
            for cell in &run.cells {
                let of = |runs: &Vec<RunResults>| outcome(&runs[place], claim, &cell.cell);
                let found: Vec<_> = by_version.iter().map(of).collect();
                if found.iter().any(Option::is_some) {
                    all.push(Outcomes {
                        run: run.name.clone(),
                        system: of_cell(&cell.system, &cell.cell),
                        what: problem(claim),
                        found: found.into_iter().map(Option::unwrap_or_default).collect(),
                    });
                }
            }
        }
    }
    all
}

/// `claim` as a sentence that is true if there is a problem.
fn problem(claim: &Claim) -> String {
    let said = match (claim.problem, &claim.otherwise) {
        (Some(ProblemIf::Confirmed | ProblemIf::Never) | None, _) => {
            return claim.statement.clone();
        }
        (_, Some(otherwise)) => return otherwise.clone(),
        (_, None) => claim.statement.trim_end_matches('.'),
    };
    format!("Not true: “{said}”")
}

/// What `claim` came to in `cell` of `run`.
fn outcome(run: &RunResults, claim: &Claim, cell: &str) -> Option<Outcome> {
    let is_it = |verdict: &&VerdictRecord| verdict.claim == claim.id && verdict.cell == cell;
    let verdict = run.record.verdicts.iter().find(is_it)?;
    let measured = run.cells.iter().find(|measured| measured.cell == cell)?;
    // Only the headline number is known to count what the sentence says.
    let first = run.claims.iter().find(|claim| !claim.control);
    let number = first.filter(|one| one.id == claim.id).and_then(|_| run.headline_of(measured));
    let text = number.map(|number| number.text).unwrap_or_default();
    let tone = Tone::of(claim, verdict.verdict);
    // Without a sign, the verdict needs its word.
    let text = match tone {
        Tone::Neutral if text.is_empty() => verdict.verdict.to_string(),
        Tone::Neutral => format!("{}: {text}", verdict.verdict),
        _ => text,
    };
    Some(Outcome { tone, text })
}

/// What a request costs with each version or database, in the step that sent the most.
pub(super) fn costs(by_version: &[Vec<RunResults>]) -> Vec<Outcomes> {
    let sent = |cell: &CellMeasurements| {
        let steps = cell.steps.iter().filter(|step| step.cost.is_some());
        let steps = steps.filter_map(|step| Some((step.ops.as_ref()?.ok, step.name.clone())));
        steps.max()
    };
    let runs = by_version.iter().take(1).flatten().enumerate();
    let busiest = runs.filter_map(|(place, run)| {
        let cells = run.cells.iter();
        Some((cells.filter_map(|cell| Some((sent(cell)?, &cell.cell, &cell.system))).max()?, place))
    });
    let Some((((_, step), cell, system), place)) = busiest.max() else { return Vec::new() };
    let rows = COSTS.iter().map(|(what, path)| {
        let found = by_version.iter().map(|runs| {
            let measured = runs[place].cells.iter().find(|measured| measured.cell == *cell);
            let number = measured.and_then(|of| Number::at(&format!("{step}.{path}"), of));
            let text = number.map(|number| number.text).unwrap_or_default();
            Outcome { tone: Tone::Neutral, text }
        });
        let (run, system) = (by_version[0][place].name.clone(), of_cell(system, cell));
        Outcomes { run, system, what: (*what).to_owned(), found: found.collect() }
    });
    let rows: Vec<_> = rows.collect();
    // A step in which servers crash has no costs, and its response times are those of the outage.
    let is_measured = |row: &Outcomes| row.found.iter().any(|one| !one.text.is_empty());
    if rows.iter().all(is_measured) { rows } else { Vec::new() }
}
