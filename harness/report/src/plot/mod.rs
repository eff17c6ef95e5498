//! Charts, drawn by plotters as SVG that takes its colours from the page.
//!
//! Colours are CSS variables, so one SVG serves light mode, dark mode and print. Most charts are drawn twice, for
//! wide and narrow screens, to keep their text readable. Time series make up most of a page's size, so they are
//! drawn once and scroll on narrow screens. Marks show their value as a tooltip.

mod bars;
mod capacity;
mod curve;
mod dots;
mod file;
mod flow;
mod frame;
mod histogram;
mod limit;
mod lines;
mod operations;
mod overtime;
mod path;
mod percentiles;
mod scale;
mod segments;
mod sheet;
mod strips;
mod svg;
pub mod timeline;

pub use bars::{Bar, BarChart, BarGroup, ResultBar, bars};
pub use capacity::{ProbeMark, capacity};
pub use curve::{Curve, CurveLine, Point};
pub use dots::{Dot, dots};
pub use file::file;
pub use flow::{FLOW_COLOURS, FlowColumn, FlowPart, flow};
pub use histogram::histogram;
pub use limit::Limit;
pub use lines::{MAX_LINES, line_class, lines};
pub use operations::{Period, operations};
pub use overtime::{latency, outcomes};
pub use percentiles::{Whisker, percentiles};
pub use segments::{chain, swatch};
pub use strips::{Strip, StripGroup, strips};

use kab_verdict::Nanos;
use plotters::style::RGBAColor as Paint;

/// The CSS variables of the page's colours. The blue channel of a [`Paint`] is an index into this list.
const VARIABLES: [&str; 16] = [
    "ink", "muted", "grid", "s1", "s2", "s3", "bad", "good", "open", "p1", "p2", "p3", "p4", "p5",
    "p6", "p7",
];

const INK: Paint = Paint(0, 0, 0, 1.0);
const MUTED: Paint = Paint(0, 0, 1, 1.0);
const GRID: Paint = Paint(0, 0, 2, 1.0);
const FIRST: Paint = Paint(0, 0, 3, 1.0);
const SECOND: Paint = Paint(0, 0, 4, 1.0);
const THIRD: Paint = Paint(0, 0, 5, 1.0);
const BAD: Paint = Paint(0, 0, 6, 1.0);
const GOOD: Paint = Paint(0, 0, 7, 1.0);
const OPEN: Paint = Paint(0, 0, 8, 1.0);

fn colour(variable: &str) -> Paint {
    (0..)
        .zip(VARIABLES)
        .find(|(_, name)| *name == variable)
        .map_or(INK, |(n, _)| Paint(0, 0, n, 1.0))
}

/// A plot for wide and for narrow screens.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plot {
    /// For screens of at least 640 pixels, and for print.
    pub wide: Drawing,
    /// For smaller screens. If `None`, they scroll the wide drawing.
    pub narrow: Option<Drawing>,
    /// For a standalone SVG file, if the chart has one.
    pub file: Option<Drawing>,
}

impl Plot {
    /// Returns each drawing with the CSS class that selects it by screen width.
    pub fn drawings(&self) -> Vec<(&'static str, &Drawing)> {
        match &self.narrow {
            Some(narrow) => vec![("wide", &self.wide), ("narrow", narrow)],
            None => vec![("long", &self.wide)],
        }
    }
}

/// The content of an `<svg>` element, and the size of its view box.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Drawing {
    pub width: u32,
    pub height: u32,
    pub content: String,
}

/// The period in which a fault was active.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultWindow {
    /// The tooltip: `webhook: pause`.
    pub name: String,
    pub from: Nanos,
    /// `None` for an instant, such as a kill.
    pub to: Option<Nanos>,
}

#[derive(Debug, Clone, Copy)]
struct Size {
    width: u32,
    height: u32,
}

const WIDE: u32 = 800;

/// Draws a chart for both screen widths. `wide` and `narrow` are the heights in pixels.
fn responsive(wide: u32, narrow: u32, draw: impl Fn(Size) -> Drawing) -> Plot {
    Plot { narrow: Some(draw(Size { width: 360, height: narrow })), ..wide_only(wide, &draw) }
}

/// Draws a chart that chooses its own height, for both screen widths and as a file. A file fills a column of text on a
/// code host, and is still readable on a phone.
fn all_widths(draw: impl Fn(u32) -> Drawing) -> Plot {
    Plot { wide: draw(WIDE), narrow: Some(draw(340)), file: Some(draw(460)) }
}

/// Draws only the wide version of a chart.
fn wide_only(height: u32, draw: impl Fn(Size) -> Drawing) -> Plot {
    Plot { wide: draw(Size { width: WIDE, height }), narrow: None, file: None }
}
