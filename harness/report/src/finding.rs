//! What a run found, as a reader sees it first: on the run's own page and on that of a suite.

use std::cmp::Ordering;

use kab_evidence::record::{RunRecord, Verdict};
use kab_scenario::model::{Affects, Impact, Source};
use kab_verdict::experiment::{Class, KUBERNETES};
use kab_verdict::extent::{Axes, amount, axes, longest, plain, sentence, spaced};
use kab_verdict::number::Number;
use kab_verdict::risk::{OfCell, OfSystem, Risk};
use kab_verdict::threshold::Threshold;
use kab_verdict::tone::Tone;
use kab_verdict::value::grouped;

use crate::arms::{self, ArmRow};
use crate::page::thresholds;
use crate::plot::{Bar, Curves, Drawing, Plot, Point, bars, small_bars};
use crate::prose::{Prose, prose};
use crate::words::{self, Status};

/// More bars than this are a table, and no chart.
const MOST_BARS: usize = 12;

/// What a run found.
#[derive(Debug, Clone, PartialEq)]
pub struct Finding {
    /// A sentence that is true.
    pub title: Prose,
    /// Whether it is good or bad news.
    pub status: Status,
    /// The same in words, with the design that it is about.
    pub verdict: &'static str,
    /// The number to remember: what it is, the number, and of which cell.
    pub number: Option<Headline>,
    /// From where on the problem shows.
    pub extent: Vec<String>,
    /// The same number for each system.
    pub systems: Vec<Row>,
    /// The problem, its remedies and the baseline; if there are any, pages show them instead of the systems.
    pub arms: Vec<ArmRow>,
    /// What can be done about it.
    pub class: Option<Class>,
    /// Where Kubernetes documents the behaviour.
    pub documented: Option<Source>,
    /// The scenario whose finding has the same cause.
    pub part_of: Option<String>,
    /// The chart that proves it.
    pub chart: Option<Chart>,
    /// What to do.
    pub mitigation: Option<Prose>,
    /// Its worst consequence.
    pub impact: Option<Impact>,
    /// Whom it concerns.
    pub affects: Option<Affects>,
    /// Whether the best design on Kubernetes has the problem, too.
    pub best: Tone,
    /// The scales that were tested, if it depends on one.
    pub reach: Option<Reach>,
}

/// The number to remember.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Headline {
    /// What it is: `Delivery latency, p99`.
    pub what: String,
    /// The number with its unit.
    pub text: String,
    /// Of which system and matrix cell.
    pub of: String,
    /// What it was in the nearest cell without the problem.
    pub contrast: Option<String>,
    /// Whether the number itself is good or bad news.
    pub tone: Tone,
}

/// What one system came to.
#[derive(Debug, Clone, PartialEq)]
pub struct Row {
    /// The system.
    pub system: String,
    /// Good or bad news.
    pub status: Status,
    /// The number.
    pub number: Option<Number>,
    /// The matrix cell that it is of, where that is not the one of the headline.
    pub cell: String,
}

/// The scales at which the best design on Kubernetes was tested.
#[derive(Debug, Clone, PartialEq)]
pub struct Reach {
    /// The reader's numbers whose product it is.
    pub of: Vec<String>,
    /// What it is called.
    pub unit: String,
    /// The greatest below the first problem that had none.
    pub passed: Option<f64>,
    /// The least with a problem.
    pub failed: Option<f64>,
    /// The greatest that was tested.
    pub most: f64,
}

/// A chart that can be drawn in two sizes.
#[derive(Debug, Clone, PartialEq)]
pub enum Chart {
    /// Over an axis of the matrix.
    Curves(Curves),
    /// By system, with what it is compared with.
    Bars(Vec<Bar>, Option<Number>),
}

impl Finding {
    /// What a run says of its risk, or how far something scales if it searched `limits`.
    pub fn of(risk: &Risk, limits: &[Threshold]) -> Option<Self> {
        let found = Self::of_risk(&risk.found())?;
        let Some(first) = limits.first() else { return Some(found) };
        let meet = thresholds::passed(limits).unwrap_or_else(|| "none".to_owned());
        let is_found = limits.iter().any(|of| of.failed.is_some());
        // A limit is neither good nor bad news: that depends on what the reader needs.
        let status = Status { sign: "•", words: "limit found", ..Status::of(Tone::Neutral) };
        Some(Self {
            title: prose(&format!("{}: {meet} meet the objective", sentence(&first.what))),
            verdict: if is_found { "Limit found" } else { "No limit found" },
            status,
            extent: Vec::new(),
            best: Tone::Neutral,
            ..found
        })
    }

