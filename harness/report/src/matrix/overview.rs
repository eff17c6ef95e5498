//! The overview of a short suite: one picture for each family of risks.

use kab_verdict::tone::Tone;

use super::{Matrix, Row};

/// Where the published results are, from the default folder of a suite.
pub(super) const PUBLISHED_PAGE: &str = "../published/calculator.html";

/// With more pictures, the page is no overview.
const MAX_FAMILIES: usize = 6;

impl Matrix {
    /// Returns the title and the run of each part, if the suite has a few parts with one risk each.
    pub fn overview(&self) -> Vec<(&str, &Row)> {
        let has_risk = self.rows().any(|row| row.risk.is_some() && row.thresholds.is_empty());
        let is_short = (2..=MAX_FAMILIES).contains(&self.parts.len())
            && self.parts.iter().all(|part| part.rows.len() == 1)
            && (has_risk || self.crd.is_some())
            && self.needs.is_empty()
            && self.comparisons().next().is_none();
        let parts = self.parts.iter().filter(|_| is_short);
        parts.map(|part| (part.title.as_str(), &part.rows[0])).collect()
    }

    /// Returns the finding's title if it is bad news, or good news about the user's CRD. Otherwise returns the state of the run.
    pub fn overview_text(&self, row: &Row) -> String {
        let (status, words) = row.status();
        match status.tone {
            Tone::Bad => row.heading().to_owned(),
            Tone::Good if self.crd.is_some() => row.heading().to_owned(),
            _ => format!("{words} ({})", row.name),
        }
    }

    /// The user's CRD gets no advice against a problem that it does not have.
    pub(super) fn shows_advice(&self, row: &Row) -> bool {
        self.crd.is_none() || row.tone == Tone::Bad
    }
}
