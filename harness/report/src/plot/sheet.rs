//! A surface in pixels for pictures whose height follows from their labels. It wraps texts, finds free places for
//! them, and passes the shapes to plotters at the end.

use std::ops::Range;

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::frame::font;
use super::svg::{SUBPIXELS, canvas};
use super::{Drawing, Paint, Size};

/// `(x, y)` in pixels, from the top left.
pub(super) type Pixel = (f64, f64);

pub(super) const LINE_HEIGHT: f64 = 17.0;

/// A text in one style.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Span {
    pub text: String,
    pub paint: Paint,
    pub is_bold: bool,
}

impl Span {
    pub fn plain(text: &str, paint: Paint) -> Self {
        Self { text: text.to_owned(), paint, is_bold: false }
    }

    pub fn bold(text: &str, paint: Paint) -> Self {
        Self { is_bold: true, ..Self::plain(text, paint) }
    }

    /// An upper estimate for Helvetica and Arial, because an SVG cannot measure its text.
    pub fn width(&self) -> f64 {
        self.text.chars().map(|c| self.width_of(c)).sum()
    }

    fn width_of(&self, c: char) -> f64 {
        let width = match c {
            'i' | 'j' | 'l' | '\'' | '|' => 3.2,
            ' ' | '.' | ',' | ':' | ';' | 'f' | 't' | 'I' | '/' => 3.8,
            'r' | '(' | ')' | '-' => 4.6,
            'm' | 'M' | 'W' | '%' | '@' => 12.0,
            'w' | 'A'..='Z' | '&' => 9.6,
            _ if c.is_ascii() || "µ×".contains(c) => 7.4,
            _ => 13.0,
        };
        if self.is_bold { width * 1.09 } else { width }
    }
}

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Shape {
    /// The position is at half the height of the line.
    Text(Pixel, Span, Alignment),
    Line(Vec<Pixel>, Paint, f64),
    Dot(Pixel, Paint, f64),
    Area([Pixel; 2], Paint),
}

/// The share of a text's width that is left of its position.
pub(super) type Alignment = f64;

#[derive(Debug)]
pub(super) struct Sheet {
    width: u32,
    /// Shades and grid lines, on which a label may stand.
    pub background: Vec<Shape>,
    pub shapes: Vec<Shape>,
}

impl Sheet {
    pub const fn new(width: u32) -> Self {
        Self { width, background: Vec::new(), shapes: Vec::new() }
    }

    pub fn text(&mut self, at: Pixel, span: Span, anchor: HPos) {
        let alignment = match anchor {
            HPos::Left => 0.0,
            HPos::Center => 0.5,
            HPos::Right => 1.0,
        };
        self.shapes.push(Shape::Text(at, span, alignment));
    }

    pub fn line(&mut self, points: Vec<Pixel>, paint: Paint, width: f64) {
        self.shapes.push(Shape::Line(points, paint, width));
    }

    pub fn dashed(&mut self, from: Pixel, to: Pixel, paint: Paint, width: f64) {
        let points: Vec<_> = along(from, to, 5.0).collect();
        for dash in points.as_chunks::<2>().0 {
            self.line(dash.to_vec(), paint, width);
        }
    }

    pub fn dot(&mut self, at: Pixel, paint: Paint, radius: f64) {
        self.shapes.push(Shape::Dot(at, paint, radius));
    }

    pub fn cross(&mut self, (x, y): Pixel, paint: Paint, radius: f64) {
        for dy in [radius, -radius] {
            self.line(vec![(x - radius, y - dy), (x + radius, y + dy)], paint, radius / 2.0);
        }
    }

    /// Writes `spans` after each other between the two `edges`, from `top` on. Returns the bottom.
    pub fn paragraph(&mut self, edges: Range<f64>, top: f64, spans: &[Span]) -> f64 {
        let lines = wrapped(spans, edges.end - edges.start);
        let mut y = top;
        for line in lines {
            for (x, span) in line {
                self.text((edges.start + x, y + LINE_HEIGHT / 2.0), span, HPos::Left);
            }
            y += LINE_HEIGHT;
        }
        y
    }

    /// Writes `span` from the first of `places` on where it stays within `edges` and touches nothing. Returns false
    /// if there is none.
    pub fn label(
        &mut self,
        span: Span,
        edges: &Range<f64>,
        places: impl IntoIterator<Item = Pixel>,
    ) -> bool {
        let is_free = |(x, y): &Pixel| {
            let (xs, ys) = (x - 4.0..x + span.width() + 4.0, y - 8.5..y + 8.5);
            let is_inside = |(x, y): Pixel| xs.contains(&x) && ys.contains(&y);
            let touches = |shape: &Shape| match shape {
                Shape::Text(at, other, alignment) => {
                    let left = at.0 - other.width() * alignment;
                    left < xs.end && xs.start < left + other.width() && (at.1 - y).abs() < 15.0
                }
                Shape::Line(points, ..) => {
                    points.windows(2).flat_map(|ends| along(ends[0], ends[1], 3.0)).any(is_inside)
                }
                Shape::Dot(at, ..) => is_inside(*at),
                Shape::Area(..) => false,
            };
            edges.start <= *x && x + span.width() <= edges.end && !self.shapes.iter().any(touches)
        };
        let place = places.into_iter().find(is_free);
        place.map(|at| self.text(at, span, HPos::Left)).is_some()
    }

