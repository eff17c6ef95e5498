//! Summarizes one run as a row of a suite's front page. The serialized field names are part of `matrix.json`.
//!
//! A control check is a claim that tests the scenario itself.

use kab_evidence::record::{Conditions, RoundOutcome, RunRecord, RunState, VerdictRecord};
use kab_evidence::results::SeedResults;
use kab_evidence::suite::SuiteEntry;
use kab_scenario::model::{Impact, Severity, Source};
use kab_verdict::cost::Shape;
use kab_verdict::experiment::{Class, Experiment};
use kab_verdict::judgement::Judged;
use kab_verdict::risk::{Risk, SystemFinding};
use kab_verdict::threshold::Threshold;
use kab_verdict::tone::Tone;
use serde::{Deserialize, Serialize};

use super::RiskGroup;
use super::setup::Setup;
use crate::display::labels::{self, Status};
use crate::display::numbers::byte_size;
use crate::display::prose::unmarked;
use crate::finding::{Finding, caveats};
use crate::page::OperatorBugs;
use crate::picture::Picture;

/// The fields of `report.json` that a row needs.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    pub record: RunRecord,
    /// The result for the risk that the scenario tests.
    #[serde(default)]
    pub risk: Option<Risk>,
    /// The highest values that work, if kab searched them.
    #[serde(default)]
    pub thresholds: Vec<Threshold>,
    /// A picture in another format must not make the report unreadable.
    #[serde(default)]
    pub picture: Option<serde_json::Value>,
}

/// One run of a suite.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Row {
    /// The name of the run and of its folder.
    pub name: String,
    /// The ID of the risk that the scenario tests.
    pub risk: Option<String>,
    /// Whether the risk occurs in all designs on Kubernetes.
    #[serde(rename = "standing")]
    pub risk_group: Option<RiskGroup>,
    /// The title of the finding.
    pub title: Option<String>,
    /// The worst consequence of its risk.
    pub impact: Option<Impact>,
    pub severity: Option<Severity>,
    /// The scenario whose finding has the same cause.
    pub part_of: Option<String>,
    /// The problem, its remedies and the baseline.
    pub experiment: Option<Experiment>,
    /// Whether the run found a problem on Kubernetes.
    pub tone: Tone,
    pub question: String,
    /// The scenario's first claim.
    pub statement: String,
    pub state: State,
    /// How each round of a repeated run ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rounds: Vec<RoundOutcome>,
    /// Why the machine could not start the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_run: Option<String>,
    /// The result of each system.
    pub cells: Vec<SystemResult>,
    /// The name of the headline number.
    pub headline: Option<String>,
    /// The scenario's advice on what to do about the problem.
    pub mitigation: Option<String>,
    /// Public reports of the problem.
    pub evidence: Vec<Source>,
    /// `3 of 3 control checks passed`.
    pub controls: String,
    /// True if a control check failed.
    pub untrusted: bool,
    /// Whether the headline claim came out both ways, or the scenario says why it cannot.
    #[serde(skip)]
    pub is_falsifiable: bool,
    /// A message for each unexpected verdict.
    pub surprises: Vec<String>,
    /// The title of each bug that the run found in an operator.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bugs: Vec<String>,
    /// The conditions that are specific to this run.
    pub conditions: String,
    /// Peak memory of kab itself.
    pub harness: Option<String>,
    /// The highest values that work, if kab searched them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub thresholds: Vec<Threshold>,
    #[serde(skip)]
    pub(super) setup: Option<Setup>,
    #[serde(skip)]
    pub finding: Option<Finding>,
    #[serde(skip)]
    pub picture: Option<Picture>,
    /// What the objects of its `seed` step consist of.
    #[serde(skip)]
    pub(super) shape: Option<Shape>,
    /// Conditions that favour a system.
    #[serde(skip)]
    pub bias_warnings: Vec<String>,
    #[serde(skip)]
    pub saturation_warning: Option<&'static str>,
    /// Set if its objects are much smaller than the user's sample.
    #[serde(skip)]
    pub(super) sample_warning: Option<String>,
    /// Its claims and gaps, as the options of the suite judge them.
    #[serde(skip)]
    pub judged: Vec<Judged>,
}

