//! The chart that proves a finding: its number for each system, or over an axis of the matrix.
//! Colours say good or bad news, and so do signs.

use kab_verdict::number::{Number, Unit};
use kab_verdict::tone::Tone;
use plotters::series::DashedLineSeries;
use plotters::style::text_anchor::HPos;

use super::frame::{chart, stroke};
use super::lines::{COLOURS, formatted};
use super::scale::{Axis, Scale};
use super::svg::FINE;
use super::{BAD, Drawing, FIRST, GOOD, INK, MUTED, Paint, Plot, Size, both, file};

/// One bar.
#[derive(Debug, Clone, PartialEq)]
pub struct Bar {
    /// Of what.
    pub name: String,
    /// How long it is.
    pub number: Number,
    /// Whether that is good or bad news.
    pub tone: Tone,
}

/// One point of a curve.
#[derive(Debug, Clone, PartialEq)]
pub struct Point {
    /// How high it is.
    pub value: f64,
    /// Whether that is good or bad news; none where nothing of the kind was judged.
    pub tone: Option<Tone>,
}

/// A measurement over the values of an axis.
#[derive(Debug, Clone, PartialEq)]
pub struct Curves {
    /// What the axis is called.
    pub over: String,
    /// Its values, which stand at equal distances, whatever they are.
    pub values: Vec<String>,
    /// What is measured.
    pub what: String,
    /// In what.
    pub unit: Unit,
    /// What the claim compares it with.
    pub limit: Option<Number>,
    /// Lines by name, each with a point for every value, or none where nothing was measured.
    pub lines: Vec<(String, Vec<Option<Point>>)>,
}

/// The colour of a tone, and a sign for those who cannot see it.
const fn marked(tone: Tone) -> (Paint, &'static str) {
    match tone {
        Tone::Bad => (BAD, "✗"),
        Tone::Good => (GOOD, "✓"),
        Tone::Neutral => (MUTED, "•"),
    }
}

/// Fills a column of text on a code host, and is still readable on a phone.
const FILE_WIDTH: u32 = 560;

/// Draws `bars`, each below its name and its number.
pub fn bars(bars: &[Bar], limit: Option<&Number>) -> Plot {
    let draw = |width| draw_bars(width, bars, limit, marked);
    Plot { file: Some(draw(FILE_WIDTH)), ..both(0, 0, |size| draw(size.width)) }
}

/// The same in the size of a stamp.
pub fn small_bars(bars: &[Bar], limit: Option<&Number>) -> Drawing {
    draw_bars(300, bars, limit, marked)
}

/// An SVG file of horizontal bars, each from its label, its value, and the value as text.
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
    let most = ends.flatten().chain(limit.map(|(at, _)| at)).fold(0.0, f64::max);
    let rows = u32::try_from(bars.len()).unwrap_or(1).max(1);
    let (x, y) = (Axis::without_ticks(most), Axis::without_ticks(f64::from(rows)));
    let bottom: i32 = if limit.is_some() { 24 } else { 2 };
    let size = Size { width, height: 42 * rows + 2 + bottom.unsigned_abs() };
    chart(size, [2, 2, bottom, 2], (&x, ""), (&y, ""), |frame| {
        for (bar, low) in bars.iter().zip((0..rows).rev().map(f64::from)) {
            let (paint, sign) = mark(bar.tone);
            let value = format!("{sign} {}", bar.number.text);
            // About the width of a letter.
            let room = f64::from(width) / 6.9 - value.chars().count() as f64 - 2.0;
            frame.text((0.0, low + 0.7), (0, 0), &shortened(&bar.name, room), INK, HPos::Left);
            frame.text((x.0.end, low + 0.7), (0, 0), &value, paint, HPos::Right);
            let hover = format!("{}: {}", bar.name, bar.number.whole());
            let length = bar.number.value.unwrap_or_default().max(most * 0.003);
            frame.area([(0.0, low + 0.22), (length, low + 0.48)], paint, &hover);
            if let Some((from, to)) = bar.number.ends {
                frame.line(&[(from, low + 0.35), (to, low + 0.35)], INK, 2, "");
            }
        }
        if let Some((at, text)) = limit {
            // In pieces, which leave out the names.
            for low in (0..rows).map(f64::from) {
                frame.line(&[(at, low), (at, low + 0.54)], INK, 1, "");
            }
            let anchor = if at < most / 2.0 { HPos::Left } else { HPos::Right };
            frame.text((at, 0.0), (0, 12), &format!("limit: {text}"), MUTED, anchor);
        }
    })
}

/// `text`, cut off where there is no more room.
fn shortened(text: &str, room: f64) -> String {
    if text.chars().count() as f64 <= room {
        return text.to_owned();
    }
    let fits = text.chars().zip(1..).take_while(|(_, n)| f64::from(*n) < room);
    fits.map(|(c, _)| c).chain(['…']).collect()
}

impl Curves {
    /// Draws them.
    pub fn plot(&self) -> Plot {
        let file = Some(self.draw(Size { width: FILE_WIDTH, height: 280 }));
        Plot { file, ..both(300, 260, |size| self.draw(size)) }
    }

    /// The same in the size of a stamp.
    pub fn small(&self) -> Drawing {
        self.draw(Size { width: 300, height: 190 })
    }

    /// Which of the values are written below an axis of `width` pixels, so that they do not touch:
    /// every first, second, and so on.
    fn step(&self, width: u32) -> usize {
        // About the width of a letter.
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
        let ticks = ticks.step_by(self.step(size.width - 62 - 16)).collect();
        let x = Axis(-0.3..self.values.len().max(1) as f64 - 0.6, Scale::Named(ticks));
        chart(size, [30, 16, 46, 62], (&x, &self.over), (&y, &title), |frame| {
            if let Some((at, text)) = limit {
                let ends = [(x.0.start, at), (x.0.end, at)];
                frame.series(DashedLineSeries::new(ends, 8 * FINE, 6 * FINE, stroke(INK, 1)), "");
                frame.text(ends[0], (4, -9), &format!("limit: {text}"), INK, HPos::Left);
            }
            let mut names = Vec::new();
            for ((name, points), colour) in self.lines.iter().zip(COLOURS) {
                let judged = points.iter().flatten().any(|point| point.tone.is_some());
                let there =
                    || points.iter().enumerate().filter_map(|(n, p)| Some((n, p.as_ref()?)));
                let way: Vec<_> = there().map(|(n, point)| (n as f64, point.value)).collect();
                frame.line(&way, if judged { MUTED } else { colour }, 2, "");
                for (n, point) in there() {
                    let (at, value) = ((n as f64, point.value), formatted(point.value, self.unit));
                    let hover = format!("{name}, {} {}: {value}", self.over, self.values[n]);
                    match point.tone {
                        Some(Tone::Bad) => frame.triangle(at, BAD, &hover),
                        Some(tone) => frame.dot(at, 4, marked(tone).0, &hover),
                        None => frame.dot(at, 3, if judged { MUTED } else { colour }, &hover),
                    }
                }
                names.extend(way.last().map(|end| (*end, name.as_str(), INK)));
            }
            if self.lines.len() > 1 {
                frame.names(names, (0, -13), HPos::Right);
            }
        })
    }
}
