//! Charts and tiles, from which the sections of a report are built, together with tables.

use crate::plot::Plot;

/// A chart with its title, caption and legend.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Figure {
    pub title: String,
    /// Alternative text for screen readers.
    pub description: String,
    pub caption: String,
    /// The CSS class and the label of each colour.
    pub legend: Vec<(&'static str, String)>,
    pub plot: Plot,
}

/// A key number, shown as a box at the top of a section.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tile {
    pub label: &'static str,
    /// The number, with its unit.
    pub value: String,
    /// Context in small print, such as the total or the confidence interval.
    pub note: String,
    /// Highlights a violation, such as a lost write.
    pub bad: bool,
}

impl Tile {
    pub(super) fn new(label: &'static str, value: impl ToString, note: impl ToString) -> Self {
        Self { label, value: value.to_string(), note: note.to_string(), bad: false }
    }

    /// Highlights the tile if `bad` is true.
    pub(super) fn bad_if(self, bad: bool) -> Self {
        Self { bad, ..self }
    }
}
