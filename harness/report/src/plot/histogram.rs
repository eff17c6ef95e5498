//! Two latency histograms in one chart, to compare response time with service time.

use kab_verdict::distribution::Bin;
use kab_verdict::number::Unit;
use kab_verdict::value::grouped;
use plotters::style::Color;

use super::frame::{MARGINS, chart};
use super::scale::{Axis, Scale};
use super::{FIRST, Plot, SECOND, responsive};

/// Draws `filled` as bars and `outline` as a line over them.
pub fn histogram(filled: &[Bin], outline: &[Bin]) -> Plot {
    let all = || filled.iter().chain(outline);
    let x = Axis::log(all().flat_map(|bin| [bin.from.seconds(), bin.to.seconds()]), Unit::Seconds);
    let y = Axis::up_to(all().map(|bin| bin.count).max().unwrap_or(0) as f64 * 1.05, Scale::Count);
    let top = |bin: &Bin| [bin.from, bin.to].map(|at| (at.seconds(), bin.count as f64));
    let mut steps = Vec::from_iter(outline.first().map(|bin| (bin.from.seconds(), 0.0)));
    steps.extend(outline.iter().flat_map(top));
    steps.extend(outline.last().map(|bin| (bin.to.seconds(), 0.0)));
    steps.dedup();
    responsive(260, 250, |size| {
        chart(size, MARGINS, (&x, "time, logarithmic"), (&y, "operations"), |frame| {
            for bin in filled.iter().filter(|bin| bin.count > 0) {
                let hover = format!("{} to {}: {}", bin.from, bin.to, grouped(bin.count));
                frame.area([(bin.from.seconds(), 0.0), top(bin)[1]], FIRST.mix(0.55), &hover);
            }
            frame.line(&steps, SECOND, 2, "");
        })
    })
}
