//! Results of the step that looks for bugs in an operator.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::Measure;

/// Results of a `disturb` step. A *life* is create, update, delete and create again of one object.
/// A *case* is a life with one fault.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct DisturbResults {
    /// Writes of the operator in an undisturbed life.
    pub writes: usize,
    /// What each of them did, with its number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub write_list: Vec<String>,
    /// Whether the life included a change of the spec.
    pub updated: bool,
    /// Bugs that show without a fault.
    #[schemars(transform = Measure::Lower)]
    pub undisturbed_bugs: usize,
    /// Kinds whose number of objects differs between undisturbed lives. They are not compared.
    pub varying_kinds: usize,
    /// Cases that have a result.
    pub cases: usize,
    /// Cases that ended in a wrong state.
    #[schemars(transform = Measure::Lower)]
    pub failed: usize,
    /// Cases in which the operator did not repair a child, and did not have to.
    #[schemars(transform = Measure::Lower)]
    pub unrepaired: usize,
    /// Cases that ran without a result.
    pub undecided: usize,
    /// Cases that did not run, were not repeated after a wrong state, or whose write did not occur.
    pub left_out: usize,
    pub bugs: Vec<OperatorBug>,
    /// One for each case in `unrepaired`.
    pub notes: Vec<OperatorBug>,
    /// Cases that ended in the same wrong state as another one, and were not repeated for lack of time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub suspects: Vec<OperatorBug>,
    /// Sentences about what was not tested or not compared.
    pub gaps: Vec<String>,
}

/// A wrong state. That of a bug occurred twice in a row.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct OperatorBug {
    /// The name of the case, such as `kill-2`. Put it in the step's `only` to repeat the case.
    pub case: String,
    /// `Killed after write 2 (create ConfigMap): 2 ConfigMaps instead of 1`.
    pub title: String,
    /// When the state was wrong, and each difference.
    pub details: Vec<String>,
}
