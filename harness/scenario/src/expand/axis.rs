//! Reads and checks the axes of `spec.matrix`. An axis varies one field: it either lists the
//! values, or lets kab search for the highest value that works.

use kab_terms::credentials::REDACTED;
use serde_json::{Value, json};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::expand::path::Path;
use crate::model::axis::default_precision;
use crate::parse::substring;
use crate::parse::tree::{Data, Key, Node};

pub use crate::model::axis::REMEDY;

/// The axis that `--kubernetes` adds.
pub const KUBERNETES: &str = "kubernetes";

/// The axis that `--etcd` adds.
pub const ETCD: &str = "etcd";

/// The axis that `--datastore` adds.
pub const DATASTORE: &str = "datastore";

/// The validated settings of a search axis.
#[derive(Debug, Clone, PartialEq)]
pub struct AxisSearch {
    /// Name of the axis.
    pub axis: String,
    /// Id of the claim that must be confirmed for a value to pass.
    pub claim: String,
    /// The first value to test, without its unit.
    pub from: u64,
    /// The highest value to test, in the same unit.
    pub up_to: u64,
    /// The allowed gap between the highest passing and the lowest failing value, relative to the
    /// former.
    pub precision: f64,
    unit: String,
}

impl AxisSearch {
    /// Formats `amount` as a value of the field, with its unit.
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
            precision: precision.unwrap_or_else(default_precision),
            unit,
        })
    }
}

/// Splits a value such as `50/s` into number and unit.
fn amount(node: &Node) -> Option<(u64, String)> {
    let Some(text) = node.text() else { return Some((node.count()?, String::new())) };
    let end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    Some((text[..end].parse().ok()?, text[end..].to_owned()))
}

/// Formats `value` for display; strings have no quotes.
pub fn display_value(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// A validated axis of the matrix.
#[derive(Debug, Clone)]
pub struct ResolvedAxis {
    pub name: String,
    /// The field that the axis varies.
    pub path: Path,
    /// Each value with its label. A search axis has only its first value.
    pub values: Vec<(Node, Value)>,
    /// `None` if the axis lists its values.
    pub search: Option<AxisSearch>,
}

impl ResolvedAxis {
    /// Sets the single value of a search axis to `amount`. Does nothing on other axes.
    pub(crate) fn at(&mut self, amount: u64) {
        let value = self.search.as_ref().map(|search| search.value(amount));
        if let (Some(value), Some((first, _))) = (value, self.values.first()) {
            self.values = vec![(Node::from_json(&value, &first.place), value)];
        }
    }

    /// Adds the axis value that caused `problem` to its message.
    pub(crate) fn when(&self, value: &Node, problem: Problem) -> Problem {
        problem.when(format!("when `{}` is {}", self.name, value.to_json()))
    }

    /// Returns the values to validate before the run. For a search, these are both ends of the
    /// range.
    pub(crate) fn values_to_check(&self) -> Vec<Node> {
        let first = self.values.iter().map(|(value, _)| value);
        let last = self.search.iter().zip(first.clone());
        let last =
            last.map(|(search, first)| Node::from_json(&search.value(search.up_to), &first.place));
        first.cloned().chain(last).collect()
    }
}

/// Returns the axes sorted by name, and the problems in their definitions. Does not check the
/// scenarios that their values produce.
pub fn axes(root: &Node) -> (Vec<ResolvedAxis>, Vec<Problem>) {
    let matrix = root.get("spec").and_then(|spec| spec.get("matrix"));
    let (mut axes, mut problems) = (Vec::<ResolvedAxis>::new(), Vec::new());
    let mut taken: Vec<(Vec<String>, String)> = Vec::new();
    for (key, axis) in matrix.map(Node::entries).unwrap_or_default() {
        let Some(at) = axis.get("path") else { continue };
        let Some(text) = at.text() else { continue };
        let path = Path::parse(text, |range| substring::place(at, range));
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
        let null = Node { place: here.clone(), data: Data::Null };
        match path.assign(&mut root.clone(), null) {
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
            (Some(values), None) => read_values(key, axis, values, &mut problems),
            (None, Some(search)) => match read_search(key, search, root, &axes) {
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
        axes.push(ResolvedAxis { name: key.name.clone(), path, values: found.0, search: found.1 });
    }
    axes.sort_by(|a, b| a.name.cmp(&b.name));
    (axes, problems)
}

/// Returns true if the field controls how a file is read. Files are read once, before the matrix is
/// expanded.
fn is_read_once(path: &[String]) -> bool {
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    matches!(
        path[..],
        ["entity", "name"] | ["steps", _, "load", "arrivals", "replay", "column" | "per" | "speed"]
    )
}

type Values = (Vec<(Node, Value)>, Option<AxisSearch>);

/// Reads the `values` of an axis and their labels.
fn read_values(key: &Key, axis: &Node, values: &Node, problems: &mut Vec<Problem>) -> Values {
    let mut seen: Vec<Value> = Vec::new();
    for value in values.items() {
        let json = value.to_json();
        // A stored run has the same text in place of each credential.
        if seen.contains(&json) && !json.to_string().contains(REDACTED) {
            let message = format!("axis `{}` contains this value twice", key.name);
            problems.push(value.problem(message));
        }
        seen.push(json);
    }
    let labels = labels(axis);
    if let Some(names) = axis.get("names").filter(|_| labels.len() != values.items().len()) {
        let message = format!("axis `{}` needs one name for each value", key.name);
        problems.push(names.problem(message));
    }
    (values.items().iter().cloned().zip(labels).collect(), None)
}

/// Reads the `search` of an axis and its first value.
fn read_search(
    key: &Key,
    search: &Node,
    root: &Node,
    others: &[ResolvedAxis],
) -> Result<Values, Problem> {
    let problem = |node: &Node, message: String| node.problem(message);
    if let Some(other) = others.iter().find(|axis| axis.search.is_some()) {
        let message = format!("kab already searches axis `{}`", other.name);
        return Err(
            Problem::new(key.place.clone(), message).help("list the `values` of one of them")
        );
    }
    let Some(from) = search.get("from") else {
        // Schema validation also reports the missing field.
        return Err(search.problem("the search has no first value"));
    };
    let Some(found) = AxisSearch::read(&key.name, search) else {
        let message = "`from` and `upTo` are not two rising whole numbers with the same unit";
        return Err(problem(from, message.to_owned()).help("for example `from: 1000, upTo: 50000`"));
    };
    let claims = root.items_at("/spec/claims");
    let ids: Vec<_> = claims.iter().filter_map(|claim| claim.text_at("id")).collect();
    if let Some(claim) = search.get("claim").filter(|_| !ids.contains(&found.claim.as_str())) {
        let message = format!("there is no claim {}", quoted(&found.claim));
        return Err(problem(claim, message).maybe_help(suggestion(&found.claim, ids)));
    }
    let value = found.value(found.from);
    Ok((vec![(Node::from_json(&value, &from.place), value)], Some(found)))
}

/// Returns the labels of an axis: its `names`, or else its `values`.
pub(crate) fn labels(axis: &Node) -> Vec<serde_json::Value> {
    let of = |key: &str| axis.items_of(key);
    let named = if of("names").is_empty() { of("values") } else { of("names") };
    named.iter().map(Node::to_json).collect()
}
