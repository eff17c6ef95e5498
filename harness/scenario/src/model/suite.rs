//! The types of the suite format. A suite lists scenarios that share one report.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::model::{ApiVersion, System};

/// The report of a repeated run keeps the measurements of all rounds in memory.
pub const MAX_ROUNDS: u32 = 100;

/// Several scenarios with one common report.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Suite {
    /// Version of the format.
    pub api_version: ApiVersion,
    /// Kind of the document.
    pub kind: SuiteKind,
    /// Name and description.
    pub metadata: SuiteMetadata,
    /// Content of the suite.
    pub spec: SuiteSpec,
}

/// Name and description of a suite.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SuiteMetadata {
    /// Unique among the suites; the file's name without `.yaml`.
    #[schemars(regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,
    /// Purpose of the suite, in one line.
    pub summary: String,
}

/// The kind of this document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SuiteKind {
    /// A suite.
    Suite,
}

/// Content of a suite.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SuiteSpec {
    /// Changes of all scenarios, as with `--set`: `PATH=VALUE`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub set: Vec<String>,
    /// Runs without the conventional system if PostgreSQL or NATS cannot be had, and says so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub baseline_is_optional: bool,
    /// Leaves out the table of needs, because the suite tests only a few of them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_needs: bool,
    /// Its scenarios test one CRD, so the front page names that, shows their parameters, and links to the calculator.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub describes_crd: bool,
    /// Other suites, by name or path, whose scenarios this one does not take from the suites that it includes. If a
    /// reference still has one of them, that is no alarm.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leaves_to: Vec<String>,
    /// Groups of scenarios, each with a title in the report.
    #[schemars(length(min = 1, max = 50))]
    pub parts: Vec<Part>,
}

/// Scenarios with a common title.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Part {
    /// The title.
    pub title: String,
    /// Another suite, by name or path, whose scenarios run first in this part. It cannot include a third one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub suite: Option<String>,
    /// The scenarios, in this order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 200))]
    pub run: Vec<Item>,
}

/// One scenario of a suite.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Item {
    /// Name of the scenario, or path of its file.
    pub scenario: String,
    /// Name in this suite, and of the folder [default: name of the scenario]. Needed if a scenario
    /// runs twice.
    #[serde(default, rename = "as", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: Option<String>,
    /// Changes of the scenario, as with `--set`: `PATH=VALUE`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub set: Vec<String>,
    /// Systems under test [default: from the scenario].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub systems: Vec<System>,
    /// Number of rounds, as with `--repeat` [default: 1].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32", range(min = 1, max = MAX_ROUNDS))]
    pub repeat: Option<u32>,
}
