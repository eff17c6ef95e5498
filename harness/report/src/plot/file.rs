//! A chart as an SVG file, with the title, legend and colours that a page would give it.
//! The file has its own background, because a code host's theme may differ from the browser's.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::frame::font;
use super::svg::{SUBPIXELS, canvas};
use super::{Drawing, INK, Size, colour};

const STYLE: &str = include_str!("../../templates/style.css");

/// Characters per line of the title or the legend.
const COLUMNS: usize = 76;

/// Returns a complete SVG document. `legend` has the colour variable and the label of each entry.
pub(crate) fn file(title: &str, legend: &[(&str, String)], drawing: &Drawing) -> String {
    let mut y = 22;
    let head = canvas(Size { width: drawing.width, height: 1000 }, |canvas| {
        let write = |text: &str, x: i32, y: i32, style| {
            let _ = canvas.draw_text(
                text,
                &font(INK, HPos::Left, style),
                (x * SUBPIXELS, y * SUBPIXELS),
            );
        };
        for words in wrapped(&title.split(' ').collect::<Vec<_>>(), |word| word.chars().count() + 1)
        {
            write(&words.join(" "), 2, y, FontStyle::Bold);
            y += 20;
        }
        let letters = |key: &(&str, String)| key.1.chars().count() + 4;
        for keys in wrapped(legend, letters) {
            let mut x = 2;
            for key in keys {
                let corners =
                    [(x, y - 6), (x + 10, y + 4)].map(|(x, y)| (x * SUBPIXELS, y * SUBPIXELS));
                let _ = canvas.draw(&Rectangle::new(corners, colour(key.0).filled()));
                write(&key.1, x + 16, y, FontStyle::Normal);
                x += 7 * i32::try_from(letters(key)).unwrap_or(0);
            }
            y += 20;
        }
    });
    let colours = STYLE.split("* {").next().unwrap_or_default();
    let (width, height) = (drawing.width + 32, drawing.height + y.unsigned_abs() + 8);
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="-16 0 {width} {height}" font-family="Helvetica,Arial,sans-serif">
<style>{colours}</style>
<rect x="-16" width="100%" height="100%" rx="10" fill="var(--paper)" stroke="var(--line)"/>
{}<g transform="translate(0 {y})">{}</g></svg>
"#,
        head.content, drawing.content
    )
}

/// Splits `items` into lines, given the width of each item in characters.
fn wrapped<T>(items: &[T], letters: impl Fn(&T) -> usize) -> Vec<&[T]> {
    let mut used = 0;
    let lines = items.chunk_by(|last, next| {
        let fits = used + letters(last) + letters(next) <= COLUMNS;
        used = if fits { used + letters(last) } else { 0 };
        fits
    });
    lines.collect()
}