    fn of_risk(risk: &Risk) -> Option<Self> {
        let (id, lead) = lead(risk)?;
        let best = best(risk).map_or(lead, |(_, best)| best);
        let shown = shown(risk, lead);
        let experiment = risk.experiment.as_ref();
        let arms = experiment.map(arms::rows).unwrap_or_default();
        let number = shown.zip(risk.headline.as_ref()).and_then(|(cell, what)| {
            let at = axes(&cell.axes, "");
            Some(Headline {
                // Charts have no code in their text.
                what: sentence(what.replace('`', "").trim_end_matches(", count")),
                text: cell.number.as_ref()?.text.clone(),
                of: match (words::system(id), at.as_str()) {
                    (system, "") => system.to_owned(),
                    // "Hardened; without encryption" would contradict itself.
                    (system, at) if at.starts_with("without") => format!("{system}, but {at}"),
                    (system, at) => format!("{system}; {at}"),
                },
                contrast: contrast(lead, cell),
                tone: lead.tone,
            })
        });
        Some(Self {
            title: title(risk, lead),
            status: Status::of_verdict(lead.tone, lead.verdict),
            verdict: match (lead.tone, lead.verdict) {
                (Tone::Bad, _) if best.tone == Tone::Good && arms.is_empty() => {
                    "Problem in the typical design, none in the hardened one"
                }
                (Tone::Bad, _) => "Problem found",
                (Tone::Good, _) => "No problem found",
                (Tone::Neutral, Verdict::Confirmed) => "Confirmed",
                (Tone::Neutral, Verdict::Refuted) => "Refuted",
                (Tone::Neutral, Verdict::Inconclusive) => "Not decided",
            },
            number,
            extent: lead.extent(),
            systems: rows(risk, shown),
            chart: arm_bars(&arms, risk).or_else(|| chart(risk)),
            arms,
            // The finding that it is a part of has the remedies.
            class: experiment
                .and_then(|of| of.class)
                .filter(|class| risk.part_of.is_none() || *class != Class::RemedyNotTested),
            documented: experiment.and_then(|of| of.documented.clone()),
            part_of: risk.part_of.clone(),
            mitigation: risk.mitigation.as_deref().map(prose),
            impact: risk.impact,
            affects: risk.affects.clone(),
            best: best.tone,
            reach: reach(risk, best),
        })
    }

    /// Whether it concerns whoever stores personal data.
    pub const fn is_personal(&self) -> bool {
        matches!(self.affects, Some(Affects::PersonalData(_)))
    }

    /// The designs that it concerns, whatever their scale.
    pub fn when(&self) -> Option<&str> {
        match &self.affects {
            Some(Affects::When(when)) => Some(when.trim_end_matches('.')),
            _ => None,
        }
    }

    /// From which scale on there is a problem; of the hardened design, even if only the typical design has one.
    pub fn starts(&self) -> Option<String> {
        let words = self.reach.as_ref()?.words();
        let is_avoidable = self.status.tone == Tone::Bad && self.best == Tone::Good;
        Some(if is_avoidable { format!("with the hardened design, {words}") } else { words })
    }

    /// What the headline number is.
    pub fn what(&self) -> &str {
        self.number.as_ref().map_or("", |number| &number.what)
    }

    /// Whether the chart leaves a system's number unsaid.
    pub const fn needs_table(&self) -> bool {
        match self.chart {
            Some(Chart::Bars(..)) => false,
            Some(Chart::Curves(_)) => self.systems.len() > 1,
            None => !self.systems.is_empty(),
        }
    }

    /// Whether there is a number of any system.
    pub fn has_numbers(&self) -> bool {
        self.systems.iter().any(|row| row.number.is_some())
    }

    /// The name of its class, and what that means.
    pub fn class_words(&self) -> Option<(&'static str, &'static str)> {
        self.class.map(words::class)
    }
}

