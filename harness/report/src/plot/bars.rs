//! Horizontal bars that compare sizes.

use plotters::style::text_anchor::HPos;

use super::sheet::{LINE_HEIGHT, Sheet, Span};
use super::{Drawing, FIRST, INK, Plot, all_widths};

#[derive(Debug, Clone, PartialEq)]
pub struct Bar {
    pub name: String,
    pub value: f64,
    /// The value with its unit.
    pub text: String,
}

/// Draws `bars`, each below its name and its number.
pub fn bars(bars: &[Bar]) -> Plot {
    all_widths(|width| draw(bars, width))
}

fn draw(bars: &[Bar], width: u32) -> Drawing {
    let (mut sheet, right) = (Sheet::new(width), f64::from(width) - 2.0);
    let max = bars.iter().map(|bar| bar.value).fold(f64::MIN_POSITIVE, f64::max);
    let mut y = 2.0;
    for bar in bars {
        let value = Span::plain(&bar.text, FIRST);
        let room = right - value.width() - 10.0;
        sheet.text((right, y + LINE_HEIGHT / 2.0), value, HPos::Right);
        y = sheet.paragraph(2.0..room, y, &[Span::plain(&bar.name, INK)]);
        let length = (bar.value / max * (right - 2.0)).max(1.0);
        sheet.line(vec![(2.0, y + 8.0), (2.0 + length, y + 8.0)], FIRST, 11.0);
        y += 24.0;
    }
    sheet.draw(y)
}
