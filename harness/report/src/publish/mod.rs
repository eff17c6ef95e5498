//! The pages of a suite for others to read: without evidence files, and without the names of
//! this machine's folders.
//!
//! ```text
//! README.md          the findings, as GitHub shows them
//! index.html         the front page
//! matrix.json        the same for programs
//! published.json     the runs of the suite, as in `suite.json`
//! NAME/report.html   the page of each run
//! NAME/report.md
//! NAME/data.json.gz  what both are drawn from
//! ```

mod data;
mod readme;
mod redact;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::{FolderError, replace};
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_scenario::LoadedSuite;
use kab_verdict::results::RunResults;

pub use data::RunData;

use crate::matrix::{Matrix, Report};
use crate::page::Page;
use crate::past::PastError;
use crate::{ReportError, html, markdown};

const RECORD: &str = "published.json";

/// A page with more bytes is published without the charts in its details.
const LARGE: usize = 60_000;

/// The pages could not be published.
#[derive(Debug, thiserror::Error)]
pub enum PublishError {
    /// A page could not be made.
    #[error(transparent)]
    Report(#[from] ReportError),
    /// A file could not be read or written.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The report of a run could not be read.
    #[error(transparent)]
    Past(#[from] PastError),
    /// A folder has nothing to publish.
    #[error(
        "{0} has no report.json; name the folder of a suite or a run, or create the report with `kab report`"
    )]
    NoReport(String),
    /// A single run has no place in the suite.
    #[error(
        "the published suite has no run named `{0}`; add it to the suite's file, and name that with `--suite`"
    )]
    NotInSuite(String),
    /// The stored measurements do not belong to today's scenarios.
    #[error("steps or settings have changed since these runs: {}; run them again, and name their folders", .0.join(", "))]
    Outdated(Vec<String>),
    /// The folder contains files of others.
    #[error(
        "{0} contains files that kab did not publish; name a new or empty folder, or one of \
         an earlier `kab publish`"
    )]
    Occupied(String),
}

/// A suite and the data of its runs.
#[derive(Debug)]
pub struct Publication {
    /// The runs that the pages show, in order.
    pub record: SuiteRecord,
    runs: BTreeMap<String, RunData>,
    /// Runs that took the place of published ones.
    replaced: Vec<String>,
}

impl Publication {
    /// A suite of which nothing has run.
    pub const fn new(record: SuiteRecord) -> Self {
        Self { record, runs: BTreeMap::new(), replaced: Vec::new() }
    }

