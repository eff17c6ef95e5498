//! Lists and judges the runs, cells and claims that a comparison lacks on one side.

use kab_evidence::record::{RunState, Verdict};
use kab_scenario::model::Claim;
use serde::{Serialize, Serializer};

use super::limit::limits;
use crate::findings::results::RunResults;
use crate::judgement::{Excuse, Judgement, is_ended_by_kill};

/// Something that was not compared. In JSON, it is only its note.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unmatched {
    pub lack: Lack,
    /// Empty if it concerns the whole run.
    pub cell: String,
    pub note: String,
}

/// What one side lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lack {
    /// A has tested it, and B does not have it.
    MissingInB,
    /// A has tested it, and B has no valid result.
    InvalidInB,
    InvalidInBoth,
    /// A has no result with which B could be compared.
    NoReference,
}

impl Unmatched {
    pub const fn judgement(&self) -> Judgement {
        match self.lack {
            Lack::MissingInB | Lack::InvalidInB | Lack::InvalidInBoth => Judgement::NotTested,
            Lack::NoReference => Judgement::Excused(Excuse::NoReference),
        }
    }

    const fn of_run(lack: Lack, note: String) -> Self {
        Self { lack, cell: String::new(), note }
    }
}

impl Serialize for Unmatched {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.note)
    }
}

/// Returns what the suites lack, the worst first.
pub(super) fn of_suites(a: &[RunResults], b: &[RunResults]) -> Vec<Unmatched> {
    let mut all = Vec::new();
    for run in a {
        match b.iter().find(|other| other.name == run.name) {
            Some(other) => all.extend(of_runs(run, other)),
            None => {
                let note = format!("Only A has results of {}.", run.name);
                all.push(Unmatched::of_run(Lack::MissingInB, note));
            }
        }
    }
    for run in b.iter().filter(|run| a.iter().all(|other| other.name != run.name)) {
        let note = format!("Only B has results of {}.", run.name);
        all.push(Unmatched::of_run(Lack::NoReference, note));
    }
    all.sort_by_key(Unmatched::judgement);
    all
}

pub(crate) fn of_runs(a: &RunResults, b: &RunResults) -> Vec<Unmatched> {
    let name = &b.name;
    let mut all = Vec::new();
    let mut add =
        |lack, cell: &str, note| all.push(Unmatched { lack, cell: cell.to_owned(), note });
    if b.record.state != RunState::Complete {
        add(Lack::InvalidInB, "", format!("In B, {name} did not run to its end."));
    }
    for (side, run, lack) in [("A", a, Lack::NoReference), ("B", b, Lack::InvalidInB)] {
        if run.lacks_a_round() {
            add(
                lack,
                "",
                format!("In {name}, a round of {side} failed, is not valid or has not run."),
            );
        }
    }
    let compared = limits(a, b).len();
    if compared < limits(a, a).len() {
        add(Lack::InvalidInB, "", format!("A search of {name} has no result in B."));
    } else if compared < a.thresholds.len().max(b.thresholds.len()) {
        add(Lack::NoReference, "", format!("A search of {name} has no result in A."));
    }
    // A search for a limit has different cells in each run.
    let is_search = !a.thresholds.is_empty() && !b.thresholds.is_empty();
    for cell in b.cells.iter().map(|cell| &cell.cell) {
        if a.cell(cell).is_none() && !is_search {
            add(Lack::NoReference, cell, format!("Only B has {name} / {cell}."));
        }
    }
    for cell in a.cells.iter().map(|cell| &cell.cell) {
        let not_valid = |sides| format!("The numbers of {name} / {cell} in {sides} are not valid.");
        if b.cell(cell).is_none() {
            let lack = if a.is_valid(cell) { Lack::MissingInB } else { Lack::NoReference };
            if !is_search {
                add(lack, cell, format!("Only A has {name} / {cell}."));
            }
            continue;
        }
        match (a.is_valid(cell), b.is_valid(cell)) {
            (true, false) => add(Lack::InvalidInB, cell, not_valid("B")),
            (false, true) => add(Lack::NoReference, cell, not_valid("A")),
            (false, false) => add(Lack::InvalidInBoth, cell, not_valid("A and B")),
            (true, true) => {
                for (lack, note) in claims(a, b, cell) {
                    add(lack, cell, note);
                }
            }
        }
    }
    all
}

/// Lists the claims of a valid `cell` that B has lost, or that neither side decides.
fn claims(a: &RunResults, b: &RunResults, cell: &str) -> Vec<(Lack, String)> {
    // A cell beyond a limit keeps only some of its claims.
    let record = b.record.cells.iter().find(|own| own.id == cell);
    let is_left_out = |claim: &Claim| {
        record.is_some_and(|own| own.limit.is_some() || is_ended_by_kill(claim, own))
    };
    let mut lacks = Vec::new();
    for verdict in a.record.verdicts.iter().filter(|verdict| verdict.cell == cell) {
        let claim = format!("the claim `{}` of {} / {cell}", verdict.claim, a.name);
        let was_decided = verdict.verdict != Verdict::Inconclusive;
        match b.same_verdict(verdict) {
            None if was_decided && b.claim_of(verdict).is_some_and(is_left_out) => {}
            None if was_decided => lacks.push((Lack::MissingInB, format!("Only A has {claim}."))),
            Some(other) if was_decided || other.verdict != Verdict::Inconclusive => {}
            _ => lacks.push((Lack::NoReference, format!("Neither A nor B decides {claim}."))),
        }
    }
    lacks
}
