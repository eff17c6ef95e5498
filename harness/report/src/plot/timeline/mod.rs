//! The timeline of a picture: panels of rows on one time axis, with shaded faults. Times are in seconds since the
//! start of a panel.
//!
//! Labels have their own lines between the rows, so that no mark can cross them, and so that one layout fits all widths.

mod rows;

use std::ops::Range;

use kab_verdict::number::Unit;
use kab_verdict::tone::Tone;
use plotters::style::Color;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::scale::{Axis, Scale};
use super::sheet::{LINE_HEIGHT, Shape, Sheet, Span, wrapped};
use super::{BAD, Drawing, FIRST, GRID, INK, Limit, MUTED, Plot, all_widths};

/// The room for the values of a row's vertical axis.
const GUTTER: f64 = 60.0;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Timeline {
    pub panels: Vec<Panel>,
}

/// The rows of one matrix cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Panel {
    pub label: String,
    /// The number that decides the verdict.
    pub result: String,
    /// The verdict, if this is the only panel of its cell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tone: Option<Tone>,
    pub length: f64,
    pub periods: Vec<NamedPeriod>,
    pub rows: Vec<Row>,
}

/// One or more periods with a common label.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NamedPeriod {
    pub label: String,
    pub times: Vec<(f64, f64)>,
    pub is_fault: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Row {
    pub label: String,
    pub readings: Readings,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Readings {
    /// A metric, as a line for each time without a gap. A stepped one keeps each value until the next.
    Level {
        unit: Unit,
        lines: Vec<Vec<(f64, f64)>>,
        is_stepped: bool,
        limit: Option<Limit>,
        /// The times at which a server was killed for exceeding `limit`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        kills: Vec<f64>,
    },
    /// Requests by outcome. `words` name those without and with the harm.
    Requests { marks: Vec<Request>, counts: Vec<Count>, has_lanes: bool, words: [String; 2] },
    Latency {
        marks: Vec<Request>,
        /// The outcomes of the loads. Their marks only show the median of each moment.
        #[serde(default)]
        counts: Vec<Count>,
        /// Of all requests.
        #[serde(default)]
        totals: Totals,
        limit: Option<Limit>,
    },
}

/// Whether the client knows what became of a request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Certainty {
    #[default]
    Known,
    /// It may have been applied.
    Unknown,
    /// An earlier version of kab stored only that it did not succeed.
    FailedOrUnknown,
}

/// Numbers of requests, by outcome.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Totals {
    pub fine: u64,
    pub harmed: u64,
    pub failed_or_unknown: u64,
    pub unknown: u64,
    pub dropped: u64,
}

impl Totals {
    pub fn of(marks: &[Request], counts: &[Count]) -> Self {
        let mut all = Self::default();
        for mark in marks {
            *match mark.certainty {
                Certainty::Known if mark.is_harm => &mut all.harmed,
                Certainty::Known => &mut all.fine,
                Certainty::Unknown => &mut all.unknown,
                Certainty::FailedOrUnknown => &mut all.failed_or_unknown,
            } += mark.count;
        }
        for count in counts {
            all.fine += count.fine;
            all.harmed += count.harmed;
            all.unknown += count.unknown;
            all.dropped += count.dropped;
        }
        all
    }
}

/// One request, which can stand for others of about the same time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Request {
    pub at: f64,
    pub took: f64,
    /// The longest time of the requests that it stands for.
    pub longest: f64,
    pub count: u64,
    pub is_harm: bool,
    #[serde(default)]
    pub certainty: Certainty,
    pub lane: u32,
}

/// The requests of an interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Count {
    pub from: f64,
    pub to: f64,
    pub fine: u64,
    pub harmed: u64,
    /// These may have been applied.
    #[serde(default)]
    pub unknown: u64,
    /// kab did not send these.
    #[serde(default)]
    pub dropped: u64,
}

/// The horizontal axis, and where it is on the sheet.
struct TimeAxis {
    axis: Axis,
    pixels: Range<f64>,
    ticks: Vec<(f64, String)>,
}

impl TimeAxis {
    fn x(&self, seconds: f64) -> f64 {
        self.axis.position(seconds, &self.pixels)
    }
}

impl Panel {
    fn result(&self) -> Span {
        match self.tone.filter(|_| !self.result.is_empty()) {
            Some(Tone::Bad) => Span::bold(&format!("✗ {}", self.result), BAD),
            Some(Tone::Good) => Span::bold(&format!("✓ {}", self.result), FIRST),
            Some(Tone::Neutral) => Span::bold(&format!("not decided: {}", self.result), INK),
            None => Span::plain(&self.result, INK),
        }
    }
}

impl Timeline {
    pub fn plot(&self) -> Plot {
        all_widths(|width| self.draw(width))
    }

    pub fn description(&self) -> String {
        let row = |row: &Row| {
            rows::summary(&row.readings)
                .iter()
                .fold(row.label.clone(), |text, span| text + " " + &span.text)
        };
        let panels = self.panels.iter().flat_map(|panel| {
            [format!("{} {}", panel.label, panel.result().text)]
                .into_iter()
                .chain(panel.rows.iter().map(row))
        });
        panels.filter(|text| !text.trim().is_empty()).collect::<Vec<_>>().join("; ")
    }

    fn draw(&self, width: u32) -> Drawing {
        let (sheet, height) = self.layout(width);
        sheet.draw(height)
    }

