//! Runs of a suite as their own reports say, without reading the evidence again.

use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::RunFolder;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_verdict::results::RunResults;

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
    let mut runs = Vec::new();
    for entry in &record.runs {
        // Without a folder it has not been run.
        if let Ok(of) = RunFolder::open(&folder.run(&entry.name)) {
            runs.extend(run(&entry.name, &of)?);
        }
    }
    Ok(runs)
}