/// The cell whose number heads the page: the one that the other arms are compared with.
fn shown<'a>(risk: &Risk, lead: &'a OfSystem) -> Option<&'a OfCell> {
    let compared = risk.experiment.as_ref().map(|of| &of.problem.axes);
    lead.cells.iter().find(|cell| Some(&cell.axes) == compared).or_else(|| lead.decisive())
}

/// One bar for each arm, if at least two have a number.
fn arm_bars(arms: &[ArmRow], risk: &Risk) -> Option<Chart> {
    let bar = |arm: &ArmRow| {
        let number = arm.number.clone().filter(|number| number.value.is_some())?;
        Some(Bar { name: arm.name.clone(), number, tone: arm.status.tone })
    };
    let bars: Vec<_> = arms.iter().filter_map(bar).collect();
    (bars.len() > 1).then(|| Chart::Bars(bars, risk.limit.clone()))
}

/// The system that the finding is about: the best on Kubernetes that has the problem, or else the
/// best.
fn lead(risk: &Risk) -> Option<(&str, &OfSystem)> {
    if let Some(system) = risk.experiment.as_ref().map(|of| of.problem.system.as_str()) {
        return Some((system, risk.systems.get(system)?));
    }
    let ranked = || KUBERNETES.iter().filter_map(|id| Some((*id, risk.systems.get(*id)?)));
    let first = || risk.systems.iter().next().map(|(id, of)| (id.as_str(), of));
    ranked().find(|(_, of)| of.tone == Tone::Bad).or_else(|| ranked().next()).or_else(first)
}

/// The best design on Kubernetes of which anything was decided.
fn best(risk: &Risk) -> Option<(&str, &OfSystem)> {
    let ranked = || KUBERNETES.iter().filter_map(|id| Some((*id, risk.systems.get(*id)?)));
    ranked().find(|(_, of)| of.tone != Tone::Neutral).or_else(|| ranked().next())
}

/// The heading: the scenario's title where that is true, else what is.
fn title(risk: &Risk, lead: &OfSystem) -> Prose {
    let said = match &lead.statement {
        Some(own) => words::sentence(own, lead.otherwise.as_deref(), lead.tone, lead.verdict),
        None => {
            let title = risk.title.as_ref().unwrap_or(&risk.statement);
            words::sentence(title, risk.otherwise.as_deref(), lead.tone, lead.verdict)
        }
    };
    prose(&said)
}

/// The number of the cell without the problem that is the nearest to `cell`, along the axis.
fn contrast(of: &OfSystem, cell: &OfCell) -> Option<String> {
    if cell.tone != Tone::Bad {
        return None;
    }
    let over = longest(of.cells.iter().map(|cell| &cell.axes))?;
    let others = |of: &Axes| -> Axes {
        of.iter().filter(|(name, _)| **name != over).map(|(n, v)| (n.clone(), v.clone())).collect()
    };
    let at = |cell: &OfCell| cell.axes.get(&over).and_then(amount);
    let here = at(cell)?;
    let near = of
        .cells
        .iter()
        .filter(|other| other.tone == Tone::Good && others(&other.axes) == others(&cell.axes));
    let near = near.filter(|other| at(other).is_some_and(|at| at < here));
    let near = near.max_by(|a, b| at(a).partial_cmp(&at(b)).unwrap_or(Ordering::Equal))?;
    let value = near.axes.get(&over)?;
    let number = &near.number.as_ref()?.text;
    Some(format!("{number} with {}", kab_verdict::extent::axis(&over, value)))
}

/// Every system in the matrix cell `shown`, or else in the one that decided.
fn rows(risk: &Risk, shown: Option<&OfCell>) -> Vec<Row> {
    let order = kab_scenario::model::System::ALL.map(|system| system.to_string());
    let known = order.iter().filter_map(|id| Some((id, risk.systems.get(id)?)));
    known
        .map(|(id, of)| {
            let same = of.cells.iter().find(|cell| {
                cell.tone == of.tone && shown.is_some_and(|shown| shown.axes == cell.axes)
            });
            let cell = same.or_else(|| of.decisive());
            Row {
                system: words::system(id).to_owned(),
                status: Status::of_verdict(of.tone, of.verdict),
                number: cell.and_then(|cell| cell.number.clone()),
                cell: cell.map(|cell| axes(&cell.axes, "")).unwrap_or_default(),
            }
        })
        .collect()
}

