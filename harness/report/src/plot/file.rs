//! A chart as an SVG file, with the title, legend and colours that a page would give it.
//! The file has its own background, because a code host's theme may differ from the browser's.

use super::sheet::{Sheet, Span};
use super::{Drawing, INK, MUTED, colour};

const STYLE: &str = include_str!("../../templates/style.css");

/// Returns a complete SVG document. `legend` has the colour variable and the label of each entry. `shows` is above
/// the drawing, and `note` below it.
pub fn file(
    title: &str,
    [shows, note]: [&str; 2],
    legend: &[(&str, String)],
    drawing: &Drawing,
) -> String {
    let (mut sheet, edges) = (Sheet::new(drawing.width), 1.0..f64::from(drawing.width));
    let keys =
        legend.iter().map(|(variable, label)| Span::plain(&format!("■ {label}"), colour(variable)));
    let mut y = sheet.paragraph(edges.clone(), 12.0, &[Span::bold(title, INK)]);
    y = sheet.paragraph(edges.clone(), y + 2.0, &[Span::plain(shows, MUTED)]);
    y = sheet.paragraph(edges.clone(), y, &keys.collect::<Vec<_>>()) + 8.0;
    let bottom =
        sheet.paragraph(edges, y + f64::from(drawing.height) + 2.0, &[Span::plain(note, MUTED)]);
    let texts = sheet.draw(bottom + 10.0);
    let (width, height) = (drawing.width + 24, texts.height);
    let shapes = format!(
        r#"<rect x="-12" width="100%" height="100%" rx="10" fill="var(--paper)" stroke="var(--line)"/>
{}<g transform="translate(0 {y})">{}</g>"#,
        texts.content, drawing.content
    );
    let colours = colours_of(&shapes);
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="-12 0 {width} {height}" font-family="Helvetica,Arial,sans-serif">
<style>:root {{ {colours}; }}
@media screen {{ :root {{ color-scheme: light dark; }} }}</style>
{shapes}</svg>
"#
    )
}

/// Returns the style sheet's declarations of the colour variables that `shapes` use.
fn colours_of(shapes: &str) -> String {
    let is_used = |declaration: &&str| {
        declaration
            .split_once(':')
            .is_some_and(|(name, _)| shapes.contains(&format!("var({name})")))
    };
    let root = STYLE.split(['{', '}']).nth(1).unwrap_or_default();
    Vec::from_iter(root.split(';').map(str::trim).filter(is_used)).join("; ")
}
