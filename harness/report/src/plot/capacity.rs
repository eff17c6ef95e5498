//! The probes of a search: what each measured at its rate, and whether the
//! objective held.

use kab_evidence::capacity::ProbeResult;
use kab_verdict::Nanos;
use kab_verdict::number::Unit;
use kab_verdict::value::significant;
use plotters::element::Cross;

use super::frame::{MARGINS, chart, stroke};
use super::scale::Axis;
use super::svg::FINE;
use super::{BAD, GOOD, MUTED, Plot, both};

/// One probe.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Mark {
    /// Operations a second.
    pub rate: f64,
    /// What it measured.
    pub value: Nanos,
    /// What came of it.
    pub outcome: ProbeResult,
}

/// Draws `marks`: a dot held, a triangle broke, a cross says nothing. Upright
/// lines stand at the ends of the interval, `held` and `broke`.
pub fn capacity(marks: &[Mark], figure: &str, held: Option<f64>, broke: Option<f64>) -> Plot {
    let x = Axis::log(marks.iter().map(|mark| mark.rate).chain(held).chain(broke), Unit::Number);
    let y = Axis::log(marks.iter().map(|mark| mark.value.seconds()), Unit::Seconds);
    both(340, 300, |size| {
        chart(size, MARGINS, (&x, "operations per second"), (&y, figure), |frame| {
            held.into_iter().for_each(|rate| frame.vertical(rate, GOOD, 1, ""));
            broke.into_iter().for_each(|rate| frame.vertical(rate, BAD, 1, ""));
            for mark in marks {
                let at = (mark.rate, mark.value.seconds());
                let hover = format!("{}/s: {}", significant(mark.rate), mark.value);
                match mark.outcome {
                    ProbeResult::Held => frame.dot(at, 4, GOOD, &hover),
                    ProbeResult::Broke => frame.triangle(at, BAD, &hover),
                    ProbeResult::Invalid => {
                        frame.series([Cross::new(at, 4 * FINE, stroke(MUTED, 2))], &hover);
                    }
                }
            }
        })
    })
}