/// The scales at which the system `of` was tested.
fn reach(risk: &Risk, of: &OfSystem) -> Option<Reach> {
    let Some(Affects::Scale(scale)) = &risk.affects else { return None };
    let failed = of.cells.iter().filter_map(|cell| cell.failed).reduce(f64::min);
    let all = || of.cells.iter().filter_map(|cell| cell.passed);
    let below = |passed: &f64| failed.is_none_or(|failed| *passed < failed);
    let tested = all().chain(of.cells.iter().filter_map(|cell| cell.failed));
    let name = |field| serde_json::to_value(field).ok()?.as_str().map(str::to_owned);
    Some(Reach {
        of: scale.of.iter().filter_map(name).collect(),
        unit: scale.unit.clone(),
        passed: all().filter(below).reduce(f64::max),
        failed,
        most: tested.reduce(f64::max)?,
    })
}

impl Reach {
    /// Its unit for readers, and how its numbers are written in it: many kB are MB. The script of the
    /// front page does the same.
    pub fn readable(&self) -> (String, impl Fn(f64) -> String + use<>) {
        let (unit, by) = match self.unit.strip_prefix("kB") {
            Some(rest) if self.most >= 10_000.0 => (format!("MB{rest}"), 1000.0),
            _ => (self.unit.clone(), 1.0),
        };
        (unit, move |number| words::amount(number / by))
    }

    /// Where the problem starts: `between 50,000 and 100,000 deliveries/s`.
    pub fn words(&self) -> String {
        let (unit, number) = self.readable();
        match (self.passed, self.failed) {
            (Some(passed), Some(failed)) => {
                format!("between {} and {} {unit}", number(passed), number(failed))
            }
            (None, Some(failed)) => {
                format!("at or below {} {unit}", number(failed))
            }
            (_, None) => format!("beyond {} {unit}, the most tested, if at all", number(self.most)),
        }
    }
}

/// The chart that shows the headline number; none if it is a word, or a single number.
fn chart(risk: &Risk) -> Option<Chart> {
    let order = kab_scenario::model::System::ALL.map(|system| system.to_string());
    let systems: Vec<_> =
        order.iter().filter_map(|id| Some((words::system(id), risk.systems.get(id)?))).collect();
    let cells = || systems.iter().flat_map(|(name, of)| of.cells.iter().map(move |c| (*name, c)));
    let numbers = || cells().filter_map(|(_, cell)| cell.number.as_ref());
    let unit = numbers().find(|number| number.value.is_some())?.unit;
    let label = |system: &str, others: String| match (systems.len(), others.is_empty()) {
        (1, false) => others,
        (_, true) => system.to_owned(),
        _ => format!("{system}, {others}"),
    };
    let over = longest(cells().map(|(_, cell)| &cell.axes)).unwrap_or_default();
    let mut values: Vec<_> = cells().filter_map(|(_, cell)| cell.axes.get(&over)).collect();
    values.sort_by(|a, b| amount(a).partial_cmp(&amount(b)).unwrap_or(Ordering::Equal));
    values.dedup();
    if values.len() > 2 {
        let mut lines: Vec<(String, Vec<Option<Point>>)> = Vec::new();
        for (system, cell) in cells() {
            let name = label(system, axes(&cell.axes, &over));
            let at = lines.iter().position(|(known, _)| *known == name).unwrap_or_else(|| {
                lines.push((name, vec![None; values.len()]));
                lines.len() - 1
            });
            let place = values.iter().position(|value| cell.axes.get(&over) == Some(*value));
            let value = cell.number.as_ref().and_then(|number| number.value);
            if let Some((place, value)) = place.zip(value) {
                lines[at].1[place] = Some(Point { value, tone: Some(cell.tone) });
            }
        }
        return Some(Chart::Curves(Curves {
            over: spaced(&over),
            values: values.into_iter().map(plain).collect(),
            what: risk.headline.clone().unwrap_or_default().replace('`', ""),
            unit,
            limit: risk.limit.clone(),
            lines,
        }));
    }
    let bars: Vec<Bar> = cells()
        .filter_map(|(system, cell)| {
            let number = cell.number.clone().filter(|number| number.value.is_some())?;
            Some(Bar { name: label(system, axes(&cell.axes, "")), number, tone: cell.tone })
        })
        .collect();
    let enough = bars.len() > 1 || risk.limit.is_some();
    (enough && bars.len() <= MOST_BARS).then(|| Chart::Bars(bars, risk.limit.clone()))
}

