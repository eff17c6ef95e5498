//! The article on the front page of a published suite. `article.yaml` has its sentences, and the tests that each
//! passage depends on. The runs decide which passages appear, and fill in their figures.

mod figures;
mod html;
mod markdown;
mod source;
#[cfg(test)]
mod tests;

use std::path::Path;

use kab_scenario::suite::list_suite;
use kab_verdict::results::RunResults;
use pulldown_cmark::{Event, Parser, Tag};

use self::figures::Figures;
use self::source::{Content, Generated, SOURCE, SectionSource};
use crate::ReportError;
use crate::display::markdown::escape;
use crate::matrix::Matrix;
use crate::needs::{Answer, Concerns, NeedResult, Support};
use crate::page::Figure;
use crate::picture::Picture;
use crate::plot;

pub(crate) struct Article<'a> {
    matrix: &'a Matrix,
    sections: Vec<Section<'a>>,
}

struct Section<'a> {
    id: &'static str,
    topic: &'static str,
    finding: Option<&'static str>,
    blocks: Vec<Block<'a>>,
}

enum Block<'a> {
    /// Markdown.
    Text(String),
    Answer(Answer),
    /// With the name of its run.
    Picture(&'a str, &'a Picture),
    /// With the name of its SVG file.
    Chart(&'static str, Box<Figure>),
    Contents,
}

impl Section<'_> {
    /// Empty for the introduction.
    fn heading(&self) -> String {
        match self.finding {
            Some(finding) => format!("{}: {finding}", self.topic),
            None => self.topic.to_owned(),
        }
    }
}

pub(crate) fn title() -> &'static str {
    &SOURCE.title
}

/// Returns true if the suite has run each family on clusters of its own, and its answer is "Only for some applications".
/// The article's outline assumes that.
pub(crate) fn suits(matrix: &Matrix, runs: &[RunResults]) -> bool {
    let has_families = list_suite("families")
        .is_ok_and(|main| main.iter().all(|run| picture_of(matrix, &run.name).is_some()));
    let mut basic_needs = matrix.needs.iter().filter(|need| need.concerns == Concerns::All);
    has_families
        && basic_needs.all(|need| matches!(need.support, Support::Yes | Support::WithRemedy))
        && matrix.needs.iter().any(NeedResult::needs_a_database)
        && runs.iter().all(|run| run.record.conditions.provider != "existing")
}

impl<'a> Article<'a> {
    /// `folder` is where it will be published.
    pub fn new(matrix: &'a Matrix, runs: &[RunResults], folder: &Path) -> Self {
        let figures = Figures::new(runs);
        let mut sections: Vec<_> =
            SOURCE.sections.iter().map(|source| section(source, matrix, &figures)).collect();
        for block in sections.iter_mut().flat_map(|section| &mut section.blocks) {
            if let Block::Text(text) = block {
                *text = without_dead_links(text, folder);
            }
        }
        Self { matrix, sections }
    }

    /// Returns names and contents.
    pub fn files(&self) -> Result<Vec<(&'static str, String)>, ReportError> {
        let mut files = markdown::files(self);
        files.push(("index.html", html::html(self)?));
        Ok(files)
    }
}

fn section<'a>(
    source: &'static SectionSource,
    matrix: &'a Matrix,
    figures: &Figures<'_>,
) -> Section<'a> {
    let is_supported = figures.all_pass(&source.tests);
    // A run's picture shows whatever happened in it.
    let supported = source.blocks.iter().filter(|block| {
        matches!(block.content, Content::Picture(_))
            || is_supported && figures.all_pass(&block.tests)
    });
    let mut blocks: Vec<_> =
        supported.filter_map(|source| block(&source.content, matrix, figures)).collect();
    if blocks.len() < source.blocks.len() {
        blocks.push(Block::Text(SOURCE.unsupported.clone()));
    }
    let finding = if is_supported { source.finding.as_deref() } else { None };
    Section { id: &source.id, topic: &source.topic, finding, blocks }
}

fn block<'a>(
    content: &'static Content,
    matrix: &'a Matrix,
    figures: &Figures<'_>,
) -> Option<Block<'a>> {
    Some(match content {
        Content::Text(text) => Block::Text(figures.fill(text)?),
        Content::Picture(run) => Block::Picture(run, picture_of(matrix, run)?),
        Content::Architectures { title, legend, columns } => {
            let parts = columns.iter().flat_map(|column| &column.parts);
            let figure = Figure {
                title: title.clone(),
                description: parts.map(|part| format!("{} {}. ", part.name, part.does)).collect(),
                caption: String::new(),
                legend: plot::FLOW_COLOURS.into_iter().zip(legend.clone()).collect(),
                plot: plot::flow(columns),
            };
            Block::Chart("architectures.svg", Box::new(figure))
        }
        Content::Speeds { title, note, of, groups } => {
            let groups: Vec<_> =
                groups.iter().map(|group| figures.strips(group, of)).collect::<Option<_>>()?;
            let values = groups.iter().flat_map(|group| {
                group
                    .strips
                    .iter()
                    .map(|strip| format!("{}, {}: {}. ", group.title, strip.name, strip.text))
            });
            let figure = Figure {
                title: title.clone(),
                description: values.collect(),
                caption: figures.fill(note)?,
                legend: Vec::new(),
                plot: plot::strips(&groups),
            };
            Block::Chart("backends.svg", Box::new(figure))
        }
        Content::Show(Generated::Contents) => Block::Contents,
        Content::Show(Generated::Answer) => Block::Answer(matrix.answer()),
        Content::Show(Generated::UnmetNeeds) => {
            let unmet = matrix.needs.iter().filter(|need| need.needs_a_database());
            let items = unmet.filter_map(|need| {
                Some(format!("- [{}]({}/report.md)", escape(need.need), need.run?))
            });
            Block::Text(items.collect::<Vec<_>>().join("\n"))
        }
    })
}

fn picture_of<'a>(matrix: &'a Matrix, run: &str) -> Option<&'a Picture> {
    matrix.rows().find(|row| row.name == run)?.picture.as_ref()
}

/// Returns true if the folder two levels above `folder` has the page of `link`.
pub(crate) fn is_in_repository(folder: &Path, link: &str) -> bool {
    let folder = std::path::absolute(folder).unwrap_or_default();
    let page = link.split_once(['#', '?']).map_or(link, |(page, _)| page);
    folder.ancestors().nth(2).is_some_and(|root| root.join(page).exists())
}

/// Keeps only the text of a link to kab's manual, unless `folder` is in kab's repository.
fn without_dead_links(markdown: &str, folder: &Path) -> String {
    let mut text = markdown.to_owned();
    for (event, range) in Parser::new(markdown).into_offset_iter() {
        if let Event::Start(Tag::Link { dest_url, .. }) = event
            && dest_url.strip_prefix("../../").is_some_and(|page| !is_in_repository(folder, page))
            && let link = &markdown[range]
            && let Some((label, _)) = link[1..].split_once("](")
        {
            text = text.replace(link, label);
        }
    }
    text
}
