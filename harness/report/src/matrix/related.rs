//! Finds the suites that are published in sibling folders, so that their front pages can link to each other.

use std::fs;
use std::path::Path;

use kab_evidence::suite::SuiteRecord;

/// The suite record in a published folder.
pub(crate) const PUBLISHED_RECORD: &str = "published.json";

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RelatedSuite {
    pub suite: String,
    pub folder: String,
    pub summary: String,
}

/// Lists the suites beside `folder`. Ignores unreadable folders, and other runs of `suite`.
pub(super) fn beside(folder: &Path, suite: &str) -> Vec<RelatedSuite> {
    let parent =
        std::path::absolute(folder).ok().and_then(|path| fs::read_dir(path.parent()?).ok());
    let read = |entry: fs::DirEntry| {
        let record = fs::read(entry.path().join(PUBLISHED_RECORD)).ok()?;
        let SuiteRecord { suite, summary, .. } = serde_json::from_slice(&record).ok()?;
        Some(RelatedSuite { suite, summary, folder: entry.file_name().into_string().ok()? })
    };
    let all = parent.into_iter().flatten().flatten().filter_map(read);
    let mut others: Vec<_> =
        all.filter(|other| other.suite != suite && !folder.ends_with(&other.folder)).collect();
    others.sort();
    others
}
