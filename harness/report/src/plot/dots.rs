//! Dots with their intervals, a row for each of several things, on one axis of
//! time.

use kab_verdict::Nanos;
use kab_verdict::interval::Range;
use kab_verdict::number::Unit;

use super::frame::chart;
use super::scale::{Axis, Scale};
use super::{FIRST, Plot, SECOND, both};

/// One value.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Dot {
    /// In which row, from 0 at the top.
    pub row: usize,
    /// Of which of the two series: 0 is drawn as a dot, 1 as a triangle.
    pub series: usize,
    /// Where.
    pub value: Nanos,
    /// How sure, if that is known.
    pub range: Option<Range>,
}

/// Height of a row, in pixels.
const ROW: u32 = 46;

/// Draws `dots` in rows called `names`.
pub fn dots(names: &[&str], dots: &[Dot]) -> Plot {
    let ends = dots.iter().filter_map(|dot| dot.range).flat_map(|range| [range.low, range.high]);
    let x =
        Axis::log(dots.iter().map(|dot| dot.value).chain(ends).map(Nanos::seconds), Unit::Seconds);
    let count = u32::try_from(names.len()).unwrap_or(1).max(1);
    // Upwards is more, and the first name is to be on top.
    let middle = |row: usize| f64::from(count) - row as f64 - 0.5;
    let labels = names.iter().enumerate().map(|(row, name)| (middle(row), (*name).to_owned()));
    let y = Axis::up_to(f64::from(count), Scale::Named(labels.collect()));
    let (height, title) = (60 + ROW * count, "time since the write was scheduled");
    both(height, height, |size| {
        chart(size, [10, 28, 50, 118], (&x, title), (&y, ""), |frame| {
            for dot in dots {
                let (paint, aside) = if dot.series == 0 { (FIRST, 0.17) } else { (SECOND, -0.17) };
                let at = |value: Nanos| (value.seconds(), middle(dot.row) + aside);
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
