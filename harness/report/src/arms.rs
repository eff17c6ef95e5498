//! The arms of a finding as rows of one table: the problem, each remedy, and PostgreSQL and NATS. Terminal,
//! Markdown and HTML show the same rows.

use kab_verdict::experiment::{Arm, Class, Effect, Experiment, RemedyArm};
use kab_verdict::extent::{axes, sentence};
use kab_verdict::number::Number;
use kab_verdict::tone::Tone;
use kab_verdict::value::percent;

use crate::prose::{Prose, prose};
use crate::words::{self, Status};

const NOT_RUN: Status = Status { tone: Tone::Neutral, sign: "–", words: "not run" };

/// One arm, ready to be laid out.
#[derive(Debug, Clone, PartialEq)]
pub struct ArmRow {
    /// The system, or the name of the remedy.
    pub name: String,
    /// Whether the problem occurred.
    pub status: Status,
    /// The headline number.
    pub number: Option<Number>,
    /// Sentences below the name: what the remedy is and costs, or why the arm did not run.
    pub notes: Vec<Prose>,
}

impl ArmRow {
    fn new(name: &str, arm: Option<&Arm>, notes: &[String]) -> Self {
        let values = arm.map(|arm| axes(&arm.axes, "")).filter(|values| !values.is_empty());
        Self {
            name: values.map_or_else(|| name.to_owned(), |values| format!("{name} ({values})")),
            status: arm.map_or(NOT_RUN, |arm| Status::of_verdict(arm.tone, arm.verdict)),
            number: arm.and_then(|arm| arm.number.clone()),
            notes: notes.iter().map(|note| prose(note)).collect(),
        }
    }

    /// The number, or the verdict if there is no number.
    pub fn value(&self) -> &str {
        self.number.as_ref().map_or(self.status.words, |number| &number.text)
    }
}

/// All rows; none if the scenario only compares systems.
pub(crate) fn rows(of: &Experiment) -> Vec<ArmRow> {
    let names_arms = !of.remedies.is_empty() || of.no_remedy.is_some() || of.no_baseline.is_some();
    if !names_arms && of.class != Some(Class::Shared) {
        return Vec::new();
    }
    let mut rows = vec![problem(of)];
    rows.extend(of.remedies.iter().map(remedy));
    if of.no_remedy.is_some() && !of.remedies.iter().any(|remedy| remedy.effect.helps()) {
        let row = ArmRow::new("Remedy within Kubernetes", None, of.no_remedy.as_slice());
        rows.push(ArmRow { status: Status { words: "none", ..NOT_RUN }, ..row });
    }
    if of.baseline.is_some() || of.no_baseline.is_some() {
        rows.push(baseline(of));
    }
    rows
}

pub(crate) fn problem(of: &Experiment) -> ArmRow {
    ArmRow::new(words::system(&of.problem.system), Some(&of.problem), &[])
}

pub(crate) fn baseline(of: &Experiment) -> ArmRow {
    let reason = if of.baseline.is_none() { of.no_baseline.as_slice() } else { &[] };
    ArmRow::new(words::system("conventional"), of.baseline.as_ref(), reason)
}

pub(crate) fn remedy(of: &RemedyArm) -> ArmRow {
    let reduction = of.reduction.filter(|_| of.effect == Effect::Reduces);
    let mut notes = vec![of.what.clone()];
    notes.extend(
        reduction.map(|share| format!("The problem stays, but is {} smaller.", percent(share))),
    );
    notes.push(format!("Cost: {}", of.cost));
    notes.extend(of.overhead.as_ref().map(|cost| {
        format!(
            "{}: {} with it, {} without.",
            sentence(&cost.what),
            cost.with.text,
            cost.without.text
        )
    }));
    notes.push(format!(
        "On a managed cluster: {}.",
        if of.managed { "available" } else { "not available" }
    ));
    let mut row = ArmRow::new(&format!("With remedy {}", of.name), of.result.as_ref(), &notes);
    if reduction.is_some() {
        row.status = Status { sign: "↓", words: "reduced", ..row.status };
    }
    row
}
