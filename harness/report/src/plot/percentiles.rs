//! Latency by percentile, on an axis that stretches the tail.

use kab_verdict::distribution::CurvePoint;
use kab_verdict::interval::Range;
use kab_verdict::number::Unit;
use kab_verdict::value::percent;
use plotters::style::text_anchor::HPos;

use super::frame::chart;
use super::lines::COLOURS;
use super::scale::{Axis, Scale};
use super::{Plot, WIDE, responsive};

/// The 95 % interval of a percentile.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Whisker {
    /// The index of its curve.
    pub curve: usize,
    pub quantile: f64,
    pub range: Range,
}

/// Draws up to three named curves, with confidence intervals as vertical bars. 90 %, 99 % and 99.9 % are evenly
/// spaced.
pub fn percentiles(curves: &[(&str, &[CurvePoint])], whiskers: &[Whisker]) -> Plot {
    let nines = |quantile: f64| -(1.0 - quantile).max(1e-9).log10();
    let values = || curves.iter().flat_map(|(_, curve)| curve.iter());
    let ends = whiskers.iter().flat_map(|whisker| [whisker.range.low, whisker.range.high]);
    let times = values().map(|point| point.value).chain(ends);
    let y = Axis::log(times.map(|time| time.seconds()), Unit::Seconds);
    let last = values().map(|point| nines(point.quantile)).fold(1.0, f64::max);
    let ticks = [(0.5, "50 %"), (0.9, "90 %"), (0.99, "99 %"), (0.999, "99.9 %")];
    let shown = ticks.into_iter().map(|(quantile, label)| (nines(quantile), label.to_owned()));
    let x = Axis::up_to(last, Scale::Named(shown.filter(|(at, _)| *at <= last + 0.01).collect()));
    let title = "share of operations that took at most this long";
    responsive(340, 300, |size| {
        let right = if size.width == WIDE { 90 } else { 28 };
        chart(size, [30, right, 46, 62], (&x, title), (&y, "time"), |frame| {
            for Whisker { curve, quantile, range } in whiskers {
                // Offset the bars of different curves, so that they do not overlap.
                let at = (nines(*quantile) + (*curve as f64 - 1.0) * 0.012 * last).min(last);
                let ends = [range.low, range.high].map(|end| (at, end.seconds()));
                frame.interval(ends, (0.006 * last, 0.0), COLOURS[curve % COLOURS.len()]);
            }
            let mut names = Vec::new();
            for ((name, curve), paint) in curves.iter().zip(COLOURS) {
                let at = |point: &CurvePoint| (nines(point.quantile), point.value.seconds());
                frame.line(&curve.iter().map(at).collect::<Vec<_>>(), paint, 2, "");
                for (quantile, _) in ticks {
                    let Some(point) = curve.iter().find(|p| p.quantile >= quantile) else {
                        break;
                    };
                    let hover = format!("{name}: {} within {}", percent(quantile), point.value);
                    frame.dot(at(point), 3, paint, &hover);
                }
                names.extend(curve.last().map(|end| (at(end), *name, paint)));
            }
            // A narrow drawing has no room for names, and relies on the legend.
            if size.width == WIDE {
                frame.names(names, (8, 0), HPos::Left);
            }
        })
    })
}
