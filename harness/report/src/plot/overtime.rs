//! Charts of a load step over time: latencies, and operations by outcome.

use kab_verdict::Nanos;
use kab_verdict::number::Unit;
use kab_verdict::timeline::{OutcomeCounts, Point};
use kab_verdict::value::grouped;
use plotters::style::Color;

use super::frame::{MARGINS, chart};
use super::scale::{Axis, Scale};
use super::{BAD, FIRST, FaultWindow, GOOD, MUTED, OPEN, Plot, SECOND, wide_only};

const X_TITLE: &str = "scheduled start, since the step began";

/// Draws response times and delivery latencies (`lag`) by scheduled start. A bucket of several writes is a dot at
/// its median, with a line to its maximum.
pub fn latency(response: &[Point], lag: &[Point], windows: &[FaultWindow]) -> Plot {
    let all = || response.iter().chain(lag);
    let x = Axis::elapsed(all().map(|point| point.at.seconds()).fold(0.0, f64::max));
    let y = Axis::log(all().flat_map(|p| [p.p50.seconds(), p.max.seconds()]), Unit::Seconds);
    wide_only(340, |size| {
        chart(size, MARGINS, (&x, X_TITLE), (&y, "time"), |frame| {
            frame.windows(windows);
            for (points, paint) in [(lag, SECOND), (response, FIRST)] {
                // Tooltips for a thousand single writes would make the page too large.
                for point in points.iter().filter(|point| point.count <= 1) {
                    frame.dot((point.at.seconds(), point.p50.seconds()), 2, paint.mix(0.75), "");
                }
                let buckets = || points.iter().filter(|point| point.count > 1);
                for Point { at, p50, max, .. } in buckets() {
                    let ends = [p50, max].map(|value| (at.seconds(), value.seconds()));
                    frame.line(&ends, paint.mix(0.4), 1, "");
                }
                for Point { at, p50, max, .. } in buckets() {
                    let hover = format!("at {at}: half within {p50}, all within {max}");
                    frame.dot((at.seconds(), p50.seconds()), 2, paint.mix(0.75), &hover);
                }
            }
        })
    })
}

/// Draws stacked bars of operations by outcome and scheduled start. `width` is the duration of a bucket.
pub fn outcomes(buckets: &[OutcomeCounts], width: Nanos, windows: &[FaultWindow]) -> Plot {
    let total = |b: &OutcomeCounts| b.ok + b.failed + b.indeterminate + b.dropped;
    let y = Axis::up_to(buckets.iter().map(total).max().unwrap_or(0) as f64 * 1.05, Scale::Count);
    let x = Axis::elapsed(buckets.last().map_or(1.0, |last| last.at.seconds() + width.seconds()));
    let y_title = format!("operations in each {width}");
    wide_only(190, |size| {
        chart(size, MARGINS, (&x, X_TITLE), (&y, &y_title), |frame| {
            frame.windows(windows);
            for bucket in buckets {
                let from = bucket.at.seconds();
                let (from, to) = (from + width.seconds() * 0.06, from + width.seconds() * 0.94);
                let mut below = 0.0;
                // Acknowledged writes that no subscriber received get their own colour.
                let delivered = bucket.ok.saturating_sub(bucket.undelivered);
                for (count, paint, what) in [
                    (delivered, GOOD, "acknowledged"),
                    (bucket.undelivered, SECOND, "acknowledged, not delivered"),
                    (bucket.indeterminate, OPEN, "unknown outcome"),
                    (bucket.failed, BAD, "failed"),
                    (bucket.dropped, MUTED, "dropped"),
                ] {
                    if count > 0 {
                        let top = below + count as f64;
                        let title = format!("{what}: {}", grouped(count));
                        frame.area([(from, below), (to, top)], paint, &title);
                        below = top;
                    }
                }
            }
        })
    })
}
