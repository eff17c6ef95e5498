//! A dashed line at an objective or a quota, with its name.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::INK;
use super::sheet::{Sheet, Span};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Limit {
    pub value: f64,
    pub text: String,
}

impl Limit {
    /// Call it after drawing the data, which the name avoids. If there is no room beside the line, the name goes
    /// below `band`. Returns the bottom.
    pub(super) fn draw(
        &self,
        sheet: &mut Sheet,
        xs: &Range<f64>,
        y: f64,
        band: &Range<f64>,
    ) -> f64 {
        sheet.dashed((xs.start, y), (xs.end, y), INK, 1.0);
        let ys = [y - 9.0, y + 10.0, y + 19.0]
            .into_iter()
            .filter(|y| (band.start + 5.0..band.end - 5.0).contains(y));
        let places =
            ys.flat_map(|y| (0..60).map(move |step| (xs.start + 4.0 + f64::from(step) * 12.0, y)));
        match sheet.label(Span::plain(&self.text, INK), xs, places) {
            true => band.end,
            false => {
                let name = Span::plain(&format!("- - - {}", self.text), INK);
                sheet.paragraph(xs.start..xs.end.max(xs.start + 200.0), band.end + 2.0, &[name])
            }
        }
    }
}
