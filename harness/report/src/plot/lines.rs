//! Lines over the time of a cell, with the steps marked.

use kab_verdict::Nanos;
use kab_verdict::number::Unit;
use kab_verdict::server::{Line, OverTime};
use kab_verdict::value::{Value, bytes};
use plotters::style::Color;
use plotters::style::text_anchor::HPos;

use super::frame::{Frame, MARGINS, chart};
use super::scale::Axis;
use super::{BAD, FIRST, GRID, MUTED, OPEN, Paint, Plot, SECOND, THIRD, VARIABLES, Window, long};

/// Colours of the lines, in order.
pub(super) const COLOURS: [Paint; 5] = [FIRST, SECOND, THIRD, OPEN, MUTED];

/// At most so many lines fit in a plot.
pub const MOST: usize = COLOURS.len();

/// The CSS class of line `i`.
pub fn line_class(i: usize) -> &'static str {
    VARIABLES[usize::from(COLOURS[i % MOST].2)]
}

/// Draws `lines` over the time of `cell`; `title` stands above the y axis.
pub fn lines(cell: &OverTime, lines: &[Line], unit: Unit, title: &str, windows: &[Window]) -> Plot {
    let values = lines.iter().flat_map(|line| line.points.iter().map(|(_, value)| *value));
    let (y, title) = Axis::of_values(&values.collect::<Vec<_>>(), unit, title);
    let x = Axis::elapsed(end(cell, lines));
    long(230, |size| {
        chart(size, MARGINS, (&x, "since the first step began"), (&y, &title), |frame| {
            frame.windows(windows);
            background(frame, cell);
            lines
                .iter()
                .zip(COLOURS)
                .rev()
                .for_each(|(line, paint)| draw(frame, line, paint, unit));
        })
    })
}

/// A value in words.
pub(super) fn formatted(value: f64, unit: Unit) -> String {
    match unit {
        Unit::Number => Value::Number(value).to_string(),
        Unit::Seconds => Nanos::from_seconds(value).to_string(),
        Unit::Bytes => bytes(Nanos::from_seconds(value / 1e9).0),
    }
}

/// The end of the time axis, in seconds.
fn end(cell: &OverTime, lines: &[Line]) -> f64 {
    let steps = cell.steps.iter().map(|step| step.to.unwrap_or(step.from));
    let points = lines.iter().filter_map(|line| line.points.last()).map(|(at, _)| *at);
    steps.chain(points).map(Nanos::seconds).fold(1.0, f64::max)
}

/// Steps as lines where they begin, with their names where these fit, and
/// stretches in which a server did not answer as shades.
fn background(frame: &mut Frame<'_>, cell: &OverTime) {
    let (low, high, end) = (frame.y.start, frame.y.end, frame.x.end);
    for gap in &cell.gaps {
        let (from, to) = (gap.from.seconds(), gap.to.map_or(end, Nanos::seconds));
        let title = format!("{} did not respond", gap.of);
        frame.area([(from, low), (to, high)], BAD.mix(0.14), &title);
    }
    cell.steps.iter().for_each(|step| frame.vertical(step.from.seconds(), MUTED, 1, ""));
    for step in &cell.steps {
        let (from, to) = (step.from.seconds(), step.to.map_or(end, Nanos::seconds));
        let room = frame.pixels((to, high)).0 - frame.pixels((from, high)).0;
        // About the width of a letter.
        if f64::from(room) > step.name.len() as f64 * 7.8 + 8.0 {
            frame.text((from, high), (4, 9), &step.name, MUTED, HPos::Left);
        }
    }
    let last = cell.steps.last().and_then(|step| step.to).map(Nanos::seconds);
    if let Some(last) = last.filter(|last| *last < end) {
        frame.vertical(last, GRID, 2, "");
    }
}

/// A line through the points of `line`, broken where readings are missing.
fn draw(frame: &mut Frame<'_>, line: &Line, paint: Paint, unit: Unit) {
    let points = line.points.iter().map(|(at, value)| (at.seconds(), *value));
    let points: Vec<_> = points.filter(|(at, _)| *at >= 0.0).collect();
    let most = line.points.iter().map(|(_, value)| *value).fold(0.0, f64::max);
    let title = format!("{}: at most {}", line.name, formatted(most, unit));
    let mut steps: Vec<f64> = points.windows(2).map(|pair| pair[1].0 - pair[0].0).collect();
    steps.sort_by(f64::total_cmp);
    let usual = steps.get(steps.len() / 2).copied().unwrap_or(0.0);
    for part in points.chunk_by(|a, b| b.0 - a.0 <= usual * 3.5) {
        match part {
            [alone] => frame.dot(*alone, 2, paint, &title),
            _ => frame.line(part, paint, 2, &title),
        }
    }
}
