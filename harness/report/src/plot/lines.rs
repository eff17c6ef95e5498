//! Line charts of server metrics over the duration of a matrix cell, with steps, faults and scrape gaps marked.

use kab_verdict::Nanos;
use kab_verdict::number::Unit;
use kab_verdict::server::{Line, OverTime};
use kab_verdict::value::{Value, bytes};
use plotters::style::Color;
use plotters::style::text_anchor::HPos;

use super::frame::{Frame, MARGINS, chart};
use super::scale::Axis;
use super::{
    BAD, FIRST, FaultWindow, GRID, MUTED, OPEN, Paint, Plot, SECOND, THIRD, VARIABLES, wide_only,
};

/// Colours of the lines, in order.
pub(super) const COLOURS: [Paint; 5] = [FIRST, SECOND, THIRD, OPEN, MUTED];

/// A chart has one colour per line.
pub const MAX_LINES: usize = COLOURS.len();

/// The CSS class of line `i`.
pub fn line_class(i: usize) -> &'static str {
    VARIABLES[usize::from(COLOURS[i % MAX_LINES].2)]
}

/// Draws `lines` over the duration of `cell`. `title` labels the y axis.
pub fn lines(
    cell: &OverTime,
    lines: &[Line],
    unit: Unit,
    title: &str,
    windows: &[FaultWindow],
) -> Plot {
    let values = lines.iter().flat_map(|line| line.points.iter().map(|(_, value)| *value));
    let (y, title) = Axis::of_values(&values.collect::<Vec<_>>(), unit, title);
    let x = Axis::elapsed(end(cell, lines));
    wide_only(230, |size| {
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

/// Formats a value with its unit.
fn formatted(value: f64, unit: Unit) -> String {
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

/// Marks the start of each step, with its name if that fits. Shades the periods in which a server did not respond.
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
        // A character is about 7.8 pixels wide.
        if f64::from(room) > step.name.len() as f64 * 7.8 + 8.0 {
            frame.text((from, high), (4, 9), &step.name, MUTED, HPos::Left);
        }
    }
    let last = cell.steps.last().and_then(|step| step.to).map(Nanos::seconds);
    if let Some(last) = last.filter(|last| *last < end) {
        frame.vertical(last, GRID, 2, "");
    }
}

/// Draws one line, with breaks where samples are missing.
fn draw(frame: &mut Frame<'_>, line: &Line, paint: Paint, unit: Unit) {
    let points = line.points.iter().map(|(at, value)| (at.seconds(), *value));
    let points: Vec<_> = points.filter(|(at, _)| *at >= 0.0).collect();
    let max = line.points.iter().map(|(_, value)| *value).fold(0.0, f64::max);
    let title = format!("{}: highest point {}", line.name, formatted(max, unit));
    let mut steps: Vec<f64> = points.windows(2).map(|pair| pair[1].0 - pair[0].0).collect();
    steps.sort_by(f64::total_cmp);
    let median_interval = steps.get(steps.len() / 2).copied().unwrap_or(0.0);
    for part in points.chunk_by(|a, b| b.0 - a.0 <= median_interval * 3.5) {
        match part {
            [alone] => frame.dot(*alone, 2, paint, &title),
            _ => frame.line(part, paint, 2, &title),
        }
    }
}
