//! A finding as an experiment with three arms: the problem, the same steps with each remedy, and PostgreSQL
//! and NATS as the baseline. The class of the finding follows from their verdicts.
//!
//! Arms are compared only at equal values of the matrix, and only where the problem occurred: a remedy
//! that ran where there was no problem has shown nothing.

use kab_evidence::record::{Tally, Verdict};
use kab_scenario::axis::REMEDY;
use kab_scenario::model::{Claim, Headline, Managed, Remedy, Source, Spec, System, remedy_of};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::findings::tone::Tone;
use crate::measure::measurements::CellMeasurements;
use crate::measure::query::number::Number;
use crate::measure::query::ratio::Ratio;
use crate::values::axes::Axes;

/// The systems that run on Kubernetes, the most realistic first.
/// `hardened` follows best practice, `hardenedPolicy` replaces its webhook with an admission
/// policy, `naive` has known defects, and `bare` is only an API server.
pub const KUBERNETES: [&str; 4] = ["hardened", "hardenedPolicy", "naive", "bare"];

/// The arms of a finding.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Experiment {
    /// None if no problem was found, or nothing was decided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<Class>,
    /// Kubernetes without a remedy.
    pub problem: Arm,
    /// One for each remedy of the scenario.
    pub remedies: Vec<RemedyArm>,
    /// PostgreSQL and NATS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baseline: Option<Arm>,
    /// Other setups of PostgreSQL and NATS in the same cell, such as their own remedy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub baseline_variants: Vec<BaselineVariant>,
    /// Why only another system helps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_remedy: Option<String>,
    /// Why there is no baseline, or why it is not comparable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_baseline: Option<String>,
    /// Where Kubernetes documents the behaviour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub documented: Option<Source>,
}

impl Experiment {
    /// Returns true if PostgreSQL and NATS have the problem in every setup that was tested.
    pub fn baseline_fails(&self) -> bool {
        self.baseline.as_ref().is_some_and(|arm| arm.tone == Tone::Bad)
            && self.baseline_variants.iter().all(|variant| variant.result.tone != Tone::Good)
    }
}

/// The result of a claim with `baselineVariant`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BaselineVariant {
    /// How the setup differs: `with an atomic increment`.
    pub name: String,
    /// The verdict on the claim, and the number that it shows.
    pub result: Arm,
}

/// What can be done about a finding, the worst first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Class {
    /// No remedy within Kubernetes worked, or the only remedy is another system.
    Inherent,
    /// No remedy worked, but not all were measured.
    RemedyNotTested,
    /// Only a remedy that gives up the requirement, or that you would not deploy, removes or reduces it.
    TradeOff,
    /// A measured remedy removes it, or reduces it by the stated amount.
    Avoidable,
    /// PostgreSQL and NATS have it, too.
    Shared,
    /// Documented behaviour without a measured harm.
    ByDesign,
}

/// The matrix cell that stands for an arm.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Arm {
    /// The system under test.
    pub system: String,
    /// The value of each axis of the scenario.
    pub axes: Axes,
    /// The verdict on the finding's claim.
    pub verdict: Verdict,
    /// Set if other rounds of a repeated run gave another verdict.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub varies: Option<Tally>,
    /// Whether that is good or bad news.
    pub tone: Tone,
    /// The headline number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<Number>,
}

/// A remedy and its result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemedyArm {
    /// Its name in the scenario.
    pub name: String,
    /// What to do.
    pub what: String,
    /// What it costs, or does not cover.
    pub cost: String,
    /// Why it gives up the requirement, or why you would not deploy it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trade_off: Option<String>,
    /// Whether it only demonstrates the cause.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub demonstration: bool,
    /// Whether a user of a managed cluster can apply it.
    pub managed: bool,
    /// Whether it is the provider's job there.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_provider: bool,
    /// Its worst effect in any cell that has the problem.
    pub effect: Effect,
    /// The cell with this effect; none if the remedy did not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<Arm>,
    /// The share by which the headline number is lower there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reduction: Option<f64>,
    /// Its measured cost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overhead: Option<Overhead>,
}

impl RemedyArm {
    /// Returns true if it makes the finding avoidable.
    pub const fn avoids(&self) -> bool {
        self.effect.helps() && self.trade_off.is_none() && !self.demonstration
    }
}

