//! What a scenario says of the risk that it examines, beside its claims: what is publicly
//! known, how bad it is, whom it concerns, and the one number to remember.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::curve::{self, unmeasured};
use crate::measure::is_arithmetic;
use crate::problem::Problem;
use crate::suggest::{quoted, suggestion};
use crate::system::System;
use crate::traffic::one_key;
use crate::tree::{Data, Found, Node};
use crate::view::StepView;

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
    /// Unit of arithmetic over durations or sizes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "HeadlineUnit")]
    pub unit: Option<HeadlineUnit>,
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

/// Unit of a computed number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum HeadlineUnit {
    /// A duration.
    Seconds,
    /// A size.
    Bytes,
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

/// What makes no sense in the headline and the curves of `spec`, and in the
/// cells that its claims are about.
pub(crate) fn problems(spec: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let paths = numbers(spec).filter(|number| !number.text().is_some_and(is_arithmetic));
    let headline = paths.filter_map(|path| unmeasured(path, steps)).chain(unknown_arms(spec));
    let claims = spec.get("claims").map(Node::items).unwrap_or_default();
    let limited = claims.iter().chain(remedies(spec));
    let nowhere = limited.flat_map(|item| nowhere(item, spec.get("matrix")));
    let curves = curve::problems(spec, steps);
    let nobody = spec.at("/affects/personalData").and_then(|found| nobody(found.node));
    let neutral = claims.iter().filter_map(neutral);
    headline.chain(nowhere).chain(curves).chain(nobody).chain(neutral).collect()
}

fn remedies(spec: &Node) -> &[Node] {
    spec.get("remedies").map(Node::items).unwrap_or_default()
}

/// The headline of `spec`, the overhead of each remedy, and the number that each claim shows.
fn headlines(spec: &Node) -> impl Iterator<Item = &Node> {
    let overheads = remedies(spec).iter().filter_map(|remedy| remedy.get("overhead"));
    let claims = spec.get("claims").map(Node::items).unwrap_or_default();
    let shown = claims.iter().filter_map(|claim| claim.get("shows"));
    spec.get("headline").into_iter().chain(overheads).chain(shown)
}

/// Every expression in these.
pub(crate) fn numbers(spec: &Node) -> impl Iterator<Item = &Node> {
    headlines(spec).flat_map(|headline| {
        let overrides = headline.get("for").into_iter().flat_map(Node::entries);
        let own = ["value", "of"].into_iter().filter_map(|key| headline.get(key));
        own.chain(overrides.map(|(_, value)| value))
    })
}

/// Keys of `for` that name neither a system nor a remedy, unless the remedies are switched off.
fn unknown_arms(spec: &Node) -> Vec<Problem> {
    if spec.get("remedies").is_some_and(|list| list.items().is_empty()) {
        return Vec::new();
    }
    let names = remedies(spec).iter().filter_map(|remedy| remedy.text_at("name"));
    let names: Vec<&str> = names.chain(System::ALL.map(System::name)).collect();
    let keys = headlines(spec).filter_map(|headline| headline.get("for")).flat_map(Node::entries);
    keys.filter(|(key, _)| !names.contains(&key.name.as_str()))
        .map(|(key, _)| {
            let message = format!("no system or remedy is named {}", quoted(&key.name));
            Problem::new(key.place.clone(), message)
                .maybe_help(suggestion(&key.name, names.iter().copied()))
        })
        .collect()
}

/// `personalData: false`, which concerns nobody.
fn nobody(personal: &Node) -> Option<Problem> {
    matches!(personal.data, Data::Bool(false)).then(|| {
        let message = "`personalData` can only be `true`";
        Problem::new(personal.place.first_line(), message)
            .help("a risk that has nothing to do with personal data says `scale` or `when`")
    })
}

/// A control check of which an outcome is called a problem.
fn neutral(claim: &Node) -> Option<Problem> {
    let problem = claim.get("problem")?;
    matches!(claim.get("control")?.data, Data::Bool(true)).then(|| {
        let message = "a control check has no `problem`";
        Problem::new(problem.place.first_line(), message)
            .help("it checks the scenario, and not the system; remove one of the two keys")
    })
}

/// What the values of `axis`, the entry of a matrix, are called: as they are, unless it
/// has names for them.
pub fn labels(axis: &Node) -> Vec<serde_json::Value> {
    let of = |key: &str| axis.get(key).map(Node::items).unwrap_or_default();
    let named = if of("names").is_empty() { of("values") } else { of("names") };
    named.iter().map(Node::to_json).collect()
}

/// Cells that there are none of.
fn nowhere(claim: &Node, matrix: Option<&Node>) -> Vec<Problem> {
    let wanted = claim.get("where").map(Node::entries).unwrap_or_default();
    let missing = |(axis, value): &(crate::tree::Key, Node)| {
        let found = matrix.and_then(|matrix| matrix.get(&axis.name));
        let Some((found, values)) = found.and_then(|found| Some((found, found.get("values")?)))
        else {
            let axes = matrix.map(Node::entries).unwrap_or_default();
            let names = axes.iter().map(|(key, _)| key.name.as_str());
            return Some(
                Problem::new(
                    axis.place.first_line(),
                    format!("the matrix has no axis {}", quoted(&axis.name)),
                )
                .maybe_help(suggestion(&axis.name, names)),
            );
        };
        let json = value.to_json();
        (!labels(found).contains(&json)).then(|| {
            let message = format!("axis {} does not have this value", quoted(&axis.name));
            Problem::new(Found { key: None, node: value }.head(), message)
                .also(values.place.first_line(), "its values")
        })
    };
    wanted.iter().filter_map(missing).collect()
}
