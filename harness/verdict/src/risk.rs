//! What a run says of the risk that its scenario examines: one finding on the page of a suite.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use cel::Program;
use kab_evidence::record::{CellRecord, RunRecord, Verdict, VerdictRecord};
use kab_scenario::measure;
use kab_scenario::model::{Affects, Claim, Headline, Impact, Severity, Source, Spec, remedy_of};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::experiment::{Experiment, Observation, experiment};
use crate::extent::{Axes, axes, extent};
use crate::measurements::CellMeasurements;
use crate::number::{Number, limit, search_of};
use crate::path::Paths;
use crate::tone::{Tone, truth};

/// What is known of a risk after a run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Risk {
    /// Its id in the catalogue; none if the scenario examines no risk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The finding, as a heading: true where the risk is confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The question.
    pub question: String,
    /// The risk itself: the scenario's first claim. Confirmed, it is real.
    pub statement: String,
    /// What is true if it is refuted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub otherwise: Option<String>,
    /// Its worst consequence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impact: Option<Impact>,
    /// How far its harm reaches.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub severity: Option<Severity>,
    /// The scenario whose finding has the same cause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_of: Option<String>,
    /// The problem, its remedies and the baseline, side by side.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub experiment: Option<Experiment>,
    /// Whether the first claim was confirmed in one cell and refuted in another.
    #[serde(default)]
    pub both_outcomes: bool,
    /// Why it cannot be, if the scenario says.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub one_outcome: Option<String>,
    /// Whom it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affects: Option<Affects>,
    /// What is a problem on Kubernetes by another claim, in a sentence, if the risk itself is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub also: Option<String>,
    /// What came of that, by system.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub also_systems: BTreeMap<String, OfSystem>,
    /// What came of it without a remedy, by system.
    pub systems: BTreeMap<String, OfSystem>,
    /// What the headline number is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headline: Option<String>,
    /// What the claim compares the headline number with, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<Number>,
    /// What to do against it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mitigation: Option<String>,
    /// What is publicly known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub evidence: Vec<Source>,
    /// How many controls there were, each in each cell that it is about.
    pub controls: u64,
    /// How many of them turned out as they must.
    pub controls_held: u64,
    /// The most memory that kab itself had in any cell, in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub harness_peak: Option<u64>,
}

impl Risk {
    /// What readers see first: the risk itself, or, if that is no problem, what another claim found.
    pub fn found(&self) -> Cow<'_, Self> {
        if self.also_systems.values().all(|of| of.tone != Tone::Bad) {
            return Cow::Borrowed(self);
        }
        // Number and impact are those of the risk itself.
        let systems = self.also_systems.clone();
        let (headline, limit, impact) = (None, None, None);
        Cow::Owned(Self { systems, headline, limit, impact, ..self.clone() })
    }
}

/// What a risk came to for one system.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OfSystem {
    /// The verdict on the risk: that of a cell with a problem, if there is any; else that of one
    /// in which nothing was decided.
    pub verdict: Verdict,
    /// Whether that is good or bad news.
    #[serde(default)]
    pub tone: Tone,
    /// The claim's own statement, where it differs from the others: a scenario can ask
    /// the same question about different systems in different words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub statement: Option<String>,
    /// What is true if that is refuted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub otherwise: Option<String>,
    /// Why, in the words of the cell that decided.
    pub reason: String,
    /// The headline number of the cell that decided with its interval, and from where on the
    /// risk shows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub headline: Vec<String>,
    /// Each matrix cell in which it was evaluated, in the order run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cells: Vec<OfCell>,
}

/// What a risk came to in one matrix cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OfCell {
    /// The value of each axis.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub axes: Axes,
    /// Whether it is good or bad news.
    pub tone: Tone,
    /// The headline number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<Number>,
    /// The scale that was tested without a problem, in the unit of `affects.scale`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passed: Option<f64>,
    /// The scale that was tested with one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed: Option<f64>,
}

impl OfSystem {
    /// From where on the risk shows.
    pub fn extent(&self) -> Vec<String> {
        let cells: Vec<_> = self.cells.iter().map(|cell| (&cell.axes, cell.tone)).collect();
        extent(&cells)
    }

    /// The cell to remember: of those in which there is a problem the first, else the last one,
    /// which the matrix makes the hardest.
    pub fn decisive(&self) -> Option<&OfCell> {
        let mut alike = self.cells.iter().filter(|cell| cell.tone == self.tone);
        if self.tone == Tone::Good { alike.next_back() } else { alike.next() }
    }
}

