//! The main result of a run: title, verdict and headline number. It heads the run's report, and is the run's
//! entry on the front page of a suite.
//!
//! An arm is one compared setup: with the problem, with a remedy, or the baseline (PostgreSQL and
//! NATS). The hardened backend follows best practice; the original one (`naive`) has known defects.

pub mod arms;
pub(crate) mod caveats;
pub(crate) mod outcome;
mod tested_range;

use std::cmp::Ordering;

use kab_evidence::record::{RunRecord, Verdict};
use kab_scenario::model::{Affects, Impact, Source, System};
use kab_verdict::axes::{Axes, amount, axes, longest, sentence};
use kab_verdict::experiment::{Class, KUBERNETES};
use kab_verdict::judgement::Judgement;
use kab_verdict::number::Number;
use kab_verdict::ratio::Ratio;
use kab_verdict::risk::{CellFinding, Risk, SystemFinding};
use kab_verdict::threshold::Threshold;
use kab_verdict::tone::Tone;

use arms::ArmRow;
pub use tested_range::TestedRange;
use tested_range::tested_range;

use crate::display::labels::{self, Status};
use crate::display::numbers::{bound_words, rough, with_extremes};
use crate::display::prose::{Prose, prose};
use crate::display::thresholds;

/// In a title, the baseline's headline number divided by that of Kubernetes.
const RATIO: &str = "{ratio}";

/// The main result of a run, formatted for display.
#[derive(Debug, Clone, PartialEq)]
pub struct Finding {
    /// States the result, so it depends on the verdict.
    pub title: Prose,
    /// Whether the title states the ratio between the baseline and Kubernetes, which is true of either verdict.
    pub is_comparison: bool,
    pub status: Status,
    /// The verdict in words, such as "Problem found".
    pub verdict: String,
    /// What all verdicts of the run mean for its exit code. Only with a success can the status be good.
    pub outcome: Judgement,
    /// The scenario's most important measurement.
    pub number: Option<Headline>,
    /// Sentences that say at which axis values the problem starts.
    pub extent: Vec<String>,
    /// The headline number of each system.
    pub systems: Vec<SystemRow>,
    /// The problem, its remedies and the baseline; if there are any, pages show them instead of the systems.
    pub arms: Vec<ArmRow>,
    /// Whether the problem is inherent, avoidable, or shared with the baseline.
    pub class: Option<Class>,
    /// Where Kubernetes documents the behaviour.
    pub documented: Option<Source>,
    /// The scenario whose finding has the same cause.
    pub part_of: Option<String>,
    /// The scenario's advice on what to do about the problem.
    pub mitigation: Option<Prose>,
    /// The worst consequence of the problem.
    pub impact: Option<Impact>,
    /// The applications that the problem affects.
    pub affects: Option<Affects>,
    /// Whether the best design on Kubernetes has the problem, too.
    pub best: Tone,
    /// `None` if the problem does not depend on scale.
    pub tested_range: Option<TestedRange>,
}

/// The most important measurement of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Headline {
    /// The name of the measurement: `Delivery latency, p99`.
    pub what: String,
    /// The number with its unit.
    pub text: String,
    /// The system and matrix cell in which it was measured.
    pub measured_in: String,
    /// Its value in the nearest cell without the problem.
    pub contrast: Option<String>,
    /// Whether the number shows a problem.
    pub tone: Tone,
}

/// The result of one system.
#[derive(Debug, Clone, PartialEq)]
pub struct SystemRow {
    pub system: String,
    pub status: Status,
    /// The words of the status, with the number of rounds if they disagree.
    pub verdict: String,
    pub number: Option<Number>,
    /// The axis values of the cell in which the number was measured.
    pub cell: String,
}

impl Finding {
    /// Summarizes the result for `risk`. If the run searched for `limits`, the title states those instead.
    pub fn of(risk: &Risk, limits: &[Threshold], outcome: Judgement) -> Option<Self> {
        let found = Self::of_risk(&risk.found(), outcome)?;
        let Some(first) = limits.first() else { return Some(found) };
        let meet = thresholds::passed(limits).unwrap_or_else(|| "none".to_owned());
        let is_found = limits.iter().any(|limit| limit.failed.is_some());
        // A limit is neither good nor bad: that depends on what the reader needs.
        let status = Status { sign: "•", words: "limit found", ..Status::of(Tone::Neutral) };
        Some(Self {
            title: prose(&format!("{}: {meet} meet the objective", sentence(&first.what))),
            is_comparison: false,
            verdict: if is_found { "Limit found" } else { "No limit found" }.to_owned(),
            status,
            extent: Vec::new(),
            best: Tone::Neutral,
            ..found
        })
    }

