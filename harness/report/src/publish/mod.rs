//! The output of `kab publish`: a small, shareable copy of a suite's pages, without evidence files or local paths.
//!
//! ```text
//! README.md          the answer, as GitHub shows it
//! method.md          conditions and method; with a table of needs, also findings.md and costs.md
//! index.html         the front page
//! results.html, .md  the tables and findings, if both front pages are an article
//! matrix.json        the same for programs
//! published.json     the runs of the suite, as in `suite.json`
//! report.css         the style of the pages of all runs
//! NAME/report.html   the page of each run, without large details
//! NAME/report.md     its summary, with the charts as SVG files beside it
//! NAME/data.json.gz  what both are drawn from; `kab report NAME` draws all details
//! NAME/revision.json the scenario, if it has changed since that file was written
//! ```

mod data;
mod details;
mod folder;
#[cfg(test)]
pub(crate) mod frozen;
mod parallel;
mod redact;
mod revision;
mod rounding;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kab_evidence::clock::ClockAnchor;
use kab_evidence::folder::FolderError;
use kab_evidence::record::RunRecord;
use kab_evidence::suite::{Gate, SUITE_VERSION, SuiteEntry, SuiteFolder, SuiteRecord};
use kab_scenario::LoadedSuite;
use kab_verdict::results::RunResults;
use kab_verdict::{Evaluation, StoredRun};

pub use data::RunData;

use crate::ReportError;
use crate::matrix::{Matrix, PUBLISHED_RECORD, Report};
use crate::output::{html, markdown};
use crate::page::Page;
use crate::past::PastError;
use crate::picture::Picture;

/// Stands for the name of the suite on pages that were published without one.
const SINGLE_RUNS: &str = "of single runs";

/// The pages could not be published.
#[derive(Debug, thiserror::Error)]
pub enum PublishError {
    #[error(transparent)]
    Report(#[from] ReportError),
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Past(#[from] PastError),
    #[error(
        "{0} has no report.json; name the folder of a suite or a run, or create the report with `kab report`"
    )]
    NoReport(String),
    #[error(
        "the published suite has no run named `{0}`; add it to the suite's file, and name that with `--suite`"
    )]
    NotInSuite(String),
    #[error("two of these runs have the scenario `{0}`; publish each to a folder of its own")]
    SameScenario(String),
    /// The scenarios have changed in more than texts and claims since these runs.
    #[error("these runs have other steps or settings than the suite has now: {}; run them again with its `set` and `systems`, and name their folders", .0.join(", "))]
    Outdated(Vec<String>),
    #[error(
        "{0} contains files that kab did not publish; name a new or empty folder, or one of \
         an earlier `kab publish`"
    )]
    Occupied(String),
    #[error(
        "adding a run would delete pages in {folder} ({count} in all, such as `{first}`), because kab has no data for them, \
         or the suite no longer has them; publish the run to another folder, or first replace all pages with `kab \
         publish SUITE_FOLDER {folder}`"
    )]
    WouldDelete { folder: String, count: usize, first: String },
}

/// A suite and the data of its runs.
#[derive(Debug)]
pub struct Publication {
    /// The runs that the pages show, in order.
    pub record: SuiteRecord,
    runs: BTreeMap<String, RunData>,
    /// The names of the runs that [`Self::replace`] added.
    replacements: Vec<String>,
    /// Whether [`Self::write`] must refuse to delete the page of a run.
    pub keeps_all_pages: bool,
}

impl Publication {
    /// Creates a publication without any run data.
    pub const fn new(record: SuiteRecord) -> Self {
        Self { record, runs: BTreeMap::new(), replacements: Vec::new(), keeps_all_pages: false }
    }

    /// Creates a publication that takes a run of any scenario.
    pub fn without_suite() -> Self {
        Self::new(SuiteRecord {
            schema_version: SUITE_VERSION,
            kab_version: env!("CARGO_PKG_VERSION").to_owned(),
            suite: SINGLE_RUNS.to_owned(),
            summary: "What did these runs find?".to_owned(),
            began: ClockAnchor::now(),
            lacks_baseline: false,
            without_needs: true,
            moved: BTreeMap::new(),
            crd: None,
            gate: Gate::default(),
            alarms: BTreeMap::new(),
            runs: Vec::new(),
        })
    }

    /// Whether `folder` contains published pages.
    pub fn is_in(folder: &Path) -> bool {
        folder.join(PUBLISHED_RECORD).exists()
    }

    /// Fails if `folder` contains files that kab did not publish.
    pub fn check_replaceable(folder: &Path) -> Result<(), PublishError> {
        folder::check_replaceable(folder)
    }

