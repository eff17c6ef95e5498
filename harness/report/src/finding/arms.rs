//! The table that compares the arms of an experiment: the setup with the problem, the same setup with each remedy,
//! and the baseline on PostgreSQL and NATS. Terminal, Markdown and HTML show the same rows.

use kab_verdict::axes::{axes, sentence};
use kab_verdict::experiment::{Arm, Class, Effect, Experiment, RemedyArm};
use kab_verdict::number::Number;
use kab_verdict::ratio::Ratio;
use kab_verdict::tone::Tone;
use kab_verdict::value::percent;

use crate::display::labels::{self, Status};
use crate::display::numbers::{bound_words, rough};
use crate::display::prose::{Prose, prose};

pub(crate) const NOT_RUN: Status = Status { tone: Tone::Neutral, sign: "–", words: "not run" };

const NOT_COMPARABLE: Status = Status { tone: Tone::Neutral, sign: "•", words: "not comparable" };

const TRADE_OFF: Status = Status { tone: Tone::Neutral, sign: "⇄", words: "trade-off" };

/// Replaces the baseline's ✗ beside a remedy that worked on Kubernetes, because the baseline got none.
pub(crate) const NO_REMEDY_TESTED: Status =
    Status { tone: Tone::Neutral, sign: "•", words: "same problem; remedy not tested" };

/// From this ratio on, a shared problem says how much larger it is on Kubernetes.
const NOTABLE_RATIO: f64 = 2.0;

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
        let varies = arm.and_then(|arm| arm.varies);
        let status = arm.map_or(NOT_RUN, |arm| Status::of_verdict(arm.tone, arm.verdict));
        let tally = varies.map(|tally| format!("{} {tally}.", sentence(status.words)));
        Self {
            name: values.map_or_else(|| name.to_owned(), |values| format!("{name} ({values})")),
            status: status.unless_varying(varies),
            number: arm.and_then(|arm| arm.number.clone()),
            notes: tally.iter().chain(notes).map(|note| prose(note)).collect(),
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
    if !names_arms
        && experiment.baseline_variants.is_empty()
        && experiment.class != Some(Class::Shared)
    {
        return Vec::new();
    }
    let mut rows = vec![problem(experiment)];
    rows.extend(experiment.remedies.iter().map(remedy));
    if experiment.no_remedy.is_some() && !experiment.remedies.iter().any(RemedyArm::avoids) {
        let name = match any_remedy_helps(experiment) {
            true => "Remedy without a trade-off",
            false => "Remedy within Kubernetes",
        };
        let row = ArmRow::new(name, None, experiment.no_remedy.as_slice());
        rows.push(ArmRow { status: Status { words: "none", ..NOT_RUN }, ..row });
    }
    if experiment.baseline.is_some() || experiment.no_baseline.is_some() {
        rows.push(baseline(experiment));
    }
    rows.extend(experiment.baseline_variants.iter().map(|variant| {
        let name = format!("{}, {}", labels::system("conventional"), variant.name);
        let status = variant_status(experiment, &variant.result);
        ArmRow { status, ..ArmRow::new(&name, Some(&variant.result), &[]) }
    }));
    rows
}

fn baseline_lacks_remedy(experiment: &Experiment) -> bool {
    experiment.baseline_fails() && any_remedy_helps(experiment)
}

/// Returns the status of `arm`, which is a variant of the baseline.
pub(crate) fn variant_status(experiment: &Experiment, arm: &Arm) -> Status {
    match arm.tone == Tone::Bad && baseline_lacks_remedy(experiment) {
        true => NO_REMEDY_TESTED,
        false => Status::of_verdict(arm.tone, arm.verdict).unless_varying(arm.varies),
    }
}

fn any_remedy_helps(experiment: &Experiment) -> bool {
    experiment.remedies.iter().any(|remedy| remedy.effect.helps())
}

/// Returns the row of the setup without a remedy.
pub(crate) fn problem(experiment: &Experiment) -> ArmRow {
    ArmRow::new(labels::system(&experiment.problem.system), Some(&experiment.problem), &[])
}

/// Returns the row of PostgreSQL and NATS, or the reason why they did not run or are not comparable.
pub(crate) fn baseline(experiment: &Experiment) -> ArmRow {
    let reason = experiment.no_baseline.as_slice();
    let mut row = ArmRow::new(labels::system("conventional"), experiment.baseline.as_ref(), reason);
    if experiment.baseline.is_some() && !reason.is_empty() {
        return ArmRow { status: NOT_COMPARABLE, number: None, ..row };
    }
    if baseline_lacks_remedy(experiment) {
        row.status = NO_REMEDY_TESTED;
        row.notes.push(prose("The same problem occurred. kab tested no remedy for it here."));
    }
    let ratio = shared_ratio(experiment);
    row.notes.extend(
        ratio.map(|ratio| prose(&format!("On Kubernetes, the number is {ratio} times as high."))),
    );
    row
}

/// Returns by which factor a shared problem is larger on Kubernetes. Each system's verdict compares it only with
/// itself, so the class hides this.
pub(crate) fn shared_ratio(experiment: &Experiment) -> Option<String> {
    let baseline = experiment.baseline.as_ref()?;
    let ratio = Ratio::of(experiment.problem.number.as_ref()?, baseline.number.as_ref()?)?;
    (experiment.class == Some(Class::Shared) && ratio.median >= NOTABLE_RATIO)
        .then(|| format!("{}{:.1}", bound_words(&ratio), ratio.median))
}

/// Returns the sentence that says who can apply `remedy` on a managed cluster.
pub(crate) const fn on_managed_cluster(remedy: &RemedyArm) -> &'static str {
    match (remedy.managed, remedy.by_provider) {
        (true, _) => "On a managed cluster: available.",
        (false, true) => "On a managed cluster: the provider's job.",
        (false, false) => "On a managed cluster: not available.",
    }
}

/// Returns the row of a remedy, with notes on its effect, cost and availability.
pub(crate) fn remedy(remedy: &RemedyArm) -> ArmRow {
    let reduction = remedy.reduction.filter(|_| remedy.effect == Effect::Reduces);
    let mut notes = vec![remedy.what.clone()];
    notes.extend(
        reduction.map(|share| format!("The problem stays, but is {} smaller.", percent(share))),
    );
    notes.extend(remedy.trade_off.as_ref().map(|why| format!("Trade-off: {why}")));
    notes.push(format!("Cost: {}", remedy.cost));
    notes.extend(remedy.overhead.as_ref().map(|cost| {
        format!(
            "{}: {} with it, {} without.",
            sentence(&cost.what),
            rough(&cost.with),
            rough(&cost.without)
        )
    }));
    notes.push(on_managed_cluster(remedy).to_owned());
    let mut row =
        ArmRow::new(&format!("With remedy {}", remedy.name), remedy.result.as_ref(), &notes);
    if remedy.effect.helps() && !remedy.avoids() {
        row.status = TRADE_OFF;
    } else if reduction.is_some() {
        row.status = Status { sign: "↓", words: "reduced", ..row.status };
    }
    row
}