    fn of_risk(risk: &Risk, outcome: Judgement) -> Option<Self> {
        let (id, lead) = lead_system(risk)?;
        let best = best_design(risk).map_or(lead, |(_, best)| best);
        let shown = headline_cell(risk, lead);
        let experiment = risk.experiment.as_ref();
        let arms = experiment.map(arms::rows).unwrap_or_default();
        let number = shown.zip(risk.headline.as_ref()).and_then(|(cell, what)| {
            let at = axes(&cell.axes, "");
            Some(Headline {
                // Charts cannot format code spans.
                what: sentence(what.replace('`', "").trim_end_matches(", count")),
                text: with_extremes(cell.number.as_ref()?),
                measured_in: match (labels::system(id), at.as_str()) {
                    (system, "") => system.to_owned(),
                    // "Hardened; without encryption" would contradict itself.
                    (system, at) if at.starts_with("without") => format!("{system}, but {at}"),
                    (system, at) => format!("{system}; {at}"),
                },
                contrast: contrast(lead, cell),
                tone: lead.tone,
            })
        });
        let own = Status::of_verdict(lead.tone, lead.verdict);
        let (status, verdict) = match (lead.tone, lead.verdict) {
            (Tone::Bad, _)
                if best.tone == Tone::Good && arms.is_empty() && lead.varies.is_none() =>
            {
                (own, "Problem in the original design, none in the hardened one")
            }
            (Tone::Bad, _) => (own, "Problem found"),
            (Tone::Good, _) => match outcome {
                Judgement::Failed => (Status::UNEXPECTED, "A claim did not come out as expected"),
                Judgement::Aborted | Judgement::NotTested => {
                    (Status::of(Tone::Neutral), "Only partly decided")
                }
                _ if risk.rounds_disagree => {
                    (Status::DISAGREEMENT, "The rounds disagree on another verdict")
                }
                _ if risk.baseline_has_problem => (own, "No problem found on Kubernetes"),
                Judgement::Excused(_) | Judgement::Passed => (own, "No problem found"),
            },
            (Tone::Neutral, Verdict::Confirmed) => (own, "Confirmed"),
            (Tone::Neutral, Verdict::Refuted) => (own, "Refuted"),
            (Tone::Neutral, Verdict::Inconclusive) => (own, "Not decided"),
        };
        let comparison = comparison(risk, lead);
        Some(Self {
            is_comparison: comparison.is_some() && status != Status::UNEXPECTED,
            title: match &risk.unexpected {
                Some(unexpected) if status == Status::UNEXPECTED => prose(unexpected),
                _ => comparison.unwrap_or_else(|| title(risk, lead)),
            },
            status,
            verdict: labels::with_tally(verdict, lead.varies),
            outcome,
            number,
            extent: lead.extent(),
            systems: rows(risk, shown),
            arms,
            // A part of another finding tests no remedies itself.
            class: experiment
                .and_then(|experiment| experiment.class)
                .filter(|class| risk.part_of.is_none() || *class != Class::RemedyNotTested),
            documented: experiment.and_then(|experiment| experiment.documented.clone()),
            part_of: risk.part_of.clone(),
            mitigation: risk.mitigation.as_deref().map(prose),
            impact: risk.impact,
            affects: risk.affects.clone(),
            best: best.tone,
            tested_range: tested_range(risk, best),
        })
    }

    /// Removes the system `bare` from the headline. A finding about an operator is not about that system.
    pub fn omit_system(&mut self) {
        if let Some(Headline { measured_in, .. }) = &mut self.number {
            let rest = measured_in.trim_start_matches(labels::system(System::Bare.name()));
            *measured_in = rest.trim_start_matches("; ").trim_start_matches(", but ").to_owned();
        }
    }

