//! Finds the suites and the hand-written pages beside a published folder, so that its front page can link to them.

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
    /// The names of its runs.
    pub runs: Vec<String>,
}

/// A Markdown file in the parent of the published folder.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RelatedPage {
    pub title: String,
    pub file: String,
}

fn siblings(folder: &Path) -> impl Iterator<Item = fs::DirEntry> + use<> {
    let parent =
        std::path::absolute(folder).ok().and_then(|path| fs::read_dir(path.parent()?).ok());
    parent.into_iter().flatten().flatten()
}

/// Lists the suites beside `folder`. Ignores unreadable folders, and other runs of `suite`.
pub(super) fn suites(folder: &Path, suite: &str) -> Vec<RelatedSuite> {
    let read = |entry: fs::DirEntry| {
        let record = fs::read(entry.path().join(PUBLISHED_RECORD)).ok()?;
        let SuiteRecord { suite, summary, runs, .. } = serde_json::from_slice(&record).ok()?;
        let runs = runs.into_iter().map(|run| run.name).collect();
        Some(RelatedSuite { suite, summary, runs, folder: entry.file_name().into_string().ok()? })
    };
    let all = siblings(folder).filter_map(read);
    let mut others: Vec<_> =
        all.filter(|other| other.suite != suite && !folder.ends_with(&other.folder)).collect();
    others.sort();
    others
}

/// Lists the Markdown files beside `folder` that start with a heading and link into it.
pub(super) fn pages(folder: &Path) -> Vec<RelatedPage> {
    let link = format!("]({}/", folder.file_name().unwrap_or_default().display());
    let read = |entry: fs::DirEntry| {
        let path = Some(entry.path()).filter(|path| path.extension() == Some("md".as_ref()))?;
        let text = fs::read_to_string(path).ok().filter(|text| text.contains(&link))?;
        let title = text.lines().next()?.strip_prefix("# ")?.to_owned();
        Some(RelatedPage { title, file: entry.file_name().into_string().ok()? })
    };
    let mut pages: Vec<_> = siblings(folder).filter_map(read).collect();
    pages.sort();
    pages
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pages_that_link_into_the_folder_are_related() {
        let parent = tempfile::tempdir().unwrap();
        for (file, text) in [
            ("about.md", "# About it\n\nSee [the results](results/README.md)."),
            ("other.md", "# Other\n\nSee [these](results-old/README.md)."),
            ("about.txt", "# No Markdown\n\nSee [the results](results/README.md)."),
        ] {
            fs::write(parent.path().join(file), text).unwrap();
        }
        let expected = RelatedPage { title: "About it".to_owned(), file: "about.md".to_owned() };
        assert_eq!(pages(&parent.path().join("results")), [expected]);
    }
}
