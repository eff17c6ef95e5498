//! The chart of a capacity search: the latency of each probe over its rate.

use kab_evidence::capacity::ProbeResult;
use kab_verdict::Nanos;
use kab_verdict::number::Unit;
use kab_verdict::value::significant;
use plotters::element::Cross;

use super::frame::{MARGINS, chart, stroke};
use super::scale::Axis;
use super::svg::SUBPIXELS;
use super::{BAD, GOOD, MUTED, Plot, responsive};

/// One probe.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ProbeMark {
    /// Operations per second.
    pub rate: f64,
    /// The latency that the objective refers to.
    pub value: Nanos,
    pub outcome: ProbeResult,
}

/// Draws a dot for a passed probe, a triangle for a failed one, and a cross for an invalid one. Vertical lines mark
/// the highest rate that `passed` and the lowest that `failed`.
pub fn capacity(
    marks: &[ProbeMark],
    y_title: &str,
    passed: Option<f64>,
    failed: Option<f64>,
) -> Plot {
    let x = Axis::log(marks.iter().map(|mark| mark.rate).chain(passed).chain(failed), Unit::Number);
    let y = Axis::log(marks.iter().map(|mark| mark.value.seconds()), Unit::Seconds);
    responsive(340, 300, |size| {
        chart(size, MARGINS, (&x, "operations per second"), (&y, y_title), |frame| {
            passed.into_iter().for_each(|rate| frame.vertical(rate, GOOD, 1, ""));
            failed.into_iter().for_each(|rate| frame.vertical(rate, BAD, 1, ""));
            for mark in marks {
                let at = (mark.rate, mark.value.seconds());
                let hover = format!("{}/s: {}", significant(mark.rate), mark.value);
                match mark.outcome {
                    ProbeResult::Passed => frame.dot(at, 4, GOOD, &hover),
                    ProbeResult::Failed => frame.triangle(at, BAD, &hover),
                    ProbeResult::Invalid => {
                        frame.series([Cross::new(at, 4 * SUBPIXELS, stroke(MUTED, 2))], &hover);
                    }
                }
            }
        })
    })
}
