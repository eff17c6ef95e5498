//! A chart of plotters in the style of the pages. Places are in the units of its axes, sizes in pixels.

use std::ops::Range;

use plotters::element::{Drawable, PointCollection};
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use super::scale::{Axis, Scale};
use super::svg::{Canvas, FINE, canvas, set_hover};
use super::{BAD, Drawing, GRID, MUTED, Paint, Size, Window};

pub(super) type Place = (f64, f64);

/// Top, right, bottom and left margin, with room for both axes and their titles.
pub(super) const MARGINS: [i32; 4] = [30, 28, 46, 62];

pub(super) struct Frame<'a> {
    pub x: Range<f64>,
    pub y: Range<f64>,
    chart: ChartContext<'a, SVGBackend<'a>, Cartesian2d<Axis, Axis>>,
    canvas: Canvas<'a>,
}

/// Draws the grid and both axes with their titles, and then runs `draw`.
pub(super) fn chart(
    size: Size,
    margins: [i32; 4],
    (x, x_title): (&Axis, &str),
    (y, y_title): (&Axis, &str),
    draw: impl FnOnce(&mut Frame<'_>),
) -> Drawing {
    let [top, right, bottom, left] = margins.map(|margin| margin * FINE);
    canvas(size, |canvas| {
        let mut builder = ChartBuilder::on(canvas);
        builder
            .margin_top(top)
            .margin_right(right)
            .x_label_area_size(bottom)
            .y_label_area_size(left);
        let Ok(mut chart) = builder.build_cartesian_2d(x.clone(), y.clone()) else { return };
        let (width, height) = chart.plotting_area().dim_in_pixel();
        let ticks =
            |length: u32, each: u32| (length / FINE.unsigned_abs() / each).clamp(4, 9) as usize;
        let _ = chart
            .configure_mesh()
            .x_labels(ticks(width, 54))
            .y_labels(if matches!(y.1, Scale::Log(_)) { ticks(height, 19) } else { 5 })
            .bold_line_style(stroke(GRID, 1))
            .light_line_style(TRANSPARENT)
            .axis_style(TRANSPARENT)
            .set_all_tick_mark_size(4 * FINE)
            .label_style(font(MUTED, HPos::Left, FontStyle::Normal))
            .draw();
        let mut frame = Frame { x: x.range(), y: y.range(), chart, canvas: canvas.clone() };
        frame.text((x.0.end, y.0.start), (0, 35), x_title, MUTED, HPos::Right);
        frame.text((x.0.start, y.0.end), (4 - margins[3], -18), y_title, MUTED, HPos::Left);
        draw(&mut frame);
    })
}

pub(super) fn stroke(paint: Paint, width: u32) -> ShapeStyle {
    paint.stroke_width(width * FINE.unsigned_abs())
}

/// The page sets the family, and the canvas the size.
pub(super) fn font(paint: Paint, anchor: HPos, style: FontStyle) -> TextStyle<'static> {
    let font = FontDesc::new(FontFamily::SansSerif, 1.0, style);
    TextStyle { font, color: paint.to_backend_color(), pos: Pos::new(anchor, VPos::Center) }
}

impl<'a> Frame<'a> {
    /// Draws `series`, which shows `hover` under the pointer.
    pub fn series<E>(&mut self, series: impl IntoIterator<Item = E>, hover: &str)
    where
        E: Drawable<SVGBackend<'a>>,
        for<'e> &'e E: PointCollection<'e, Place>,
    {
        set_hover(&self.canvas, hover);
        let _ = self.chart.draw_series::<_, E, E, _>(series);
        set_hover(&self.canvas, "");
    }

    pub fn line(&mut self, points: &[Place], paint: Paint, width: u32, hover: &str) {
        self.series(LineSeries::new(points.iter().copied(), stroke(paint, width)), hover);
    }

    pub fn vertical(&mut self, x: f64, paint: Paint, width: u32, hover: &str) {
        self.line(&[(x, self.y.start), (x, self.y.end)], paint, width, hover);
    }

    /// A line with a cap at each end, which reaches `(dx, dy)` to both sides.
    pub fn interval(&mut self, ends: [Place; 2], (dx, dy): Place, paint: Paint) {
        let [first, last] = ends.map(|(x, y)| [(x - dx, y - dy), (x + dx, y + dy)]);
        self.series([first, ends, last].map(|line| PathElement::new(line, stroke(paint, 2))), "");
    }

    pub fn dot(&mut self, at: Place, radius: i32, paint: Paint, hover: &str) {
        self.series([Circle::new(at, radius * FINE, paint.filled())], hover);
    }

    pub fn triangle(&mut self, at: Place, paint: Paint, hover: &str) {
        self.series([TriangleMarker::new(at, 7 * FINE, paint.filled())], hover);
    }

    pub fn area(&mut self, corners: [Place; 2], paint: Paint, hover: &str) {
        self.series([Rectangle::new(corners, paint.filled())], hover);
    }

    pub fn pixels(&self, at: Place) -> (i32, i32) {
        let (x, y) = self.chart.backend_coord(&at);
        (x / FINE, y / FINE)
    }

    /// Writes `text` at a distance of `by` pixels from `at`.
    pub fn text(&mut self, at: Place, by: (i32, i32), text: &str, paint: Paint, anchor: HPos) {
        let (x, y) = self.chart.backend_coord(&at);
        if !text.is_empty() {
            let style = font(paint, anchor, FontStyle::Normal);
            let _ = self.canvas.draw_text(text, &style, (x + by.0 * FINE, y + by.1 * FINE));
        }
    }

    /// Writes the names of lines, and moves those up that would overlap.
    pub fn names(&mut self, mut names: Vec<(Place, &str, Paint)>, by: (i32, i32), anchor: HPos) {
        names.sort_by(|a, b| a.0.1.total_cmp(&b.0.1));
        let mut last = i32::MAX;
        for (at, name, paint) in names {
            let y = self.pixels(at).1;
            last = y.min(last - 16);
            self.text(at, (by.0, by.1 + last - y), name, paint, anchor);
        }
    }

    /// Marks faults on an x axis of seconds.
    pub fn windows(&mut self, windows: &[Window]) {
        for Window { name, from, to } in windows {
            let corner = (from.seconds(), self.y.start);
            match to {
                Some(to) => self.area([corner, (to.seconds(), self.y.end)], BAD.mix(0.12), name),
                None => self.vertical(corner.0, BAD, 2, name),
            }
        }
    }
}
