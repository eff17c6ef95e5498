//! What changed from one suite to another, or from one run to another: verdicts, and numbers beyond
//! noise. Conditions that were not alike are kept apart from both.
//!
//! | module | idea |
//! |---|---|
//! | `number` | which numbers are compared |
//! | `limit` | how far it scales, where kab searched that |
//! | [`noise`] | when a number has changed |
//! | `machine` | what slowed one of the runs, whatever was tested |

mod limit;
mod machine;
pub mod noise;
mod number;

use std::collections::BTreeSet;

use kab_evidence::record::{Verdict, VerdictRecord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::limit::Limit;
use self::limit::limits;
use crate::conditions::{Cause, differing};
use crate::number::Number;
use crate::results::RunResults;
use crate::tone::Tone;

/// B compared with A.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Changes {
    /// Whether a verdict went from good to bad, or a number became worse beyond noise for which no
    /// slower machine accounts.
    pub regression: bool,
    /// Conditions that were not alike.
    pub conditions: Vec<Condition>,
    /// Verdicts that are not the same, the worst change first.
    pub verdicts: Vec<VerdictChange>,
    /// Numbers that changed beyond noise, the worst change first.
    pub numbers: Vec<NumberChange>,
    /// How far everything scales whose limit kab searched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<Limit>,
    /// What was compared.
    pub compared: Vec<Compared>,
    /// What only one of them has, or has no valid numbers of, in sentences.
    pub unmatched: Vec<String>,
}

/// How much of one system in one run was compared.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Compared {
    /// The run.
    pub run: String,
    /// The system under test.
    pub system: String,
    /// Verdicts that both have.
    pub verdicts: u64,
    /// Numbers that both have.
    pub numbers: u64,
}

/// A condition that was not alike.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// Which condition.
    pub what: String,
    /// In A.
    pub a: String,
    /// In B.
    pub b: String,
    /// Where it comes from.
    pub cause: Cause,
    /// The runs of which this is so.
    pub runs: Vec<String>,
}

/// Whether a change is for the worse.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Trend {
    /// It is.
    Worse,
    /// It is neither, or that is not known: a verdict became inconclusive, or was.
    Changed,
    /// It is for the better.
    Better,
}

/// A verdict that is not the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VerdictChange {
    /// The run.
    pub run: String,
    /// The system under test.
    pub system: String,
    /// The matrix cell.
    pub cell: String,
    /// The claim.
    pub claim: String,
    /// The claim itself.
    pub statement: String,
    /// In A.
    pub a: Verdict,
    /// In B.
    pub b: Verdict,
    /// For the worse if A is good news and B is bad news.
    pub trend: Trend,
    /// Why B's is what it is.
    pub reason: String,
}

/// A number that changed beyond noise.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NumberChange {
    /// The run.
    pub run: String,
    /// The system under test.
    pub system: String,
    /// The matrix cell.
    pub cell: String,
    /// What it is, in words.
    pub what: String,
    /// The same as claims call it.
    pub measurement: String,
    /// Whether it is the most important number of its scenario.
    pub headline: bool,
    /// In A.
    pub a: Number,
    /// In B.
    pub b: Number,
    /// B over A; none if A is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ratio: Option<f64>,
    /// Whether the change is for the worse.
    pub trend: Trend,
    /// What else accounts for it: the machine was slower, or another one. Then it is no regression.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<String>,
}

/// Compares `b` with `a`; none if they have no run with a matrix cell in common.
pub fn changes(a: &[RunResults], b: &[RunResults]) -> Option<Changes> {
    let pairs: Vec<(&RunResults, &RunResults)> = a
        .iter()
        .filter_map(|run| Some((run, b.iter().find(|other| other.name == run.name)?)))
        .collect();
    let common = |(a, b): &(&RunResults, &RunResults)| {
        !limits(a, b).is_empty()
            || a.cells.iter().any(|cell| b.cells.iter().any(|other| other.cell == cell.cell))
    };
    if !pairs.iter().any(common) {
        return None;
    }
    let mut verdicts = Vec::new();
    let mut compared = Vec::new();
    let mut candidates = Vec::new();
    let (mut scales, mut numbers) = (Vec::new(), Vec::new());
    for (a, b) in &pairs {
        for limit in limits(a, b) {
            counted(&mut compared, &limit.run, &limit.system).numbers += 1;
            numbers.extend(limit.change(a, b));
            scales.push(limit);
        }
        for verdict in a.record.verdicts.iter().filter(|verdict| !a.is_searched(verdict)) {
            let same = |other: &&VerdictRecord| {
                (&other.claim, &other.cell) == (&verdict.claim, &verdict.cell)
            };
            if let Some(other) = b.record.verdicts.iter().find(same) {
                counted(&mut compared, &b.name, &other.system).verdicts += 1;
                verdicts.extend(verdict_change(b, verdict, other));
            }
        }
        candidates.extend(number::candidates(a, b));
    }
    verdicts.sort_by_key(|change| change.trend);
    // The more is compared, the more must be seen.
    let all = candidates.len();
    for (run, system) in candidates.iter().map(number::Candidate::place) {
        counted(&mut compared, run, system).numbers += 1;
    }
    numbers.extend(candidates.into_iter().filter_map(|one| one.change(all)));
    numbers.sort_by_key(|change| (change.trend, change.machine.is_some(), !change.headline));
    let regression = verdicts.iter().any(|change| change.trend == Trend::Worse)
        || numbers.iter().any(NumberChange::is_regression);
    Some(Changes {
        regression,
        conditions: conditions(&pairs),
        verdicts,
        numbers,
        limits: scales,
        compared,
        unmatched: unmatched(a, b, &pairs),
    })
}