/// Whether a run has completed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum State {
    #[default]
    NotRun,
    /// Every step of every cell ended.
    Complete,
    /// The run stopped early, for this reason.
    Broken(String),
}

/// The result of a run for one system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SystemResult {
    pub system: String,
    /// `confirmed`, `refuted` or `inconclusive`.
    pub verdict: String,
    /// Whether the verdict means a problem.
    pub tone: Tone,
    /// The status symbol, such as `✗`.
    pub symbol: &'static str,
    /// The evaluated claim, if it differs from the row's.
    pub statement: Option<String>,
    pub reason: String,
    /// The formatted headline numbers.
    pub headline: Vec<String>,
}

impl Row {
    /// Builds the row of a suite entry. Without a report, the entry counts as not run.
    pub(super) fn read(entry: &SuiteEntry, report: &Option<Report>, judged: Vec<Judged>) -> Self {
        let mut row = Self {
            name: entry.name.clone(),
            question: entry.question.clone(),
            tone: Tone::Neutral,
            judged,
            ..Self::default()
        };
        let Some(Report { record, risk, thresholds, picture }) = report else {
            return Self { not_run: entry.not_run.clone(), ..row };
        };
        row.thresholds.clone_from(thresholds);
        row.sample_warning = kab_verdict::sample::warning(record);
        let mut steps = record.cells.iter().flat_map(|cell| &cell.steps);
        let shape = steps.find_map(|step| step.results_of::<SeedResults>()?.shape);
        row.shape = shape.and_then(|shape| Shape::deserialize(shape).ok());
        row.picture = picture.as_ref().and_then(|picture| Picture::deserialize(picture).ok());
        row.state = match &record.state {
            RunState::Complete if record.rounds.contains(&RoundOutcome::Failed) => {
                State::Broken("one of its rounds failed".to_owned())
            }
            RunState::Complete if record.rounds.contains(&RoundOutcome::NoReport) => {
                State::Broken("not all of its rounds have run".to_owned())
            }
            RunState::Complete => State::Complete,
            RunState::Running => State::Broken("kab was killed, or is still running".to_owned()),
            RunState::Interrupted => State::Broken("it was interrupted".to_owned()),
            RunState::Failed { reason } => State::Broken(reason.clone()),
        };
        let unexpected = record.verdicts.iter().filter(|verdict| verdict.is_unexpected());
        row.surprises = unexpected.map(surprise).collect();
        row.rounds.clone_from(&record.rounds);
        let mut of_all_rounds = row.judged.iter().filter_map(|judged| judged.verdict.as_ref());
        if row.surprises.is_empty() && of_all_rounds.any(VerdictRecord::is_unexpected) {
            row.surprises
                .push("In at least one round, a claim did not come out as expected.".to_owned());
        }
        row.bugs = OperatorBugs::of(record).bugs.into_iter().map(|bug| bug.title).collect();
        row.conditions = run_conditions(&record.conditions, record);
        row.setup = Some(Setup::of(record));
        let Some(risk) = risk else { return row };
        row.risk.clone_from(&risk.id);
        row.statement.clone_from(&risk.statement);
        row.headline.clone_from(&risk.headline);
        row.mitigation.clone_from(&risk.mitigation);
        row.evidence.clone_from(&risk.evidence);
        row.untrusted = risk.controls_held < risk.controls;
        row.is_falsifiable = risk.both_outcomes || risk.one_outcome.is_some();
        row.controls = match risk.controls {
            0 => "no control checks".to_owned(),
            all => format!("{} of {all} control checks passed", risk.controls_held),
        };
        row.harness = risk.harness_peak.map(byte_size);
        let cell = |(system, found): (&String, &SystemFinding)| SystemResult {
            system: system.clone(),
            verdict: found.verdict.to_string(),
            tone: found.tone,
            symbol: Status::of_verdict(found.tone, found.verdict).unless_varying(found.varies).sign,
            statement: found.statement.clone(),
            reason: found.reason.clone(),
            headline: found.headline.clone(),
        };
        row.cells = risk.found().systems.iter().map(cell).collect();
        row.severity = risk.severity;
        row.part_of.clone_from(&risk.part_of);
        row.experiment.clone_from(&risk.experiment);
        let found = risk.found();
        let on_kubernetes = found.systems.iter().filter(|(system, _)| *system != "conventional");
        let verdicts = on_kubernetes.map(|(_, result)| result.verdict);
        row.risk_group = row.risk.as_ref().map(|_| RiskGroup::of(verdicts));
        row.impact = risk.impact;
        row.finding = Finding::of(risk, thresholds, Judged::worst(&row.judged));
        row.finding.iter_mut().for_each(|finding| finding.omit_only_design(record));
        if !row.bugs.is_empty() {
            row.finding.iter_mut().for_each(Finding::omit_system);
        }
        row.tone = row.finding.as_ref().map_or(Tone::Neutral, |found| found.status.tone);
        row.title = row.finding.as_ref().map(|found| unmarked(&found.title));
        row.saturation_warning = caveats::saturation_warning(record);
        row.bias_warnings = caveats::durability_warnings(record);
        row
    }

