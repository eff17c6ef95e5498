//! The front page of a suite: the risk matrix, with a row for each run and a column for each system.
//!
//! ```text
//! suite folder ─ read ─> Matrix ─┬─ html      index.html
//!                                ├─ markdown  matrix.md, method.md
//!                                ├─ json      matrix.json
//!                                └─ junit     junit.xml
//! ```
//! It is built from each run's `report.json`, so it can be regenerated at any time.

mod answer;
pub(crate) mod calculator;
mod crd;
mod earlier;
mod html;
mod junit;
mod limits;
mod markdown;
mod outcomes;
mod overview;
mod readme;
mod related;
mod risk_group;
mod row;
mod setup;
mod versions;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::replace;
use kab_evidence::suite::{SuiteEntry, SuiteFolder, SuiteRecord, TestedCrd};
use kab_verdict::cost::CostModel;
use kab_verdict::judgement::Judged;
use kab_verdict::results::RunResults;
use serde::Serialize;

pub use crd::NO_SAMPLE;
pub use earlier::EarlierRun;
pub(crate) use html::script_hash;
use limits::{LIMITS_CAPTION, Limit, LimitGroup};
pub use outcomes::{Outcome, OutcomeRow};
pub(crate) use readme::README_HEADING;
pub(crate) use related::PUBLISHED_RECORD;
pub use risk_group::RiskGroup;
pub(crate) use row::Report;
pub use row::{Row, State, SystemResult};
pub use versions::{ComparedAxis, VersionChange, VersionComparison};

use crate::article::{self, Article};
use crate::display::labels;
use crate::needs::backends::Backends;
use crate::needs::capacity::Capacity;
use crate::needs::{self, NeedResult};
use crate::{ReportError, ordered, past, register};

/// The results of a suite. Serialized as `matrix.json`.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Matrix {
    /// The suite's name.
    pub suite: String,
    pub summary: String,
    pub began: String,
    /// The CRD that the suite describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crd: Option<TestedCrd>,
    /// The versions and the machine of the first run, in a sentence.
    pub conditions: String,
    /// The systems under test, in column order.
    pub systems: Vec<String>,
    /// What applications need, the worst result first; empty if the suite tests none of it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<NeedResult>,
    #[serde(skip)]
    pub backends: Option<Backends>,
    /// The loads that the recommended design has carried, if the suite tests it.
    #[serde(skip)]
    pub capacity: Option<Capacity>,
    /// The same as text.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub proven_size: String,
    /// Costs per unit, if the suite measured them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub costs: Option<CostModel>,
    #[serde(skip)]
    related: Vec<related::RelatedSuite>,
    #[serde(skip)]
    pages: Vec<related::RelatedPage>,
    /// Whether the risk register is beside the page.
    #[serde(skip)]
    has_register: bool,
    /// Whether an article takes the place of the front page.
    #[serde(skip)]
    has_article: bool,
    /// The link to the published results, if they are beside this suite.
    #[serde(skip)]
    pub published: Option<&'static str>,
    pub parts: Vec<Part>,
    /// What changed between versions of Kubernetes, if it tested several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<VersionComparison>,
    /// What changed with other databases than etcd, if it tested several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub datastores: Option<VersionComparison>,
    /// What earlier runs found, the latest first; only published pages know them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<EarlierRun>,
    /// Version of the kab that rendered the page.
    pub rendered_by: &'static str,
}

/// A titled group of runs, as in the suite file.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Part {
    pub title: String,
    pub rows: Vec<Row>,
}

/// The results of a suite, and the path of its `index.html`.
#[derive(Debug, Clone, PartialEq)]
pub struct RenderedMatrix {
    pub matrix: Matrix,
    pub html: PathBuf,
}

