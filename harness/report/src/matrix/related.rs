//! Other suites that are published beside this one, so that each front page leads to all.

use std::fs;
use std::path::Path;

use kab_evidence::suite::SuiteRecord;

use crate::publish::RECORD;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Related {
    pub suite: String,
    pub folder: String,
    pub summary: String,
}

/// Ignores folders that cannot be read, and other runs of `suite`.
pub(super) fn beside(folder: &Path, suite: &str) -> Vec<Related> {
    let parent =
        std::path::absolute(folder).ok().and_then(|path| fs::read_dir(path.parent()?).ok());
    let read = |entry: fs::DirEntry| {
        let record = fs::read(entry.path().join(RECORD)).ok()?;
        let SuiteRecord { suite, summary, .. } = serde_json::from_slice(&record).ok()?;
        Some(Related { suite, summary, folder: entry.file_name().into_string().ok()? })
    };
    let all = parent.into_iter().flatten().flatten().filter_map(read);
    let mut others: Vec<_> =
        all.filter(|other| other.suite != suite && !folder.ends_with(&other.folder)).collect();
    others.sort();
    others
}