    /// Returns the symbol and the label of the verdict, or of the reason why there is none.
    pub fn status(&self) -> (Status, &str) {
        let open = Status { sign: "–", ..Status::of(Tone::Neutral) };
        match (&self.state, &self.finding) {
            (State::NotRun, _) => (open, "Not run"),
            (State::Broken(_), _) => (open, "Not completed"),
            (State::Complete, Some(found)) => (found.status, &found.verdict),
            (State::Complete, None) => (Status::of(Tone::Neutral), "No claim was evaluated"),
        }
    }

    /// Returns the title of the finding, or else the scenario's question.
    pub fn heading(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.question)
    }

    /// Returns the class of the finding, or `None` if the run found no problem or did not complete.
    /// The class says, for example, whether the problem is inherent or avoidable.
    pub fn class(&self) -> Option<Class> {
        let class = self.experiment.as_ref().and_then(|experiment| experiment.class);
        // Reports of earlier versions have no arms.
        let class = class
            .or((self.tone == Tone::Bad && self.risk.is_some()).then_some(Class::RemedyNotTested));
        class.filter(|_| self.gap().is_none())
    }

    /// Returns the name and the explanation of the class.
    pub fn class_words(&self) -> Option<(&'static str, &'static str)> {
        self.class().map(labels::class)
    }

    /// Returns the sort key: problems first, by severity and then by whether a remedy exists.
    pub(super) fn rank(&self) -> impl Ord + use<> {
        let impact = self.finding.as_ref().and_then(|found| found.impact);
        let tone = if self.gap().is_some() { Tone::Neutral } else { self.tone };
        let severity = self.severity.unwrap_or(Severity::Major);
        (tone, self.risk.is_none(), severity, self.class(), impact.is_none(), impact)
    }

    /// Returns the result of `system`, if it was tested.
    pub fn cell(&self, system: &str) -> Option<&SystemResult> {
        self.cells.iter().find(|cell| cell.system == system)
    }

    /// Returns the reason why the run is incomplete, or `None` if it completed.
    pub fn gap(&self) -> Option<&str> {
        match &self.state {
            State::NotRun => Some("not run"),
            State::Broken(why) => Some(why),
            State::Complete => None,
        }
    }
}

/// Describes a verdict that differs from its `expect`.
pub(super) fn surprise(
    VerdictRecord { claim, cell, verdict, reason, .. }: &VerdictRecord,
) -> String {
    format!("{claim} ({cell}): {verdict}. {reason}")
}

/// Describes the etcd settings, the background load and the seed.
fn run_conditions(conditions: &Conditions, record: &RunRecord) -> String {
    let mut parts = Vec::new();
    if conditions.has_etcd() && conditions.etcd_quota_bytes > 0 {
        parts.push(format!("etcd quota {}", byte_size(conditions.etcd_quota_bytes)));
        parts.push(format!("etcd fsync {}", if conditions.fsync { "on" } else { "OFF" }));
    }
    let busy = record.cells.iter().filter_map(|cell| cell.pressure.as_ref());
    let busy = busy.map(kab_evidence::record::Pressure::background_cores).reduce(f64::max);
    parts.extend(busy.map(|busy| format!("at most {busy:.1} CPU cores used by anything else")));
    parts.push(format!("seed {}", record.scenario.seed));
    parts.join(", ")
}
