//! Runs of a suite as their own reports say: reading the evidence again takes much longer.

use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::RunFolder;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_verdict::results::RunResults;
use kab_verdict::{JudgeError, judge};

use crate::document::{Document, REPORT_VERSION};

/// A report could not be read.
#[derive(Debug, thiserror::Error)]
pub enum PastError {
    /// The operating system refused.
    #[error("cannot read {}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// What the operating system said.
        source: std::io::Error,
    },
    /// A run without a report could not be evaluated.
    #[error(transparent)]
    Judge(#[from] JudgeError),
    /// It is no report, or of another version.
    #[error("{} is not a report that this kab can read ({why}); create it again with `kab report {}`", path.display(), folder.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The run's folder.
        folder: PathBuf,
        /// What is wrong with it.
        why: String,
    },
}

/// The report in `folder`; none if there is none, because the run has not ended.
///
/// # Errors
/// If it cannot be read.
pub(crate) fn report(folder: &Path) -> Result<Option<Document<'static>>, PastError> {
    let path = folder.join("report.json");
    let bytes = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(PastError::Io { path, source }),
    };
    let unreadable = |why: String| {
        let (path, folder) = (path.clone(), folder.to_owned());
        PastError::Unreadable { path, folder, why }
    };
    let document: Document<'static> =
        serde_json::from_slice(&bytes).map_err(|error| unreadable(error.to_string()))?;
    if document.schema_version > REPORT_VERSION {
        return Err(unreadable(format!("a newer kab wrote version {}", document.schema_version)));
    }
    Ok(Some(document))
}

/// What the run in `folder` came to, as its report says; none without a report.
///
/// # Errors
/// If the report cannot be read.
pub fn run(name: &str, folder: &RunFolder) -> Result<Option<RunResults>, PastError> {
    let found = report(folder.path())?.map(|found| {
        let (record, cells) = (found.record.into_owned(), found.measurements.into_owned());
        RunResults::new(name, folder, record, cells)
    });
    Ok(found)
}

/// Every run of a suite that has a report.
///
/// # Errors
/// If a report cannot be read.
pub fn runs(folder: &SuiteFolder, record: &SuiteRecord) -> Result<Vec<RunResults>, PastError> {
    started(folder, record).filter_map(|(name, of)| run(name, &of).transpose()).collect()
}

/// Every run of a suite that has started. One without a report is evaluated from its evidence; nothing is written.
///
/// # Errors
/// If a report or a record cannot be read.
pub fn evaluated_runs(
    folder: &SuiteFolder,
    record: &SuiteRecord,
) -> Result<Vec<RunResults>, PastError> {
    let results = started(folder, record).map(|(name, of)| match run(name, &of)? {
        Some(reported) => Ok(reported),
        None => {
            let judged = judge(&of)?;
            Ok(RunResults::new(name, &of, judged.record, judged.cells))
        }
    });
    results.collect()
}

fn started<'a>(
    folder: &'a SuiteFolder,
    record: &'a SuiteRecord,
) -> impl Iterator<Item = (&'a str, RunFolder)> {
    let names = record.runs.iter().map(|entry| entry.name.as_str());
    names.filter_map(|name| Some((name, RunFolder::open(&folder.run(name)).ok()?)))
}
