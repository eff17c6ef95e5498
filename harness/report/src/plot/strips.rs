//! Rows of dots on an axis from zero: one dot for each round of a repeated run, over a bar for their median.

use plotters::style::text_anchor::HPos;

use super::sheet::{LINE_HEIGHT, Sheet, Span};
use super::{Drawing, FIRST, GRID, INK, MUTED, Plot, all_widths};

/// Rows that share a scale.
#[derive(Debug, Clone, PartialEq)]
pub struct StripGroup {
    pub title: String,
    pub strips: Vec<Strip>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Strip {
    pub name: String,
    pub median: f64,
    /// The median with its unit and range.
    pub text: String,
    pub rounds: Vec<Option<f64>>,
}

/// The first round is at the top of this height, so that equal values do not hide each other.
const BAR_HEIGHT: f64 = 18.0;
const MARGIN: f64 = 4.0;

pub fn strips(groups: &[StripGroup]) -> Plot {
    all_widths(|width| draw(groups, width))
}

fn draw(groups: &[StripGroup], width: u32) -> Drawing {
    let mut sheet = Sheet::new(width);
    let right = f64::from(width) - MARGIN;
    let mut y = 0.0;
    for group in groups {
        y = sheet.paragraph(MARGIN..right, y + 6.0, &[Span::bold(&group.title, INK)]);
        let values = || group.strips.iter().flat_map(|strip| &strip.rounds).flatten().copied();
        let min = values().fold(0.0, f64::min);
        let max = values().fold(f64::MIN_POSITIVE, f64::max);
        let x = |value: f64| MARGIN + (value - min) / (max - min) * (right - MARGIN);
        for strip in &group.strips {
            let name = Span::plain(&strip.name, MUTED);
            let text = Span::plain(&strip.text, INK);
            if name.width() + text.width() + 4.0 * MARGIN < right {
                sheet.text((right, y + LINE_HEIGHT / 2.0), text, HPos::Right);
                y = sheet.paragraph(MARGIN..right, y, &[name]);
            } else {
                y = sheet.paragraph(MARGIN..right, y, &[name]);
                y = sheet.paragraph(MARGIN..right, y, &[text]);
            }
            let middle = y + BAR_HEIGHT / 2.0;
            sheet.line(vec![(x(0.0), middle), (x(strip.median), middle)], GRID, BAR_HEIGHT);
            let spacing = BAR_HEIGHT / strip.rounds.len() as f64;
            for (index, value) in strip.rounds.iter().enumerate() {
                if let Some(value) = value {
                    sheet.dot((x(*value), y + spacing * (index as f64 + 0.5)), FIRST, 2.5);
                }
            }
            y += BAR_HEIGHT + 5.0;
        }
    }
    sheet.draw(y)
}
