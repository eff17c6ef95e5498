//! The front page of a suite: what its runs found, the worst first.
//!
//! ```text
//! suite folder ─ read ─> Matrix ─┬─ html      index.html
//!                                ├─ markdown  matrix.md
//!                                ├─ json      matrix.json
//!                                └─ junit     junit.xml
//! ```
//! It is made from the runs' own reports, and can be made again at any time.

mod answer;
mod earlier;
mod junit;
mod markdown;
mod outcomes;
mod risk_group;
mod row;
mod versions;

use std::fs;
use std::path::{Path, PathBuf};

use askama::Template;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kab_evidence::folder::replace;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_scenario::model::LimitScope;
use kab_verdict::extent::axis;
use kab_verdict::results::RunResults;
use schemars::JsonSchema;
use serde::Serialize;
use sha2::{Digest, Sha256};

pub use answer::Answer;
pub use earlier::Earlier;
pub(crate) use markdown::scales;
pub use outcomes::{Outcome, Outcomes};
pub use risk_group::RiskGroup;
pub(crate) use row::Report;
pub use row::{Cell, Row, State};
pub use versions::{Compared, VersionChange, Versions};

use crate::ReportError;
use crate::page::thresholds;
use crate::past;
use crate::prose::{Prose, prose};
use crate::words;

/// The runs of a suite.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Matrix {
    /// The suite's name.
    pub suite: String,
    /// What it is for.
    pub summary: String,
    /// When it began.
    pub began: String,
    /// The conditions that all runs share, in a sentence.
    pub conditions: String,
    /// The systems on trial, in the order of the columns.
    pub systems: Vec<String>,
    /// Its parts.
    pub parts: Vec<Part>,
    /// What changed between versions of Kubernetes, if it tested several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<Versions>,
    /// What changed with other databases than etcd, if it tested several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub datastores: Option<Versions>,
    /// What earlier runs found, the latest first; only published pages know them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<Earlier>,
    /// Version of the kab that made this.
    pub rendered_by: &'static str,
}

/// Runs under one title.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Part {
    /// The title.
    pub title: String,
    /// One row a run.
    pub rows: Vec<Row>,
}

/// Where the matrix lies.
#[derive(Debug, Clone, PartialEq)]
pub struct RenderedMatrix {
    /// What it says.
    pub matrix: Matrix,
    /// The page.
    pub html: PathBuf,
}

/// The limits that a run searched of one thing, in words.
struct Scale {
    run: String,
    what: String,
    objective: String,
    scope: LimitScope,
    /// One, or one for each value of the first axis.
    limits: Vec<Limit>,
}

/// The highest value that works, and the lowest that does not.
struct Limit {
    /// `one core`.
    of: String,
    passed: String,
    failed: String,
    /// Whether any value fails.
    is_found: bool,
    used_up: Option<String>,
    /// The range over this and earlier runs, if they disagree.
    range: Option<String>,
    /// Memory and durability at the limit.
    footprint: String,
}

#[derive(Template)]
#[template(path = "matrix.html")]
struct Page<'a> {
    matrix: &'a Matrix,
    answer: Answer,
    systems: Prose,
    style: &'static str,
    script: &'static str,
    /// The script's SHA-256, by which the page allows it and no other.
    hash: String,
}

impl<'a> Page<'a> {
    fn of(matrix: &'a Matrix) -> Self {
        let script = include_str!("../../templates/matrix.js");
        Self {
            matrix,
            answer: matrix.answer(),
            systems: prose(&words::systems(matrix.systems.iter().map(String::as_str))),
            style: include_str!("../../templates/style.css"),
            script,
            hash: STANDARD.encode(Sha256::digest(script)),
        }
    }

    /// The system `id` as an architect calls it.
    #[allow(clippy::unused_self)]
    fn label<'s>(&self, id: &'s str) -> &'s str {
        words::system(id)
    }
}

/// Reads the runs of the suite in `folder` and writes the matrix beside them.
///
/// # Errors
/// If a file cannot be written.
pub fn render_matrix(
    folder: &SuiteFolder,
    record: &SuiteRecord,
) -> Result<RenderedMatrix, ReportError> {
    let matrix = Matrix::read(folder, record);
    let put = |name: &str, text: &str| -> Result<PathBuf, ReportError> {
        let path = folder.path().join(name);
        replace(&path, text.as_bytes())?;
        Ok(path)
    };
    put("matrix.json", &matrix.json()?)?;
    put("matrix.md", &markdown::markdown(&matrix))?;
    put("junit.xml", &junit::junit(&matrix)?)?;
    Ok(RenderedMatrix { html: put("index.html", &matrix.page()?)?, matrix })
}

impl Matrix {
    /// Reads the reports of every run; one that has none was not run.
    pub fn read(folder: &SuiteFolder, record: &SuiteRecord) -> Self {
        // A report that cannot be read is told in its row.
        let runs = past::runs(folder, record).unwrap_or_default();
        Self::of(record, |name| report(&folder.run(name)), &runs)
    }

