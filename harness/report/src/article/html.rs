//! Renders the article as `index.html`, with its charts and styles inline.

use askama::Template;
use pulldown_cmark::{Event, Options, Parser, Tag};

use super::{Article, Block, Section};
use crate::display::html::render;
use crate::matrix::{Matrix, calculator};
use crate::{ReportError, register};

const OLD_ANCHORS: &str = include_str!("../../templates/article.js");

#[derive(Template)]
#[template(path = "article.html")]
struct ArticlePage<'a> {
    matrix: &'a Matrix,
    sections: &'a [Section<'a>],
    style: &'static str,
    script: String,
    hash: String,
}

pub(super) fn html(article: &Article<'_>) -> Result<String, ReportError> {
    let script = format!("{}{OLD_ANCHORS}", calculator::SAVED_LINKS);
    let page = ArticlePage {
        matrix: article.matrix,
        sections: &article.sections,
        style: concat!(
            include_str!("../../templates/style.css"),
            include_str!("../../templates/matrix.css"),
            include_str!("../../templates/article.css")
        ),
        hash: crate::matrix::script_hash(&script),
        script,
    };
    Ok(render(&page)?)
}

fn from_markdown(text: &str) -> String {
    let events = Parser::new_ext(text, Options::ENABLE_TABLES).map(|mut event| {
        if let Event::Start(Tag::Link { dest_url, .. }) = &mut event {
            *dest_url = html_page(dest_url).into();
        }
        event
    });
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events);
    html
}

/// Returns the counterpart of a Markdown page, if it has one.
fn html_page(link: &str) -> String {
    match link {
        "findings.md" => register::FILE.to_owned(),
        "results.md" => "results.html".to_owned(),
        "method.md" => "results.html#method".to_owned(),
        _ => link.replace("/report.md", "/report.html").replace("/README.md", "/index.html"),
    }
}
