//! One row of the risk matrix: one run.

use kab_evidence::record::{Conditions, RunRecord, RunState, Verdict};
use kab_evidence::suite::SuiteEntry;
use kab_scenario::model::{Impact, Severity, Source};
use kab_verdict::experiment::{Class, Experiment};
use kab_verdict::risk::{OfSystem, Risk};
use kab_verdict::threshold::Threshold;
use kab_verdict::tone::Tone;
use kab_verdict::value::bytes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::RiskGroup;
use crate::finding::{self, Finding, certainty, unequal};
use crate::prose::Prose;
use crate::words::Status;

/// What of a run's `report.json` is wanted here.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    pub record: RunRecord,
    #[serde(default)]
    pub risk: Option<Risk>,
    #[serde(default)]
    pub thresholds: Vec<Threshold>,
}

/// One run of a suite.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Row {
    /// Its name, and its folder.
    pub name: String,
    /// The risk that it examines, if it is about one.
    pub risk: Option<String>,
    /// Whether that comes with Kubernetes, or with how a system was built on it.
    #[serde(rename = "standing")]
    pub risk_group: Option<RiskGroup>,
    /// What was found, in a sentence that is true.
    pub title: Option<String>,
    /// The worst consequence of its risk.
    pub impact: Option<Impact>,
    /// How far its harm reaches.
    pub severity: Option<Severity>,
    /// The scenario whose finding has the same cause.
    pub part_of: Option<String>,
    /// The problem, its remedies and the baseline.
    pub experiment: Option<Experiment>,
    /// Whether it is good or bad news for whoever builds on Kubernetes.
    pub tone: Tone,
    /// The question of the scenario.
    pub question: String,
    /// What was judged: the scenario's first claim.
    pub statement: String,
    /// How far it came.
    pub state: State,
    /// What came of it, by system.
    pub cells: Vec<Cell>,
    /// The same for JUnit, where a claim without `problem` is an assertion.
    #[serde(skip)]
    pub(super) cases: Vec<Cell>,
    /// What the number in each cell is.
    pub headline: Option<String>,
    /// What to do against it.
    pub mitigation: Option<String>,
    /// What is publicly known.
    pub evidence: Vec<Source>,
    /// `3 of 3 control checks passed`.
    pub controls: String,
    /// Whether a control did not.
    pub untrusted: bool,
    /// Whether the headline claim came out both ways, or the scenario says why it cannot.
    #[serde(skip)]
    pub is_falsifiable: bool,
    /// Every verdict that is not what the scenario expects.
    pub surprises: Vec<String>,
    /// What its conditions have of their own.
    pub conditions: String,
    /// How much memory kab itself took at most.
    pub harness: Option<String>,
    /// The highest values that work, if kab searched them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub thresholds: Vec<Threshold>,
    /// What all runs of a suite share, as this one says.
    #[serde(skip)]
    pub(super) setting: Option<String>,
    /// What was found, as pages show it.
    #[serde(skip)]
    pub finding: Option<Finding>,
    /// How certain that is.
    #[serde(skip)]
    pub certainty: Vec<String>,
    /// Conditions that favour a system.
    #[serde(skip)]
    pub unequal: Vec<String>,
}

/// How far a run came.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum State {
    /// It has not been run.
    NotRun,
    /// Every step of every cell ended.
    Complete,
    /// It did not come to its end: why.
    Broken(String),
}

/// What came of a run for one system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Cell {
    /// The system.
    pub system: String,
    /// `confirmed`, `refuted` or `inconclusive`.
    pub verdict: String,
    /// Whether that is good or bad news.
    pub tone: Tone,
    /// The same without words or colour.
    pub symbol: &'static str,
    /// What was judged, where it is not what the row says.
    pub statement: Option<String>,
    /// Why.
    pub reason: String,
    /// The number to remember.
    pub headline: Vec<String>,
    /// The first of the row's surprises that is about this system.
    #[serde(skip)]
    pub(super) surprise: Option<String>,
}

