//! A dot plot of latencies with confidence intervals: one row per system, on a logarithmic time axis.

use kab_verdict::Nanos;
use kab_verdict::interval::Range;
use kab_verdict::number::Unit;

use super::frame::chart;
use super::scale::{Axis, Scale};
use super::{FIRST, Plot, SECOND, responsive};

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Dot {
    /// The row index, from the top.
    pub row: usize,
    /// Series 0 is drawn as a dot, series 1 as a triangle.
    pub series: usize,
    pub value: Nanos,
    /// The confidence interval, if known.
    pub range: Option<Range>,
}

/// Height of a row, in pixels.
const ROW_HEIGHT: u32 = 46;

/// Draws `dots` in rows labelled with `names`.
pub fn dots(names: &[&str], dots: &[Dot]) -> Plot {
    let ends = dots.iter().filter_map(|dot| dot.range).flat_map(|range| [range.low, range.high]);
    let x =
        Axis::log(dots.iter().map(|dot| dot.value).chain(ends).map(Nanos::seconds), Unit::Seconds);
    let count = u32::try_from(names.len()).unwrap_or(1).max(1);
    // The y axis points up, but the first row belongs at the top.
    let middle = |row: usize| f64::from(count) - row as f64 - 0.5;
    let labels = names.iter().enumerate().map(|(row, name)| (middle(row), (*name).to_owned()));
    let y = Axis::up_to(f64::from(count), Scale::Named(labels.collect()));
    let (height, title) = (60 + ROW_HEIGHT * count, "time since the write was scheduled");
    responsive(height, height, |size| {
        chart(size, [10, 28, 50, 160], (&x, title), (&y, ""), |frame| {
            for dot in dots {
                let (paint, offset) = if dot.series == 0 { (FIRST, 0.17) } else { (SECOND, -0.17) };
                let at = |value: Nanos| (value.seconds(), middle(dot.row) + offset);
                if let Some(range) = dot.range {
                    frame.interval([at(range.low), at(range.high)], (0.0, 0.07), paint);
                }
                let hover = format!("{}: {}", names[dot.row], dot.value);
                match dot.series {
                    0 => frame.dot(at(dot.value), 5, paint, &hover),
                    _ => frame.triangle(at(dot.value), paint, &hover),
                }
            }
        })
    })
}
