//! A stacked bar that shows the mean time of each segment in a write's trace.

use kab_verdict::Nanos;
use kab_verdict::waterfall::Chain;
use plotters::style::text_anchor::HPos;

use super::frame::chart;
use super::scale::{Axis, Scale};
use super::{INK, Plot, colour, responsive};

/// Returns the CSS colour class of a segment. A component has the same colour in the acknowledgement bar and in
/// the delivery bar.
pub fn swatch(name: &str) -> &'static str {
    match name {
        "queue" => "p1",
        "toGateway" => "p2",
        "gateway" | "toWebhook" => "p3",
        "store" | "storeAndWatch" => "p4",
        "webhookHop" | "webhook" => "p5",
        "rules" => "p6",
        _ => "p7",
    }
}

/// Draws the segments of `chain`, numbered as in the table beside it. A negative mean has zero width.
pub fn chain(chain: &Chain) -> Plot {
    let mean = |time: Option<Nanos>| time.unwrap_or_default().0.max(0) as f64 / 1e6;
    let means: Vec<f64> = chain.segments.iter().map(|segment| mean(segment.mean)).collect();
    let whole: f64 = means.iter().sum();
    let (x, y) = (Axis::up_to(whole, Scale::Linear(1.0, " ms")), Axis::without_ticks(1.0));
    let title = "mean time since the write was scheduled";
    responsive(104, 104, |size| {
        chart(size, [10, 24, 46, 24], (&x, title), (&y, ""), |frame| {
            let mut from = 0.0;
            for ((mean, segment), number) in means.iter().zip(&chain.segments).zip(1..) {
                let hover = format!("{number}: {}", segment.mean.unwrap_or_default());
                let corners = [(from, 0.1), (from + mean, 0.9)];
                frame.area(corners, colour(swatch(&segment.name)), &hover);
                if frame.pixels(corners[1]).0 - frame.pixels(corners[0]).0 > 15 {
                    let at = (from + mean / 2.0, 0.5);
                    frame.text(at, (0, 1), &number.to_string(), INK, HPos::Center);
                }
                from += mean;
            }
        })
    })
}
