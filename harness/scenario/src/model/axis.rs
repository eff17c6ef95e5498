//! The format of `spec.matrix`: axes that vary a field over a list of values, or search for the
//! highest value that works.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The axis of cells that run a remedy. No axis of a scenario can have this name.
pub const REMEDY: &str = "with_remedy";

/// One axis of the matrix.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Axis {
    /// The field to vary, as a path below `spec`, such as `steps.write.load.rate`.
    pub path: String,
    /// The values of the field.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1))]
    pub values: Vec<Value>,
    /// Names for the values in cells, reports and `where` [default: the values].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
    /// Finds the highest value that works, instead of testing given ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Threshold")]
    pub search: Option<Threshold>,
}

/// Finds the highest value for which a claim is confirmed. Each value that kab tests has its own
/// matrix cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Threshold {
    /// First value: a whole number, with its unit if the field has one, such as `50/s`.
    pub from: Value,
    /// Highest value, with the same unit.
    pub up_to: Value,
    /// Id of the claim.
    pub claim: String,
    /// What the values are, for reports: `objects in a namespace` [default: the name of the axis].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub what: Option<String>,
    /// Whether it is a limit of each namespace or of the whole cluster.
    #[serde(default, skip_serializing_if = "LimitScope::is_cluster")]
    pub scope: LimitScope,
    /// Precision: how far the lowest value that fails may be above the highest that works.
    #[serde(default = "default_precision")]
    #[schemars(range(min = 0.01, max = 1.0))]
    pub precision: f64,
}

/// The scope to which a limit applies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum LimitScope {
    /// Each namespace.
    Namespace,
    /// The whole cluster.
    #[default]
    Cluster,
}

impl LimitScope {
    pub const fn is_cluster(&self) -> bool {
        matches!(self, Self::Cluster)
    }
}

/// By default, a search ends when the failing value is at most 25 % above the working one.
pub(crate) const fn default_precision() -> f64 {
    0.25
}