/// What the run of `spec`, with these verdicts in its `record`, says of its risk.
pub(crate) fn risk(spec: &Spec, record: &RunRecord, measured: &[CellMeasurements]) -> Risk {
    let first = spec.claims.iter().find(|claim| !claim.control);
    let run = Run { spec, record, measured, headline: spec.headline.as_ref() };
    let systems = run.systems(|system| run.claim_about(system));
    let controls = spec.claims.iter().filter(|claim| claim.control);
    let is = |claim: &Claim, verdict: &VerdictRecord| claim.id == verdict.claim;
    let controls: Vec<_> = controls
        .flat_map(|claim| record.verdicts.iter().filter(|verdict| is(claim, verdict)))
        .collect();
    let limit = spec.headline.as_ref().zip(first).and_then(|(headline, claim)| {
        [&claim.confirmed, &claim.refuted].into_iter().find_map(|rule| limit(rule, &headline.value))
    });
    let mut numbers = systems.values().flat_map(|of| &of.cells).filter_map(|of| of.number.as_ref());
    let limit = limit.map(|limit| limit.written_like(numbers.next()));
    let problem = run.other_problem(&systems, Tone::of);
    // JUnit also reports a refuted claim that has no `problem`.
    let also = problem.or_else(|| run.other_problem(&systems, Tone::as_assertion));
    let other = Run { headline: None, ..run };
    let saw = |verdict| {
        first.is_some_and(|claim| {
            record.verdicts.iter().any(|of| is(claim, of) && of.verdict == verdict)
        })
    };
    Risk {
        also: also.map(|(claim, found)| truth(&claim.statement, claim.otherwise.as_deref(), found)),
        also_systems: also.map(|(claim, _)| other.systems(|_| Some(claim))).unwrap_or_default(),
        id: spec.risk.clone(),
        title: None,
        question: spec.question.clone(),
        statement: first.map(|claim| claim.statement.clone()).unwrap_or_default(),
        otherwise: first.and_then(|claim| claim.otherwise.clone()),
        impact: spec.impact,
        severity: spec.severity,
        part_of: spec.part_of.clone(),
        experiment: match problem {
            Some((claim, _)) => experiment(spec, None, &run.observations(Some(claim))),
            None => experiment(spec, run.headline, &run.observations(None)),
        },
        both_outcomes: saw(Verdict::Confirmed) && saw(Verdict::Refuted),
        one_outcome: first.and_then(|claim| claim.one_outcome.clone()),
        affects: spec.affects.clone(),
        systems,
        headline: spec.headline.as_ref().map(|headline| headline.what.clone()),
        limit,
        mitigation: spec.mitigation.clone(),
        evidence: spec.evidence.clone(),
        controls: controls.len() as u64,
        controls_held: controls.iter().filter(|control| control.as_expected()).count() as u64,
        harness_peak: measured.iter().filter_map(|cell| cell.harness_peak).max(),
    }
}

/// A run that was judged.
#[derive(Clone, Copy)]
struct Run<'a> {
    spec: &'a Spec,
    record: &'a RunRecord,
    measured: &'a [CellMeasurements],
    /// The number to show, if there is one.
    headline: Option<&'a Headline>,
}

impl<'a> Run<'a> {
    /// The verdicts in cells without a remedy.
    fn unremedied(&self) -> impl Iterator<Item = &'a VerdictRecord> + use<'a> {
        let cells = &self.record.cells;
        let remedied: Vec<_> =
            cells.iter().filter(|cell| remedy_of(&cell.axes).is_some()).collect();
        self.record.verdicts.iter().filter(move |of| remedied.iter().all(|cell| cell.id != of.cell))
    }

    /// The first problem on Kubernetes, if the risk itself is none in any of `systems`.
    fn other_problem(
        &self,
        systems: &BTreeMap<String, OfSystem>,
        tone: fn(&Claim, Verdict) -> Tone,
    ) -> Option<(&'a Claim, Verdict)> {
        let is_real = systems.iter().filter(|(id, _)| *id != "conventional").any(|(id, of)| {
            self.claim_about(id).is_some_and(|claim| tone(claim, of.verdict) == Tone::Bad)
        });
        self.unremedied().filter(|of| !is_real && of.system != "conventional").find_map(|of| {
            let claim = self.spec.claims.iter().find(|claim| claim.id == of.claim)?;
            (tone(claim, of.verdict) == Tone::Bad).then_some((claim, of.verdict))
        })
    }

