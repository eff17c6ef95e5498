//! The chart that proves a finding: its number for each system, or over an axis of the matrix.
//! Colours say good or bad news, and so do signs.

use kab_verdict::number::{Number, Unit};
use kab_verdict::tone::Tone;

use super::frame::{Anchor, Frame, Margins, TEXT};
use super::lines::{COLOURS, said, values_axis};
use super::percentiles::apart;
use super::scale::Axis;
use super::{BAD, Drawing, GOOD, INK, MUTED, Paint, Plot, Size, both};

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

const fn paint(tone: Tone) -> Paint {
    match tone {
        Tone::Bad => BAD,
        Tone::Good => GOOD,
        Tone::Neutral => MUTED,
    }
}

/// Height of a bar with its text.
const ROW: u32 = 42;

/// Draws `bars`, each below its name and its number.
pub fn bars(bars: &[Bar], limit: Option<&Number>) -> Plot {
    let height =
        ROW * u32::try_from(bars.len()).unwrap_or(1) + if limit.is_some() { 26 } else { 4 };
    both(height, height, |size| draw_bars(size, bars, limit))
}

/// The same in the size of a stamp.
pub fn small_bars(bars: &[Bar], limit: Option<&Number>) -> Drawing {
    let height =
        ROW * u32::try_from(bars.len()).unwrap_or(1) + if limit.is_some() { 26 } else { 4 };
    draw_bars(Size { width: 300, height, narrow: true }, bars, limit)
}

fn draw_bars(size: Size, bars: &[Bar], limit: Option<&Number>) -> Drawing {
    let limit = limit.and_then(|limit| Some((limit.value?, &limit.text)));
    let ends =
        bars.iter().flat_map(|bar| [bar.number.value, bar.number.ends.map(|(_, high)| high)]);
    let most = ends.flatten().chain(limit.map(|(at, _)| at)).fold(0.0, f64::max);
    let rows = bars.len() as f64;
    let x = Axis { range: 0.0..if most > 0.0 { most } else { 1.0 }, ticks: Vec::new() };
    let y = Axis { range: 0.0..rows, ticks: Vec::new() };
    let bottom = if limit.is_some() { 24 } else { 2 };
    let mut frame = Frame::new(size, Margins { top: 2, right: 2, bottom, left: 2 }, &x, &y);
    for (bar, place) in bars.iter().zip(1..) {
        let low = rows - f64::from(place);
        let paint = paint(bar.tone);
        let value = format!("{} {}", sign(bar.tone), bar.number.text);
        // About the width of a letter.
        let room = f64::from(size.width) / (TEXT * 0.53) - value.chars().count() as f64 - 2.0;
        frame.text((0.0, low + 0.62), (0.0, 0.0), &shortened(&bar.name, room), INK, Anchor::Start);
        frame.text((x.range.end, low + 0.62), (0.0, 0.0), &value, paint, Anchor::End);
        let title = format!("{}: {}", bar.name, bar.number.whole());
        let length = bar.number.value.unwrap_or_default().max(most * 0.003);
        frame.area([(0.0, low + 0.22), (length, low + 0.48)], paint, &title);
        if let Some((from, to)) = bar.number.ends {
            frame.line(&[(from, low + 0.35), (to, low + 0.35)], INK, 2);
        }
    }
    if let Some((at, text)) = limit {
        frame.line(&[(at, 0.0), (at, rows)], INK, 1);
        let anchor = if at < most / 2.0 { Anchor::Start } else { Anchor::End };
        frame.text((at, 0.0), (0.0, 16.0), &format!("limit: {text}"), MUTED, anchor);
    }
    frame.finish()
}