impl Row {
    pub(super) fn read(entry: &SuiteEntry, report: &Option<Report>) -> Self {
        let mut row = Self {
            name: entry.name.clone(),
            risk: None,
            risk_group: None,
            title: None,
            impact: None,
            severity: None,
            part_of: None,
            experiment: None,
            cases: Vec::new(),
            tone: Tone::Neutral,
            question: entry.question.clone(),
            statement: String::new(),
            state: State::NotRun,
            cells: Vec::new(),
            headline: None,
            mitigation: None,
            evidence: Vec::new(),
            controls: String::new(),
            untrusted: false,
            is_falsifiable: false,
            surprises: Vec::new(),
            conditions: String::new(),
            harness: None,
            thresholds: Vec::new(),
            setting: None,
            finding: None,
            certainty: Vec::new(),
            unequal: Vec::new(),
        };
        let Some(Report { record, risk, thresholds }) = report else { return row };
        row.thresholds.clone_from(thresholds);
        row.state = match &record.state {
            RunState::Complete => State::Complete,
            RunState::Running => State::Broken("kab was killed, or is still running".to_owned()),
            RunState::Interrupted => State::Broken("it was interrupted".to_owned()),
            RunState::Failed { reason } => State::Broken(reason.clone()),
        };
        let surprises: Vec<(&str, String)> = record
            .verdicts
            .iter()
            .filter(|v| !v.as_expected() && v.verdict != Verdict::Inconclusive)
            .map(|v| {
                let told = format!("{} ({}): {}. {}", v.claim, v.cell, v.verdict, v.reason);
                (v.system.as_str(), told)
            })
            .collect();
        row.surprises = surprises.iter().map(|(_, told)| told.clone()).collect();
        row.conditions = own(&record.conditions, record);
        let cores = finding::shared(record).map(|said| format!(". {}", said.trim_end_matches('.')));
        row.setting = Some(shared(&record.conditions) + &cores.unwrap_or_default());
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
        row.harness = risk.harness_peak.map(|peak| bytes(i64::try_from(peak).unwrap_or(i64::MAX)));
        let cell = |(system, found): (&String, &OfSystem)| Cell {
            system: system.clone(),
            verdict: found.verdict.to_string(),
            tone: found.tone,
            symbol: Status::of_verdict(found.tone, found.verdict).sign,
            statement: found.statement.clone(),
            reason: found.reason.clone(),
            headline: found.headline.clone(),
            surprise: surprises.iter().find(|(of, _)| of == system).map(|(_, t)| t.clone()),
        };
        row.cells = risk.found().systems.iter().map(cell).collect();
        let asserted =
            if risk.also_systems.is_empty() { &risk.systems } else { &risk.also_systems };
        row.cases = asserted.iter().map(cell).collect();
        row.severity = risk.severity;
        row.part_of.clone_from(&risk.part_of);
        row.experiment.clone_from(&risk.experiment);
        row.risk_group = row.judge();
        row.impact = risk.impact;
        row.finding = Finding::of(risk, thresholds);
        row.tone = row.finding.as_ref().map_or(Tone::Neutral, |found| found.status.tone);
        row.title = row.finding.as_ref().map(|found| text(&found.title));
        row.certainty = certainty(risk);
        row.unequal = unequal(record);
        row
    }

    /// What is known of it in a word, with a sign: of a run that did not end, that.
    pub fn status(&self) -> (Status, &str) {
        let open = Status { sign: "–", ..Status::of(Tone::Neutral) };
        match (&self.state, &self.finding) {
            (State::NotRun, _) => (open, "Not run"),
            (State::Broken(_), _) => (open, "Not completed"),
            (State::Complete, Some(found)) => (found.status, found.verdict),
            (State::Complete, None) => (Status::of(Tone::Neutral), "No claim was evaluated"),
        }
    }

    /// What it is headed by.
    pub fn heading(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.question)
    }

    /// What can be done about its finding; none if the run found no problem, or did not end.
    pub fn class(&self) -> Option<Class> {
        let class = self.experiment.as_ref().and_then(|of| of.class);
        // Reports of earlier versions have no arms.
        let class = class
            .or((self.tone == Tone::Bad && self.risk.is_some()).then_some(Class::RemedyNotTested));
        class.filter(|_| self.gap().is_none())
    }

    /// The name of its class, and what that means.
    pub fn class_words(&self) -> Option<(&'static str, &'static str)> {
        self.class().map(crate::words::class)
    }

    /// Sorts problems first: by how far their harm reaches, then by whether a remedy exists.
    pub(super) fn rank(&self) -> impl Ord + use<> {
        let impact = self.finding.as_ref().and_then(|found| found.impact);
        let tone = if self.gap().is_some() { Tone::Neutral } else { self.tone };
        let severity = self.severity.unwrap_or(Severity::Major);
        (tone, self.risk.is_none(), severity, self.class(), impact.is_none(), impact)
    }

    /// What came of it for `system`.
    pub fn cell(&self, system: &str) -> Option<&Cell> {
        self.cells.iter().find(|cell| cell.system == system)
    }

    /// Why there is nothing in its cells, if there is nothing.
    pub fn gap(&self) -> Option<&str> {
        match &self.state {
            State::NotRun => Some("not run"),
            State::Broken(why) => Some(why),
            State::Complete => None,
        }
    }
}

/// `prose` as plain text.
fn text(prose: &Prose) -> String {
    prose.iter().map(|part| part.text.as_str()).collect()
}

/// What all runs of a suite have in common.
fn shared(of: &Conditions) -> String {
    let versions: Vec<_> = of.versions.iter().map(|(of, v)| format!("{of} {v}")).collect();
    let host = &of.host;
    format!(
        "{}; {} cores ({}), {} of memory, {}",
        versions.join(", "),
        host.cores,
        host.cpu,
        bytes(i64::try_from(host.memory_bytes).unwrap_or(i64::MAX)),
        host.kernel
    )
}

/// What a run's conditions have of their own.
fn own(of: &Conditions, record: &RunRecord) -> String {
    let mut parts = Vec::new();
    if of.has_etcd() && of.etcd_quota_bytes > 0 {
        parts.push(format!(
            "etcd quota {}",
            bytes(i64::try_from(of.etcd_quota_bytes).unwrap_or(i64::MAX))
        ));
        parts.push(format!("etcd fsync {}", if of.fsync { "on" } else { "OFF" }));
    }
    let busy = record.cells.iter().filter_map(|cell| cell.pressure.as_ref());
    let busy = busy.map(kab_evidence::record::Pressure::foreign_cores).reduce(f64::max);
    parts.extend(busy.map(|busy| format!("at most {busy:.1} CPU cores used by anything else")));
    parts.push(format!("seed {}", record.scenario.seed));
    parts.join(", ")
}
