//! A timeline of a few operations and faults: one bar for each, from its start to its end.

use kab_verdict::Nanos;
use plotters::style::text_anchor::HPos;

use super::frame::chart;
use super::scale::{Axis, Scale};
use super::{INK, Plot, Size, colour, responsive};

/// Height of a row, in pixels.
const ROW_HEIGHT: u32 = 40;
const FILE_WIDTH: u32 = 600;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Period {
    pub label: String,
    pub from: Nanos,
    pub to: Nanos,
    /// The CSS variable of its colour.
    pub class: &'static str,
}

/// Draws `periods` from top to bottom. The time axis begins at 0.
pub fn operations(periods: &[Period]) -> Plot {
    let end = periods.iter().map(|period| period.to.seconds()).fold(1e-4, f64::max);
    let x =
        if end < 2.0 { Axis::up_to(end, Scale::Linear(1e-3, " ms")) } else { Axis::elapsed(end) };
    let count = u32::try_from(periods.len()).unwrap_or(1);
    let (y, height) = (Axis::without_ticks(count.into()), 54 + ROW_HEIGHT * count);
    let draw = |size| {
        chart(size, [4, 28, 50, 20], (&x, "time since the start of A"), (&y, ""), |frame| {
            for (row, period) in (0..count).rev().zip(periods) {
                let ends =
                    [period.from, period.to].map(|time| (time.seconds(), f64::from(row) + 0.25));
                let paint = colour(period.class);
                frame.line(&ends, paint, 6, "");
                ends.into_iter().for_each(|at| frame.dot(at, 5, paint, ""));
                // The label extends to the side with more room.
                let (at, anchor) = if ends[0].0 <= end - ends[1].0 {
                    (ends[0], HPos::Left)
                } else {
                    (ends[1], HPos::Right)
                };
                frame.text(at, (0, -15), &period.label, INK, anchor);
            }
        })
    };
    Plot {
        file: Some(draw(Size { width: FILE_WIDTH, height })),
        ..responsive(height, height, draw)
    }
}
