//! Renders the article as `README.md`, with its charts as SVG files.

use std::fmt::Write as _;

use super::{Article, Block, title};
use crate::display::markdown::{escape, render};
use crate::output::markdown::picture;
use crate::page::PICTURE_FILE;
use crate::plot;

pub(super) fn files(article: &Article<'_>) -> Vec<(&'static str, String)> {
    let mut files = vec![("README.md", render(|out| write(out, article)))];
    for block in article.sections.iter().flat_map(|section| &section.blocks) {
        if let Block::Chart(name, figure) = block {
            let drawing = figure.plot.file.as_ref().unwrap_or(&figure.plot.wide);
            files.push((
                name,
                plot::file(&figure.title, ["", &figure.caption], &figure.legend, drawing),
            ));
        }
    }
    files
}

fn write(out: &mut String, article: &Article<'_>) -> std::fmt::Result {
    writeln!(out, "# {}", title())?;
    for section in &article.sections {
        if !section.topic.is_empty() {
            writeln!(out, "\n## {}", section.heading())?;
        }
        for block in &section.blocks {
            match block {
                Block::Text(text) => writeln!(out, "\n{text}")?,
                Block::Answer(answer) => {
                    let paragraphs: Vec<_> = answer.reason.lines().map(escape).collect();
                    writeln!(out, "\n**{}** {}", escape(&answer.verdict), paragraphs.join("\n\n"))?;
                }
                Block::Picture(run, shown) => {
                    picture(out, shown, &format!("{run}/{PICTURE_FILE}"))?;
                }
                Block::Chart(name, figure) => {
                    writeln!(out, "\n![{}]({name})", escape(&figure.title))?;
                }
                Block::Contents => contents(out, article)?,
            }
        }
    }
    Ok(())
}

fn contents(out: &mut String, article: &Article<'_>) -> std::fmt::Result {
    writeln!(out)?;
    for section in article.sections.iter().filter(|section| !section.topic.is_empty()) {
        let heading = section.heading();
        let mut anchor = heading.to_lowercase().replace(' ', "-");
        anchor.retain(|letter| letter.is_alphanumeric() || letter == '-');
        writeln!(out, "- [{heading}](#{anchor})")?;
    }
    Ok(())
}
