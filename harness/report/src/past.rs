//! Loads the results of stored runs from their `report.json`, which is much faster than evaluating the evidence again.

use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::RunFolder;
use kab_evidence::record::RunRecord;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_verdict::results::RunResults;

use crate::output::document::{Document, REPORT_VERSION};

/// A report could not be read.
#[derive(Debug, thiserror::Error)]
pub enum PastError {
    #[error("cannot read {}: {source}", path.display())]
    Io { path: PathBuf, source: std::io::Error },
    /// The file is malformed, or a newer kab wrote it.
    #[error("{} is not a report that this kab can read ({why}); create it again with `kab report {}`", path.display(), folder.display())]
    Unreadable { path: PathBuf, folder: PathBuf, why: String },
}

/// Reads `report.json`. Returns `None` if the run has not written one yet.
pub(crate) fn report(folder: &Path) -> Result<Option<Document<'static>>, PastError> {
    let path = folder.join("report.json");
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(PastError::Io { path, source }),
    };
    let unreadable = |why: String| {
        let (path, folder) = (path.clone(), folder.to_owned());
        PastError::Unreadable { path, folder, why }
    };
    let document: Document<'static> =
        serde_json::from_str(&text).map_err(|error| unreadable(error.to_string()))?;
    if document.schema_version > REPORT_VERSION {
        return Err(unreadable(format!("a newer kab wrote version {}", document.schema_version)));
    }
    Ok(Some(document))
}

/// Returns the record with its verdicts, if the report shows the run as it is now.
pub fn reported(folder: &RunFolder) -> Option<RunRecord> {
    let (now, reported) = (folder.read_record().ok()?, report(folder.path()).ok()??.record);
    ((&now.state, now.ended) == (&reported.state, reported.ended)).then(|| reported.into_owned())
}

/// Loads the results of one run. Returns `None` if it has no report.
pub fn run(name: &str, folder: &RunFolder) -> Result<Option<RunResults>, PastError> {
    let found = report(folder.path())?.map(|found| {
        let (record, cells) = (found.record.into_owned(), found.measurements.into_owned());
        RunResults::new(name, folder, record, cells)
    });
    Ok(found)
}

/// Loads all runs of a suite that have a report.
pub fn runs(folder: &SuiteFolder, record: &SuiteRecord) -> Result<Vec<RunResults>, PastError> {
    started(folder, record)
        .filter_map(|(name, run_folder)| run(name, &run_folder).transpose())
        .collect()
}

/// Returns the name and the folder of each run that the suite has started.
pub fn started<'a>(
    folder: &'a SuiteFolder,
    record: &'a SuiteRecord,
) -> impl Iterator<Item = (&'a str, RunFolder)> {
    let names = record.runs.iter().map(|entry| entry.name.as_str());
    names.filter_map(|name| Some((name, RunFolder::open(&folder.run(name)).ok()?)))
}