    /// Reads only the list of runs. Returns `None` if `folder` has neither a suite nor published pages.
    pub fn read_record(folder: &Path) -> Result<Option<SuiteRecord>, PublishError> {
        let path = folder.join(PUBLISHED_RECORD);
        Ok(if SuiteFolder::exists(folder) {
            Some(SuiteFolder::open(folder)?.1)
        } else if Self::is_in(folder) {
            let record = fs::read(&path).and_then(|json| Ok(serde_json::from_slice(&json)?));
            Some(record.map_err(io_error("reading", &path))?)
        } else {
            None
        })
    }

    /// Reads a suite folder or published pages. Returns `None` if `folder` is neither.
    pub fn read(folder: &Path) -> Result<Option<Self>, PublishError> {
        let Some(mut publication) = Self::read_record(folder)?.map(Self::new) else {
            return Ok(None);
        };
        let names = publication.record.runs.iter().map(|entry| entry.name.clone()).collect();
        let read = |name: String| (RunData::read(&folder.join(&name)), name);
        for (data, name) in parallel::map(names, read) {
            publication.runs.extend(data?.map(|data| (name, data)));
        }
        Ok(Some(publication))
    }

    /// Uses the run in `folder` for the suite entry with the same folder name, or else the same scenario name.
    /// Fails if the run has no report, or if the pages belong to a suite and no entry matches.
    pub fn replace(&mut self, folder: &Path) -> Result<(), PublishError> {
        let data = RunData::read(folder)?
            .ok_or_else(|| PublishError::NoReport(folder.display().to_string()))?;
        let run = &data.report.record;
        let entries = &self.record.runs;
        let entry = entries.iter().find(|entry| folder.ends_with(&entry.name));
        let entry = entry.or_else(|| entries.iter().find(|entry| entry.name == run.scenario.name));
        let name = match entry {
            _ if self.record.suite == SINGLE_RUNS => self.add_entry(run)?,
            Some(entry) => entry.name.clone(),
            None => return Err(PublishError::NotInSuite(run.scenario.name.clone())),
        };
        self.replacements.push(name.clone());
        if run.clock.wall < self.record.began.wall && self.runs.is_empty() {
            self.record.began = run.clock;
        }
        self.runs.insert(name, data);
        Ok(())
    }

    /// Lists `run` in place of an earlier run of its scenario, and returns its name.
    fn add_entry(&mut self, run: &RunRecord) -> Result<String, PublishError> {
        let name = run.scenario.name.clone();
        if self.replacements.contains(&name) {
            return Err(PublishError::SameScenario(name));
        }
        self.record.runs.retain(|entry| entry.name != name);
        self.record.runs.push(SuiteEntry {
            part: "Runs".to_owned(),
            name: name.clone(),
            question: run.scenario.question.clone(),
            scenario: name.clone(),
            set: Vec::new(),
            seed: run.scenario.seed,
            repeat: None,
            not_run: None,
        });
        self.record.runs.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(name)
    }

    /// Updates the summary, and the texts and claims of each run, from `suite`. Returns the runs whose steps or settings have changed since:
    /// their pages show the scenario as it ran, and say so. Fails if one of them is about to be published for the first time.
    pub fn revise(&mut self, suite: &LoadedSuite) -> Result<Vec<String>, PublishError> {
        self.record.summary.clone_from(&suite.suite.metadata.summary);
        let outdated = suite.runs.iter().filter(|run| {
            self.runs.get_mut(&run.name).is_some_and(|data| !data.revise(&run.loaded))
        });
        let outdated: Vec<_> = outdated.map(|run| run.name.clone()).collect();
        let (published, new): (Vec<_>, Vec<_>) = outdated
            .into_iter()
            .partition(|name| self.runs[name].is_published() && !self.replacements.contains(name));
        if new.is_empty() { Ok(published) } else { Err(PublishError::Outdated(new)) }
    }

    /// Returns the results of the runs, in the order of the suite, as [`Self::write`] would show them.
    pub fn results(&self, evaluate: impl Fn(StoredRun) -> Evaluation) -> Vec<RunResults> {
        let names = self.record.runs.iter().map(|entry| &entry.name);
        let runs = names.filter_map(|name| self.runs.get_key_value(name));
        runs.map(|(name, data)| data.results(name, data.evaluated_by(&evaluate))).collect()
    }

