//! The source from which kab was built.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const SHORT_ID_LENGTH: usize = 10;

/// A commit of kab's repository.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Commit {
    /// Its hash, or `unknown` for a build without git.
    pub id: String,
    /// Whether the code or the built-in scenarios differed from it; none for a build without git.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed: Option<bool>,
}

impl fmt::Display for Commit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.id.get(..SHORT_ID_LENGTH).unwrap_or(&self.id))?;
        if self.changed == Some(true) {
            f.write_str(" with uncommitted changes")?;
        }
        Ok(())
    }
}
