//! Chooses the chart for the headline number of a finding, and collects its data.
//!
//! An arm is one compared setup: with the problem, with a remedy, or the baseline (PostgreSQL and
//! NATS). A tone says whether a result is good, bad or neither.

use std::cmp::Ordering;

use kab_verdict::axes::{amount, axes, longest, plain, spaced};
use kab_verdict::number::Number;
use kab_verdict::risk::Risk;
use kab_verdict::tone::Tone;

use super::arms::ArmRow;
use super::systems_in_order;
use crate::display::labels;
use crate::plot::{Bar, Curves, Drawing, Plot, Point, bars, small_bars};

/// With more bars than this, the page shows only a table.
const MAX_BARS: usize = 12;

/// A chart that can be drawn in two sizes.
#[derive(Debug, Clone, PartialEq)]
pub enum Chart {
    /// Lines over an axis of the matrix.
    Curves(Curves),
    /// A bar for each system or arm, and the claim's threshold.
    Bars(Vec<Bar>, Option<Number>),
}

impl Chart {
    /// Returns true if any bar or point has this tone.
    pub fn shows(&self, tone: Tone) -> bool {
        match self {
            Self::Bars(bars, _) => bars.iter().any(|bar| bar.tone == tone),
            Self::Curves(curves) => {
                let points = curves.lines.iter().flat_map(|(_, points)| points.iter().flatten());
                points.into_iter().any(|point| point.tone == Some(tone))
            }
        }
    }

    /// Draws the full-size chart for the run's report.
    pub fn plot(&self) -> Plot {
        match self {
            Self::Curves(curves) => curves.plot(),
            Self::Bars(all, limit) => bars(all, limit.as_ref()),
        }
    }

    /// Draws the thumbnail for the front page of a suite.
    pub fn small(&self) -> Drawing {
        match self {
            Self::Curves(curves) => curves.small(),
            Self::Bars(all, limit) => small_bars(all, limit.as_ref()),
        }
    }
}

/// One bar for each arm, if at least two have a number.
pub(super) fn arm_bars(arms: &[ArmRow], risk: &Risk) -> Option<Chart> {
    let bar = |arm: &ArmRow| {
        let number = arm.number.clone().filter(|number| number.value.is_some())?;
        Some(Bar { name: arm.name.clone(), number, tone: arm.status.tone })
    };
    let bars: Vec<_> = arms.iter().filter_map(bar).collect();
    (bars.len() > 1).then(|| Chart::Bars(bars, risk.limit.clone()))
}

/// Chooses curves if an axis has more than two values, and bars otherwise. Returns `None` if the headline is not
/// numeric, or has nothing to be compared with.
pub(super) fn headline_chart(risk: &Risk) -> Option<Chart> {
    let systems: Vec<_> =
        systems_in_order(risk).map(|(id, result)| (labels::system(id), result)).collect();
    let cells =
        || systems.iter().flat_map(|(name, result)| result.cells.iter().map(move |c| (*name, c)));
    let numbers = || cells().filter_map(|(_, cell)| cell.number.as_ref());
    let unit = numbers().find(|number| number.value.is_some())?.unit;
    let label = |system: &str, others: String| match (systems.len(), others.is_empty()) {
        (1, false) => others,
        (_, true) => system.to_owned(),
        _ => format!("{system}, {others}"),
    };
    let over = longest(cells().map(|(_, cell)| &cell.axes)).unwrap_or_default();
    let mut values: Vec<_> = cells().filter_map(|(_, cell)| cell.axes.get(&over)).collect();
    values.sort_by(|a, b| amount(a).partial_cmp(&amount(b)).unwrap_or(Ordering::Equal));
    values.dedup();
    if values.len() > 2 {
        let mut lines: Vec<(String, Vec<Option<Point>>)> = Vec::new();
        for (system, cell) in cells() {
            let name = label(system, axes(&cell.axes, &over));
            let at = lines.iter().position(|(known, _)| *known == name).unwrap_or_else(|| {
                lines.push((name, vec![None; values.len()]));
                lines.len() - 1
            });
            let place = values.iter().position(|value| cell.axes.get(&over) == Some(*value));
            let value = cell.number.as_ref().and_then(|number| number.value);
            if let Some((place, value)) = place.zip(value) {
                lines[at].1[place] = Some(Point { value, tone: Some(cell.tone) });
            }
        }
        return Some(Chart::Curves(Curves {
            over: spaced(&over),
            values: values.into_iter().map(plain).collect(),
            what: risk.headline.clone().unwrap_or_default().replace('`', ""),
            unit,
            limit: risk.limit.clone(),
            lines,
        }));
    }
    let bars: Vec<Bar> = cells()
        .filter_map(|(system, cell)| {
            let number = cell.number.clone().filter(|number| number.value.is_some())?;
            Some(Bar { name: label(system, axes(&cell.axes, "")), number, tone: cell.tone })
        })
        .collect();
    let enough = bars.len() > 1 || risk.limit.is_some();
    (enough && bars.len() <= MAX_BARS).then(|| Chart::Bars(bars, risk.limit.clone()))
}
