//! Axes of the matrix: fields with several values, which the scenario gives or kab searches.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::inside;
use crate::path::Path;
use crate::problem::Problem;
use crate::risk::labels;
use crate::suggest::{quoted, suggestion};
use crate::tree::{Data, Key, Node};

/// The axis that `--kubernetes` adds.
pub const KUBERNETES: &str = "kubernetes";

/// The axis that `--etcd` adds.
pub const ETCD: &str = "etcd";

/// The axis that `--datastore` adds.
pub const DATASTORE: &str = "datastore";

/// The axis of cells that run a remedy. No axis of a scenario can have this name.
pub const REMEDY: &str = "with_remedy";

/// One axis of the matrix.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Axis {
    /// The field to vary, as a path below `spec`, such as `steps.write.load.rate`.
    pub path: String,
    /// The values of the field.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1))]
    pub values: Vec<Value>,
    /// Names for the values in cells, reports and `where` [default: the values].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
    /// Finds the highest value that works, instead of testing given ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Threshold")]
    pub search: Option<Threshold>,
}

/// Finds the highest value for which a claim is confirmed. Each value that kab tests has its own
/// matrix cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Threshold {
    /// First value: a whole number, with its unit if the field has one, such as `50/s`.
    pub from: Value,
    /// Highest value, with the same unit.
    pub up_to: Value,
    /// Id of the claim.
    pub claim: String,
    /// What the values are, for reports: `objects in a namespace` [default: the name of the axis].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub what: Option<String>,
    /// Whether it is a limit of each namespace or of the whole cluster.
    #[serde(default, skip_serializing_if = "LimitScope::is_cluster")]
    pub scope: LimitScope,
    /// Precision: how far the lowest value that fails may be above the highest that works.
    #[serde(default = "a_quarter")]
    #[schemars(range(min = 0.01, max = 1.0))]
    pub precision: f64,
}

/// What a limit holds for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum LimitScope {
    /// Each namespace.
    Namespace,
    /// The whole cluster.
    #[default]
    Cluster,
}

impl LimitScope {
    /// Whether it is the default.
    // serde hands over a reference.
    #[allow(clippy::trivially_copy_pass_by_ref)]
    pub const fn is_cluster(&self) -> bool {
        matches!(self, Self::Cluster)
    }
}

const fn a_quarter() -> f64 {
    0.25
}

/// The axis that kab searches, found valid.
#[derive(Debug, Clone, PartialEq)]
pub struct Searched {
    /// Its name.
    pub axis: String,
    /// Id of the claim.
    pub claim: String,
    /// First value.
    pub from: u64,
    /// Highest value.
    pub up_to: u64,
    /// How far the lowest value that fails may be above the highest that works, as a share of it.
    pub precision: f64,
    unit: String,
}

impl Searched {
    /// `amount` as the field has it, with its unit.
    pub fn value(&self, amount: u64) -> Value {
        match self.unit.as_str() {
            "" => json!(amount),
            unit => json!(format!("{amount}{unit}")),
        }
    }

    fn read(axis: &str, search: &Node) -> Option<Self> {
        let (from, unit) = amount(search.get("from")?)?;
        let (up_to, other) = amount(search.get("upTo")?)?;
        let precision = search.get("precision").and_then(|node| node.to_json().as_f64());
        (unit == other && 0 < from && from <= up_to).then(|| Self {
            axis: axis.to_owned(),
            claim: search.text_at("claim").unwrap_or_default().to_owned(),
            from,
            up_to,
            precision: precision.unwrap_or_else(a_quarter),
            unit,
        })
    }
}

/// The number in `50/s`, and its unit.
fn amount(node: &Node) -> Option<(u64, String)> {
    let Some(text) = node.text() else { return Some((node.count()?, String::new())) };
    let end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    Some((text[..end].parse().ok()?, text[end..].to_owned()))
}

