//! Charts of a headline number: bars by system, or curves over an axis of the matrix. Problems are marked by both
//! colour and symbol.
//!
//! A tone says whether a result is good, bad or neither.

use kab_verdict::number::{Number, Unit};
use kab_verdict::tone::Tone;
use plotters::series::DashedLineSeries;
use plotters::style::text_anchor::HPos;

use super::frame::{chart, stroke};
use super::lines::{COLOURS, formatted};
use super::scale::{Axis, Scale};
use super::svg::SUBPIXELS;
use super::{BAD, Drawing, FIRST, GOOD, INK, MUTED, Paint, Plot, Size, file, responsive};

/// A horizontal bar, coloured by its verdict.
#[derive(Debug, Clone, PartialEq)]
pub struct Bar {
    pub name: String,
    pub number: Number,
    pub tone: Tone,
}

/// One point of a curve.
#[derive(Debug, Clone, PartialEq)]
pub struct Point {
    pub value: f64,
    /// `None` if no claim applies to the point.
    pub tone: Option<Tone>,
}

/// A measurement over the values of an axis.
#[derive(Debug, Clone, PartialEq)]
pub struct Curves {
    /// The title of the x axis.
    pub over: String,
    /// The labels of the x axis. They are evenly spaced, regardless of their values.
    pub values: Vec<String>,
    /// The title of the y axis.
    pub what: String,
    pub unit: Unit,
    /// The claim's threshold, drawn as a dashed line.
    pub limit: Option<Number>,
    /// The name of each line, and a point for each of `values` that was measured.
    pub lines: Vec<(String, Vec<Option<Point>>)>,
}

/// Returns the colour of a tone, and a symbol for colour-blind readers.
const fn tone_style(tone: Tone) -> (Paint, &'static str) {
    match tone {
        Tone::Bad => (BAD, "✗"),
        Tone::Good => (GOOD, "✓"),
        Tone::Neutral => (MUTED, "•"),
    }
}

/// Fills a column of text on a code host, and is still readable on a phone.
const FILE_WIDTH: u32 = 560;

/// Draws `bars`, each below its name and its number.
/// A line marks `limit`, the claim's threshold.
pub fn bars(bars: &[Bar], limit: Option<&Number>) -> Plot {
    let draw = |width| draw_bars(width, bars, limit, tone_style);
    Plot { file: Some(draw(FILE_WIDTH)), ..responsive(0, 0, |size| draw(size.width)) }
}

/// Draws `bars` as a thumbnail.
pub fn small_bars(bars: &[Bar], limit: Option<&Number>) -> Drawing {
    draw_bars(300, bars, limit, tone_style)
}

/// Returns a complete SVG file. Each bar is given as label, value and formatted value.
pub fn bar_file(title: &str, bars: &[(String, f64, String)]) -> String {
    let bars = bars.iter().cloned().map(|(name, value, text)| {
        let number = Number { text, value: Some(value), ..Number::default() };
        Bar { name, number, tone: Tone::Neutral }
    });
    file(title, &[], &draw_bars(FILE_WIDTH, &bars.collect::<Vec<_>>(), None, |_| (FIRST, "")))
}