    /// Returns the table of results that [`Self::write`] would show, and the results of its runs. Draws no page.
    pub fn evaluate(
        self,
        evaluate: impl Fn(StoredRun) -> Evaluation + Sync,
    ) -> (Matrix, Vec<RunResults>) {
        let evaluated = parallel::map(self.runs.into_iter().collect(), |(name, data)| {
            let evaluation = data.evaluated_by(&evaluate);
            let report = report_of(&evaluation, Picture::of(&evaluation).as_ref());
            let results = data.results(&name, evaluation);
            ((name, report), results)
        });
        let (mut reports, results): (BTreeMap<_, _>, Vec<_>) = evaluated.into_iter().unzip();
        (Matrix::of(&self.record, |name| reports.remove(name), &results), results)
    }

    /// Writes all pages to `to`, replacing an earlier publication but keeping its scaling limits for comparison.
    /// The pages show the result of `evaluate` for each run. Fails if `to` contains files that kab did not publish.
    pub fn write(
        mut self,
        to: &Path,
        evaluate: impl Fn(StoredRun) -> Evaluation + Sync,
    ) -> Result<Matrix, PublishError> {
        folder::check_replaceable(to)?;
        let replaced = self.replaced_in(to);
        let mut files = folder::Files::new();
        let mut runs = Vec::new();
        for entry in &mut self.record.runs {
            // Both may contain local paths, and the run's data has a redacted copy.
            (entry.scenario, entry.set) = (entry.name.clone(), Vec::new());
            let Some(data) = self.runs.remove(&entry.name) else { continue };
            entry.seed = data.report.record.scenario.seed;
            runs.push((entry.name.clone(), data));
        }
        let evaluated = parallel::map(runs, |(name, mut data)| {
            data.round_charts();
            let evaluation = data.evaluated_by(&evaluate);
            let page = Page::published(&evaluation, to);
            let report = report_of(&evaluation, page.picture.as_ref());
            (data.files(), page, report, data.results(&name, evaluation))
        });
        let mut reports = BTreeMap::new();
        let mut results = Vec::new();
        let mut pages = Vec::new();
        for (data_files, page, report, run) in evaluated {
            let folder = to.join(&run.name);
            for (name, content) in data_files.map_err(io_error("writing", &folder))? {
                files.insert(folder.join(name), content);
            }
            pages.push((run.name.clone(), page));
            reports.insert(run.name.clone(), report);
            results.push(run);
        }
        let mut matrix = Matrix::of(&self.record, |name| reports.remove(name), &results);
        matrix.load_earlier_limits(to, &replaced);
        for (run, page) in &mut pages {
            page.needs = matrix
                .needs
                .iter()
                .filter(|need| need.run == Some(run.as_str()))
                .cloned()
                .collect();
            page.backends = matrix.backends.as_ref().and_then(|backends| backends.table_of(run));
        }
        for (folder, texts) in parallel::map(pages, |(run, page)| (to.join(run), page_files(page)))
        {
            files.extend(texts?.into_iter().map(|(name, text)| (folder.join(name), text.into())));
        }
        for (name, text) in matrix.published_files(to, &results)? {
            files.insert(to.join(name), text.into());
        }
        files.insert(to.join(html::STYLE_FILE), html::STYLE.into());
        files.insert(
            to.join(PUBLISHED_RECORD),
            serde_json::to_vec_pretty(&self.record).map_err(ReportError::from)?,
        );
        if self.keeps_all_pages {
            folder::check_pages_kept(to, &files)?;
        }
        folder::write(to, &files)?;
        Ok(matrix)
    }

    /// Returns the replacements that differ from the runs already published in `pages`.
    fn replaced_in(&self, pages: &Path) -> Vec<String> {
        let is_another = |name: &&String| {
            let old = RunData::read_published(&pages.join(name)).ok().flatten();
            old.zip(self.runs.get(*name))
                .is_some_and(|(old, new)| old.report.record.run != new.report.record.run)
        };
        self.replacements.iter().filter(is_another).cloned().collect()
    }
}

fn report_of(evaluation: &Evaluation, picture: Option<&Picture>) -> Report {
    Report {
        record: evaluation.record.clone(),
        risk: evaluation.risk.clone(),
        thresholds: evaluation.thresholds.clone(),
        picture: picture.and_then(|picture| serde_json::to_value(picture).ok()),
    }
}

/// Renders the files of one run, as name and content.
fn page_files(mut page: Page) -> Result<Vec<(String, String)>, ReportError> {
    let omitted = details::shorten(&mut page)?;
    let mut files = page.chart_files();
    files.push(("report.md".to_owned(), markdown::summary(&page)));
    files.push(("report.html".to_owned(), html::published(&page, omitted.as_deref())?));
    Ok(files)
}

fn io_error(action: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::Io { action, path, source }
}