    /// Applies [`labels::without_only_design`] to each name.
    pub fn omit_only_design(&mut self, record: &RunRecord) {
        let names = (self.number.iter_mut().map(|number| &mut number.measured_in))
            .chain(self.systems.iter_mut().map(|row| &mut row.system))
            .chain(self.arms.iter_mut().map(|arm| &mut arm.name));
        for name in names {
            *name = labels::without_only_design(name, record);
        }
    }

    /// Returns the status and the words below the title of a report. "No problem found" would read as a verdict on a
    /// comparison, although it is that of a claim about something else.
    pub fn badge(&self) -> (Status, &str) {
        if self.is_comparison && self.status.tone == Tone::Good {
            return (Status::COMPARISON, "Comparison");
        }
        (self.status, &self.verdict)
    }

    /// Returns true if the problem affects applications that store personal data.
    const fn is_personal(&self) -> bool {
        matches!(self.affects, Some(Affects::PersonalData(_)))
    }

    /// Returns the condition under which an application is affected at any scale.
    fn when(&self) -> Option<&str> {
        match &self.affects {
            Some(Affects::When(when)) => Some(when.trim_end_matches('.')),
            _ => None,
        }
    }

    /// Describes the scale at which the problem starts. This refers to the hardened backend, even if only the original
    /// design has the problem.
    pub fn starts(&self) -> Option<String> {
        let words = self.tested_range.as_ref()?.describe();
        let is_avoidable = self.status.tone == Tone::Bad && self.best == Tone::Good;
        Some(if is_avoidable { format!("with the hardened backend, {words}") } else { words })
    }

    /// Returns the name of the headline number.
    pub fn what(&self) -> &str {
        self.number.as_ref().map_or("", |number| &number.what)
    }

    /// Says which applications have the problem, as the end of "Concerns you".
    pub fn concerns(&self) -> Option<String> {
        let personal =
            self.is_personal().then(|| "if you store personal data, at any scale".to_owned());
        self.when().map(|when| format!("if {when}")).or(personal)
    }

    /// Returns true if any system has a headline number.
    pub fn has_numbers(&self) -> bool {
        self.systems.iter().any(|row| row.number.is_some())
    }

    /// Returns the name and the explanation of the class.
    pub fn class_words(&self) -> Option<(&'static str, &'static str)> {
        self.class.map(labels::class)
    }
}

/// Returns the system and the axis values of the cell that the finding is about.
pub(crate) fn lead_cell(risk: &Risk) -> Option<(String, Axes)> {
    let risk = risk.found();
    let (system, lead) = lead_system(&risk)?;
    Some((system.to_owned(), headline_cell(&risk, lead)?.axes.clone()))
}

/// Returns the cell that provides the headline number. The other arms are compared with it.
fn headline_cell<'a>(risk: &Risk, lead: &'a SystemFinding) -> Option<&'a CellFinding> {
    let compared = risk.experiment.as_ref().map(|experiment| &experiment.problem.axes);
    lead.cells.iter().find(|cell| Some(&cell.axes) == compared).or_else(|| lead.decisive())
}

/// Returns the system that the finding is about: the best design on Kubernetes that has the problem, or the best
/// design if none has it.
fn lead_system(risk: &Risk) -> Option<(&str, &SystemFinding)> {
    if let Some(system) = risk.experiment.as_ref().map(|arms| arms.problem.system.as_str()) {
        return Some((system, risk.systems.get(system)?));
    }
    let ranked = || KUBERNETES.iter().filter_map(|id| Some((*id, risk.systems.get(*id)?)));
    let first = || risk.systems.iter().next().map(|(id, result)| (id.as_str(), result));
    ranked().find(|(_, result)| result.tone == Tone::Bad).or_else(|| ranked().next()).or_else(first)
}

/// Returns the best design on Kubernetes, preferring those with a good or bad verdict.
fn best_design(risk: &Risk) -> Option<(&str, &SystemFinding)> {
    let ranked = || KUBERNETES.iter().filter_map(|id| Some((*id, risk.systems.get(*id)?)));
    ranked().find(|(_, result)| result.tone != Tone::Neutral).or_else(|| ranked().next())
}

