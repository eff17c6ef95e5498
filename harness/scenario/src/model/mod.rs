//! The types of the scenario format. The published JSON schema is generated from them, so their doc
//! comments appear in editors and in error messages.
//!
//! A *defect* is a known flaw of the tested application that a scenario can switch on.

pub(crate) mod axis;
pub(crate) mod cluster;
pub mod cost;
mod curve;
mod datastore;
mod defaults;
mod defects;
mod entity;
mod operator;
pub(crate) mod optional;
pub mod picture;
pub(crate) mod provider;
mod random_fault;
pub(crate) mod remedy;
mod risk;
pub mod schema;
mod servers;
pub(crate) mod step_view;
pub(crate) mod steps;
pub(crate) mod suite;
pub(crate) mod system;
pub(crate) mod traffic;
pub mod unit;
pub(crate) mod version;
mod write_budget;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use defaults::{is_one, one};

pub use axis::{Axis, LimitScope, Threshold};
pub use cluster::{
    Apiserver, Audit, Cluster, Component, DiskLimit, Etcd, Memory, SecretRef, Toleration,
    WorkerPods,
};
pub use curve::Curve;
pub use datastore::Datastore;
pub use defects::{Defect, Switches};
pub(crate) use entity::nulls;
pub use entity::{Entity, Outline, content, is_role_or_binding, placeholder, rbac};
pub use operator::Operator;
pub use optional::Optional;
pub use provider::{KindConfig, Provider};
pub use random_fault::RandomFault;
pub use remedy::{Managed, PROBLEM_ARM, Remedy, remedy_of};
pub use risk::{Affects, Better, Field, Headline, HeadlineUnit, Impact, Scale, Severity, Source};
pub use servers::{RunIn, Servers};
pub use steps::access::{Access, AccessRequest, Permission, Subject, includes_resource};
pub use steps::apply::{Apply, Manifest, Ready};
pub use steps::audit::{AuditCount, RoleTest};
pub use steps::boundary::{Before, Boundary, Filler};
pub use steps::check::Check;
pub use steps::contend::{Bursts, Contend, Counter, Retry, Strategy};
pub use steps::copy::Copies;
pub use steps::disturb::Disturb;
pub use steps::etcd::Maintenance;
pub use steps::fault::{Behaviour, Fault, NodeFault, NodeState, STORE, SubscriberFault};
pub use steps::history::{History, HistoryRequests};
pub use steps::request::{Identity, Method, SingleRequest, fill_placeholders};
pub use steps::scan_files::ScanFiles;
pub use steps::search::{Rates, Search, SearchLoad};
pub use steps::seed::{ExpectedLoad, Seed};
pub use steps::servers::ServersTask;
pub use steps::sql::{Sql, SqlRole};
pub use steps::subscribe::{MAX_INFORMERS, Relist, Stall, Subscribe, SubscribeClient};
pub use steps::transfer::Transfer;
pub use steps::wait::{Condition, Wait};
pub use steps::webhook::{Webhook, WebhookBehaviour};
pub use steps::{Start, Step, Verb};
pub use system::{Admission, ProcessKind, System};
pub use traffic::*;
pub use version::{EtcdMinor, Minor};
pub use write_budget::WriteBudget;

/// The only supported version of the format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ApiVersion {
    /// The first version.
    #[serde(rename = "kab.dev/v1alpha1")]
    V1alpha1,
}

/// Kind of the document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Kind {
    /// A scenario.
    Scenario,
}

/// A scenario: what kab does to a cluster, and which results it expects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scenario {
    /// Version of the format.
    pub api_version: ApiVersion,
    /// Kind of the document.
    pub kind: Kind,
    /// Name and description.
    pub metadata: Metadata,
    /// Content of the scenario.
    pub spec: Spec,
}

/// Name and description of a scenario.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Metadata {
    /// Name of the scenario: its file name without `.yaml`.
    #[schemars(regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,
    /// One plain question, which `kab list` shows.
    pub summary: String,
    /// The finding, as the heading of reports: a sentence that is true if the first claim is
    /// confirmed. A title with `{ratio}`, which is the baseline's headline number divided by that of Kubernetes, heads
    /// every run that has both numbers. It can name a value as `{parameter:NAME}`, and so can the sentences of claims.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub title: Option<String>,
}

