//! The scenario file's types. They are the format: the published JSON schema
//! is generated from them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::audit::Audit;
pub use crate::axis::{Axis, LimitScope, Threshold};
pub use crate::curve::Curve;
pub use crate::datastore::Datastore;
use crate::defaults::{is_none, is_one, one, yes};
pub use crate::defects::{Defect, Switches};
pub use crate::entity::{Entity, Outline, placeholder};
pub use crate::minor::{EtcdMinor, Minor};
pub use crate::operator::Operator;
pub use crate::optional::Optional;
pub use crate::provider::{KindConfig, Provider};
pub use crate::remedy::{Remedy, remedy_of};
pub use crate::risk::{Affects, Field, Headline, HeadlineUnit, Impact, Scale, Severity, Source};
pub use crate::servers::{RunIn, Servers};
pub use crate::steps::access::{Access, AccessRequest, Permission, Subject, is_wanted};
pub use crate::steps::apply::{Apply, Manifest, Ready};
pub use crate::steps::audit::AuditCount;
pub use crate::steps::boundary::{Before, Boundary, Filler};
pub use crate::steps::check::Check;
pub use crate::steps::contend::{Contend, Counter, Strategy};
pub use crate::steps::copy::Copies;
pub use crate::steps::etcd::Maintenance;
pub use crate::steps::fault::{Behaviour, Fault, NodeFault, NodeState, STORE, SubscriberFault};
pub use crate::steps::request::{Identity, Method, SingleRequest, filled};
pub use crate::steps::scan_files::ScanFiles;
pub use crate::steps::search::{Rates, Search, SearchLoad};
pub use crate::steps::seed::Seed;
pub use crate::steps::servers::ServersTask;
pub use crate::steps::sql::{Sql, SqlRole};
pub use crate::steps::subscribe::{MOST_INFORMERS, Stall, Subscribe, SubscribeClient};
pub use crate::steps::transfer::Transfer;
pub use crate::steps::wait::{Condition, Wait};
pub use crate::steps::webhook::{Webhook, WebhookBehaviour};
pub use crate::steps::{Start, Step, Verb};
pub use crate::system::{Admission, ProcessKind, System};
pub use crate::traffic::*;
use crate::unit::Bytes;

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
    /// confirmed.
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
    #[schemars(length(max = crate::optional::MAX_GROUPS))]
    pub optional: Vec<Optional>,
    /// Why only another system removes the problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub no_remedy: Option<String>,
    /// Why PostgreSQL and NATS do not run this scenario.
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
    /// Whether it is the lab.
    // serde hands over a reference.
    #[allow(clippy::trivially_copy_pass_by_ref)]
    pub const fn is_lab(&self) -> bool {
        matches!(self, Self::Lab)
    }
}

/// How long a scenario takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Tier {
    /// Less than two minutes.
    #[default]
    Quick,
    /// Up to some hours.
    Nightly,
    /// Hours or days.
    Soak,
}

/// Settings of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Cluster {
    /// How kab gets the cluster; `--provider` overrides it.
    #[serde(default, skip_serializing_if = "Provider::is_local")]
    pub provider: Provider,
    /// Minor version of Kubernetes, with `provider: local` or `kind` [default: 1.37]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Minor")]
    pub kubernetes: Option<Minor>,
    /// Number of worker nodes.
    #[serde(default, skip_serializing_if = "is_none")]
    #[schemars(range(max = 9))]
    pub workers: u32,
    /// Image of the nodes [default: from the provider].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub image: Option<String>,
    /// Additional settings for kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "KindConfig")]
    pub kind: Option<KindConfig>,
    /// Context of your kubeconfig, with `provider: existing`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub context: Option<String>,
    /// Repeat the context name to allow steps that can disrupt this cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub allow_disruptive: Option<String>,
    /// Size of a separate disk for each etcd member, or for PostgreSQL. Only such a disk can be
    /// filled. It is in memory, so it needs root and is faster than a real disk. etcd reserves 128
    /// MiB of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Bytes")]
    pub disk: Option<Bytes>,
    /// Database of the API server.
    #[serde(default, skip_serializing_if = "Datastore::is_etcd")]
    pub datastore: Datastore,
    /// Settings of etcd.
    #[serde(default)]
    pub etcd: Etcd,
    /// Settings of the API server.
    #[serde(default)]
    pub apiserver: Apiserver,
    /// Settings of the controller manager, which runs only if this is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Component")]
    pub controller_manager: Option<Component>,
}

/// Settings of etcd.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Etcd {
    /// Minor version of etcd [default: the one that installers of this Kubernetes version choose].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "EtcdMinor")]
    pub version: Option<EtcdMinor>,
    /// Number of members: 1, or 3, which tolerate the loss of one.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 3))]
    pub members: u32,
    /// Database size at which etcd rejects writes. etcd's own default is 2 GiB.
    #[serde(default = "two_gib")]
    pub quota: Bytes,
    /// Waits for the disk before each acknowledgement. Switch it off only if durability does not
    /// matter; the report mentions it.
    #[serde(default = "yes")]
    pub fsync: bool,
    /// Additional flags, without the leading dashes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flags: BTreeMap<String, String>,
}

impl Default for Etcd {
    fn default() -> Self {
        Self { version: None, members: 1, quota: two_gib(), fsync: true, flags: BTreeMap::new() }
    }
}

fn two_gib() -> Bytes {
    Bytes::from(2 << 30)
}

/// Settings of the API server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Apiserver {
    /// Number of API servers.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 3))]
    pub replicas: u32,
    /// Number of CPU cores that each API server can use, like the limit of a container [default: all].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32", range(min = 1, max = 1024))]
    pub cpus: Option<u32>,
    /// Traces every request, to show where the time goes inside the API server. This uses CPU time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tracing: bool,
    /// Encrypts all resources at rest, with a key that kab creates (`secretbox`: XSalsa20 and
    /// Poly1305).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encryption: bool,
    /// Level of the audit log [default: no audit log].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Audit")]
    pub audit: Option<Audit>,
    /// Flags, without the leading dashes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flags: BTreeMap<String, String>,
}

impl Default for Apiserver {
    fn default() -> Self {
        let (cpus, tracing, encryption, audit, flags) = Default::default();
        Self { replicas: 1, cpus, tracing, encryption, audit, flags }
    }
}

/// Settings of a component.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Component {
    /// Flags, without the leading dashes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flags: BTreeMap<String, String>,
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
    /// `steps.write.load.rate`.
    #[schemars(length(min = 1, max = 100))]
    pub sets: Vec<String>,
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
    /// Whether it is judged in the cell of `system` with these `axes`.
    pub fn is_about(&self, system: &str, axes: &BTreeMap<String, serde_json::Value>) -> bool {
        let system =
            self.systems.is_empty() || self.systems.iter().any(|about| about.to_string() == system);
        system
            && crate::remedy::is_in(&self.arms, axes)
            && self.only.iter().all(|(axis, value)| axes.get(axis) == Some(value))
    }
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