/// `value` as people write it: a text without quotes.
pub(crate) fn written(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// One axis of the matrix, found valid: where it leads and what it sets.
#[derive(Debug, Clone)]
pub struct AxisPath {
    /// Its name.
    pub name: String,
    /// What varies.
    pub path: Path,
    /// The values it takes, each with what it is called; of a search the first one.
    pub values: Vec<(Node, Value)>,
    /// What kab searches.
    pub search: Option<Searched>,
}

impl AxisPath {
    /// The axis with only the value `amount`, if it is the one that kab searches.
    pub(crate) fn at(&mut self, amount: u64) {
        let value = self.search.as_ref().map(|search| search.value(amount));
        if let (Some(value), Some((first, _))) = (value, self.values.first()) {
            self.values = vec![(Node::from_json(&value, &first.place), value)];
        }
    }

    /// `problem` of the cells with `value`.
    pub(crate) fn when(&self, value: &Node, problem: Problem) -> Problem {
        problem.when(format!("when `{}` is {}", self.name, value.to_json()))
    }

    /// Every value whose cell is checked before anything starts: of a search both ends.
    pub(crate) fn checked(&self) -> Vec<Node> {
        let first = self.values.iter().map(|(value, _)| value);
        let last = self.search.iter().zip(first.clone());
        let last =
            last.map(|(search, first)| Node::from_json(&search.value(search.up_to), &first.place));
        first.cloned().chain(last).collect()
    }
}

/// The axes of the matrix of `root`, in the order of their names; and what is
/// wrong with them, apart from what their values lead to.
pub fn axes(root: &Node) -> (Vec<AxisPath>, Vec<Problem>) {
    let matrix = root.get("spec").and_then(|spec| spec.get("matrix"));
    let (mut axes, mut problems) = (Vec::<AxisPath>::new(), Vec::new());
    let mut taken: Vec<(Vec<String>, String)> = Vec::new();
    for (key, axis) in matrix.map(Node::entries).unwrap_or_default() {
        let Some(at) = axis.get("path") else { continue };
        let Some(text) = at.text() else { continue };
        let path = Path::parse(text, |range| inside::place(at, range));
        let here = at.place.first_line();
        if let Some(first) =
            path.first().filter(|f| ["matrix", "systems"].contains(&f.name.as_str()))
        {
            let message = format!("the matrix cannot vary `{}`", first.name);
            problems.push(
                Problem::new(first.place.clone(), message)
                    .help("each system in `systems` already has its own cell"),
            );
            continue;
        }
        let nothing = Node { place: here.clone(), data: Data::Null };
        match path.assign(&mut root.clone(), nothing) {
            Ok(found) if is_read_once(&found) => {
                let message = "the matrix cannot vary what kab reads from a file";
                let help = "use `--set`, or a scenario for each value";
                problems.push(Problem::new(here, message).help(help));
                continue;
            }
            Ok(found) => {
                let overlaps = |(other, _): &&(Vec<String>, String)| {
                    other.iter().zip(&found).all(|(a, b)| a == b)
                };
                if let Some((_, other)) = taken.iter().find(overlaps) {
                    let message = format!("axis `{other}` varies the same field");
                    problems.push(
                        Problem::new(here, message).help("use a different path for each axis"),
                    );
                    continue;
                }
                taken.push((found, key.name.clone()));
            }
            Err(problem) => {
                problems.push(problem);
                continue;
            }
        }
        let found = match (axis.get("values"), axis.get("search")) {
            (Some(values), None) => given(key, axis, values, &mut problems),
            (None, Some(search)) => match searched(key, search, root, &axes) {
                Ok(found) => found,
                Err(problem) => {
                    problems.push(problem);
                    continue;
                }
            },
            (values, _) => {
                let message = match values {
                    Some(_) => format!("axis `{}` has both `values` and `search`", key.name),
                    None => format!("axis `{}` has no values", key.name),
                };
                let help = "list its `values`, or let kab `search` the highest one that works";
                problems.push(Problem::new(key.place.clone(), message).help(help));
                continue;
            }
        };
        axes.push(AxisPath { name: key.name.clone(), path, values: found.0, search: found.1 });
    }
    axes.sort_by(|a, b| a.name.cmp(&b.name));
    (axes, problems)
}

/// Whether the field at `path` says what to read from a file, which happens once, before there are cells.
fn is_read_once(path: &[String]) -> bool {
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    matches!(
        path[..],
        ["entity", "name"] | ["steps", _, "load", "arrivals", "replay", "column" | "per" | "speed"]
    )
}

type Values = (Vec<(Node, Value)>, Option<Searched>);

/// The values that the scenario gives.
fn given(key: &Key, axis: &Node, values: &Node, problems: &mut Vec<Problem>) -> Values {
    let mut seen: Vec<Value> = Vec::new();
    for value in values.items() {
        let json = value.to_json();
        if seen.contains(&json) {
            let message = format!("axis `{}` contains this value twice", key.name);
            problems.push(Problem::new(value.place.first_line(), message));
        }
        seen.push(json);
    }
    let labels = labels(axis);
    if let Some(names) = axis.get("names").filter(|_| labels.len() != values.items().len()) {
        let message = format!("axis `{}` needs one name for each value", key.name);
        problems.push(Problem::new(names.place.first_line(), message));
    }
    (values.items().iter().cloned().zip(labels).collect(), None)
}

/// The first value of a search.
fn searched(key: &Key, search: &Node, root: &Node, others: &[AxisPath]) -> Result<Values, Problem> {
    let problem = |node: &Node, message: String| Problem::new(node.place.first_line(), message);
    if let Some(other) = others.iter().find(|axis| axis.search.is_some()) {
        let message = format!("kab already searches axis `{}`", other.name);
        return Err(
            Problem::new(key.place.clone(), message).help("list the `values` of one of them")
        );
    }
    let Some(from) = search.get("from") else {
        // The schema says what is missing.
        return Err(Problem::new(search.head(), "the search has no first value"));
    };
    let Some(found) = Searched::read(&key.name, search) else {
        let message = "`from` and `upTo` are not two rising whole numbers with the same unit";
        return Err(problem(from, message.to_owned()).help("for example `from: 1000, upTo: 50000`"));
    };
    let claims = root.at("/spec/claims").map(|claims| claims.node.items()).unwrap_or_default();
    let ids: Vec<_> = claims.iter().filter_map(|claim| claim.text_at("id")).collect();
    if let Some(claim) = search.get("claim").filter(|_| !ids.contains(&found.claim.as_str())) {
        let message = format!("there is no claim {}", quoted(&found.claim));
        return Err(problem(claim, message).maybe_help(suggestion(&found.claim, ids)));
    }
    let value = found.value(found.from);
    Ok((vec![(Node::from_json(&value, &from.place), value)], Some(found)))
}
