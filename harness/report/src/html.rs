//! One self-contained page: no script, no font, no request. Published pages share one style sheet.

use askama::Template;

use crate::page::Page;
use crate::prose::{Prose, prose};

pub(crate) const STYLE: &str = include_str!("../templates/style.css");

/// The file with [`STYLE`], in the folder above a published page.
pub(crate) const STYLE_FILE: &str = "report.css";

#[derive(Template)]
#[template(path = "report.html")]
struct Report<'a> {
    page: &'a Page,
    is_published: bool,
    omitted: Option<Prose>,
}

/// The page as HTML.
///
/// # Errors
/// If it cannot be laid out.
pub fn html(page: &Page) -> Result<String, askama::Error> {
    Report { page, is_published: false, omitted: None }.render()
}

/// The page for a published folder, with the sentences that say which details are `omitted`.
pub(crate) fn published(page: &Page, omitted: Option<&str>) -> Result<String, askama::Error> {
    Report { page, is_published: true, omitted: omitted.map(prose) }.render()
}
