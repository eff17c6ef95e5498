//! One number for the rounds of a repeated run.

use super::number::{Number, Unit, without_total};
use crate::measure::measurements::CellMeasurements;
use crate::values::value::{Nanos, Value};

impl Number {
    /// Returns the median of what `read` finds in each round of `cell`. Texts have none, so all that differ are listed.
    pub(super) fn over_rounds(
        cell: &CellMeasurements,
        read: impl Fn(&CellMeasurements) -> Option<Self>,
    ) -> Option<Self> {
        Self::median(cell.rounds.iter().map(|round| read(round.as_ref()?)).collect())
    }

    /// Returns `None` if no round has a number.
    pub fn median(rounds: Vec<Option<Self>>) -> Option<Self> {
        let sorted = sorted(&rounds);
        let (lowest, highest) = (*sorted.first()?, *sorted.last()?);
        if sorted.iter().any(|number| number.value.is_none()) {
            let mut texts: Vec<_> = sorted.iter().map(|number| number.text.as_str()).collect();
            texts.sort_unstable();
            texts.dedup();
            return Some(Self { text: texts.join(" or "), rounds, ..Self::default() });
        }
        let middle = between(sorted[(sorted.len() - 1) / 2], sorted[sorted.len() / 2]);
        let runs = match sorted.len() == rounds.len() {
            true => format!("{} rounds", rounds.len()),
            false => format!("{} of {} rounds", sorted.len(), rounds.len()),
        };
        let range = match [lowest, highest].map(|number| without_total(&number.text)) {
            _ if sorted.len() == 1 => format!("measured in {runs}"),
            [lowest, highest] if lowest == highest => format!("the same in {runs}"),
            [lowest, highest] => format!("{lowest} to {highest} in {runs}"),
        };
        // The range of a few rounds is no confidence interval.
        let intervals: Option<Vec<_>> = sorted.iter().map(|number| number.ends).collect();
        let ends = intervals.into_iter().flatten().reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
        Some(Self { range: Some(range), ends, samples: None, rounds, ..middle })
    }

    /// Returns the lowest and the highest round, unless this is the number of a single run.
    pub fn extremes(&self) -> Option<(&Self, &Self)> {
        let sorted = sorted(&self.rounds);
        Some((*sorted.first()?, *sorted.last()?))
    }
}

fn sorted(rounds: &[Option<Number>]) -> Vec<&Number> {
    let mut sorted: Vec<_> = rounds.iter().flatten().collect();
    sorted.sort_by(|a, b| a.value.unwrap_or_default().total_cmp(&b.value.unwrap_or_default()));
    sorted
}

/// Returns the mean of the two middle rounds. Its text names both unless it is a time, because "2.5 of 10" never happened.
fn between(lower: &Number, upper: &Number) -> Number {
    let value = lower.value.zip(upper.value).map(|(lower, upper)| f64::midpoint(lower, upper));
    let is_beyond_deadline = lower.is_beyond_deadline || upper.is_beyond_deadline;
    let text = match (lower.unit, value) {
        _ if without_total(&lower.text) == without_total(&upper.text) => lower.text.clone(),
        (Unit::Seconds, Some(seconds)) if !is_beyond_deadline => {
            Value::Duration(Nanos::from_seconds(seconds)).to_string()
        }
        _ => format!("between {} and {}", lower.text, upper.text),
    };
    let is_end_of_search = lower.is_end_of_search || upper.is_end_of_search;
    Number {
        text,
        value,
        unit: lower.unit,
        is_beyond_deadline,
        is_end_of_search,
        ..Number::default()
    }
}
