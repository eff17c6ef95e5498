//! The overview of a short suite: one picture for each family of risks.

use kab_verdict::tone::Tone;

use super::{Matrix, Row};

/// Where the published results are, from the default folder of a suite.
pub(super) const PUBLISHED_PAGE: &str = "../published/index.html";

/// With more pictures, the page is no overview.
const MAX_FAMILIES: usize = 6;

impl Matrix {
    /// Returns the title and the run of each part, if the suite has a few parts with one risk each.
    pub fn overview(&self) -> Vec<(&str, &Row)> {
        let is_short = (2..=MAX_FAMILIES).contains(&self.parts.len())
            && self.parts.iter().all(|part| part.rows.len() == 1)
            && self.rows().any(|row| row.risk.is_some() && row.thresholds.is_empty())
            && self.needs.is_empty()
            && self.comparisons().next().is_none();
        let parts = self.parts.iter().filter(|_| is_short);
        parts.map(|part| (part.title.as_str(), &part.rows[0])).collect()
    }
}

impl Row {
    /// Returns the finding's title if the problem occurred, and otherwise the state of the run.
    pub fn overview_text(&self) -> String {
        let (status, words) = self.status();
        match status.tone {
            Tone::Bad => self.heading().to_owned(),
            _ => format!("{words} ({})", self.name),
        }
    }
}