impl Chart {
    /// Whether anything in it has this tone.
    pub fn shows(&self, tone: Tone) -> bool {
        match self {
            Self::Bars(bars, _) => bars.iter().any(|bar| bar.tone == tone),
            Self::Curves(curves) => {
                let points = curves.lines.iter().flat_map(|(_, points)| points.iter().flatten());
                points.into_iter().any(|point| point.tone == Some(tone))
            }
        }
    }

    /// For the run's own page.
    pub fn plot(&self) -> Plot {
        match self {
            Self::Curves(curves) => curves.plot(),
            Self::Bars(all, limit) => bars(all, limit.as_ref()),
        }
    }

    /// For the page of a suite.
    pub fn small(&self) -> Drawing {
        match self {
            Self::Curves(curves) => curves.small(),
            Self::Bars(all, limit) => small_bars(all, limit.as_ref()),
        }
    }
}

/// How certain the finding is: samples, interval, control checks, repetitions.
pub fn certainty(risk: &Risk) -> Vec<String> {
    let risk = risk.found();
    let Some((_, of)) = lead(&risk) else { return Vec::new() };
    let number = shown(&risk, of).and_then(|cell| cell.number.as_ref());
    let mut said = Vec::new();
    if let Some(samples) = number.and_then(|number| number.samples) {
        said.push(format!("{} samples.", grouped(samples)));
    }
    match number.and_then(|number| Some((number.range.as_ref()?, number.samples))) {
        Some((range, Some(_))) => said.push(format!("95 % interval: {range}.")),
        Some((range, None)) => said.push(format!("{}.", sentence(range))),
        None => {}
    }
    said.push(match (risk.controls, risk.controls_held) {
        (0, _) => "The scenario has no control check.".to_owned(),
        (all, held) if all == held => "All control checks passed.".to_owned(),
        _ => "A control check FAILED.".to_owned(),
    });
    match &risk.one_outcome {
        _ if risk.both_outcomes => said.push("The first claim came out both ways.".to_owned()),
        Some(reason) => {
            said.push(format!("The first claim had only one outcome: {}", reason.replace('`', "")));
        }
        None => {}
    }
    said.push("Measured once: another run may give other numbers.".to_owned());
    said
}

/// Returns true if a verdict depends on the speed of the servers.
pub fn is_timed(record: &RunRecord) -> bool {
    const TIMINGS: [&str; 9] = [
        "response",
        "service",
        "lag",
        "latency",
        "took",
        "ready",
        "capacity",
        "goodput",
        "waterfall",
    ];
    let paths = record.verdicts.iter().flat_map(|verdict| verdict.measurements.keys());
    paths.flat_map(|path| path.split('.').skip(1)).any(|part| TIMINGS.contains(&part))
}

/// Conditions without which the numbers cannot be compared, or not with production.
pub fn unequal(record: &RunRecord) -> Vec<String> {
    if !is_timed(record) {
        return Vec::new();
    }
    let c = &record.conditions;
    let has = |database: bool| {
        record.cells.iter().any(|cell| (cell.system == "conventional") == database)
    };
    let mut said = Vec::new();
    if c.etcd_members > 0 && !c.fsync && has(false) {
        let told = match has(true) {
            true => {
                "etcd ran without fsync, PostgreSQL with it: this favours Kubernetes wherever writes are timed."
            }
            false => "etcd ran without fsync: in production, writes take longer.",
        };
        said.push(told.to_owned());
    }
    if c.host.file_system == "tmpfs" {
        said.push("All data was in memory: in production, writes take longer.".to_owned());
    }
    said
}

/// What slows all systems alike.
pub fn shared(record: &RunRecord) -> Option<String> {
    let c = &record.conditions;
    (c.provider == "local" && c.host.cores > 0).then(|| {
        format!(
            "The load generator and all servers shared {} CPU cores: with cores of its own, each system does better.",
            c.host.cores
        )
    })
}