    /// Reads the folder of a suite, or published pages; none if `folder` is neither.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn read(folder: &Path) -> Result<Option<Self>, PublishError> {
        let path = folder.join(RECORD);
        let mut found = Self::new(if SuiteFolder::is_one(folder) {
            SuiteFolder::open(folder)?.1
        } else if path.exists() {
            let record = fs::read(&path).and_then(|json| Ok(serde_json::from_slice(&json)?));
            record.map_err(failed("reading", &path))?
        } else {
            return Ok(None);
        });
        for entry in &found.record.runs {
            let data = RunData::read(&folder.join(&entry.name))?;
            found.runs.extend(data.map(|data| (entry.name.clone(), data)));
        }
        Ok(Some(found))
    }

    /// Puts the run in `folder` in the place that has the name of its folder, or else of its scenario.
    ///
    /// # Errors
    /// If it has no report, or no place.
    pub fn replace(&mut self, folder: &Path) -> Result<(), PublishError> {
        let data = RunData::read(folder)?
            .ok_or_else(|| PublishError::NoReport(folder.display().to_string()))?;
        let run = &data.report.record;
        let entries = &self.record.runs;
        let entry = entries.iter().find(|entry| folder.ends_with(&entry.name));
        let entry = entry.or_else(|| entries.iter().find(|entry| entry.name == run.scenario.name));
        let name =
            entry.ok_or_else(|| PublishError::NotInSuite(run.scenario.name.clone()))?.name.clone();
        if self.runs.get(&name).is_some_and(|old| old.report.record.run != run.run) {
            self.replaced.push(name.clone());
        }
        if run.clock.wall < self.record.began.wall && self.runs.is_empty() {
            self.record.began = run.clock;
        }
        self.runs.insert(name, data);
        Ok(())
    }

    /// Takes the texts and claims of each run from the scenario as it is in `suite`.
    ///
    /// # Errors
    /// If a scenario has changed in more than that.
    pub fn revise(&mut self, suite: &LoadedSuite) -> Result<(), PublishError> {
        let outdated = suite.runs.iter().filter(|run| {
            self.runs.get_mut(&run.name).is_some_and(|data| !data.revise(&run.loaded))
        });
        let outdated: Vec<_> = outdated.map(|run| run.name.clone()).collect();
        if outdated.is_empty() { Ok(()) } else { Err(PublishError::Outdated(outdated)) }
    }

    /// Writes all pages to `to`, in place of those that were published there before. The limits that those had
    /// stay beside the new ones.
    ///
    /// # Errors
    /// If `to` contains anything else, or a file cannot be written.
    pub fn write(mut self, to: &Path) -> Result<Matrix, PublishError> {
        let before = published_files(to)?;
        let mut files = BTreeMap::<PathBuf, Vec<u8>>::new();
        let (mut reports, mut results) = (BTreeMap::new(), Vec::new());
        for entry in &mut self.record.runs {
            // Both may name folders, and the data of the run has them.
            (entry.scenario, entry.set) = (entry.name.clone(), Vec::new());
            let Some(data) = self.runs.remove(&entry.name) else { continue };
            entry.seed = data.report.record.scenario.seed;
            let (judged, folder) = (data.judged(), to.join(&entry.name));
            let page = Page { in_suite: true, ..Page::of(&judged) };
            files.insert(folder.join("report.md"), markdown::markdown(&page).into());
            let mut html = html::html(&page).map_err(ReportError::from)?;
            if html.len() > LARGE {
                html =
                    html::html(&redact::without_detail_charts(page)).map_err(ReportError::from)?;
            }
            files.insert(folder.join("report.html"), html.into());
            files.insert(
                folder.join(data::FILE),
                data.compressed().map_err(failed("writing", &folder))?,
            );
            let kab_verdict::Judged { record, cells, risk, thresholds, .. } = judged;
            results.push(RunResults::with_scenario(
                &entry.name,
                Some(data.scenario),
                record.clone(),
                cells,
            ));
            reports.insert(entry.name.clone(), Report { record, risk, thresholds });
        }
        let mut matrix = Matrix::of(&self.record, |name| reports.remove(name), &results);
        matrix.remember(to, &self.replaced);
        files.insert(to.join("README.md"), readme::readme(&matrix).into());
        files.insert(to.join("index.html"), matrix.page()?.into());
        files.insert(to.join("matrix.json"), matrix.json()?.into());
        files.insert(
            to.join(RECORD),
            serde_json::to_vec_pretty(&self.record).map_err(ReportError::from)?,
        );
        // `to` may have the only copy of the data, so nothing is removed before all is written.
        for (path, content) in &files {
            let folder = path.parent().unwrap_or(to);
            fs::create_dir_all(folder).map_err(failed("creating", folder))?;
            replace(path, content)?;
        }
        for old in before.iter().filter(|old| !files.keys().any(|new| new.starts_with(old))) {
            let removed = if old.is_dir() { fs::remove_dir_all(old) } else { fs::remove_file(old) };
            removed.map_err(failed("removing", old))?;
        }
        Ok(matrix)
    }
}

/// The entries of `folder`, which must be empty or published by kab.
fn published_files(folder: &Path) -> Result<Vec<PathBuf>, PublishError> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let entries: Vec<_> = entries.map(|entry| entry.path()).collect();
    let readme = fs::read_to_string(folder.join("README.md")).unwrap_or_default();
    match entries.is_empty() || readme.starts_with(readme::HEADING) {
        true => Ok(entries),
        false => Err(PublishError::Occupied(folder.display().to_string())),
    }
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::Io { action, path, source }
}
