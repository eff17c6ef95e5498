//! How many times one number is another. The speed of a machine drifts, so a repeated run divides within each round.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::number::Number;

/// The ratio of two numbers, over the rounds that have both.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Ratio {
    /// The median of the rounds' ratios.
    pub median: f64,
    /// The lowest of them.
    pub lowest: f64,
    /// The highest of them.
    pub highest: f64,
    /// The number of these rounds.
    pub rounds: usize,
    /// Set if a deadline or the end of a search hides one of the true numbers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bound>,
}

/// Where the true ratio lies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Bound {
    /// It can be higher.
    AtLeast,
    /// It can be lower.
    AtMost,
}

impl Ratio {
    /// Returns `None` if a `denominator` is not above zero, or if both numbers are only lower bounds.
    pub fn of(numerator: &Number, denominator: &Number) -> Option<Self> {
        let rounds = numerator.rounds.iter().zip(&denominator.rounds);
        let pairs: Vec<_> = match numerator.rounds.is_empty() {
            true => vec![(numerator, denominator)],
            false => {
                rounds.filter_map(|(above, below)| above.as_ref().zip(below.as_ref())).collect()
            }
        };
        let can_be_higher = pairs.iter().any(|(above, _)| above.is_lower_bound());
        let can_be_lower = pairs.iter().any(|(_, below)| below.is_lower_bound());
        let bound = match (can_be_higher, can_be_lower) {
            (true, true) => return None,
            (true, false) => Some(Bound::AtLeast),
            (false, true) => Some(Bound::AtMost),
            (false, false) => None,
        };
        let ratios = pairs
            .iter()
            .map(|(above, below)| Some(above.value? / below.value.filter(|value| *value > 0.0)?));
        let mut ratios: Vec<f64> = ratios.collect::<Option<_>>()?;
        ratios.sort_by(f64::total_cmp);
        let rounds = ratios.len();
        Some(Self {
            lowest: *ratios.first()?,
            highest: *ratios.last()?,
            median: f64::midpoint(ratios[(rounds - 1) / 2], ratios[rounds / 2]),
            rounds,
            bound,
        })
    }
}
