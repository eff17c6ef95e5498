//! The table that compares the arms of an experiment: the setup with the problem, the same setup with each remedy,
//! and the baseline on PostgreSQL and NATS. Terminal, Markdown and HTML show the same rows.

use kab_verdict::axes::{axes, sentence};
use kab_verdict::experiment::{Arm, Class, Effect, Experiment, RemedyArm};
use kab_verdict::number::Number;
use kab_verdict::tone::Tone;
use kab_verdict::value::percent;

use crate::display::labels::{self, Status};
use crate::display::prose::{Prose, prose};

const NOT_RUN: Status = Status { tone: Tone::Neutral, sign: "–", words: "not run" };

/// The result of one arm.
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

/// Returns a row for each arm, or no rows if the scenario only compares systems.
pub(crate) fn rows(experiment: &Experiment) -> Vec<ArmRow> {
    let names_arms = !experiment.remedies.is_empty()
        || experiment.no_remedy.is_some()
        || experiment.no_baseline.is_some();
    if !names_arms && experiment.class != Some(Class::Shared) {
        return Vec::new();
    }
    let mut rows = vec![problem(experiment)];
    rows.extend(experiment.remedies.iter().map(remedy));
    if experiment.no_remedy.is_some()
        && !experiment.remedies.iter().any(|remedy| remedy.effect.helps())
    {
        let row = ArmRow::new("Remedy within Kubernetes", None, experiment.no_remedy.as_slice());
        rows.push(ArmRow { status: Status { words: "none", ..NOT_RUN }, ..row });
    }
    if experiment.baseline.is_some() || experiment.no_baseline.is_some() {
        rows.push(baseline(experiment));
    }
    rows
}

/// Returns the row of the setup without a remedy.
pub(crate) fn problem(experiment: &Experiment) -> ArmRow {
    ArmRow::new(labels::system(&experiment.problem.system), Some(&experiment.problem), &[])
}

/// Returns the row of PostgreSQL and NATS, or the reason why they did not run.
pub(crate) fn baseline(experiment: &Experiment) -> ArmRow {
    let reason =
        if experiment.baseline.is_none() { experiment.no_baseline.as_slice() } else { &[] };
    ArmRow::new(labels::system("conventional"), experiment.baseline.as_ref(), reason)
}

/// Returns the row of a remedy, with notes on its effect, cost and availability.
pub(crate) fn remedy(remedy: &RemedyArm) -> ArmRow {
    let reduction = remedy.reduction.filter(|_| remedy.effect == Effect::Reduces);
    let mut notes = vec![remedy.what.clone()];
    notes.extend(
        reduction.map(|share| format!("The problem stays, but is {} smaller.", percent(share))),
    );
    notes.push(format!("Cost: {}", remedy.cost));
    notes.extend(remedy.overhead.as_ref().map(|cost| {
        format!(
            "{}: {} with it, {} without.",
            sentence(&cost.what),
            cost.with.text,
            cost.without.text
        )
    }));
    notes.push(format!(
        "On a managed cluster: {}.",
        if remedy.managed { "available" } else { "not available" }
    ));
    let mut row =
        ArmRow::new(&format!("With remedy {}", remedy.name), remedy.result.as_ref(), &notes);
    if reduction.is_some() {
        row.status = Status { sign: "↓", words: "reduced", ..row.status };
    }
    row
}
