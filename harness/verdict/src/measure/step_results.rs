//! Copies the results that steps measure themselves, such as the size limit that `boundary` finds,
//! from the run record into the measurements. Claims read them by name.

use std::collections::BTreeMap;

use kab_evidence::record::CellRecord;
use kab_evidence::results::{WaitResults, is_measured};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The results that one step recorded.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Found")]
pub struct RecordedResults {
    /// The step.
    pub step: String,
    /// Its verb.
    pub verb: String,
    /// Results by name. Durations are in nanoseconds.
    pub results: BTreeMap<String, Value>,
}

impl RecordedResults {
    /// Returns true for a step that only let time pass, so that nothing can be missing.
    pub fn is_sleep(&self) -> bool {
        let results = serde_json::from_value::<WaitResults>(serde_json::json!(self.results));
        self.verb == "wait" && results.is_ok_and(|results| results.is_sleep())
    }
}

/// Returns the results of each finished step whose verb offers results to claims.
pub(crate) fn read(cell: &CellRecord) -> Vec<RecordedResults> {
    let with_results = cell.steps.iter().filter(|step| is_measured(&step.verb));
    with_results
        .filter(|step| step.ended.is_some())
        .map(|step| RecordedResults {
            step: step.name.clone(),
            verb: step.verb.clone(),
            results: step.results.as_json().clone(),
        })
        .collect()
}