/// Content of a scenario.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Spec {
    /// The risk that the scenario tests, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub risk: Option<String>,
    /// The question that the claims answer.
    pub question: String,
    /// Public sources about the risk.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20))]
    pub evidence: Vec<Source>,
    /// What to do about the risk, in a few sentences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub mitigation: Option<String>,
    /// Changes that should remove the problem. kab runs the steps again with each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    pub remedies: Vec<Remedy>,
    /// What kab leaves out where the provider, or servers in containers, cannot run it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = optional::MAX_GROUPS))]
    pub optional: Vec<Optional>,
    /// Why only another system removes the problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub no_remedy: Option<String>,
    /// Why PostgreSQL and NATS do not run this scenario or, if they do, why their result is not comparable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub no_baseline: Option<String>,
    /// Where Kubernetes documents the behaviour in the first claim. If no claim finds a problem, the
    /// result is a note: by design.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Source")]
    pub documented: Option<Source>,
    /// The scenario whose finding has the same cause. A suite's report counts both as one finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub part_of: Option<String>,
    /// How far the harm reaches. Reports show the worst findings first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Severity")]
    pub severity: Option<Severity>,
    /// The worst consequence of the risk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Impact")]
    pub impact: Option<Impact>,
    /// Which applications have the risk. A suite's report compares this with the reader's numbers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Affects")]
    pub affects: Option<Affects>,
    /// The most important number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Headline")]
    pub headline: Option<Headline>,
    /// The picture at the top of the report [default: a timeline if the run has faults].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "picture::Picture")]
    pub picture: Option<picture::Picture>,
    /// Makes each claim `advisory`, as for a run that exceeds a limit on purpose.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub advisory: bool,
    /// How long the scenario takes.
    #[serde(default)]
    pub tier: Tier,
    /// Settings of the cluster.
    #[serde(default)]
    pub cluster: Cluster,
    /// PostgreSQL and NATS of the conventional system.
    #[serde(default, skip_serializing_if = "Servers::is_default")]
    pub servers: Servers,
    /// Systems under test, each in its own cell.
    #[schemars(length(min = 1))]
    pub systems: Vec<System>,
    /// Your own kind of object, for the system `bare`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Entity")]
    pub entity: Option<Entity>,
    /// Your own operator, which reconciles the objects of `entity`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Operator")]
    pub operator: Option<Operator>,
    /// Known defects to switch on or off, for all systems.
    #[serde(default, skip_serializing_if = "Switches::is_empty")]
    pub defects: Switches,
    /// Forbids two Todos with the same message. The webhook lists all Todos to check this; the
    /// database uses a unique index.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unique_messages: bool,
    /// Makes the webhook reject the writes of a namespace above this budget, with status 429. With `bare`, kab starts
    /// that webhook for your `entity`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "WriteBudget")]
    pub write_budget: Option<WriteBudget>,
    /// While the control plane is down, the gateway serves reads from a cache, and rejects writes at once.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stale_reads: bool,
    /// Number of instances of the system, each in its own namespace: kab01, kab02, ... Steps use
    /// the first one, unless they name another.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 4))]
    pub instances: u32,
    /// What deploys the system.
    #[serde(default, skip_serializing_if = "DeployedBy::is_lab")]
    pub deployed_by: DeployedBy,
    /// Processes that may exit without making the run invalid. Claims find the number of exits
    /// under `died`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    pub tolerated_exits: Vec<ProcessKind>,
    /// Values that users change by name: `--set writes=80/s`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("propertyNames" = { "pattern": "^[a-z][a-zA-Z0-9]*$" }))]
    pub parameters: BTreeMap<String, Parameter>,
    /// Fields with several values; each combination becomes a cell for each system.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("propertyNames" = { "pattern": "^[a-z][a-zA-Z0-9]*$" }))]
    pub matrix: BTreeMap<String, Axis>,
    /// Charts over an axis of the matrix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    pub curves: Vec<Curve>,
    /// The steps, in this order.
    #[schemars(length(min = 1, max = 1000))]
    pub steps: Vec<Step>,
    /// The claims that kab evaluates afterwards.
    #[schemars(length(min = 1, max = 1000))]
    pub claims: Vec<Claim>,
}

impl Spec {
    /// The axis that kab searches, if there is one.
    /// Returns its name, and the settings of the search for its highest working value.
    pub fn searched(&self) -> Option<(&str, &Threshold)> {
        self.matrix.iter().find_map(|(name, axis)| Some((name.as_str(), axis.search.as_ref()?)))
    }
}

/// What deploys the system.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum DeployedBy {
    /// kab creates the objects and starts the processes.
    #[default]
    Lab,
    /// The system's own operator.
    Operator,
}

impl DeployedBy {
    pub const fn is_lab(&self) -> bool {
        matches!(self, Self::Lab)
    }
}

/// How long a scenario takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Tier {
    /// A few minutes at most.
    #[default]
    Quick,
    /// Up to some hours.
    Nightly,
    /// Hours or days.
    Soak,
}