/// Returns how many times the baseline's headline number is that of `lead`, if both have one and reached a verdict.
fn baseline_ratio(risk: &Risk, lead: &SystemFinding) -> Option<Ratio> {
    fn number(system: &SystemFinding) -> Option<&Number> {
        let number = system.decisive()?.number.as_ref()?;
        (system.verdict != Verdict::Inconclusive && number.value? > 0.0).then_some(number)
    }
    let baseline = risk.systems.get(System::Conventional.name())?;
    best_design(risk)?;
    Ratio::of(number(baseline)?, number(lead)?)
}

/// Returns the scenario's title with its ratio, if it asks for one and the run has both numbers.
fn comparison(risk: &Risk, lead: &SystemFinding) -> Option<Prose> {
    const AT_LEAST: &str = "at least {ratio}";
    let title = risk.title.as_ref().filter(|title| title.contains(RATIO))?;
    let ratio = baseline_ratio(risk, lead)?;
    let decimals = usize::from(ratio.median < 3.0);
    let mut median = ratio.median;
    if title.contains(AT_LEAST) {
        let scale = if decimals == 0 { 1.0 } else { 10.0 };
        median = (median * scale + 1e-9).floor() / scale;
    }
    let text = format!("{}{median:.decimals$}", bound_words(&ratio));
    let title = match ratio.bound {
        Some(_) => title.replace("about {ratio}", RATIO).replace(AT_LEAST, RATIO),
        None => title.clone(),
    };
    Some(prose(&title.replace(RATIO, &text)))
}

/// Returns the scenario's title, or its opposite if the run refuted it.
fn title(risk: &Risk, lead: &SystemFinding) -> Prose {
    let title = match &lead.statement {
        Some(own) => labels::sentence(own, lead.otherwise.as_deref(), lead.tone, lead.verdict),
        None => {
            let title = risk.title.as_ref().filter(|title| !title.contains(RATIO));
            let title = title.unwrap_or(&risk.statement);
            let otherwise = lead.otherwise.as_deref().or(risk.otherwise.as_deref());
            labels::sentence(title, otherwise, lead.tone, lead.verdict)
        }
    };
    prose(&title)
}

/// Describes the number in the nearest cell below `cell` that has no problem, along the longest axis.
fn contrast(system: &SystemFinding, cell: &CellFinding) -> Option<String> {
    if cell.tone != Tone::Bad {
        return None;
    }
    let over = longest(system.cells.iter().map(|cell| &cell.axes))?;
    let others = |values: &Axes| {
        let mut values = values.clone();
        values.remove(&over);
        values
    };
    let at = |cell: &CellFinding| cell.axes.get(&over).and_then(amount);
    let here = at(cell)?;
    let near = system
        .cells
        .iter()
        .filter(|other| other.tone == Tone::Good && others(&other.axes) == others(&cell.axes));
    let near = near.filter(|other| at(other).is_some_and(|at| at < here));
    let near = near.max_by(|a, b| at(a).partial_cmp(&at(b)).unwrap_or(Ordering::Equal))?;
    let value = near.axes.get(&over)?;
    let number = rough(near.number.as_ref()?);
    Some(format!("{number} with {}", kab_verdict::axes::axis(&over, value)))
}

/// Returns a row per system. It uses the axis values of `shown` if that cell agrees with the system's verdict, and
/// otherwise the cell that decided the verdict.
fn rows(risk: &Risk, shown: Option<&CellFinding>) -> Vec<SystemRow> {
    systems_in_order(risk)
        .map(|(id, result)| {
            let same = result.cells.iter().find(|cell| {
                cell.tone == result.tone && shown.is_some_and(|shown| shown.axes == cell.axes)
            });
            let cell = same.or_else(|| result.decisive());
            let status =
                Status::of_verdict(result.tone, result.verdict).unless_varying(result.varies);
            SystemRow {
                system: labels::system(id).to_owned(),
                status,
                verdict: labels::with_tally(status.words, result.varies),
                number: cell.and_then(|cell| cell.number.clone()),
                cell: cell.map(|cell| axes(&cell.axes, "")).unwrap_or_default(),
            }
        })
        .collect()
}

/// Returns the tested systems in the order of the scenario format.
fn systems_in_order(risk: &Risk) -> impl Iterator<Item = (&String, &SystemFinding)> {
    System::ALL.into_iter().filter_map(|system| risk.systems.get_key_value(&system.to_string()))
}