/// A sign for what a colour says.
const fn sign(tone: Tone) -> &'static str {
    match tone {
        Tone::Bad => "✗",
        Tone::Good => "✓",
        Tone::Neutral => "•",
    }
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
        both(300, 260, |size| self.draw(size))
    }

    /// The same in the size of a stamp.
    pub fn small(&self) -> Drawing {
        self.draw(Size { width: 300, height: 190, narrow: true })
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
        let (y, title, place) = values_axis(&values.collect::<Vec<_>>(), self.unit, &self.what);
        let ticks = self.values.iter().enumerate().map(|(n, value)| (n as f64, value.clone()));
        let ticks = ticks.step_by(self.step(size.width - 62 - 16)).collect();
        let x = Axis { range: -0.3..self.values.len() as f64 - 0.6, ticks };
        let margins = Margins { top: 30, right: 16, bottom: 46, left: 62 };
        let mut frame = Frame::new(size, margins, &x, &y);
        frame.y_title(&title);
        frame.x_title(&self.over);
        if let Some((at, text)) = limit {
            frame.dashed(place(at), INK);
            let at = (frame.x.start, place(at));
            frame.text(at, (4.0, -5.0), &format!("limit: {text}"), INK, Anchor::Start);
        }
        let mut names = Vec::new();
        for ((name, points), colour) in self.lines.iter().zip(COLOURS) {
            let judged = points.iter().flatten().any(|point| point.tone.is_some());
            let colour = if judged { MUTED } else { colour };
            let there = || points.iter().enumerate().filter_map(|(n, p)| Some((n, p.as_ref()?)));
            let way: Vec<_> = there().map(|(n, point)| (n as f64, place(point.value))).collect();
            frame.line(&way, colour, 2);
            for (n, point) in there() {
                let (at, value) = ((n as f64, place(point.value)), said(point.value, self.unit));
                let title = format!("{name}, {} {}: {value}", self.over, self.values[n]);
                match point.tone {
                    Some(Tone::Bad) => frame.triangle(at, 6, BAD, &title),
                    Some(tone) => frame.dot(at, 4, paint(tone), &title),
                    None => frame.dot(at, 3, colour, &title),
                }
            }
            names.extend(way.last().map(|end| (*end, name.as_str(), INK)));
        }
        if self.lines.len() > 1 {
            let gap = (frame.y.end - frame.y.start) * 16.0 / f64::from(size.height - 76);
            for (at, name, paint) in apart(names, gap) {
                frame.text(at, (0.0, -9.0), name, paint, Anchor::End);
            }
        }
        frame.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn point(value: f64, tone: Tone) -> Option<Point> {
        Some(Point { value, tone: Some(tone) })
    }

    #[test]
    fn every_value_has_its_place_and_what_was_not_measured_has_no_point() {
        let curves = Curves {
            over: "watchers".into(),
            values: ["1", "10", "100"].map(str::to_owned).into(),
            what: "latency".into(),
            unit: Unit::Seconds,
            limit: Some(Number { text: "1 s".into(), value: Some(1.0), ..Number::default() }),
            lines: vec![
                ("50/s".into(), vec![point(0.001, Tone::Good), None, point(3.0, Tone::Bad)]),
                ("10/s".into(), vec![point(0.002, Tone::Good); 3]),
            ],
        };
        for drawn in [curves.plot().wide.content, curves.small().content] {
            assert_eq!(drawn.matches("<circle").count(), 4, "{drawn}");
            assert_eq!(drawn.matches("<polygon").count(), 1, "{drawn}");
            for said in ["limit: 1 s", "50/s, watchers 100: 3.00 s", ">10/s</text>"] {
                assert!(drawn.contains(said), "{said}: {drawn}");
            }
            assert!(!drawn.contains('#'), "a colour of its own");
        }
    }

    #[test]
    fn a_bar_says_its_number_and_whether_it_is_good() {
        let bar = |name: &str, value: f64, tone| Bar {
            name: name.into(),
            number: Number {
                text: format!("{value} of 30"),
                value: Some(value),
                ..Number::default()
            },
            tone,
        };
        let all = [bar("Kubernetes", 12.0, Tone::Bad), bar("a <b> database", 0.0, Tone::Good)];
        let drawn = bars(&all, None).narrow.unwrap().content;
        assert!(drawn.contains("✗ 12 of 30") && drawn.contains("✓ 0 of 30"), "{drawn}");
        assert!(drawn.contains("a &lt;b&gt; database") && !drawn.contains("NaN"), "{drawn}");
    }
}
