//! Chooses the question at the top of a suite's front page, and answers it. Both depend on whether the suite
//! compares versions, tests application needs, or searches for limits.

use kab_verdict::tone::Tone;

use super::{ComparedAxis, Matrix, Row};
use crate::needs::{self, Answer};

const KINE_KEEPS_SEMANTICS: &str = "kine replaces only the store below the API server. It does not change the \
    semantics of the API, so problems such as conflicts and missing transactions stay with any database.";

impl Matrix {
    pub(super) fn question(&self) -> String {
        if let Some(crd) = &self.crd {
            return format!("What did the tests of {} find?", crd.kind);
        }
        match self.comparisons().next() {
            Some(compared) => compared.question(),
            None if !self.needs.is_empty() => {
                "Can Kubernetes be the backend of your application?".to_owned()
            }
            None if self.rows().any(|row| !row.thresholds.is_empty()) => {
                "How far does it scale?".to_owned()
            }
            None => "What did the tests find?".to_owned(),
        }
    }

    /// Returns the overall answer. Only a suite that tests needs says whether Kubernetes can be a backend.
    pub fn answer(&self) -> Answer {
        match self.comparisons().next() {
            Some(compared) => {
                let mut reasons = Vec::new();
                if compared.compared == ComparedAxis::Datastore {
                    reasons.push(KINE_KEEPS_SEMANTICS.to_owned());
                }
                let (undecided, all) =
                    (self.rows().filter(|row| row.gap().is_some()).count(), self.rows().count());
                if undecided > 0 {
                    reasons.push(format!("Scenarios not completed: {undecided} of {all}."));
                }
                Answer { verdict: compared.answer(), reason: reasons.join(" ") }
            }
            None if !self.needs.is_empty() => needs::answer(&self.needs),
            None => count_problems(&self.rows().collect::<Vec<_>>()),
        }
    }
}

/// Returns true if the run did not end, or reached no verdict.
fn is_undecided(row: &Row) -> bool {
    row.gap().is_some() || row.finding.as_ref().is_none_or(|found| found.status.is_undecided())
}

fn count_problems(rows: &[&Row]) -> Answer {
    let (limits, others): (Vec<&Row>, Vec<_>) =
        rows.iter().partition(|row| !row.thresholds.is_empty());
    let count_with = |tone: Tone| others.iter().filter(|row| row.tone == tone).count();
    let (all, undecided) = (rows.len(), others.iter().filter(|row| is_undecided(row)).count());
    let verdict = match count_with(Tone::Bad) {
        0 if !limits.is_empty() => {
            "The table “How far it scales” has the highest numbers that meet each objective."
                .to_owned()
        }
        0 if rows.iter().any(|row| !row.surprises.is_empty()) => {
            "A claim did not come out as expected.".to_owned()
        }
        0 if count_with(Tone::Neutral) > undecided => {
            "Read each verdict: not every scenario says which result is a problem.".to_owned()
        }
        0 if undecided == all
            && others.iter().flat_map(|row| &row.cells).all(|cell| cell.tone == Tone::Neutral) =>
        {
            "No verdict was reached.".to_owned()
        }
        0 if undecided > 0 => "Not every scenario was decided.".to_owned(),
        0 => "No problem was found.".to_owned(),
        bad => format!("{bad} of {all} scenarios found a problem."),
    };
    let reason =
        if undecided > 0 { format!("Not decided: {undecided} of {all}.") } else { String::new() };
    Answer { verdict, reason }
}