/// Reads the runs of a suite, and writes its front page into `folder` in every format.
pub fn render_matrix(
    folder: &SuiteFolder,
    record: &SuiteRecord,
) -> Result<RenderedMatrix, ReportError> {
    let matrix = Matrix::read(folder, record);
    let write_file = |name: &str, text: &str| -> Result<PathBuf, ReportError> {
        let path = folder.path().join(name);
        replace(&path, text.as_bytes())?;
        Ok(path)
    };
    write_file("matrix.json", &(serde_json::to_string_pretty(&matrix)? + "\n"))?;
    write_file("matrix.md", &markdown::markdown(&matrix))?;
    write_file("method.md", &markdown::method(&matrix))?;
    write_file("junit.xml", &junit::junit(&matrix, &record.alarms)?)?;
    if matrix.has_calculator() {
        write_file(calculator::FILE, &calculator::page(&matrix, folder.path())?)?;
    }
    Ok(RenderedMatrix { html: write_file("index.html", &html::html(&matrix)?)?, matrix })
}

impl Matrix {
    /// Reads the report of each run. A run without a report counts as not run.
    pub fn read(folder: &SuiteFolder, record: &SuiteRecord) -> Self {
        // An unreadable report shows in its own row, and must not fail the whole page.
        let results = |run: &SuiteEntry| past::results(&run.name, &folder.run(&run.name)).ok()?;
        let runs = Vec::from_iter(record.runs.iter().filter_map(results));
        let published =
            Some(overview::PUBLISHED_PAGE).filter(|page| folder.path().join(page).exists());
        Self { published, ..Self::of(record, |name| report(&folder.run(name)), &runs) }
    }

    /// Builds the matrix. `report` looks up the report of a run by its name.
    pub(crate) fn of(
        record: &SuiteRecord,
        mut report: impl FnMut(&str) -> Option<Report>,
        runs: &[RunResults],
    ) -> Self {
        let mut titles = std::collections::BTreeSet::new();
        let rows = record.runs.iter().map(|run| {
            let judged = match runs.iter().find(|results| results.name == run.name) {
                Some(results) => results.judge(&record.gate),
                None => {
                    vec![Judged::not_tested(run.not_run.as_deref().unwrap_or("It has no report."))]
                }
            };
            let mut row = Row::read(run, &report(&run.name), judged);
            // A suite can run one scenario with several settings.
            if let Some(title) = &mut row.title
                && !titles.insert(title.clone())
            {
                *title = format!("{} ({})", title.trim_end_matches('.'), run.name);
            }
            (&run.part, row)
        });
        let parts = ordered::group(rows).into_iter();
        let parts: Vec<_> =
            parts.map(|(title, rows)| Part { title: title.clone(), rows }).collect();
        let rows = || parts.iter().flat_map(|part| &part.rows);
        let compared = |what: ComparedAxis| VersionComparison::of(runs, what);
        // Columns follow the order of the scenario format.
        let systems = kab_scenario::model::System::ALL.map(|system| system.to_string());
        let was_tested = |system: &String| rows().any(|row| row.cell(system).is_some());
        // Risks without a severity are older than the table of needs, and had other steps.
        let is_current = |run: &&RunResults| {
            !record.without_needs
                && rows().any(|row| {
                    row.name == run.name && (row.severity.is_some() || row.risk.is_none())
                })
        };
        let capacity = Capacity::of(&runs.iter().collect::<Vec<_>>());
        let current: Vec<_> = runs.iter().filter(is_current).collect();
        Self {
            needs: needs::evaluate(&current),
            backends: Backends::of(&current),
            proven_size: capacity.as_ref().map(Capacity::text).unwrap_or_default(),
            capacity,
            costs: CostModel::fit(runs),
            related: Vec::new(),
            pages: Vec::new(),
            has_register: false,
            has_article: false,
            published: None,
            suite: record.suite.clone(),
            summary: record.summary.clone(),
            began: record.began.wall.to_string(),
            crd: record.crd.clone(),
            conditions: rows()
                .find_map(|row| row.setup.as_ref())
                .map(setup::Setup::conditions)
                .unwrap_or_default(),
            systems: systems.into_iter().filter(was_tested).collect(),
            rendered_by: env!("CARGO_PKG_VERSION"),
            versions: compared(ComparedAxis::Kubernetes),
            datastores: compared(ComparedAxis::Datastore),
            earlier: Vec::new(),
            parts,
        }
    }

    /// Warns if a run has tested much smaller objects than the user's sample.
    pub fn sample_warning(&self) -> Option<&str> {
        self.rows().find_map(|row| row.sample_warning.as_deref())
    }

