//! Renders reports of evaluated runs, without a cluster. The caller evaluates them with [`kab_verdict`].
//!
//! ```text
//! evaluation ─┬─ finding, picture, costs ─> page ─> output   report.html, report.md, terminal
//!             └───────────────────────────────────> output   report.json
//! report.json of many runs ─ past ─> matrix, changes, history, publish
//! ```
//!
//! | stage | module | purpose |
//! |---|---|---|
//! | building blocks | [`display`] | labels, numbers, tables and Markdown escaping |
//! | | [`plot`] | SVG charts |
//! | one run | [`finding`] | the main result |
//! | | [`picture`] | the timeline, curve, bars or table of steps that shows it |
//! | | [`rounds`] | the numbers of each round of a repeated run |
//! | | [`costs`] | the cost model as tables |
//! | | [`page`] | the content of the report, independent of its format |
//! | | [`output`] | HTML, Markdown, JSON and terminal text |
//! | many runs | [`past`] | loads the results of stored runs |
//! | | [`needs`] | which application needs Kubernetes meets |
//! | | [`register`] | the worst risks, with warning signs and remedies |
//! | | [`matrix`] | the front page of a suite |
//! | | `article` | the hand-written front page of a published suite that has run all families |
//! | | [`changes`], [`history`], [`export`], [`publish`] | `kab compare`, `history`, `export` and `publish` |

mod article;
pub mod changes;
pub mod costs;
pub mod display;
pub mod export;
pub mod finding;
pub mod history;
pub mod matrix;
pub mod needs;
mod ordered;
pub mod output;
pub mod page;
pub mod past;
pub mod picture;
pub mod plot;
pub mod publish;
pub mod register;
pub mod rounds;

use std::path::{Path, PathBuf};

use kab_evidence::folder::{FolderError, RunFolder, replace};
use kab_evidence::suite::SuiteFolder;
use kab_verdict::Evaluation;

use output::{document, html, markdown, terminal};

/// An evaluated run, the paths of its report files, and its summary for the terminal.
#[derive(Debug, Clone, PartialEq)]
pub struct Rendered {
    pub evaluation: Evaluation,
    pub html: PathBuf,
    pub markdown: PathBuf,
    pub json: PathBuf,
    /// The finding and the verdicts, as terminal text.
    pub verdicts: String,
    /// The same in a few lines, unless the run needs attention.
    pub brief: Option<terminal::Brief>,
    /// The tables that compare systems and list costs, as terminal text. May be empty.
    pub side_by_side: String,
}

/// A report could not be generated.
#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error("laying out the page: {0}")]
    Html(#[from] askama::Error),
    #[error("writing junit.xml: {0}")]
    Junit(#[from] quick_junit::SerializeError),
    #[error("writing report.json: {0}")]
    Json(#[from] serde_json::Error),
}

/// Writes the report of an evaluated run into `folder`, in every format. Does not change the run record.
pub fn render(folder: &RunFolder, evaluation: Evaluation) -> Result<Rendered, ReportError> {
    render_in(folder.path(), evaluation)
}

/// Like [`render`], but also for the folder of a repeated run.
pub fn render_in(folder: &Path, evaluation: Evaluation) -> Result<Rendered, ReportError> {
    let mut page = page::Page::of(&evaluation);
    page.in_suite = folder.parent().is_some_and(SuiteFolder::exists);
    let write_file = |extension: &str, text: &str| -> Result<PathBuf, ReportError> {
        let path = folder.join("report").with_extension(extension);
        replace(&path, text.as_bytes())?;
        Ok(path)
    };
    for (name, svg) in page.chart_files() {
        replace(&folder.join(name), svg.as_bytes())?;
    }
    Ok(Rendered {
        markdown: write_file("md", &markdown::markdown(&page))?,
        verdicts: terminal::verdicts(&page),
        brief: terminal::Brief::of(&page, &evaluation.claims),
        side_by_side: terminal::side_by_side(&page),
        html: write_file("html", &html::html(&page)?)?,
        // Last, because `past::reported` takes it as the sign of a complete report.
        json: write_file("json", &document::json(&evaluation)?)?,
        evaluation,
    })
}