    pub(crate) fn of(
        record: &SuiteRecord,
        mut report: impl FnMut(&str) -> Option<Report>,
        runs: &[RunResults],
    ) -> Self {
        let mut parts: Vec<Part> = Vec::new();
        for entry in &record.runs {
            let row = Row::read(entry, &report(&entry.name));
            match parts.iter_mut().find(|part| part.title == entry.part) {
                Some(part) => part.rows.push(row),
                None => parts.push(Part { title: entry.part.clone(), rows: vec![row] }),
            }
        }
        let rows = || parts.iter().flat_map(|part| &part.rows);
        let compared = |what: Compared| Versions::of(runs, what);
        // In the order in which the format knows them.
        let systems = kab_scenario::model::System::ALL.map(|system| system.to_string());
        let there = |system: &String| rows().any(|row| row.cell(system).is_some());
        Self {
            suite: record.suite.clone(),
            summary: record.summary.clone(),
            began: record.began.wall.to_string(),
            conditions: rows().find_map(|row| row.setting.clone()).unwrap_or_default(),
            systems: systems.into_iter().filter(there).collect(),
            rendered_by: env!("CARGO_PKG_VERSION"),
            versions: compared(Compared::Kubernetes),
            datastores: compared(Compared::Datastore),
            earlier: Vec::new(),
            parts,
        }
    }

    /// For programs.
    pub(crate) fn json(&self) -> Result<String, ReportError> {
        Ok(serde_json::to_string_pretty(self)? + "\n")
    }

    /// For readers, in a browser.
    pub(crate) fn page(&self) -> Result<String, ReportError> {
        Ok(Page::of(self).render()?)
    }

    /// What was compared, if anything was.
    fn comparisons(&self) -> impl Iterator<Item = &Versions> {
        self.versions.iter().chain(&self.datastores)
    }

    /// Every row.
    pub fn rows(&self) -> impl Iterator<Item = &Row> {
        self.parts.iter().flat_map(|part| &part.rows)
    }

    /// The title of the part that `row` is in.
    fn family(&self, row: &Row) -> &str {
        let part = self.parts.iter().find(|part| part.rows.iter().any(|one| one.name == row.name));
        part.map_or("", |part| &part.title)
    }

    /// Rows that have conditions of their own.
    fn own_conditions(&self) -> Vec<&Row> {
        self.rows().filter(|row| !row.conditions.is_empty()).collect()
    }

    /// How far everything scales whose limit a run searched.
    fn scales(&self) -> Vec<Scale> {
        let mut scales: Vec<Scale> = Vec::new();
        let limits = self.rows().flat_map(|row| row.thresholds.iter().map(move |of| (row, of)));
        for (row, of) in limits {
            let mut others = of.others.clone();
            let within = if others.len() > 1 { others.pop_first() } else { None };
            let system = Some(of.system.as_str()).filter(|_| self.systems.len() > 1);
            let what = thresholds::quantity(&of.what, system, &others);
            let [passed, failed] = thresholds::ends(of);
            let within = within.map(|(name, value)| axis(&name, &value));
            let limit = Limit {
                of: within.unwrap_or_default(),
                passed,
                failed,
                is_found: of.failed.is_some(),
                used_up: of.used_up.clone(),
                range: self.range(&row.name, of),
                footprint: thresholds::footprint(of),
            };
            match scales.iter_mut().find(|scale| scale.run == row.name && scale.what == what) {
                Some(scale) => scale.limits.push(limit),
                None => scales.push(Scale {
                    run: row.name.clone(),
                    what,
                    objective: of.objective.clone(),
                    scope: of.scope,
                    limits: vec![limit],
                }),
            }
        }
        scales
    }

    /// What its page answers.
    fn question(&self) -> String {
        if let Some(compared) = self.comparisons().next() {
            return compared.question();
        }
        let any = |is: fn(&Row) -> bool| self.rows().any(is);
        let question = match (any(|row| row.risk.is_some()), any(|row| !row.thresholds.is_empty()))
        {
            (true, _) => "Can Kubernetes be the backend of your application?",
            (false, true) => "How far does it scale?",
            (false, false) => "What did the tests find?",
        };
        question.to_owned()
    }

    /// Every row that is no part of another finding, the worst first.
    pub fn findings(&self) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.rows().filter(|row| self.cause_of(row).is_none()).collect();
        rows.sort_by_key(|row| row.rank());
        rows
    }

    /// The rows that are parts of the finding `row`.
    pub fn merged_into(&self, row: &Row) -> Vec<&Row> {
        self.rows()
            .filter(|part| self.cause_of(part).is_some_and(|cause| cause.name == row.name))
            .collect()
    }

    /// The finding that `row` is a part of. A row never disappears behind better news than its own.
    fn cause_of(&self, row: &Row) -> Option<&Row> {
        let cause = self.rows().find(|other| Some(&other.name) == row.part_of.as_ref())?;
        (cause.part_of.is_none() && cause.class().is_some() && cause.tone <= row.tone)
            .then_some(cause)
    }
}

/// The report of the run in `folder`, if there is one.
fn report(folder: &Path) -> Option<Report> {
    serde_json::from_slice(&fs::read(folder.join("report.json")).ok()?).ok()
}
