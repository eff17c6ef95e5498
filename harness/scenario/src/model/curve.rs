//! The format of `spec.curves`: charts of measurements over an axis of the matrix.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Charts over an axis of the matrix: one for each measurement, with a line for each system and
/// each combination of the other axes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Curve {
    /// Name of the axis.
    pub over: String,
    /// The measurements, as in claims: `watch.lag.p99`.
    #[schemars(length(min = 1, max = 10))]
    pub show: Vec<String>,
}