    pub fn draw(&self, height: f64) -> Drawing {
        let height = (fine(height) / SUBPIXELS).unsigned_abs() + 1;
        let point = |(x, y): &Pixel| (fine(*x), fine(*y));
        canvas(Size { width: self.width, height }, |canvas| {
            for shape in self.background.iter().chain(&self.shapes) {
                let _ = match shape {
                    Shape::Text(at, span, alignment) => {
                        let anchor = match alignment {
                            0.0 => HPos::Left,
                            1.0 => HPos::Right,
                            _ => HPos::Center,
                        };
                        let style = if span.is_bold { FontStyle::Bold } else { FontStyle::Normal };
                        canvas.area.draw_text(
                            &span.text,
                            &font(span.paint, anchor, style),
                            point(at),
                        )
                    }
                    Shape::Line(points, paint, width) => {
                        let points: Vec<_> = points.iter().map(point).collect();
                        let width = fine(*width).unsigned_abs().max(1);
                        canvas.area.draw(&PathElement::new(points, paint.stroke_width(width)))
                    }
                    Shape::Dot(at, paint, radius) => {
                        canvas.area.draw(&Circle::new(point(at), fine(*radius), paint.filled()))
                    }
                    Shape::Area(corners, paint) => canvas
                        .area
                        .draw(&Rectangle::new(corners.each_ref().map(point), paint.filled())),
                };
            }
        })
    }
}

#[allow(clippy::cast_possible_truncation, reason = "limited to far less than i32::MAX")]
fn fine(pixels: f64) -> i32 {
    (pixels.clamp(-1e6, 1e6) * f64::from(SUBPIXELS)).round() as i32
}

/// Returns points from `from` to `to`, at most `step` pixels apart.
fn along(from: Pixel, to: Pixel, step: f64) -> impl Iterator<Item = Pixel> {
    let parts = (fine((to.0 - from.0).hypot(to.1 - from.1) / step) / SUBPIXELS + 1).min(2000);
    let shares = (0..=parts).map(move |part| f64::from(part) / f64::from(parts));
    shares.map(move |share| (from.0 + (to.0 - from.0) * share, from.1 + (to.1 - from.1) * share))
}

/// Breaks `spans` into lines of at most `room` pixels. Each piece has its distance from the start of its line.
/// A span moves to the next line as a whole if that keeps it together.
pub(super) fn wrapped(spans: &[Span], room: f64) -> Vec<Vec<(f64, Span)>> {
    const GAP: f64 = 12.0;
    let mut lines: Vec<Vec<(f64, Span)>> = Vec::new();
    for span in spans.iter().filter(|span| !span.text.trim().is_empty()) {
        if let Some(line) = lines.last_mut()
            && let Some(x) = line.last().map(|(x, last)| x + last.width() + GAP)
            && x + span.width() <= room
        {
            line.push((x, span.clone()));
            continue;
        }
        let mut rest = span.text.trim();
        while !rest.is_empty() {
            let mut used = 0.0;
            let too_wide = rest.char_indices().find(|(at, c)| {
                used += span.width_of(*c);
                used > room && *at > 0
            });
            let space = |end: usize| {
                if rest[end..].starts_with(' ') {
                    end
                } else {
                    rest[..end].rfind(' ').unwrap_or(end)
                }
            };
            let (line, later) = rest.split_at(too_wide.map_or(rest.len(), |(end, _)| space(end)));
            lines.push(vec![(0.0, Span { text: line.to_owned(), ..span.clone() })]);
            rest = later.trim_start();
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::super::INK;
    use super::*;

    proptest::proptest! {
        #[test]
        fn wrapping_loses_no_letter_and_stays_in_the_room(texts: [String; 3], room in 20.0..400.0) {
            let lines = wrapped(&texts.each_ref().map(|text| Span::bold(text, INK)), room);
            let pieces = || lines.iter().flatten();
            let letters = |text: String| text.split_whitespace().collect::<String>();
            assert_eq!(letters(pieces().map(|(_, span)| &*span.text).collect()), letters(texts.concat()));
            assert!(pieces().all(|(x, span)| x + span.width() <= room + 1e-6));
        }
    }

    #[test]
    fn a_label_avoids_lines_and_other_labels() {
        let mut sheet = Sheet::new(200);
        sheet.line(vec![(0.0, 10.0), (200.0, 10.0)], INK, 1.0);
        let mut place = || {
            sheet.label(
                Span::plain("a", INK),
                &(0.0..200.0),
                [(5.0, 12.0), (199.0, 40.0), (5.0, 40.0)],
            )
        };
        assert_eq!([place(), place()], [true, false]);
        assert!(matches!(sheet.shapes[1], Shape::Text((5.0, 40.0), ..)));
    }
}