/// What is counted of `system` in `run`.
fn counted<'a>(all: &'a mut Vec<Compared>, run: &str, system: &str) -> &'a mut Compared {
    let at = all.iter().position(|one| one.run == run && one.system == system);
    let at = at.unwrap_or_else(|| {
        let (run, system) = (run.to_owned(), system.to_owned());
        all.push(Compared { run, system, verdicts: 0, numbers: 0 });
        all.len() - 1
    });
    &mut all[at]
}

impl NumberChange {
    /// Whether it became worse, and no slower machine accounts for that.
    pub fn is_regression(&self) -> bool {
        self.trend == Trend::Worse && self.machine.is_none()
    }
}

/// `b` after `a`; none if they are the same. A control check speaks of the scenario, and not of the
/// system.
fn verdict_change(run: &RunResults, a: &VerdictRecord, b: &VerdictRecord) -> Option<VerdictChange> {
    if a.verdict == b.verdict {
        return None;
    }
    let claim = run.claims.iter().find(|claim| claim.id == b.claim);
    let tone = |verdict| claim.map_or(Tone::Neutral, |claim| Tone::as_assertion(claim, verdict));
    Some(VerdictChange {
        run: run.name.clone(),
        system: b.system.clone(),
        cell: b.cell.clone(),
        claim: b.claim.clone(),
        statement: b.statement.clone(),
        a: a.verdict,
        b: b.verdict,
        trend: match (tone(a.verdict), tone(b.verdict)) {
            (Tone::Good, Tone::Bad) => Trend::Worse,
            (Tone::Bad, Tone::Good) => Trend::Better,
            _ => Trend::Changed,
        },
        reason: b.reason.clone(),
    })
}

/// What was not alike in any of `pairs`, each condition once.
fn conditions(pairs: &[(&RunResults, &RunResults)]) -> Vec<Condition> {
    let mut all: Vec<Condition> = Vec::new();
    for (a, b) in pairs {
        for found in differing(&a.record, &b.record) {
            let same = |known: &&mut Condition| {
                (&known.what, &known.a, &known.b) == (&found.what, &found.a, &found.b)
            };
            match all.iter_mut().find(same) {
                Some(known) => known.runs.push(a.name.clone()),
                None => all.push(Condition {
                    cause: found.cause(),
                    runs: vec![a.name.clone()],
                    what: found.what,
                    a: found.a,
                    b: found.b,
                }),
            }
        }
    }
    all.sort_by_key(|condition| condition.cause);
    all
}

/// Runs and cells that only one side has, and cells whose numbers may not be used.
fn unmatched(
    a: &[RunResults],
    b: &[RunResults],
    pairs: &[(&RunResults, &RunResults)],
) -> Vec<String> {
    let only = |name: &'static str, here: &[RunResults], there: &[RunResults]| -> Vec<String> {
        let names: BTreeSet<&String> = there.iter().map(|run| &run.name).collect();
        let alone = here.iter().filter(|run| !names.contains(&run.name));
        alone.map(|run| format!("Only {name} has results of {}.", run.name)).collect()
    };
    let mut said = [only("A", a, b), only("B", b, a)].concat();
    for (a, b) in pairs {
        for (name, here, there) in [("A", a, b), ("B", b, a)] {
            // Of a search, each run has cells of its own.
            for cell in here.cells.iter().filter(|_| here.thresholds.is_empty()) {
                let of = format!("{} / {}", here.name, cell.cell);
                if !there.cells.iter().any(|other| other.cell == cell.cell) {
                    said.push(format!("Only {name} has {of}."));
                } else if !here.is_valid(&cell.cell) {
                    said.push(format!("The numbers of {of} in {name} are not valid."));
                }
            }
        }
    }
    said
}
