//! `report.html`: a self-contained page without scripts, fonts or network requests. Published pages share one
//! style sheet instead of embedding it.

use askama::Template;

use crate::display::html::render;
use crate::display::prose::{Prose, prose};
use crate::page::Page;

pub const STYLE: &str = include_str!("../../templates/style.css");

/// The file with [`STYLE`], in the folder above a published page.
pub const STYLE_FILE: &str = "report.css";

#[derive(Template)]
#[template(path = "report.html")]
struct Report<'a> {
    page: &'a Page,
    is_published: bool,
    omitted: Option<Prose>,
}

/// Renders the self-contained page.
pub fn html(page: &Page) -> Result<String, askama::Error> {
    render(&Report { page, is_published: false, omitted: None })
}

/// Renders the page for `kab publish`. `omitted` is a note that lists the removed details.
pub(crate) fn published(page: &Page, omitted: Option<&str>) -> Result<String, askama::Error> {
    render(&Report { page, is_published: true, omitted: omitted.map(prose) })
}
