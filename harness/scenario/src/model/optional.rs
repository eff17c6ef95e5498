//! The format of `spec.optional`: parts of a scenario that kab skips where they are not supported.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::model::Provider;

/// Steps, claims and settings that kab leaves out together, if one of them is not supported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Optional {
    /// Their paths below `spec`, such as `steps.compacted`.
    #[schemars(length(min = 1, max = 100))]
    pub parts: Vec<String>,
    /// Leaves them out with every other provider, as for steps that need nodes [default: all].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub providers: Vec<Provider>,
    /// Prints `without` as a warning if `providers` leaves them out [default: false].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub warn: bool,
    /// What is different without them, as a sentence. Reports add it to the question.
    pub without: String,
}

/// The maximum number of entries in `spec.optional`.
pub(crate) const MAX_GROUPS: usize = 10;
