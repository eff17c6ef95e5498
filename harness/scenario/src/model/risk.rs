//! The types that describe a scenario's risk in reports: public sources, severity, affected
//! applications, and the headline number.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::model::traffic::one_key;

/// A public source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Source {
    /// Summary of the source, in your own words.
    pub says: String,
    /// Address of the source.
    #[schemars(regex(pattern = r"^https://"))]
    pub url: String,
}

/// The most important number of a scenario.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Headline {
    /// The metric and its statistic: `delivery latency, p99`.
    pub what: String,
    /// The measurement, as in claims: `write.response.p99`, or arithmetic (`+ - * /`) over counts. The
    /// report also shows its interval, if it has one.
    pub value: String,
    /// The total that the value is a part of, such as `race.attempts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub of: Option<String>,
    /// Unit of arithmetic that gives a duration, a size or a share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "HeadlineUnit")]
    pub unit: Option<HeadlineUnit>,
    /// Which direction `kab compare` counts as better [default: from the measurement, or else a guess with a warning].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Better")]
    pub better: Option<Better>,
    /// Another `value` for a system or a remedy, by its name.
    #[serde(default, rename = "for", skip_serializing_if = "BTreeMap::is_empty")]
    pub overrides: BTreeMap<String, String>,
}

impl Headline {
    /// The expression for a cell of `system` that runs `remedy`.
    pub fn value_for(&self, system: &str, remedy: Option<&str>) -> &str {
        let mut arms = remedy.into_iter().chain([system]);
        arms.find_map(|arm| self.overrides.get(arm)).unwrap_or(&self.value)
    }
}

/// Which values of a number are better.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Better {
    /// As for a throughput.
    Higher,
    /// As for a latency.
    Lower,
    /// A change is never a regression.
    Neither,
}

/// Unit of a computed number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum HeadlineUnit {
    /// A duration.
    Seconds,
    /// A size.
    Bytes,
    /// A share, where 1 is 100 %.
    Share,
}

/// How far the harm of a risk reaches, the worst first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Severity {
    /// One event stops the cluster, or destroys all data of the application.
    Critical,
    /// Data is wrong, lost or exposed, or a common need cannot be met.
    Major,
    /// Any smaller harm.
    Minor,
}

/// The worst consequence of a risk, the worst first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Impact {
    /// Data or changes are lost, or wrong.
    DataLoss,
    /// A client can read or change data without permission.
    Exposure,
    /// Requests fail, or notifications stop.
    Outage,
    /// Requests or notifications are late.
    Delay,
    /// The cluster needs more memory, CPU time or disk space.
    Cost,
}

/// Which applications have a risk: one of three.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = one_key)]
pub enum Affects {
    /// Applications from a certain scale on.
    Scale(Scale),
    /// Applications with personal data, at any scale: write `true`.
    PersonalData(bool),
    /// Applications for which this is true, at any scale: `one change touches two objects`.
    When(String),
}

/// The number on which a risk depends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scale {
    /// Numbers of the reader to multiply.
    #[schemars(length(min = 1, max = 5))]
    pub of: Vec<Field>,
    /// Unit of the product, such as `deliveries/s`.
    pub unit: String,
    /// The same number in a matrix cell: arithmetic (`+ - * /`) over its measurements, as in
    /// `watch.watchers * write.rate.intended`.
    pub measured: String,
}

/// A number that describes the reader's application.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Field {
    /// Number of stored objects.
    Objects,
    /// Size of an object, in kB (1,000 bytes).
    Size,
    /// Writes per second.
    Writes,
    /// Clients that are notified of each change.
    Subscribers,
    /// Tenants, each with its own namespace.
    Tenants,
}