/// A value that users can change by its name: `--set NAME=VALUE`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Parameter {
    /// What the value means, in a few words. `--dry-run` shows it.
    pub description: String,
    /// The value without `--set`.
    pub default: serde_json::Value,
    /// The fields that get the value, as paths below `spec`, such as
    /// `steps.write.load.rate`. Claims, the headline and the picture can also compute with it, as `{parameter:NAME}`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 100))]
    pub sets: Vec<String>,
}

impl Parameter {
    /// Returns the value that the `--set` arguments give the parameter `name`.
    pub fn given<'a>(name: &str, sets: &'a [String]) -> Option<&'a str> {
        sets.iter().rev().find_map(|set| set.strip_prefix(name)?.strip_prefix('='))
    }
}

/// A statement that kab confirms or refutes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Claim {
    /// Id of the claim.
    #[schemars(regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub id: String,
    /// The statement that is true if the claim is confirmed. If the scenario tests a risk, the
    /// first claim is the risk itself.
    pub statement: String,
    /// The sentence that is true if the claim is refuted. Reports then show it instead of
    /// `statement`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub otherwise: Option<String>,
    /// More exact sentences than `otherwise`. If the claim is refuted, reports show the first one whose `when` is true.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20))]
    pub causes: Vec<Cause>,
    /// Which result is bad news. Without it, reports say only "confirmed" or "refuted", unless the
    /// scenario names a `risk`: then the default is `confirmed` for the first claim about a system, and
    /// `refuted` for the others. A control check has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ProblemIf")]
    pub problem: Option<ProblemIf>,
    /// Why no arm or matrix cell can give the other verdict.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub one_outcome: Option<String>,
    /// Makes this a control check: it tests the scenario itself. If it fails, the other claims are
    /// inconclusive.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub control: bool,
    /// Makes this a test of capacity. If it finds the problem while more than three quarters of the machine's CPU
    /// cores are busy, it is inconclusive. It has no effect in a search for a limit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub capacity: bool,
    /// Says that chance decides the verdict, as in a rare race. A problem then does not fail the run, and is no
    /// regression unless data are lost. `expect` still counts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub chance: bool,
    /// Says that a problem can be intended, so that it fails the run only with `--fail-on problem`. Unlike with `chance`, a
    /// change for the worse is a regression.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub advisory: bool,
    /// Systems to which the claim applies [default: all].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub systems: Vec<System>,
    /// Remedies to which the claim applies; `problem` means without a remedy [default: all].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub arms: Vec<String>,
    /// Matrix cells to which the claim applies, by axis values [default: all].
    #[serde(default, rename = "where", skip_serializing_if = "BTreeMap::is_empty")]
    pub only: BTreeMap<String, serde_json::Value>,
    /// Preconditions, as CEL. If one is false, the claim is inconclusive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub needs: Vec<String>,
    /// Condition that confirms the claim, as CEL over the measurements.
    pub confirmed: String,
    /// Condition that refutes the claim, as CEL over the measurements.
    pub refuted: String,
    /// A number to show with the verdict, such as a slope between two steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Headline")]
    pub shows: Option<Headline>,
    /// Names a second setup of PostgreSQL and NATS that this claim tests, such as `with an atomic increment`.
    /// Reports show its verdict and `shows` beside their first result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub baseline_variant: Option<String>,
    /// Source of the thresholds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub threshold: Option<String>,
    /// Expected result for each system. Another result ends kab with exit code 1.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("propertyNames" = { "$ref": "#/$defs/System" }))]
    pub expect: BTreeMap<System, Expectation>,
}

impl Claim {
    /// Returns true if the claim is evaluated in the cell of `system` with these `axes`.
    pub fn applies_to(&self, system: &str, axes: &BTreeMap<String, serde_json::Value>) -> bool {
        let system =
            self.systems.is_empty() || self.systems.iter().any(|about| about.to_string() == system);
        system
            && remedy::arms_include(&self.arms, axes)
            && self.only.iter().all(|(axis, value)| axes.get(axis) == Some(value))
    }
}

/// One reason for which a claim can be refuted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Cause {
    /// Condition that shows this reason, as CEL over the measurements.
    pub when: String,
    /// The sentence that is true then.
    pub statement: String,
}

/// The result of a claim that is bad news.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum ProblemIf {
    /// The claim states a problem.
    Confirmed,
    /// The claim states what should be true.
    Refuted,
    /// The claim only describes behaviour.
    Never,
}

/// An expected result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Expectation {
    /// The claim is confirmed.
    Confirmed,
    /// The claim is refuted.
    Refuted,
}
