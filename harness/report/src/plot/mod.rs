//! Charts, drawn by plotters as SVG that takes its colours from the page.
//!
//! Colours are the page's CSS variables, so that one SVG serves light, dark and print. Plots are
//! drawn twice, for wide and for narrow screens, so that their text keeps a readable size; but those
//! over time, which are most of a page, only once: narrow screens scroll them. What stands for a value
//! says it when it is pointed at.

mod bars;
mod capacity;
mod dots;
mod file;
mod finding;
mod frame;
mod histogram;
mod lines;
mod overtime;
mod percentiles;
mod scale;
mod svg;

pub use bars::{chain, swatch};
pub use capacity::{Mark, capacity};
pub use dots::{Dot, dots};
pub(crate) use file::file;
pub use finding::{Bar, Curves, Point, bar_file, bars, small_bars};
pub use histogram::histogram;
pub use lines::{MOST, line_class, lines};
pub use overtime::{latency, outcomes};
pub use percentiles::{Whisker, percentiles};

use kab_verdict::Nanos;
use plotters::style::RGBAColor as Paint;

/// The page's colours. The blue part of a [`Paint`] is an index into them.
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
    /// For at least 640 pixels, and for paper.
    pub wide: Drawing,
    /// For less; none if the wide one is scrolled there.
    pub narrow: Option<Drawing>,
    /// For an SVG file, which has one size for all screens; none if it is only on the page.
    pub file: Option<Drawing>,
}

impl Plot {
    /// Each drawing, with the CSS class that shows it where it belongs.
    pub fn drawings(&self) -> Vec<(&'static str, &Drawing)> {
        match &self.narrow {
            Some(narrow) => vec![("wide", &self.wide), ("narrow", narrow)],
            None => vec![("long", &self.wide)],
        }
    }
}

/// One SVG, without the element around it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Drawing {
    /// Width of the view box.
    pub width: u32,
    /// Height of the view box.
    pub height: u32,
    /// What is in it.
    pub content: String,
}

/// A stretch of a time axis in which a fault was in force.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Window {
    /// What it was: `webhook stopped`.
    pub name: String,
    /// When it began.
    pub from: Nanos,
    /// When it ended; none for what happens in an instant.
    pub to: Option<Nanos>,
}

#[derive(Debug, Clone, Copy)]
struct Size {
    width: u32,
    height: u32,
}

const WIDE: u32 = 800;

/// Draws a plot `wide` and `narrow` pixels high.
fn both(wide: u32, narrow: u32, draw: impl Fn(Size) -> Drawing) -> Plot {
    Plot { narrow: Some(draw(Size { width: 360, height: narrow })), ..long(wide, &draw) }
}

/// Draws a plot over time.
fn long(height: u32, draw: impl Fn(Size) -> Drawing) -> Plot {
    Plot { wide: draw(Size { width: WIDE, height }), narrow: None, file: None }
}