    fn layout(&self, width: u32) -> (Sheet, f64) {
        let (mut sheet, edges) = (Sheet::new(width), 1.0..f64::from(width) - 1.0);
        let rows = || self.panels.iter().flat_map(|panel| &panel.rows);
        let has_values = rows().any(|row| !matches!(row.readings, Readings::Requests { .. }));
        let time = self.time_axis(if has_values { GUTTER } else { 12.0 }..edges.end - 22.0);
        let mut y = 2.0;
        for panel in &self.panels {
            let mut heading = vec![Span::bold(&panel.label, INK), panel.result()];
            // A row without a label shares the heading's line, unless its numbers would follow those of the result.
            let is_shared = panel.result.is_empty()
                && panel.rows.first().is_some_and(|row| row.label.is_empty());
            if let Some(row) = panel.rows.first().filter(|_| is_shared) {
                heading.extend(rows::summary(&row.readings));
            }
            y = sheet.paragraph(edges.clone(), y, &heading);
            y = period_labels(&mut sheet, &panel.periods, &time, &edges, y);
            for (index, row) in panel.rows.iter().enumerate() {
                if index > 0 || !is_shared {
                    let label =
                        Span { is_bold: panel.label.is_empty(), ..Span::plain(&row.label, INK) };
                    let header = [vec![label], rows::summary(&row.readings)].concat();
                    y = sheet.paragraph(edges.clone(), y + 3.0, &header);
                }
                // Rows that readers compare have one scale.
                let peers: Vec<_> = rows().filter(|other| other.label == row.label).collect();
                let band = y + 4.0..y + 4.0 + rows::height(&row.readings, &peers, rows().count());
                shade(&mut sheet, panel, &time, &band);
                y = rows::draw(&mut sheet, &row.readings, &peers, &time, panel.length, &band) + 5.0;
            }
            y += 12.0;
        }
        y -= 12.0;
        sheet.line(vec![(time.pixels.start, y), (time.pixels.end, y)], MUTED, 1.0);
        for (at, label) in &time.ticks {
            sheet.line(vec![(time.x(*at), y), (time.x(*at), y + 4.0)], MUTED, 1.0);
            sheet.text((time.x(*at), y + 14.0), Span::plain(label, MUTED), HPos::Center);
        }
        (sheet, y + 24.0)
    }

    fn time_axis(&self, pixels: Range<f64>) -> TimeAxis {
        let length = self.panels.iter().map(|panel| panel.length).fold(0.0, f64::max);
        let unit =
            if length > 240.0 { Scale::Linear(60.0, " min") } else { Scale::Linear(1.0, " s") };
        let axis = Axis::up_to(length, unit);
        let ticks = axis.ticks(if pixels.end - pixels.start > 400.0 { 10 } else { 6 });
        TimeAxis { axis, pixels, ticks }
    }
}

/// Draws the faults, the phases and the grid behind one row.
fn shade(sheet: &mut Sheet, panel: &Panel, time: &TimeAxis, band: &Range<f64>) {
    let vertical = |x, paint| Shape::Line(vec![(x, band.start), (x, band.end)], paint, 1.0);
    for period in &panel.periods {
        for (from, to) in &period.times {
            let (from, to) = (time.x(*from), time.x(*to));
            if !period.is_fault {
                sheet.background.push(vertical(from, GRID));
            } else if to - from < 2.0 {
                // Not in the background, so that the name of a limit avoids it.
                sheet.shapes.push(vertical(from, BAD));
            } else {
                let corners = [(from, band.start), (to, band.end)];
                sheet.background.push(Shape::Area(corners, BAD.mix(0.14)));
            }
        }
    }
}

/// Writes each label above a bar over its periods, in the first line that has room for both. Returns the bottom.
fn period_labels(
    sheet: &mut Sheet,
    periods: &[NamedPeriod],
    time: &TimeAxis,
    edges: &Range<f64>,
    top: f64,
) -> f64 {
    let mut lines: Vec<Vec<Range<f64>>> = Vec::new();
    let mut placed = Vec::new();
    for period in periods.iter().filter(|period| !period.label.is_empty()) {
        let bars: Vec<_> =
            period.times.iter().map(|(from, to)| (time.x(*from), time.x(*to))).collect();
        let from = bars.iter().map(|bar| bar.0).fold(f64::INFINITY, f64::min);
        let to = bars.iter().map(|bar| bar.1.max(bar.0 + 2.0)).fold(from, f64::max);
        let label = Span {
            is_bold: period.is_fault,
            ..Span::plain(&period.label, if period.is_fault { BAD } else { MUTED })
        };
        let width = label.width().min(edges.end - edges.start);
        let left = ((from + to - width) / 2.0).min(edges.end - width).max(edges.start);
        let used = left.min(from) - 3.0..(left + width).max(to) + 3.0;
        let has_room = |line: &Vec<Range<f64>>| {
            line.iter().all(|other| other.end <= used.start || used.end <= other.start)
        };
        let line = lines.iter().position(has_room).unwrap_or_else(|| {
            lines.push(Vec::new());
            lines.len() - 1
        });
        lines[line].push(used);
        placed.push((line, left..left + width + 0.1, label, bars));
    }
    let mut y = top;
    for line in 0..lines.len() {
        let in_line = || placed.iter().filter(|(of, ..)| *of == line);
        let heights = in_line().map(|(_, room, label, _)| {
            wrapped(std::slice::from_ref(label), room.end - room.start).len()
        });
        let bottom = y + heights.max().unwrap_or(1).max(1) as f64 * LINE_HEIGHT + 2.0;
        for (_, room, label, bars) in in_line() {
            sheet.paragraph(room.clone(), y, std::slice::from_ref(label));
            for (from, to) in bars {
                sheet.line(vec![(*from, bottom), (to.max(from + 2.0), bottom)], label.paint, 3.0);
            }
        }
        y = bottom + 3.0;
    }
    y
}

#[cfg(test)]
mod tests;