/// What a remedy does to the problem, the worst first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Effect {
    /// The problem stays.
    Fails,
    /// It did not run where the problem occurred, or its verdict is inconclusive.
    Unknown,
    /// The problem stays, but its number is lower by at least `reducesBy`.
    Reduces,
    /// The problem does not occur.
    Removes,
}

impl Effect {
    /// Returns true if the problem is smaller, or does not occur.
    pub const fn helps(self) -> bool {
        matches!(self, Self::Reduces | Self::Removes)
    }
}

/// One measurement in two arms.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Overhead {
    /// The metric and its statistic.
    pub what: String,
    /// Its value without the remedy.
    pub without: Number,
    /// Its value with the remedy.
    pub with: Number,
}

/// The verdict on the finding's claim in one cell: the input of [`experiment`].
pub(crate) struct Observation<'a> {
    /// The cell's parameters by name, including its remedy, if any.
    pub axes: &'a Axes,
    pub measured: &'a CellMeasurements,
    pub verdict: Verdict,
    pub varies: Option<Tally>,
    /// Whether the verdict is good or bad news.
    pub tone: Tone,
}

impl Observation<'_> {
    fn is_in(&self, system: &str, remedy: Option<&str>) -> bool {
        self.measured.system == system && remedy_of(self.axes) == remedy
    }

    fn matrix_values(&self) -> Axes {
        let mut axes = self.axes.clone();
        axes.remove(REMEDY);
        axes
    }

    fn number(&self, headline: Option<&Headline>) -> Option<Number> {
        Number::headline(headline?, self.axes, self.measured)
    }

    fn arm(&self, headline: Option<&Headline>) -> Arm {
        Arm {
            system: self.measured.system.clone(),
            axes: self.matrix_values(),
            verdict: self.verdict,
            varies: self.varies,
            tone: self.tone,
            number: self.number(headline),
        }
    }
}

