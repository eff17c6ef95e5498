//! The format of `needs.yaml`, which is compiled into kab.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use kab_evidence::record::Verdict;
use kab_scenario::model::Severity;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[allow(clippy::expect_used, reason = "the file is part of the source, and tests read it")]
pub(super) static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| {
    let yaml = kab_scenario::plain("needs.yaml", include_str!("needs.yaml").to_owned());
    serde_json::from_value(yaml.expect("needs.yaml is YAML")).expect("needs.yaml has this format")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Catalogue {
    pub answers: Answers,
    pub needs: Vec<Need>,
    pub caption: String,
    pub background: Vec<Background>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Answers {
    pub no: Answer,
    pub some: Answer,
    pub unknown: Answer,
    pub neither: Answer,
    pub remedies: Answer,
    pub yes: Answer,
    pub managed: String,
    pub suited: String,
}

/// What a suite found, in the first lines of its page.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// One sentence, shown in bold.
    pub verdict: String,
    /// Empty if the verdict needs no explanation.
    pub reason: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Need {
    pub id: String,
    pub need: String,
    pub short: String,
    #[serde(default)]
    pub concerns: Concerns,
    pub harm: Severity,
    pub run: String,
    pub plain: Test,
    pub yes: String,
    pub no: String,
    pub remedy: Option<Remedy>,
    pub baseline: Option<Baseline>,
}

/// Which applications have a need.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Concerns {
    /// Readers tick it.
    #[default]
    Some,
    /// If it is not met, the overall answer is "No".
    All,
    /// Those whose cluster also runs other workloads.
    SharedCluster,
    /// Readers enter their load, and the cost model decides.
    Numbers,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Test {
    pub cell: String,
    pub met_if: BTreeMap<String, Verdict>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Remedy {
    pub test: Test,
    pub with: String,
    /// False if it needs server flags or access to etcd.
    pub managed: Option<bool>,
    pub says: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Baseline {
    pub test: Test,
    pub yes: String,
    pub no: String,
}

/// A paragraph below the table that no run decides.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Background {
    pub title: String,
    pub text: String,
    pub url: Option<String>,
}
