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
mod html;
mod junit;
mod markdown;
mod outcomes;
mod readme;
mod related;
mod risk_group;
mod row;
mod versions;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::replace;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_scenario::model::LimitScope;
use kab_verdict::cost::CostModel;
use kab_verdict::extent::axis;
use kab_verdict::results::RunResults;
use schemars::JsonSchema;
use serde::Serialize;

pub use earlier::Earlier;
pub use outcomes::{Outcome, Outcomes};
pub(crate) use readme::README_HEADING;
pub use risk_group::RiskGroup;
pub(crate) use row::Report;
pub use row::{Cell, Row, State};
pub use versions::{Compared, VersionChange, Versions};

use crate::ReportError;
use crate::needs::{self, NeedResult};
use crate::page::thresholds;
use crate::past;
use crate::words;

const LIMITS_CAPTION: &str = "Each limit is the highest tested value below the first failure. It holds for its own load, \
    duration and objective on this machine, so other scenarios find other limits. Do not combine the limits.";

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
    /// What applications need, the worst result first; empty if the suite tests none of it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<NeedResult>,
    /// Costs per unit, if the suite measured them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub costs: Option<CostModel>,
    #[serde(skip)]
    related: Vec<related::Related>,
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
    Ok(RenderedMatrix { html: put("index.html", &html::html(&matrix)?)?, matrix })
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
        // Scenarios without a severity are older than the table of needs, and had other steps.
        let is_current =
            |run: &&RunResults| rows().any(|row| row.name == run.name && row.severity.is_some());
        Self {
            needs: needs::evaluate(&runs.iter().filter(is_current).collect::<Vec<_>>()),
            costs: CostModel::fit(runs),
            related: Vec::new(),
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

    /// The names and contents of the front pages for the folder `to`.
    pub(crate) fn published_files(
        &mut self,
        to: &Path,
    ) -> Result<Vec<(&'static str, String)>, ReportError> {
        self.related = related::beside(to, &self.suite);
        let mut files = vec![
            ("README.md", readme::readme(self)),
            ("index.html", html::html(self)?),
            ("matrix.json", self.json()?),
        ];
        files.extend(
            self.costs.as_ref().map(|model| (readme::MEMORY_CHART, readme::memory_chart(model))),
        );
        Ok(files)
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

    /// The name, meaning and number of findings of each class that occurs.
    fn classes(&self) -> Vec<(&'static str, &'static str, usize)> {
        let mut counts = BTreeMap::new();
        for class in self.findings().into_iter().filter_map(Row::class) {
            *counts.entry(class).or_default() += 1;
        }
        let named = counts.into_iter().map(|(class, count)| (words::class(class), count));
        named.map(|((name, meaning), count)| (name, meaning, count)).collect()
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
