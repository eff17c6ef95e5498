//! Reports: HTML, Markdown and JSON from a run folder, offline.
//!
//! ```text
//! run folder ─ judge ─> Judged ─┬─ page ──┬─ html      report.html
//!                               │         └─ markdown  report.md, *.svg
//!                               └─ document            report.json
//! ```
//!
//! | module | idea |
//! |---|---|
//! | [`document`] | everything, for other programs |
//! | [`finding`] | what was found, as a reader sees it first |
//! | [`arms`] | problem, remedies and baseline, side by side |
//! | [`costs`] | the cost model as tables |
//! | [`page`] | what a reader is told, in order, ready to be laid out |
//! | [`plot`] | charts by plotters, for the page and as SVG files |
//! | [`html`] | one self-contained page |
//! | [`markdown`] | the same in brief |
//! | [`comparison`] | the latencies of two runs side by side |
//! | [`changes`] | what changed from one suite, or run, to another |
//! | [`export`] | tables and Prometheus text, for other tools |
//! | [`history`] | the headline numbers of past suites over time |
//! | [`past`] | runs of a suite as their reports say |
//! | [`terminal`] | the systems side by side, as text for a terminal |
//! | [`matrix`] | the runs of a suite on one page, risk by risk |
//! | [`needs`] | the table of needs, and the overall answer |
//! | [`publish`] | the pages of a suite, for others to read |
//! | [`prose`] | sentences with code in them |
//! | [`words`] | names and signs that all pages share |

pub mod arms;
pub mod changes;
pub mod comparison;
pub mod costs;
pub mod document;
pub mod export;
pub mod finding;
pub mod history;
pub mod html;
pub mod markdown;
pub mod matrix;
pub mod needs;
pub mod page;
pub mod past;
pub mod plot;
pub mod prose;
pub mod publish;
pub mod terminal;
pub mod words;

use std::path::PathBuf;

use kab_evidence::folder::{FolderError, RunFolder, replace};
use kab_evidence::suite::SuiteFolder;
use kab_verdict::{JudgeError, Judged};

/// A run, judged again, and where its report lies.
#[derive(Debug, Clone, PartialEq)]
pub struct Rendered {
    /// The run, as it was judged for the report.
    pub judged: Judged,
    /// The page.
    pub html: PathBuf,
    /// The brief text.
    pub markdown: PathBuf,
    /// Everything, for other programs.
    pub json: PathBuf,
    /// What was found, as text for a terminal.
    pub verdicts: String,
    /// The systems side by side, as text; empty where there is but one.
    pub side_by_side: String,
}

/// A report could not be made.
#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    /// The run could not be judged.
    #[error(transparent)]
    Judge(#[from] JudgeError),
    /// A file could not be written.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The page could not be laid out.
    #[error("laying out the page: {0}")]
    Html(#[from] askama::Error),
    /// The matrix could not be written for CI servers.
    #[error("writing junit.xml: {0}")]
    Junit(#[from] quick_junit::SerializeError),
    /// The report could not be written as JSON.
    #[error("writing report.json: {0}")]
    Json(#[from] serde_json::Error),
}

/// Judges the run in `folder` again, from its evidence alone, and writes its
/// report in every format beside it. The run record is not changed.
///
/// # Errors
/// If the run record cannot be read, or a file not be written.
pub fn render(folder: &RunFolder) -> Result<Rendered, ReportError> {
    write(folder, kab_verdict::judge(folder)?)
}

/// Writes the report of `judged` into `folder`.
///
/// # Errors
/// If a file cannot be written.
pub fn write(folder: &RunFolder, judged: Judged) -> Result<Rendered, ReportError> {
    let mut page = page::Page::of(&judged);
    page.in_suite = folder.path().parent().is_some_and(SuiteFolder::is_one);
    let put = |extension: &str, text: &str| -> Result<PathBuf, ReportError> {
        let path = folder.report_path(extension);
        replace(&path, text.as_bytes())?;
        Ok(path)
    };
    for (name, svg) in page.chart_files() {
        replace(&folder.path().join(name), svg.as_bytes())?;
    }
    Ok(Rendered {
        json: put("json", &document::json(&judged)?)?,
        markdown: put("md", &markdown::markdown(&page))?,
        verdicts: terminal::verdicts(&page),
        side_by_side: terminal::side_by_side(&page),
        html: put("html", &html::html(&page)?)?,
        judged,
    })
}
