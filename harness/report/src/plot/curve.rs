//! A measurement over a quantity, with a line for each setup. Each line has its name and its last value at its end.

use std::ops::Range;

use kab_verdict::number::Unit;
use kab_verdict::tone::Tone;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::lines::COLOURS;
use super::scale::{Axis, Scale, rough_value};
use super::sheet::{LINE_HEIGHT, Pixel, Shape, Sheet, Span, wrapped};
use super::{BAD, Drawing, FIRST, GRID, INK, Limit, MUTED, Paint, Plot, all_widths};

/// From this ratio between the longest and the shortest time on, the vertical axis is logarithmic.
const LOG_RATIO: f64 = 300.0;
/// The horizontal axis is logarithmic if three points would be within this share of a linear one.
const CROWDED_SHARE: f64 = 0.05;
/// With up to this many places on the horizontal axis, each has a tick.
const MAX_OWN_TICKS: usize = 6;

const FAILED_PROBE: &str = "× marks a rate that failed. Below the objective, it failed for another reason than its response time.";

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Curve {
    /// The title of the horizontal axis.
    pub over: String,
    /// The title of the vertical axis.
    pub what: String,
    pub unit: Unit,
    /// The labels of the places 0, 1, 2, ...; empty if the places are the numbers themselves.
    pub names: Vec<String>,
    pub limit: Option<Limit>,
    pub lines: Vec<CurveLine>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CurveLine {
    pub name: String,
    /// Whether the setup has the problem; `None` if no claim says.
    pub tone: Option<Tone>,
    /// Replaces the last value in its label.
    pub result: Option<String>,
    /// From left to right.
    pub points: Vec<Point>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Point {
    pub at: f64,
    /// `None` if it was not measured, which interrupts the line.
    pub value: Option<f64>,
    /// Whether the time is longer than `value`, at which the client stopped waiting.
    pub is_beyond: bool,
    pub is_problem: bool,
    /// Whether it is the limit that a search found. The label of its line then points here.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_limit: bool,
}

impl Point {
    pub fn new(at: f64, value: Option<f64>) -> Self {
        Self { at, value: value.filter(|value| value.is_finite()), ..Self::default() }
    }
}

impl Curve {
    pub fn plot(&self) -> Plot {
        all_widths(|width| self.draw(width))
    }

    pub fn description(&self) -> String {
        let point = |point: &Point| {
            Some(format!("{} at {}", rough_value(point.value?, self.unit), place_label(point.at)))
        };
        let line = |line: &CurveLine| {
            format!(
                "{}: {}",
                line.name,
                line.points.iter().filter_map(point).collect::<Vec<_>>().join(", ")
            )
        };
        self.lines.iter().map(line).collect::<Vec<_>>().join("; ")
    }

    pub fn draw(&self, width: u32) -> Drawing {
        let (sheet, height) = self.layout(width);
        sheet.draw(height)
    }

    fn points(&self) -> impl Iterator<Item = &Point> {
        self.lines.iter().flat_map(|line| &line.points)
    }

    fn layout(&self, width: u32) -> (Sheet, f64) {
        let (mut sheet, edges) = (Sheet::new(width), 1.0..f64::from(width) - 1.0);
        let ((x_axis, x_ticks), y_axis) = (self.x_axis(), self.y_axis());
        let log = |axis: &Axis| if matches!(axis.1, Scale::Log(_)) { "(logarithmic)" } else { "" };
        let title = [Span::bold(&self.what, INK), Span::plain(log(&y_axis), MUTED)];
        let top = sheet.paragraph(edges.clone(), 2.0, &title) + 14.0;
        let xs = 64.0..edges.end - (edges.end * 0.3).min(190.0) - 14.0;
        let band = top..top + if width < 400 { 170.0 } else { 220.0 };
        let place =
            |at, value| (x_axis.position(at, &xs), y_axis.position(value, &(band.end..band.start)));
        for (value, _) in y_axis.ticks(6) {
            let y = place(0.0, value).1;
            sheet.background.push(Shape::Line(vec![(xs.start, y), (xs.end, y)], GRID, 1.0));
            sheet.text(
                (xs.start - 8.0, y),
                Span::plain(&rough_value(value, self.unit), MUTED),
                HPos::Right,
            );
        }
        let mut ends = Vec::new();
        for (line, colour) in self.lines.iter().zip(COLOURS.into_iter().cycle()) {
            let paint = line.tone.map_or(colour, paint_of);
            draw_line(&mut sheet, line, paint, place);
            let mut measured = line.points.iter().filter_map(|point| Some((point, point.value?)));
            let limit = measured.clone().find(|(point, _)| point.is_limit);
            let last = limit.or_else(|| measured.next_back());
            ends.extend(last.map(|(point, value)| {
                let more = if point.is_beyond { "more than " } else { "" };
                let sign = line.tone.map_or("", |tone| ["✗ ", "", "✓ "][tone as usize]);
                let last = || format!("{sign}{more}{}", rough_value(value, self.unit));
                let value_text = line.result.clone().unwrap_or_else(last);
                (
                    place(point.at, value),
                    [Span::bold(&value_text, paint), Span::plain(&line.name, paint)],
                )
            }));
        }
        let labels_end = draw_ends(&mut sheet, ends, &(xs.end + 14.0..edges.end), &band);
        let mut y = band.end + 14.0;
        // The last tick comes first, because it names the place of the last values.
        for (at, text) in x_ticks.last().into_iter().chain(&x_ticks) {
            let (x, label) = (place(*at, 0.0).0, Span::plain(text, MUTED));
            let left = (x - label.width() / 2.0).max(edges.start);
            if sheet.label(label, &edges, [(left, y + 2.0)]) {
                sheet.line(vec![(x, band.end), (x, band.end + 4.0)], MUTED, 1.0);
            }
        }
        sheet.background.push(Shape::Line(
            vec![(xs.start, band.end), (xs.end, band.end)],
            MUTED,
            1.0,
        ));
        let title = [Span::plain(&self.over, INK), Span::plain(log(&x_axis), MUTED)];
        y = sheet.paragraph(xs.start..edges.end, labels_end.max(y + 12.0), &title);
        if let Some(limit) = &self.limit {
            let below =
                limit.draw(&mut sheet, &xs, place(0.0, limit.value).1, &(band.start - 14.0..y));
            y = y.max(below);
        }
        if self.points().any(|point| point.is_limit) {
            let keys =
                [Span::plain("● A large dot is the limit.", INK), Span::plain(FAILED_PROBE, BAD)];
            y = sheet.paragraph(xs.start..edges.end, y, &keys);
        } else if self.points().any(|point| point.is_problem) {
            y = sheet.paragraph(xs.start..edges.end, y, &[Span::plain("× marks a problem", BAD)]);
        }
        (sheet, y + 2.0)
    }

    fn x_axis(&self) -> (Axis, Vec<(f64, String)>) {
        if !self.names.is_empty() {
            let ticks = (0..).map(f64::from).zip(self.names.iter().cloned()).collect();
            return (Axis(-0.2..self.names.len() as f64 - 0.9, Scale::Count), ticks);
        }
        let mut places: Vec<_> = self.points().map(|point| point.at).collect();
        places.sort_by(f64::total_cmp);
        places.dedup();
        let (low, high) =
            (places.first().copied().unwrap_or(0.0), places.last().copied().unwrap_or(1.0));
        // A linear axis shows whether a cost is proportional, as long as it keeps the points apart.
        let is_crowded = low > 0.0 && places.len() > 3 && places[2] < high * CROWDED_SHARE;
        let axis = match is_crowded {
            true => Axis(low / 1.2..high, Scale::Log(Unit::Number)),
            false => Axis::up_to(high, Scale::Linear(1.0, "")),
        };
        let own = places.iter().map(|at| (*at, place_label(*at)));
        let ticks = if places.len() <= MAX_OWN_TICKS { own.collect() } else { axis.ticks(6) };
        (axis, ticks)
    }

    fn y_axis(&self) -> Axis {
        let values = || {
            self.points()
                .filter_map(|point| point.value)
                .chain(self.limit.iter().map(|limit| limit.value))
        };
        let (low, high) = (values().fold(f64::INFINITY, f64::min), values().fold(0.0, f64::max));
        if self.unit == Unit::Seconds && low > 0.0 && high > low * LOG_RATIO {
            return Axis::log(values(), self.unit);
        }
        let sizes = [1 << 30, 1 << 20, 1 << 10].map(f64::from);
        let unit = sizes.into_iter().find(|size| self.unit == Unit::Bytes && high > *size);
        Axis(
            low.min(0.0)..if high > 0.0 { high * 1.08 } else { 1.0 },
            Scale::Linear(unit.unwrap_or(1.0), ""),
        )
    }
}

/// A place is a setting, such as the percentile 99.9, so it keeps its digits. The rates of a search have too many.
fn place_label(at: f64) -> String {
    let exact = at.to_string();
    let is_short = exact.split_once('.').is_some_and(|(_, decimals)| decimals.len() <= 4);
    if is_short { exact } else { rough_value(at, Unit::Number) }
}

const fn paint_of(tone: Tone) -> Paint {
    match tone {
        Tone::Bad => BAD,
        Tone::Good => FIRST,
        Tone::Neutral => MUTED,
    }
}

/// Two points show no shape, so their line is dashed.
fn draw_line(sheet: &mut Sheet, line: &CurveLine, paint: Paint, place: impl Fn(f64, f64) -> Pixel) {
    let pixel = |point: &Point| Some(place(point.at, point.value?));
    for part in line.points.split(|point| point.value.is_none()) {
        match part.iter().filter_map(pixel).collect::<Vec<_>>()[..] {
            [] | [_] => {}
            [from, to] => sheet.dashed(from, to, paint, 2.0),
            ref points => sheet.line(points.to_vec(), paint, 2.0),
        }
    }
    for point in &line.points {
        match pixel(point) {
            Some(at) if point.is_problem => sheet.cross(at, BAD, 5.0),
            Some(at) => sheet.dot(at, paint, if point.is_limit { 7.0 } else { 3.5 }),
            None => {}
        }
    }
}

/// Writes the labels of the lines beside their `ends`, and moves them apart. Returns their bottom.
fn draw_ends(
    sheet: &mut Sheet,
    mut ends: Vec<(Pixel, [Span; 2])>,
    room: &Range<f64>,
    band: &Range<f64>,
) -> f64 {
    ends.sort_by(|a, b| a.0.1.total_cmp(&b.0.1));
    let height =
        |label: &[Span; 2]| wrapped(label, room.end - room.start).len() as f64 * LINE_HEIGHT + 3.0;
    let mut below: f64 = ends.iter().map(|(_, label)| height(label)).sum();
    let mut y = band.start - 10.0;
    for (end, label) in &ends {
        let top = (end.1 - LINE_HEIGHT / 2.0).min(band.end + 6.0 - below).max(y);
        let leader = (room.start - 3.0, top + LINE_HEIGHT / 2.0);
        if (leader.1 - end.1).abs() > 3.0 || leader.0 - end.0 > 20.0 {
            sheet.background.push(Shape::Line(vec![*end, leader], MUTED, 0.5));
        }
        sheet.paragraph(room.clone(), top, label);
        (y, below) = (top + height(label), below - height(label));
    }
    y
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shapes(values: &[Option<f64>]) -> Vec<Shape> {
        let points = (1..).map(f64::from).zip(values).map(|(at, value)| Point::new(at, *value));
        let lines = vec![CurveLine {
            name: "a".into(),
            tone: Some(Tone::Good),
            result: None,
            points: points.collect(),
        }];
        Curve { lines, ..Curve::default() }.layout(800).0.shapes
    }

    fn strokes(shapes: &[Shape]) -> usize {
        shapes.iter().filter(|shape| matches!(shape, Shape::Line(_, FIRST, _))).count()
    }

    #[test]
    fn dots_are_proportional_to_their_values_and_the_last_has_its_number() {
        let shapes = shapes(&[Some(0.0), Some(10.0), Some(40.0)]);
        let dots = shapes
            .iter()
            .filter_map(|shape| if let Shape::Dot(at, ..) = shape { Some(*at) } else { None });
        let [zero, ten, forty] = dots.collect::<Vec<_>>()[..] else { panic!("{shapes:?}") };
        assert!(((ten.0 - zero.0) / (forty.0 - zero.0) - 0.5).abs() < 0.01);
        assert!(((ten.1 - zero.1) / (forty.1 - zero.1) - 0.25).abs() < 0.01);
        let is_label = |shape: &Shape| matches!(shape, Shape::Text(at, span, _) if span.text == "✓ 40" && (at.1 - forty.1).abs() < 1.0);
        assert!(shapes.iter().any(is_label));
    }

    #[test]
    fn the_label_of_a_search_points_at_its_limit_and_not_at_its_last_probe() {
        let points = vec![
            Point::new(1.0, Some(1.0)),
            Point { is_limit: true, ..Point::new(2.0, Some(2.0)) },
            Point { is_problem: true, ..Point::new(3.0, Some(9.0)) },
        ];
        let result = Some("limit: 2".to_owned());
        let lines = vec![CurveLine { name: "a".into(), tone: None, result, points }];
        let sheet = Curve { lines, ..Curve::default() }.layout(800).0;
        let large_dot = sheet.shapes.iter().find_map(|shape| match shape {
            Shape::Dot(at, _, 7.0) => Some(*at),
            _ => None,
        });
        let is_leader =
            |shape: &Shape| matches!(shape, Shape::Line(ends, ..) if Some(ends[0]) == large_dot);
        assert!(sheet.background.iter().any(is_leader));
    }

    #[test]
    fn two_points_are_dashed_and_a_missing_one_is_a_gap() {
        assert_eq!(strokes(&shapes(&[Some(1.0); 3])), 1);
        assert!(strokes(&shapes(&[Some(1.0); 2])) > 10);
        assert_eq!(strokes(&shapes(&[Some(1.0), None, Some(1.0)])), 0);
    }
}
