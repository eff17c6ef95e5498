//! The `copy` step: fills the database with many copies of an object.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, Support, too_many};
use crate::diagnostic::problem::Problem;
use crate::model::cost::Cost;
use crate::model::defaults::{is_one, one};
use crate::parse::tree::Node;

/// Expected copies per second.
const RATE: f64 = 4_000.0;

/// Writes copies of a stored object directly into etcd, like a restored backup: thousands per
/// second. Each copy has its own name and uid. The copies skip validation. Use this to fill a
/// database, not to measure writes. Where kab has no etcd of its own to write to, it creates the
/// copies through the API server, which takes several times as long.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Copies {
    /// Path of the object at the API server, with placeholders as in `request`. Its name must end
    /// with digits, which become the number of each copy: copy 12 of `plain-000000` is
    /// `plain-000012`. Of a CRD, a part of the group ends with them: `things.g000000.example.com`.
    #[schemars(regex(pattern = r"^/apis?/.*[0-9}](\.[^/]*)?$"))]
    pub of: String,
    /// Number of objects.
    #[schemars(range(min = 1, max = 1_000_000))]
    pub count: u32,
    /// Number of the first copy.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 100_000_000))]
    pub from: u32,
}

impl Action for Copies {
    const SUPPORT: Support = Support::EVERYWHERE;
    const ALWAYS_NEEDS_API_SERVER: bool = true;

    fn summary(&self) -> String {
        format!("write {} copies of {} into the database", self.count, self.of)
    }

    fn cost(&self) -> Cost {
        let time = Duration::from_secs_f64(f64::from(self.count) / RATE);
        Cost::between(time, time)
    }

    fn disruption(&self) -> Option<String> {
        too_many(u64::from(self.count), "objects")
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        Vec::from_iter(encrypted(context.spec, step))
    }
}

/// Reports encryption at rest, which prevents kab from replacing the name and uid in a copy.
fn encrypted(spec: &Node, copy: &Node) -> Option<Problem> {
    let encryption = spec.at("/cluster/apiserver/encryption")?;
    (encryption.node.to_json() == true).then(|| {
        copy.problem("encrypted objects cannot be copied")
            .also(encryption.head(), "etcd has only ciphertext")
            .help("set `encryption: false`, or create the objects with `seed` or `apply`")
    })
}
