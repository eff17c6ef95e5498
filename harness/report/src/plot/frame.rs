//! The grid, axes and drawing primitives that all charts share, on top of plotters. Positions are in axis units,
//! and sizes in pixels.

use std::ops::Range;

use plotters::element::{Drawable, PointCollection};
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use super::scale::{Axis, Scale};
use super::svg::{Canvas, SUBPIXELS, Svg, canvas};
use super::{BAD, Drawing, FaultWindow, GRID, MUTED, Paint, Size};

/// `(x, y)` in axis units.
pub(super) type Position = (f64, f64);

/// Top, right, bottom and left margin, with room for both axes and their titles.
pub(super) const MARGINS: [i32; 4] = [30, 28, 46, 62];

/// The plotting area of a chart, with the ranges of its axes.
pub(super) struct Frame<'a> {
    pub x: Range<f64>,
    pub y: Range<f64>,
    chart: ChartContext<'a, Svg, Cartesian2d<Axis, Axis>>,
    canvas: Canvas,
}

/// Draws the grid and both axes with their titles, and then runs `draw`.
pub(super) fn chart(
    size: Size,
    margins: [i32; 4],
    (x, x_title): (&Axis, &str),
    (y, y_title): (&Axis, &str),
    draw: impl FnOnce(&mut Frame<'_>),
) -> Drawing {
    let [top, right, bottom, left] = margins.map(|margin| margin * SUBPIXELS);
    canvas(size, |canvas| {
        let mut builder = ChartBuilder::on(&canvas.area);
        builder
            .margin_top(top)
            .margin_right(right)
            .x_label_area_size(bottom)
            .y_label_area_size(left);
        let Ok(mut chart) = builder.build_cartesian_2d(x.clone(), y.clone()) else { return };
        let (width, height) = chart.plotting_area().dim_in_pixel();
        let ticks = |length: u32, each: u32| {
            (length / SUBPIXELS.unsigned_abs() / each).clamp(4, 9) as usize
        };
        let _ = chart
            .configure_mesh()
            .x_labels(ticks(width, 54))
            .y_labels(if matches!(y.1, Scale::Log(_)) { ticks(height, 19) } else { 5 })
            .bold_line_style(stroke(GRID, 1))
            .light_line_style(TRANSPARENT)
            .axis_style(TRANSPARENT)
            .set_all_tick_mark_size(4 * SUBPIXELS)
            .label_style(font(MUTED, HPos::Left, FontStyle::Normal))
            .draw();
        let mut frame = Frame { x: x.range(), y: y.range(), chart, canvas: canvas.clone() };
        frame.text((x.0.end, y.0.start), (0, 35), x_title, MUTED, HPos::Right);
        frame.text((x.0.start, y.0.end), (4 - margins[3], -18), y_title, MUTED, HPos::Left);
        draw(&mut frame);
    })
}

pub(super) fn stroke(paint: Paint, width: u32) -> ShapeStyle {
    paint.stroke_width(width * SUBPIXELS.unsigned_abs())
}

/// Returns a text style. Its family and size are placeholders: the page and the canvas set them.
pub(super) fn font(paint: Paint, anchor: HPos, style: FontStyle) -> TextStyle<'static> {
    let font = FontDesc::new(FontFamily::SansSerif, 1.0, style);
    TextStyle { font, color: paint.to_backend_color(), pos: Pos::new(anchor, VPos::Center) }
}

impl Frame<'_> {
    /// Draws `series` with the tooltip `hover`.
    pub fn series<E>(&mut self, series: impl IntoIterator<Item = E>, hover: &str)
    where
        E: Drawable<Svg>,
        for<'e> &'e E: PointCollection<'e, Position>,
    {
        self.canvas.set_hover(hover);
        let _ = self.chart.draw_series::<_, E, E, _>(series);
        self.canvas.set_hover("");
    }

    pub fn line(&mut self, points: &[Position], paint: Paint, width: u32, hover: &str) {
        self.series(LineSeries::new(points.iter().copied(), stroke(paint, width)), hover);
    }

    /// Draws a line over the full height at `x`.
    pub fn vertical(&mut self, x: f64, paint: Paint, width: u32, hover: &str) {
        self.line(&[(x, self.y.start), (x, self.y.end)], paint, width, hover);
    }

    /// Draws an error bar. The cap at each end extends by `(dx, dy)` to both sides.
    pub fn interval(&mut self, ends: [Position; 2], (dx, dy): Position, paint: Paint) {
        let [first, last] = ends.map(|(x, y)| [(x - dx, y - dy), (x + dx, y + dy)]);
        self.series([first, ends, last].map(|line| PathElement::new(line, stroke(paint, 2))), "");
    }

    pub fn dot(&mut self, at: Position, radius: i32, paint: Paint, hover: &str) {
        self.series([Circle::new(at, radius * SUBPIXELS, paint.filled())], hover);
    }

    pub fn triangle(&mut self, at: Position, paint: Paint, hover: &str) {
        self.series([TriangleMarker::new(at, 7 * SUBPIXELS, paint.filled())], hover);
    }

    /// Fills the rectangle between two opposite `corners`.
    pub fn area(&mut self, corners: [Position; 2], paint: Paint, hover: &str) {
        self.series([Rectangle::new(corners, paint.filled())], hover);
    }

    /// Converts a position to `(x, y)` in pixels of the drawing.
    pub fn pixels(&self, at: Position) -> (i32, i32) {
        let (x, y) = self.chart.backend_coord(&at);
        (x / SUBPIXELS, y / SUBPIXELS)
    }

    /// Writes `text` at a distance of `offset` pixels from `at`.
    pub fn text(
        &mut self,
        at: Position,
        offset: (i32, i32),
        text: &str,
        paint: Paint,
        anchor: HPos,
    ) {
        let (x, y) = self.chart.backend_coord(&at);
        if !text.is_empty() {
            let style = font(paint, anchor, FontStyle::Normal);
            let _ = self.canvas.area.draw_text(
                text,
                &style,
                (x + offset.0 * SUBPIXELS, y + offset.1 * SUBPIXELS),
            );
        }
    }

    /// Writes the names of lines, and moves those up that would overlap.
    pub fn names(
        &mut self,
        mut names: Vec<(Position, &str, Paint)>,
        offset: (i32, i32),
        anchor: HPos,
    ) {
        names.sort_by(|a, b| a.0.1.total_cmp(&b.0.1));
        let mut last = i32::MAX;
        for (at, name, paint) in names {
            let y = self.pixels(at).1;
            last = y.min(last - 16);
            self.text(at, (offset.0, offset.1 + last - y), name, paint, anchor);
        }
    }

    /// Marks faults on an x axis of seconds.
    pub fn windows(&mut self, windows: &[FaultWindow]) {
        for FaultWindow { name, from, to } in windows {
            let corner = (from.seconds(), self.y.start);
            match to {
                Some(to) => self.area([corner, (to.seconds(), self.y.end)], BAD.mix(0.12), name),
                None => self.vertical(corner.0, BAD, 2, name),
            }
        }
    }
}
