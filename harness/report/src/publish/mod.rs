//! The pages of a suite for others to read: without evidence files, and without the names of
//! this machine's folders.
//!
//! ```text
//! README.md          the findings, as GitHub shows them
//! index.html         the front page
//! matrix.json        the same for programs
//! published.json     the runs of the suite, as in `suite.json`
//! report.css         the style of the pages of all runs
//! NAME/report.html   the page of each run, without large details
//! NAME/report.md     the same, with its charts as SVG files beside it
//! NAME/data.json.gz  what both are drawn from; `kab report NAME` draws all details
//! ```

mod data;
mod details;
mod folder;
mod redact;
mod rounding;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kab_evidence::folder::FolderError;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_scenario::LoadedSuite;
use kab_verdict::Judged;

pub use data::RunData;

use crate::matrix::{Matrix, Report};
use crate::page::Page;
use crate::past::PastError;
use crate::{ReportError, html, markdown};

pub(crate) const RECORD: &str = "published.json";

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
    #[error("these runs have other steps or settings than the suite has now: {}; run them again with its `set` and `systems`, and name their folders", .0.join(", "))]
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
    /// Runs that were named one by one.
    single: Vec<String>,
}

impl Publication {
    /// A suite of which nothing has run.
    pub const fn new(record: SuiteRecord) -> Self {
        Self { record, runs: BTreeMap::new(), single: Vec::new() }
    }

    /// Whether `folder` contains published pages.
    pub fn is_in(folder: &Path) -> bool {
        folder.join(RECORD).exists()
    }

    /// Reads the folder of a suite, or published pages; none if `folder` is neither.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn read(folder: &Path) -> Result<Option<Self>, PublishError> {
        let path = folder.join(RECORD);
        let mut found = Self::new(if SuiteFolder::is_one(folder) {
            SuiteFolder::open(folder)?.1
        } else if Self::is_in(folder) {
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
        self.single.push(name.clone());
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
        folder::check_replaceable(to)?;
        let replaced = self.replaced_in(to);
        let mut files = folder::Files::new();
        let (mut reports, mut results) = (BTreeMap::new(), Vec::new());
        for entry in &mut self.record.runs {
            // Both may name folders, and the data of the run has them.
            (entry.scenario, entry.set) = (entry.name.clone(), Vec::new());
            let Some(mut data) = self.runs.remove(&entry.name) else { continue };
            entry.seed = data.report.record.scenario.seed;
            data.round_charts();
            let (mut judged, folder) = (data.judged(), to.join(&entry.name));
            files.extend(
                pages(&judged)?.into_iter().map(|(name, text)| (folder.join(name), text.into())),
            );
            files.insert(
                folder.join(data::FILE),
                data.compressed().map_err(failed("writing", &folder))?,
            );
            let (record, thresholds) = (judged.record.clone(), judged.thresholds.clone());
            reports.insert(
                entry.name.clone(),
                Report { record, risk: judged.risk.take(), thresholds },
            );
            results.push(data.results(&entry.name, judged));
        }
        let mut matrix = Matrix::of(&self.record, |name| reports.remove(name), &results);
        matrix.remember(to, &replaced);
        files.extend(
            matrix
                .published_files(to)?
                .into_iter()
                .map(|(name, text)| (to.join(name), text.into())),
        );
        files.insert(to.join(html::STYLE_FILE), html::STYLE.into());
        files.insert(
            to.join(RECORD),
            serde_json::to_vec_pretty(&self.record).map_err(ReportError::from)?,
        );
        folder::write(to, &files)?;
        Ok(matrix)
    }

    /// The single runs that take the place of other runs in the folder `pages`.
    fn replaced_in(&self, pages: &Path) -> Vec<String> {
        let is_another = |name: &&String| {
            let old = RunData::read_published(&pages.join(name)).ok().flatten();
            old.zip(self.runs.get(*name))
                .is_some_and(|(old, new)| old.report.record.run != new.report.record.run)
        };
        self.single.iter().filter(is_another).cloned().collect()
    }
}

/// The files that show one run, by name.
fn pages(judged: &Judged) -> Result<Vec<(String, String)>, ReportError> {
    let mut page = Page { in_suite: true, ..Page::of(judged) };
    let omitted = details::shorten(&mut page)?;
    let mut text = markdown::markdown(&page);
    text.extend(omitted.iter().map(|omitted| format!("\n## More details\n\n{omitted}\n")));
    let mut files = page.chart_files();
    files.push(("report.md".to_owned(), text));
    files.push(("report.html".to_owned(), html::published(&page, omitted.as_deref())?));
    Ok(files)
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::Io { action, path, source }
}