/// Groups `cells` into arms. Returns `None` if the scenario has neither a risk nor a remedy, or no
/// Kubernetes system ran. `variants` has each claim with a `baselineVariant`, and its verdicts.
pub(crate) fn experiment(
    spec: &Spec,
    headline: Option<&Headline>,
    cells: &[Observation<'_>],
    variants: &[(&Claim, Vec<Observation<'_>>)],
) -> Option<Experiment> {
    if spec.risk.is_none() && spec.remedies.is_empty() {
        return None;
    }
    let run = Arms { spec, headline, cells };
    let problems = run.problem_cells()?;
    let problem = *problems.first()?;
    let baseline = run.counterpart(problem, System::Conventional.name(), None).or_else(|| {
        let others = cells.iter().filter(|cell| cell.is_in(System::Conventional.name(), None));
        others.min_by_key(|cell| cell.tone)
    });
    let variant = |(claim, cells): &(&Claim, Vec<Observation<'_>>)| {
        let shown = baseline?.axes;
        let cell = cells.iter().find(|cell| cell.axes == shown)?;
        let result = cell.arm(claim.shows.as_ref());
        Some(BaselineVariant { name: claim.baseline_variant.clone()?, result })
    };
    let mut experiment = Experiment {
        class: None,
        problem: problem.arm(headline),
        remedies: spec.remedies.iter().map(|remedy| run.remedy(remedy, &problems)).collect(),
        baseline: baseline.map(|cell| {
            let mut arm = cell.arm(headline);
            // API server settings, such as encryption, do not apply to PostgreSQL.
            arm.axes.retain(|name, _| {
                spec.matrix.get(name).is_none_or(|axis| !axis.path.starts_with("cluster.apiserver"))
            });
            arm
        }),
        baseline_variants: variants.iter().filter_map(variant).collect(),
        no_remedy: spec.no_remedy.clone(),
        no_baseline: spec.no_baseline.clone(),
        documented: spec.documented.clone(),
    };
    experiment.class = classify(&experiment);
    Some(experiment)
}

/// The first class that applies.
fn classify(of: &Experiment) -> Option<Class> {
    if of.problem.tone != Tone::Bad {
        let is_note = of.documented.is_some() && of.problem.verdict == Verdict::Confirmed;
        return is_note.then_some(Class::ByDesign);
    }
    let effects = || of.remedies.iter().map(|remedy| remedy.effect);
    let none_named = of.remedies.is_empty() && of.no_remedy.is_none();
    Some(if of.remedies.iter().any(RemedyArm::avoids) {
        Class::Avoidable
    } else if effects().any(Effect::helps) && of.no_remedy.is_none() {
        Class::TradeOff
    } else if of.baseline_fails() {
        Class::Shared
    } else if none_named || effects().any(|effect| effect == Effect::Unknown) {
        Class::RemedyNotTested
    } else {
        Class::Inherent
    })
}

struct Arms<'a> {
    spec: &'a Spec,
    headline: Option<&'a Headline>,
    cells: &'a [Observation<'a>],
}

impl<'a> Arms<'a> {
    /// Picks the system that the finding is about, and returns its cells with the worst result. The
    /// cell to show comes first.
    fn problem_cells(&self) -> Option<Vec<&'a Observation<'a>>> {
        let spec = self.spec;
        let of = |system| self.cells.iter().filter(move |cell| cell.is_in(system, None));
        let is_remedy = |system| {
            let mut systems = spec.remedies.iter().filter(|remedy| !remedy.has_own_cells(spec));
            systems.any(|remedy| remedy.system == System::from_name(system))
        };
        let tested = KUBERNETES.into_iter().filter(|system| of(system).next().is_some());
        let system = tested.min_by_key(|system| {
            (of(system).all(|cell| cell.tone != Tone::Bad), is_remedy(system))
        })?;
        let rank = |cell: &Observation<'_>| cell.tone.rank(cell.verdict);
        let worst = of(system).map(rank).min()?;
        // The last cell of a matrix is the hardest.
        let mut cells: Vec<_> = of(system).rev().filter(|cell| rank(cell) == worst).collect();
        cells.sort_by_key(|cell| {
            spec.remedies.iter().filter(|remedy| !remedy.covers(cell.axes)).count()
        });
        Some(cells)
    }

    /// The cell of another arm with the same matrix values as `cell`.
    fn counterpart(
        &self,
        cell: &Observation<'_>,
        system: &str,
        remedy: Option<&str>,
    ) -> Option<&'a Observation<'a>> {
        self.cells
            .iter()
            .find(|other| other.is_in(system, remedy) && other.matrix_values() == *cell.axes)
    }

    fn remedy(&self, remedy: &Remedy, problems: &[&Observation<'_>]) -> RemedyArm {
        let name = remedy.has_own_cells(self.spec).then_some(remedy.name.as_str());
        let pairs =
            problems.iter().filter(|cell| remedy.covers(cell.axes)).filter_map(|&without| {
                let with = self.counterpart(without, remedy.system_in(self.spec)?.name(), name)?;
                Some((self.effect(remedy, without, with), without, with))
            });
        let worst = pairs.min_by_key(|(effect, ..)| *effect);
        RemedyArm {
            name: remedy.name.clone(),
            what: remedy.what.clone(),
            cost: remedy.cost.clone(),
            trade_off: remedy.trade_off.clone(),
            demonstration: remedy.demonstration,
            managed: remedy.managed == Managed::Available,
            by_provider: remedy.managed == Managed::Provider,
            effect: worst.map_or(Effect::Unknown, |(effect, ..)| effect),
            result: worst.map(|(.., with)| with.arm(self.headline)),
            reduction: worst.and_then(|(_, without, with)| self.reduction(without, with)),
            overhead: worst.and_then(|(_, without, with)| {
                let metric = remedy.overhead.as_ref();
                let (without, with) = (without.number(metric)?, with.number(metric)?);
                Some(Overhead { what: metric?.what.clone(), without, with })
            }),
        }
    }

    fn effect(&self, remedy: &Remedy, without: &Observation<'_>, with: &Observation<'_>) -> Effect {
        let reduction = self.reduction(without, with).zip(remedy.reduces_by);
        match (without.tone, with.tone) {
            (Tone::Bad, Tone::Good) => Effect::Removes,
            (Tone::Bad, Tone::Bad) if reduction.is_some_and(|(is, needed)| is >= needed) => {
                Effect::Reduces
            }
            (Tone::Bad, Tone::Bad) => Effect::Fails,
            _ => Effect::Unknown,
        }
    }

    fn reduction(&self, without: &Observation<'_>, with: &Observation<'_>) -> Option<f64> {
        let mut before = without.number(self.headline)?;
        // In a round without the problem, there was nothing to reduce.
        for round in &mut before.rounds {
            round.take_if(|number| number.value == Some(0.0));
        }
        let ratio = Ratio::of(&with.number(self.headline)?, &before)?;
        Some(1.0 - ratio.median)
    }
}
