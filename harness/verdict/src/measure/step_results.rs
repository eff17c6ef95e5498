//! Copies the results that steps measure themselves, such as the size limit that `boundary` finds,
//! from the run record into the measurements. Claims read them by name.

use std::collections::BTreeMap;

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{CellRecord, StepOutcome, StepRecord};
use kab_evidence::results::{CheckResults, VerbResults, WaitResults, is_measured};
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
    #[schemars(with = "String")]
    pub verb: StepVerb,
    /// Results by name. Durations are in nanoseconds.
    pub results: BTreeMap<String, Value>,
}

impl RecordedResults {
    /// Returns true for a step that only let time pass, so that nothing can be missing.
    pub fn is_sleep(&self) -> bool {
        self.parsed::<WaitResults>().is_some_and(|results| results.is_sleep())
    }

    /// Returns `None` if `T` belongs to another verb.
    pub(crate) fn parsed<T: VerbResults>(&self) -> Option<T> {
        if !T::VERBS.contains(&self.verb) {
            return None;
        }
        serde_json::from_value(serde_json::json!(self.results)).ok()
    }
}

/// A step that could not read what it should observe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UnreadableStep {
    /// The step.
    pub step: String,
    /// The error.
    pub why: String,
    /// The groups of measurements that it should have provided, such as `write.stored`.
    pub lacks: Vec<String>,
}

impl UnreadableStep {
    pub(crate) fn hides(&self, path: &str) -> bool {
        let mut below = self.lacks.iter().filter_map(|group| path.strip_prefix(group.as_str()));
        below.any(|rest| rest.starts_with('.'))
    }
}

pub(crate) fn unreadable(cell: &CellRecord) -> Vec<UnreadableStep> {
    let describe = |step: &StepRecord| {
        let StepOutcome::Unreadable { why } = cell.outcome_of(step) else { return None };
        let lacks = match step.results_of::<CheckResults>() {
            Some(check) => {
                let checked = cell.steps.iter().filter(|other| check.may_cover(&other.name));
                checked.map(|other| format!("{}.stored", other.name)).collect()
            }
            None => vec![step.name.clone()],
        };
        let why = why.trim_end_matches('.').to_owned();
        Some(UnreadableStep { step: step.name.clone(), why, lacks })
    };
    cell.steps.iter().filter_map(describe).collect()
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
