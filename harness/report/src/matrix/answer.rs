//! The question that heads the page of a suite, and its answer.

use kab_verdict::tone::Tone;

use super::{Matrix, Row};
use crate::needs::{self, Answer};
use crate::words::Status;

impl Matrix {
    pub(super) fn question(&self) -> String {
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

    /// Only a suite that tests needs says whether Kubernetes can be a backend.
    pub fn answer(&self) -> Answer {
        match self.comparisons().next() {
            Some(compared) => {
                let reason = match self.rows().filter(|row| row.gap().is_some()).count() {
                    0 => String::new(),
                    open => format!("Scenarios not completed: {open} of {}.", self.rows().count()),
                };
                Answer { verdict: compared.answer(), reason }
            }
            None if !self.needs.is_empty() => needs::answer(&self.needs),
            None => count_problems(&self.rows().collect::<Vec<_>>()),
        }
    }
}

/// Returns true if the run did not end, or reached no verdict.
fn is_open(row: &Row) -> bool {
    row.gap().is_some()
        || row.finding.as_ref().is_none_or(|found| found.status == Status::of(Tone::Neutral))
}

fn count_problems(rows: &[&Row]) -> Answer {
    let (limits, others): (Vec<&Row>, Vec<_>) =
        rows.iter().partition(|row| !row.thresholds.is_empty());
    let with = |tone: Tone| others.iter().filter(|row| row.tone == tone).count();
    let (all, open) = (rows.len(), others.iter().filter(|row| is_open(row)).count());
    let verdict = match with(Tone::Bad) {
        0 if !limits.is_empty() => {
            "The table “How far it scales” has the highest numbers that meet each objective."
                .to_owned()
        }
        0 if with(Tone::Neutral) > open => {
            "Read each verdict: not every scenario says which result is a problem.".to_owned()
        }
        0 if open == all => "No verdict was reached.".to_owned(),
        0 => "No problem was found.".to_owned(),
        bad => format!("{bad} of {all} scenarios found a problem."),
    };
    let reason = if open > 0 { format!("Not decided: {open} of {all}.") } else { String::new() };
    Answer { verdict, reason }
}
