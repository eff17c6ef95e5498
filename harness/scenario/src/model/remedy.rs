//! The format of `spec.remedies`. A remedy runs the same steps again, with a change that should
//! remove the problem.
//!
//! A remedy runs in matrix cells of its own, which have its name on the axis [`REMEDY`]. So the runner, the
//! evidence and comparisons of runs treat them like all other cells.

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::model::axis::REMEDY;
use crate::model::{Expectation, Headline, Minor, Spec, System};
use crate::parse::tree::Node;

/// The name in `arms` for the cells without a remedy.
pub const PROBLEM_ARM: &str = "problem";

/// A change that should remove the problem. kab runs the steps again with it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Remedy {
    /// Name in reports, and in the `arms` of steps and claims.
    #[schemars(regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,
    /// What to do, in one sentence.
    pub what: String,
    /// What it costs, or does not cover.
    pub cost: String,
    /// Why it gives up the requirement, or why you would not deploy it. Even if it works, the finding is then
    /// a trade-off and not avoidable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub trade_off: Option<String>,
    /// Marks a remedy that only demonstrates the cause. The report of its scenario shows it, but the published table of
    /// problems does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub demonstration: bool,
    /// On a managed cluster: `true` if you can apply it, `provider` if it is the provider's job, and `false` if it
    /// is not available.
    pub managed: Managed,
    /// The system that runs it [default: the last one on Kubernetes in `systems`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "System")]
    pub system: Option<System>,
    /// The first minor version of Kubernetes that has it. With an older `--kubernetes`, it does not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Minor")]
    pub since: Option<Minor>,
    /// Fields to change, by their paths below `spec`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, Value>,
    /// Matrix cells to run again, by axis values [default: all].
    #[serde(default, rename = "where", skip_serializing_if = "BTreeMap::is_empty")]
    pub only: BTreeMap<String, Value>,
    /// The remedy also counts if the problem stays, but the headline number is lower by this share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "f64", range(min = 0.1, max = 1.0))]
    pub reduces_by: Option<f64>,
    /// A measurement of its cost. Reports show it without and with the remedy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Headline")]
    pub overhead: Option<Headline>,
    /// Expected result of the first claim in its own cells. Another result ends kab with exit code 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Expectation")]
    pub expect: Option<Expectation>,
}

/// Who can apply a remedy on a managed cluster, whose users set no server flags and have no access to etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Value", into = "Value")]
pub enum Managed {
    /// Any user; written as `true`.
    Available,
    /// The provider, as with the number of etcd members; written as `provider`.
    Provider,
    /// Neither; written as `false`.
    NotAvailable,
}

impl Managed {
    const ALL: [Self; 3] = [Self::Available, Self::Provider, Self::NotAvailable];
}

impl From<Managed> for Value {
    fn from(managed: Managed) -> Self {
        match managed {
            Managed::Available => true.into(),
            Managed::Provider => "provider".into(),
            Managed::NotAvailable => false.into(),
        }
    }
}

impl TryFrom<Value> for Managed {
    type Error = &'static str;

    fn try_from(written: Value) -> Result<Self, Self::Error> {
        let found = Self::ALL.into_iter().find(|one| Value::from(*one) == written);
        found.ok_or("`managed` must be `true`, `provider` or `false`")
    }
}

impl JsonSchema for Managed {
    fn schema_name() -> Cow<'static, str> {
        "Managed".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let values = Self::ALL.map(Value::from);
        json_schema!({ "enum": values })
    }
}

impl Remedy {
    /// Returns the system that runs the remedy, if that system is under test.
    pub fn system_in(&self, spec: &Spec) -> Option<System> {
        let mut systems = spec.systems.iter().copied();
        systems.rfind(|&one| self.system.map_or(one != System::Conventional, |own| own == one))
    }

    /// Returns false if the remedy is just another system, whose ordinary cells measure it.
    pub fn has_own_cells(&self, spec: &Spec) -> bool {
        !self.set.is_empty() || spec.steps.iter().any(|step| step.arms.contains(&self.name))
    }

    /// Returns false if the scenario `root` has a Kubernetes that is too old for it, or no etcd to configure.
    pub(crate) fn is_possible(&self, root: &Node) -> bool {
        let setting = |pointer| root.at(pointer).map(|found| found.node.to_json());
        let minor = setting("/spec/cluster/kubernetes")
            .and_then(|minor| serde_json::from_value::<Minor>(minor).ok());
        let has_etcd =
            setting("/spec/cluster/datastore").is_none_or(|datastore| datastore == "etcd");
        minor.zip(self.since).is_none_or(|(minor, since)| minor >= since)
            && (has_etcd || !self.set.keys().any(|path| path.starts_with("cluster.etcd")))
    }

    /// Returns true if `where` allows the cell with these `axes`.
    pub fn covers(&self, axes: &BTreeMap<String, Value>) -> bool {
        self.only.iter().all(|(axis, value)| axes.get(axis) == Some(value))
    }
}

/// The name of the remedy that the cell with these `axes` runs.
pub fn remedy_of(axes: &BTreeMap<String, Value>) -> Option<&str> {
    axes.get(REMEDY)?.as_str()
}

/// Returns true if a step or claim with these `arms` applies to the cell with these `axes`.
pub(crate) fn arms_include(arms: &[String], axes: &BTreeMap<String, Value>) -> bool {
    arms.is_empty() || arms.iter().any(|arm| arm == remedy_of(axes).unwrap_or(PROBLEM_ARM))
}
