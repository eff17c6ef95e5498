//! The `request` step: its last response, and totals over all its requests.

use kab_evidence::attempt::{Class, Selected};
use kab_evidence::measure::{ByVariant, Measure};
use schemars::JsonSchema;
use serde::Serialize;

use crate::measure::requests::RequestSummary;

#[derive(Serialize, JsonSchema)]
pub struct Request<'a> {
    #[serde(flatten)]
    stored: &'a RequestSummary,
    /// `select` found something in the last response.
    found: Option<bool>,
    /// The selected text, number or boolean, as text.
    value: Option<String>,
    /// The selected value, if it is a number.
    number: Option<f64>,
    /// The length of the selected list or map.
    count: Option<u64>,
    /// Is 0, and not absent, if kab never gave up.
    #[serde(rename = "gaveUp")]
    #[schemars(transform = Measure::Lower)]
    gave_up: u64,
    /// Includes the outcomes that did not occur.
    #[schemars(transform = Measure::LowerFor(&["conflict", "throttled", "unavailable", "indeterminate"]))]
    outcomes: ByVariant<Class, u64>,
}

impl<'a> Request<'a> {
    pub fn new(stored: &'a RequestSummary) -> Self {
        let (value, number, count) = match &stored.selected {
            Some(Selected::Text(text)) => (Some(text.clone()), None, None),
            Some(Selected::Number(number)) => (Some(number.to_string()), Some(*number), None),
            Some(Selected::Flag(flag)) => (Some(flag.to_string()), None, None),
            Some(Selected::Entries(count)) => (None, None, Some(*count)),
            Some(Selected::Absent) | None => (None, None, None),
        };
        let found = stored.selected.as_ref().map(|selected| *selected != Selected::Absent);
        let outcome = |class: Class| (class, stored.count(class));
        Self {
            stored,
            found,
            value,
            number,
            count,
            gave_up: stored.gave_up,
            outcomes: ByVariant(Class::ALL.map(outcome).into()),
        }
    }
}
