//! Horizontal bars that compare sizes or counts.

use kab_verdict::tone::Tone;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::sheet::{LINE_HEIGHT, Sheet, Span};
use super::{BAD, Drawing, FIRST, GRID, INK, Paint, Plot, all_widths};

/// The width of a bar whose value is small, but not zero.
const MIN_LENGTH: f64 = 3.0;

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

/// The bars of a picture.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BarChart {
    pub groups: Vec<BarGroup>,
}

/// Bars that a reader compares, below a common heading.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BarGroup {
    pub label: String,
    pub bars: Vec<ResultBar>,
}

/// A measurement, and whether it is bad news.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ResultBar {
    pub name: String,
    /// The value with its unit or its total.
    pub text: String,
    /// From 0 to 1, where 1 is the whole width.
    pub length: f64,
    /// Whether the whole width stands for a total, which is then drawn behind the bar.
    pub has_total: bool,
    pub tone: Tone,
}

impl ResultBar {
    const fn paint(&self) -> Paint {
        match self.tone {
            Tone::Bad => BAD,
            Tone::Good | Tone::Neutral => FIRST,
        }
    }

    fn result(&self) -> String {
        match self.tone {
            Tone::Bad => format!("✗ {}", self.text),
            Tone::Good => format!("✓ {}", self.text),
            Tone::Neutral => self.text.clone(),
        }
    }
}

impl BarChart {
    pub fn plot(&self) -> Plot {
        all_widths(|width| {
            let (sheet, height) = self.layout(width);
            sheet.draw(height)
        })
    }

    pub fn description(&self) -> String {
        let mut parts = Vec::new();
        for group in &self.groups {
            parts.push(group.label.clone());
            parts.extend(group.bars.iter().map(|bar| format!("{}: {}", bar.name, bar.result())));
        }
        parts.retain(|part| !part.is_empty());
        parts.join("; ")
    }

    fn layout(&self, width: u32) -> (Sheet, f64) {
        let mut sheet = Sheet::new(width);
        let edges = 1.0..f64::from(width) - 1.0;
        let mut y = 2.0;
        for group in &self.groups {
            y = sheet.paragraph(edges.clone(), y, &[Span::bold(&group.label, INK)]) + 4.0;
            for bar in &group.bars {
                let texts = [Span::plain(&bar.name, INK), Span::bold(&bar.result(), bar.paint())];
                y = sheet.paragraph(edges.clone(), y, &texts);
                let line_to = |end: f64| vec![(edges.start, y + 9.0), (end, y + 9.0)];
                if bar.has_total {
                    sheet.line(line_to(edges.end), GRID, 14.0);
                }
                if bar.length > 0.0 {
                    let length = (bar.length * (edges.end - edges.start)).max(MIN_LENGTH);
                    sheet.line(line_to(edges.start + length), bar.paint(), 14.0);
                } else {
                    // A thin mark tells a zero from a missing bar.
                    sheet.line(line_to(edges.start + 1.0), bar.paint(), 14.0);
                }
                y += 23.0;
            }
            y += 10.0;
        }
        (sheet, y - 10.0)
    }
}

#[cfg(test)]
mod tests {
    use super::super::sheet::Shape;
    use super::*;

    #[test]
    fn a_small_count_stays_visible_and_only_a_total_is_drawn_behind_its_bar() {
        let drawn = |length, has_total, tone| {
            let bar = ResultBar { name: "a".into(), text: "b".into(), length, has_total, tone };
            let group = BarGroup { label: "c".into(), bars: vec![bar] };
            let (sheet, _) = BarChart { groups: vec![group] }.layout(202);
            let lines = sheet.shapes.into_iter().filter_map(|shape| match shape {
                Shape::Line(ends, paint, _) => Some((ends[1].0 - ends[0].0, paint)),
                _ => None,
            });
            Vec::from_iter(lines)
        };
        assert_eq!(drawn(0.5, false, Tone::Neutral), [(100.0, FIRST)]);
        assert_eq!(drawn(0.001, true, Tone::Bad), [(200.0, GRID), (MIN_LENGTH, BAD)]);
        assert_eq!(drawn(0.0, false, Tone::Good), [(1.0, FIRST)]);
    }
}
