//! The `scanFiles` step: searches the servers' files for a text.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, Support};
use crate::diagnostic::problem::Problem;
use crate::parse::tree::Node;

/// Searches the servers' files for a text, in plain form and in base64: database files, write-ahead
/// log, a new backup, and logs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ScanFiles {
    /// A unique text to search for.
    #[schemars(length(min = 12, max = 1_000))]
    pub find: String,
}

impl Action for ScanFiles {
    const SUPPORT: Support = Support::MANAGED;

    fn summary(&self) -> String {
        format!("search all files of the servers for {:?}", self.find)
    }

    fn problems(_: &Node, context: &Context<'_>) -> Vec<Problem> {
        compressed(context.spec).into_iter().collect()
    }
}

/// Reports compressed audit logs, which cannot be searched.
fn compressed(spec: &Node) -> Option<Problem> {
    let flag = spec.at("/cluster/apiserver/flags/audit-log-compress")?;
    let on = flag.node.text() != Some("false") && flag.node.to_json() != false;
    on.then(|| {
        flag.problem("`scanFiles` cannot search compressed audit logs")
            .help("remove `audit-log-compress`")
    })
}