    /// The verdict on `claim` in each cell [default: the first claim about the cell's arm].
    fn observations(&self, claim: Option<&'a Claim>) -> Vec<Observation<'a>> {
        let observe = |(cell, measured): (&'a CellRecord, &'a CellMeasurements)| {
            let claim = claim.or_else(|| match remedy_of(&cell.axes) {
                Some(_) => self
                    .spec
                    .claims
                    .iter()
                    .find(|claim| !claim.control && claim.is_about(&cell.system, &cell.axes)),
                None => self.claim_about(&cell.system),
            })?;
            let mut verdicts = self.record.verdicts.iter();
            let verdict = verdicts.find(|of| of.claim == claim.id && of.cell == cell.id)?.verdict;
            Some(Observation {
                axes: &cell.axes,
                measured,
                verdict,
                tone: Tone::of(claim, verdict),
            })
        };
        self.record.cells.iter().zip(self.measured).filter_map(observe).collect()
    }

    /// What it says of each system, by the claim that `choose` names for it.
    fn systems(&self, choose: impl Fn(&str) -> Option<&'a Claim>) -> BTreeMap<String, OfSystem> {
        let names: BTreeSet<_> = self.record.cells.iter().map(|cell| &cell.system).collect();
        let found = |name: &String| Some((name.clone(), self.of(name, choose(name)?)?));
        names.into_iter().filter_map(found).collect()
    }

    /// The first claim about `system` that is no control.
    fn claim_about(&self, system: &str) -> Option<&'a Claim> {
        let mut claims = self.spec.claims.iter().filter(|claim| !claim.control);
        claims.find(|claim| self.verdicts(claim, system).next().is_some())
    }

    fn verdicts(&self, claim: &Claim, system: &str) -> impl Iterator<Item = &'a VerdictRecord> {
        self.unremedied()
            .filter(move |verdict| verdict.claim == claim.id && verdict.system == system)
    }

    /// What `claim` says of `system`.
    fn of(&self, system: &str, claim: &Claim) -> Option<OfSystem> {
        let found: Vec<_> = self.verdicts(claim, system).collect();
        let decisive = *found
            .iter()
            .min_by_key(|of| Tone::as_assertion(claim, of.verdict).rank(of.verdict))?;
        let first = self.spec.claims.iter().find(|claim| !claim.control);
        let of_its_own = first != Some(claim);
        let mut of = OfSystem {
            verdict: decisive.verdict,
            tone: Tone::of(claim, decisive.verdict),
            statement: of_its_own.then(|| claim.statement.clone()),
            otherwise: claim.otherwise.clone().filter(|_| of_its_own),
            reason: decisive.reason.clone(),
            headline: Vec::new(),
            cells: found.iter().filter_map(|verdict| self.cell(claim, verdict)).collect(),
        };
        let number = of.decisive().and_then(|cell| {
            let (number, axes) = (cell.number.as_ref()?.whole(), axes(&cell.axes, ""));
            Some(if axes.is_empty() { number } else { format!("{number} ({axes})") })
        });
        of.headline = number.into_iter().chain(of.extent()).collect();
        Some(of)
    }

    fn cell(&self, claim: &Claim, of: &VerdictRecord) -> Option<OfCell> {
        let mut cells = self.record.cells.iter().zip(self.measured);
        let (cell, measured): (&CellRecord, _) = cells.find(|(cell, _)| cell.id == of.cell)?;
        let tone = Tone::of(claim, of.verdict);
        let (passed, failed) = self.scale(measured, tone);
        Some(OfCell {
            axes: cell.axes.clone(),
            tone,
            number: self
                .headline
                .and_then(|headline| Number::headline(headline, &cell.axes, measured)),
            passed,
            failed,
        })
    }

    /// The scales at which there was no problem, and at which there was one. A search knows both.
    fn scale(&self, measured: &CellMeasurements, tone: Tone) -> (Option<f64>, Option<f64>) {
        let Some(Affects::Scale(scale)) = &self.spec.affects else { return (None, None) };
        let Ok(program) = Program::compile(&scale.measured) else { return (None, None) };
        let paths = Paths::of(measured);
        let amount = |end: &str| {
            let at = |path: &str| match search_of(path) {
                Some(search) => paths.get(&format!("{search}.{end}"))?.number(),
                None => paths.get(path)?.number(),
            };
            measure::number(program.expression(), &at).filter(|amount| amount.is_finite())
        };
        let is_searched =
            ["capacity.passed", "capacity.held"].iter().any(|name| scale.measured.contains(name));
        match tone {
            Tone::Neutral => (None, None),
            _ if is_searched => (amount("passed"), amount("failed")),
            Tone::Good => (amount("passed"), None),
            Tone::Bad => (None, amount("passed")),
        }
    }
}
