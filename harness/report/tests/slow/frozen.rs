//! Draws the pages of stored runs that no new publication replaces, and tests what they must say about these runs.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use kab_report::publish::Publication;

/// The data of two published suites, at commit ba0ff9a8.
pub(crate) const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/frozen");

/// The folder with the pages of both.
pub(crate) static PAGES: LazyLock<PathBuf> = LazyLock::new(|| {
    let pages = Path::new(env!("CARGO_TARGET_TMPDIR")).join("frozen");
    // The front page takes its limits from the first.
    for suite in ["thresholds", "published"] {
        let publication = Publication::read(&Path::new(DATA).join(suite)).unwrap().unwrap();
        publication.write(&pages.join(suite), kab_verdict::reevaluate).unwrap();
    }
    pages
});

fn says(page: &str, text: &str) -> bool {
    fs::read_to_string(PAGES.join(page)).unwrap().contains(text)
}

#[test]
fn each_page_says_that_the_machine_was_too_small_only_where_it_was() {
    let says = |page: &str| says(&format!("published/{page}"), "machine was too small");
    assert!(["README.md", "index.html", "design-writes/report.md"].into_iter().all(says));
    assert!(!says("design-size/report.md"));
}

#[test]
fn the_memory_at_a_limit_includes_the_servers_that_were_killed() {
    assert!(says("thresholds/README.md", "**16** (30 failed)<br>API server memory 4."));
}

#[test]
fn the_register_links_only_the_reports_that_exist_and_each_has_its_warning_sign() {
    for page in ["published/findings.md", "published/risks.html"] {
        assert!(
            says(page, "watch-storm/report.") && !says(page, "revision-growth/report."),
            "{page}"
        );
    }
    assert!(says(
        "published/watch-storm/report.md",
        "critical. **Warning sign:** Alert `TooManyWatchers`"
    ));
    assert!(says(
        "published/no-transactions/report.html",
        "major. <b>Warning sign:</b> No warning."
    ));
}