fn draw_bars(
    width: u32,
    bars: &[Bar],
    limit: Option<&Number>,
    mark: fn(Tone) -> (Paint, &'static str),
) -> Drawing {
    let limit = limit.and_then(|limit| Some((limit.value?, &limit.text)));
    let ends = bars.iter().flat_map(|bar| [bar.number.value, bar.number.ends.map(|ends| ends.1)]);
    let max = ends.flatten().chain(limit.map(|(at, _)| at)).fold(0.0, f64::max);
    let rows = u32::try_from(bars.len()).unwrap_or(1).max(1);
    let (x, y) = (Axis::without_ticks(max), Axis::without_ticks(f64::from(rows)));
    let bottom: i32 = if limit.is_some() { 24 } else { 2 };
    let size = Size { width, height: 42 * rows + 2 + bottom.unsigned_abs() };
    chart(size, [2, 2, bottom, 2], (&x, ""), (&y, ""), |frame| {
        for (bar, low) in bars.iter().zip((0..rows).rev().map(f64::from)) {
            let (paint, sign) = mark(bar.tone);
            let value = format!("{sign} {}", bar.number.text);
            // A character is about 6.9 pixels wide.
            let room = f64::from(width) / 6.9 - value.chars().count() as f64 - 2.0;
            frame.text((0.0, low + 0.7), (0, 0), &shortened(&bar.name, room), INK, HPos::Left);
            frame.text((x.0.end, low + 0.7), (0, 0), &value, paint, HPos::Right);
            let hover = format!("{}: {}", bar.name, bar.number.with_range());
            let length = bar.number.value.unwrap_or_default().max(max * 0.003);
            frame.area([(0.0, low + 0.22), (length, low + 0.48)], paint, &hover);
            if let Some((from, to)) = bar.number.ends {
                frame.line(&[(from, low + 0.35), (to, low + 0.35)], INK, 2, "");
            }
        }
        if let Some((at, text)) = limit {
            // One piece per bar, so that the line does not cross the labels.
            for low in (0..rows).map(f64::from) {
                frame.line(&[(at, low), (at, low + 0.54)], INK, 1, "");
            }
            let anchor = if at < max / 2.0 { HPos::Left } else { HPos::Right };
            frame.text((at, 0.0), (0, 12), &format!("limit: {text}"), MUTED, anchor);
        }
    })
}

/// Truncates `text` to `room` characters, with an ellipsis.
fn shortened(text: &str, room: f64) -> String {
    if text.chars().count() as f64 <= room {
        return text.to_owned();
    }
    let fits = text.chars().zip(1..).take_while(|(_, n)| f64::from(*n) < room);
    fits.map(|(c, _)| c).chain(['…']).collect()
}

impl Curves {
    /// Draws the curves in full size.
    pub fn plot(&self) -> Plot {
        let file = Some(self.draw(Size { width: FILE_WIDTH, height: 280 }));
        Plot { file, ..responsive(300, 260, |size| self.draw(size)) }
    }

    /// Draws the curves as a thumbnail.
    pub fn small(&self) -> Drawing {
        self.draw(Size { width: 300, height: 190 })
    }

    /// Returns n such that every nth label fits on an axis of `width` pixels without overlap.
    fn label_stride(&self, width: u32) -> usize {
        // A character is about 7 pixels wide.
        let widest = self.values.iter().map(|value| value.chars().count() * 7).max().unwrap_or(0);
        let room = width as usize / self.values.len().max(1);
        widest.div_ceil(room.max(1)).max(1)
    }

    fn draw(&self, size: Size) -> Drawing {
        let points = self.lines.iter().flat_map(|(_, points)| points.iter().flatten());
        let limit = self.limit.as_ref().and_then(|limit| Some((limit.value?, &limit.text)));
        let values = points.map(|point| point.value).chain(limit.map(|(at, _)| at));
        let (y, title) = Axis::of_values(&values.collect::<Vec<_>>(), self.unit, &self.what);
        let ticks = self.values.iter().enumerate().map(|(n, value)| (n as f64, value.clone()));
        let ticks = ticks.step_by(self.label_stride(size.width - 62 - 16)).collect();
        let x = Axis(-0.3..self.values.len().max(1) as f64 - 0.6, Scale::Named(ticks));
        chart(size, [30, 16, 46, 62], (&x, &self.over), (&y, &title), |frame| {
            if let Some((at, text)) = limit {
                let ends = [(x.0.start, at), (x.0.end, at)];
                frame.series(
                    DashedLineSeries::new(ends, 8 * SUBPIXELS, 6 * SUBPIXELS, stroke(INK, 1)),
                    "",
                );
                frame.text(ends[0], (4, -9), &format!("limit: {text}"), INK, HPos::Left);
            }
            let mut names = Vec::new();
            for ((name, points), colour) in self.lines.iter().zip(COLOURS) {
                let has_verdicts = points.iter().flatten().any(|point| point.tone.is_some());
                let measured =
                    || points.iter().enumerate().filter_map(|(n, p)| Some((n, p.as_ref()?)));
                let path: Vec<_> = measured().map(|(n, point)| (n as f64, point.value)).collect();
                frame.line(&path, if has_verdicts { MUTED } else { colour }, 2, "");
                for (n, point) in measured() {
                    let (at, value) = ((n as f64, point.value), formatted(point.value, self.unit));
                    let hover = format!("{name}, {} {}: {value}", self.over, self.values[n]);
                    match point.tone {
                        Some(Tone::Bad) => frame.triangle(at, BAD, &hover),
                        Some(tone) => frame.dot(at, 4, tone_style(tone).0, &hover),
                        None => frame.dot(at, 3, if has_verdicts { MUTED } else { colour }, &hover),
                    }
                }
                names.extend(path.last().map(|end| (*end, name.as_str(), INK)));
            }
            if self.lines.len() > 1 {
                frame.names(names, (0, -13), HPos::Right);
            }
        })
    }
}
