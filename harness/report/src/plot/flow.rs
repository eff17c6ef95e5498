//! Columns of boxes with arrows between them, to compare the path of a request in several systems.

use plotters::style::Color;
use serde::Deserialize;

use super::sheet::{Shape, Sheet, Span};
use super::{Drawing, INK, MUTED, Plot, all_widths, colour};

/// Those of an application's own parts, and of shared ones.
pub const FLOW_COLOURS: [&str; 2] = ["s1", "s2"];

const GAP: f64 = 20.0;
const PADDING: f64 = 8.0;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FlowColumn {
    pub title: String,
    pub parts: Vec<FlowPart>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct FlowPart {
    pub name: String,
    pub does: String,
    #[serde(default)]
    pub is_shared: bool,
}

pub fn flow(columns: &[FlowColumn]) -> Plot {
    all_widths(|width| draw(columns, width))
}

fn draw(columns: &[FlowColumn], width: u32) -> Drawing {
    let mut sheet = Sheet::new(width);
    let pitch = (f64::from(width) + GAP) / columns.len() as f64;
    let edges = |column: usize| (pitch * column as f64, pitch * (column + 1) as f64 - GAP);
    let mut bottom: f64 = 0.0;
    for (index, column) in columns.iter().enumerate() {
        let (left, right) = edges(index);
        bottom = bottom.max(sheet.paragraph(left..right, 4.0, &[Span::bold(&column.title, INK)]));
    }
    let rows = columns.iter().map(|column| column.parts.len()).max().unwrap_or(0);
    for row in 0..rows {
        let top = bottom + if row == 0 { PADDING } else { GAP };
        let parts = columns
            .iter()
            .enumerate()
            .filter_map(|(index, column)| Some((edges(index), column.parts.get(row)?)));
        for ((left, right), part) in parts.clone() {
            let room = left + PADDING..right - PADDING;
            let below_name =
                sheet.paragraph(room.clone(), top + PADDING, &[Span::bold(&part.name, INK)]);
            bottom = bottom
                .max(sheet.paragraph(room, below_name, &[Span::plain(&part.does, INK)]) + PADDING);
        }
        for ((left, right), part) in parts {
            let paint = colour(FLOW_COLOURS[usize::from(part.is_shared)]);
            sheet.background.push(Shape::Area([(left, top), (right, bottom)], paint.mix(0.15)));
            sheet.line(vec![(left + 1.5, top), (left + 1.5, bottom)], paint, 3.0);
            if row > 0 {
                arrow_down(&mut sheet, left.midpoint(right), top - 3.0);
            }
        }
    }
    sheet.draw(bottom + 2.0)
}

fn arrow_down(sheet: &mut Sheet, x: f64, tip: f64) {
    sheet.line(vec![(x, tip - GAP + 6.0), (x, tip)], MUTED, 1.5);
    sheet.line(vec![(x - 4.0, tip - 5.0), (x, tip), (x + 4.0, tip - 5.0)], MUTED, 1.5);
}