    /// Returns what a reader must know before the results, the most important first.
    fn notes(&self) -> Vec<&str> {
        let of_crd = self.crd.iter().flat_map(|crd| &crd.notes).map(String::as_str);
        self.sample_warning().into_iter().chain(of_crd).collect()
    }

    /// Renders the front page for publication in `to`. Returns file names and contents.
    pub(crate) fn published_files(
        &mut self,
        to: &Path,
        runs: &[RunResults],
    ) -> Result<Vec<(&'static str, String)>, ReportError> {
        (self.related, self.pages) = (related::suites(to, &self.suite), related::pages(to));
        self.has_register = !self.needs.is_empty();
        self.has_article = self.comparisons().next().is_none() && article::suits(self, runs);
        let mut files = vec![
            ("method.md", markdown::method(self)),
            (if self.has_article { "results.html" } else { "index.html" }, html::html(self)?),
            // Without indentation, because published files are in each clone.
            ("matrix.json", serde_json::to_string(self)? + "\n"),
        ];
        if self.has_register {
            files.push((register::FILE, register::html(&self.answer(), &self.reported_runs())?));
        }
        if self.has_calculator() {
            files.push((calculator::FILE, calculator::page(self, to)?));
        }
        files.extend(readme::files(self));
        if self.has_article {
            files.extend(Article::new(self, runs, to).files()?);
        }
        Ok(files)
    }

    /// Returns the names of the runs that have a report.
    fn reported_runs(&self) -> Vec<&str> {
        self.rows().filter(|row| !row.cells.is_empty()).map(|row| row.name.as_str()).collect()
    }

    /// Returns `suite:thresholds`, if it is published beside this suite.
    fn thresholds(&self) -> Option<&related::RelatedSuite> {
        self.related.iter().find(|other| other.suite == "thresholds")
    }

    /// Returns the comparisons of Kubernetes versions and of databases, if any.
    fn comparisons(&self) -> impl Iterator<Item = &VersionComparison> {
        self.versions.iter().chain(&self.datastores)
    }

    pub fn rows(&self) -> impl Iterator<Item = &Row> {
        self.parts.iter().flat_map(|part| &part.rows)
    }

    /// The title of the part that `row` is in.
    fn part_title(&self, row: &Row) -> &str {
        let part = self.parts.iter().find(|part| part.rows.iter().any(|one| one.name == row.name));
        part.map_or("", |part| &part.title)
    }

    /// Returns the rows that list run-specific conditions.
    fn own_conditions(&self) -> Vec<&Row> {
        self.rows().filter(|row| !row.conditions.is_empty()).collect()
    }

    /// The name, meaning and number of findings of each class that occurs.
    fn classes(&self) -> Vec<(&'static str, &'static str, usize)> {
        let mut counts = BTreeMap::new();
        for class in self.findings().into_iter().filter_map(Row::class) {
            *counts.entry(class).or_default() += 1;
        }
        let named = counts.into_iter().map(|(class, count)| (labels::class(class), count));
        named.map(|((name, meaning), count)| (name, meaning, count)).collect()
    }

    /// Returns the rows that are not merged into another finding, the worst first.
    pub fn findings(&self) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.rows().filter(|row| self.cause_of(row).is_none()).collect();
        rows.sort_by_key(|row| row.rank());
        rows
    }

    /// Returns the rows that are listed under `row`, because they have the same cause.
    pub fn merged_into(&self, row: &Row) -> Vec<&Row> {
        self.rows()
            .filter(|part| self.cause_of(part).is_some_and(|cause| cause.name == row.name))
            .collect()
    }

    /// Returns the finding that `row` is merged into. A row is never merged into one with a better result.
    fn cause_of(&self, row: &Row) -> Option<&Row> {
        let cause = self.rows().find(|other| Some(&other.name) == row.part_of.as_ref())?;
        (cause.part_of.is_none() && cause.class().is_some() && cause.tone <= row.tone)
            .then_some(cause)
    }
}

/// Reads `report.json`, or returns `None` if it is missing or unreadable.
fn report(folder: &Path) -> Option<Report> {
    serde_json::from_slice(&fs::read(folder.join("report.json")).ok()?).ok()
}
