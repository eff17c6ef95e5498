//! Memory over the number of objects, with measurements as dots and predictions as dashed lines.

use kab_verdict::value::grouped;
use plotters::style::text_anchor::HPos;

use super::sheet::{Shape, Sheet, Span};
use super::{Drawing, GRID, INK, MUTED, Plot, all_widths, colour};

const GB: f64 = 1e9;
/// The axes end this much beyond the largest number of objects and the memory limit.
const ROOM: f64 = 1.12;

#[derive(Debug, Clone, PartialEq)]
pub struct MemoryChart {
    /// The title of the horizontal axis.
    pub objects: String,
    /// In bytes, like all memory here.
    pub limit: f64,
    pub points: Vec<MemoryPoint>,
    pub predictions: Vec<MemoryLine>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct MemoryPoint {
    /// A variable of the page's style.
    pub colour: &'static str,
    pub objects: u32,
    /// `None` if the server was killed at the limit.
    pub memory: Option<f64>,
}

/// A straight line through two pairs of objects and memory.
#[derive(Debug, Clone, PartialEq)]
pub struct MemoryLine {
    pub colour: &'static str,
    pub through: [(f64, f64); 2],
}

impl MemoryPoint {
    pub fn text(&self) -> String {
        self.memory.map_or_else(|| "killed".to_owned(), |memory| format!("{:.1} GB", memory / GB))
    }
}

impl MemoryLine {
    /// Returns its ends between no objects and `most`, and below the memory `highest`.
    fn clipped(&self, most: f64, highest: f64) -> [(f64, f64); 2] {
        let [(x0, y0), (x1, y1)] = self.through;
        let slope = (y1 - y0) / (x1 - x0);
        let start = y0 - slope * x0;
        let end = most.min((highest - start) / slope);
        [(0.0, start), (end, start + slope * end)]
    }
}

impl MemoryChart {
    pub fn plot(&self) -> Plot {
        all_widths(|width| self.draw(width))
    }

    fn draw(&self, width: u32) -> Drawing {
        let mut sheet = Sheet::new(width);
        let edges = 1.0..f64::from(width) - 1.0;
        let keys = [Span::plain("● measured", INK), Span::plain("- - - predicted", INK)];
        let top = sheet.paragraph(edges.clone(), 0.0, &keys) + 6.0;
        let left = 44.0;
        let right = edges.end - 58.0;
        let bottom = top + if width < 400 { 220.0 } else { 250.0 };
        let most = f64::from(self.points.iter().map(|point| point.objects).max().unwrap_or(1));
        let highest = self.limit * ROOM;
        let place = |(objects, memory): (f64, f64)| {
            (left + (right - left) * objects / most, bottom - (bottom - top) * memory / highest)
        };

        for gigabytes in (0..).map(f64::from).take_while(|size| size * GB <= self.limit) {
            let y = place((0.0, gigabytes * GB)).1;
            sheet.background.push(Shape::Line(vec![(left, y), (right, y)], GRID, 1.0));
            sheet.text(
                (left - 8.0, y),
                Span::plain(&format!("{gigabytes} GB"), MUTED),
                HPos::Right,
            );
        }
        let limit = place((0.0, self.limit)).1;
        sheet.line(vec![(left, limit), (right, limit)], INK, 1.0);
        sheet.text((left + 4.0, limit - 10.0), Span::plain("memory limit", INK), HPos::Left);
        for line in &self.predictions {
            let [from, to] = line.clipped(most, highest).map(place);
            sheet.dashed(from, to, colour(line.colour), 1.5);
        }
        let mut ticks = vec![0];
        for point in &self.points {
            let at = place((f64::from(point.objects), point.memory.unwrap_or(self.limit)));
            let paint = colour(point.colour);
            if point.memory.is_some() {
                sheet.dot(at, paint, 5.0);
            } else {
                sheet.cross(at, paint, 6.0);
            }
            let label = Span::bold(&point.text(), paint);
            let beside = (at.0 + 11.0, at.1);
            let above = (at.0 - 6.0 - label.width(), at.1 - 13.0);
            if !sheet.label(label.clone(), &edges, [beside, above]) {
                sheet.text(beside, label, HPos::Left);
            }
            if !ticks.contains(&point.objects) {
                ticks.push(point.objects);
            }
        }
        for objects in ticks {
            let x = place((f64::from(objects), 0.0)).0;
            sheet.line(vec![(x, bottom), (x, bottom + 4.0)], MUTED, 1.0);
            let label = Span::plain(&grouped(u64::from(objects)), MUTED);
            sheet.text((x, bottom + 15.0), label, HPos::Center);
        }
        let end =
            sheet.paragraph(left..edges.end, bottom + 26.0, &[Span::plain(&self.objects, INK)]);
        sheet.draw(end + 2.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prediction_starts_at_no_objects_and_ends_at_the_edge_that_it_meets_first() {
        let line = MemoryLine { colour: "s1", through: [(10.0, 3.0), (20.0, 5.0)] };
        assert_eq!(line.clipped(30.0, 100.0), [(0.0, 1.0), (30.0, 7.0)]);
        assert_eq!(line.clipped(30.0, 4.0), [(0.0, 1.0), (15.0, 4.0)]);
    }
}
