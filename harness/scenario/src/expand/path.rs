//! Paths below `spec`, as in `--set steps.write.load.rate=80/s` and in
//! `matrix`. Items of a list are addressed by name, id or index. Whether a
//! path exists is decided by the schema: a field may be set that the file
//! leaves to its default.

use std::ops::Range;
use std::sync::{Mutex, PoisonError};

use serde_json::Value;

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::schema::{resolved, schema};
use crate::parse::tree::{Data, Key, Node};
use crate::parse::{crd, renamed, yaml};

/// Parses a `--set` argument, `PATH=VALUE`.
pub fn parse(argument: &str) -> Result<(Path, Node), Vec<Problem>> {
    /// The argument of `--crd` has a whole CRD, and each scenario of a suite needs it several times.
    static LAST_ENTITY: Mutex<Option<(Path, Node)>> = Mutex::new(None);
    if !argument.starts_with("entity=") {
        return parse_anew(argument);
    }
    let mut last = LAST_ENTITY.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((path, entity)) = &*last
        && entity.place.source().text() == argument
    {
        return Ok((path.clone(), entity.clone()));
    }
    let (path, mut entity) = parse_anew(argument)?;
    entity.get_mut("manifest").into_iter().for_each(crd::share_schemas);
    Ok(last.insert((path, entity)).clone())
}

fn parse_anew(argument: &str) -> Result<(Path, Node), Vec<Problem>> {
    let source = Source::new("--set", argument);
    let Some(equals) = argument.find('=') else {
        let whole = Place::new(&source, 0..argument.len());
        return Err(vec![
            Problem::new(whole, "`--set` needs PATH=VALUE")
                .help("for example `steps.write.load.rate=80/s`"),
        ]);
    };
    let (value, problems) = yaml::parse_part(&source, equals + 1..argument.len());
    if !problems.is_empty() {
        return Err(problems);
    }
    let value = value.unwrap_or_else(|| Node {
        place: Place::new(&source, equals + 1..argument.len()),
        data: Data::Null,
    });
    let path = Path::parse(&argument[..equals], |range| Place::new(&source, range));
    Ok((path, value))
}

/// A dotted path below `spec`. Each segment knows its source location.
#[derive(Debug, Clone)]
pub struct Path(Vec<Key>);

impl Path {
    /// Parses `text`. `place` maps a byte range of it to a source location.
    pub fn parse(text: &str, place: impl Fn(Range<usize>) -> Place) -> Self {
        let (mut start, mut parent) = (0, Vec::new());
        let part = |name| {
            let range = start..start + str::len(name);
            start = range.end + 1;
            let current = renamed::key(&parent, name);
            parent.push(current);
            Key { name: current.to_owned(), place: place(range) }
        };
        Self(text.split('.').map(part).collect())
    }

    /// Returns the first segment, which names a field of `spec`.
    pub fn first(&self) -> Option<&Key> {
        self.0.first()
    }

    /// Returns the segment of a path that has exactly one.
    pub fn name(&self) -> Option<&Key> {
        self.0.first().filter(|_| self.0.len() == 1)
    }

    /// Sets the field in `root` to `value`. Returns the resolved keys and indices, which are equal
    /// for two spellings of the same path.
    pub fn assign(&self, root: &mut Node, value: Node) -> Result<Vec<String>, Problem> {
        let mut found = Vec::new();
        let Data::Map(entries) = &mut root.data else { return Ok(found) };
        let Some((_, spec)) = entries.iter_mut().find(|(key, _)| key.name == "spec") else {
            return Ok(found);
        };
        let below = schema().pointer("/$defs/Spec").unwrap_or(&Value::Null);
        descend(spec, below, "spec", &self.0, value, &mut found)?;
        Ok(found)
    }

    /// Returns true if `root` has a value at this path.
    pub fn is_in(&self, root: &Node) -> bool {
        self.remove(&mut root.clone())
    }

    /// Returns the shortest start of this path at which `root` has no value.
    pub fn first_missing(&self, root: &Node) -> Option<String> {
        let mut starts = (1..=self.0.len()).map(|length| Self(self.0[..length].to_vec()));
        let missing = starts.find(|start| !start.is_in(root))?;
        Some(Vec::from_iter(missing.0.into_iter().map(|part| part.name)).join("."))
    }

    /// Removes the value, and each mapping that becomes empty. Returns false if there is no value.
    pub fn remove(&self, root: &mut Node) -> bool {
        root.get_mut("spec").is_some_and(|spec| remove(spec, &self.0))
    }
}

fn remove(node: &mut Node, path: &[Key]) -> bool {
    let Some((part, rest)) = path.split_first() else { return true };
    node.unshare();
    let index = match node.is_list() {
        true => item(node, "", part).ok().map(|(index, _)| index),
        false => node.entries().iter().position(|(key, _)| key.name == part.name),
    };
    match (&mut node.data, index) {
        (Data::List(items), Some(index)) if rest.is_empty() => {
            // Steps that ran in parallel with a removed one must not join the steps before it.
            if items.remove(index).get("parallel").is_none_or(|on| on.to_json() != true)
                && let Some(Node { data: Data::Map(next), .. }) = items.get_mut(index)
            {
                next.retain(|(key, _)| !["parallel", "after"].contains(&key.name.as_str()));
            }
            true
        }
        (Data::List(items), Some(index)) => remove(&mut items[index], rest),
        (Data::Map(entries), Some(index)) => {
            let below = &mut entries[index].1;
            let found = remove(below, rest);
            let emptied = found && matches!(&below.data, Data::Map(left) if left.is_empty());
            if rest.is_empty() || emptied {
                entries.remove(index);
            }
            found
        }
        _ => false,
    }
}

fn descend(
    node: &mut Node,
    schema: &'static Value,
    parent: &str,
    path: &[Key],
    value: Node,
    found: &mut Vec<String>,
) -> Result<(), Problem> {
    let Some((part, rest)) = path.split_first() else {
        *node = value;
        return Ok(());
    };
    node.unshare();
    let schema = resolved(schema);
    let free = is_unconstrained(schema);
    if let Some(items) = schema.get("items").or((free && node.is_list()).then_some(schema)) {
        let (index, item) = item(node, parent, part)?;
        found.push(index.to_string());
        return descend(item, items, &part.name, rest, value, found);
    }
    let fields = schema.get("properties").and_then(Value::as_object);
    let field = fields.and_then(|fields| fields.get(&part.name));
    let more = || schema.get("additionalProperties").filter(|more| **more != Value::Bool(false));
    let below = field.or_else(more).or(free.then_some(schema));
    let Some(below) = below else {
        let names: Vec<_> = fields.iter().flat_map(|f| f.keys()).map(String::as_str).collect();
        return Err(match names.is_empty() {
            true => Problem::new(part.place.clone(), format!("`{parent}` has no fields")),
            false => Problem::new(
                part.place.clone(),
                format!("`{parent}` has no field {}", quoted(&part.name)),
            )
            .maybe_help(suggestion(&part.name, names)),
        });
    };
    found.push(part.name.clone());
    descend(child(node, part)?, below, &part.name, rest, value, found)
}

/// Returns true if `schema` allows any value, as for manifests and request bodies.
fn is_unconstrained(schema: &Value) -> bool {
    const CONSTRAINTS: [&str; 7] =
        ["type", "properties", "items", "$ref", "anyOf", "oneOf", "enum"];
    schema.as_bool() == Some(true)
        || (schema.is_object() && CONSTRAINTS.iter().all(|word| schema.get(word).is_none()))
}

/// Finds a list item by name, id or index.
fn item<'a>(
    node: &'a mut Node,
    parent: &str,
    part: &Key,
) -> Result<(usize, &'a mut Node), Problem> {
    let label =
        |item: &Node| item.text_at("name").or_else(|| item.text_at("id")).map(str::to_owned);
    let labels: Vec<_> = node.items().iter().map(label).collect();
    let named = labels.iter().position(|label| label.as_deref() == Some(&part.name));
    let index = named.or_else(|| part.name.parse().ok().filter(|&i| i < labels.len()));
    let missing = || {
        let names: Vec<_> = labels.iter().flatten().map(String::as_str).collect();
        let help = if names.is_empty() {
            format!("`{parent}` has {} items; use an index from 0", labels.len())
        } else {
            suggestion(&part.name, names).unwrap_or_default()
        };
        Problem::new(part.place.clone(), format!("`{parent}` has no {}", quoted(&part.name)))
            .help(help)
    };
    match (&mut node.data, index) {
        (Data::List(items), Some(index)) => {
            items.get_mut(index).map(|item| (index, item)).ok_or_else(missing)
        }
        _ => Err(missing()),
    }
}

/// Returns the field `part` of a mapping, and creates it if it is missing.
fn child<'a>(node: &'a mut Node, part: &Key) -> Result<&'a mut Node, Problem> {
    if matches!(node.data, Data::Null) {
        node.data = Data::Map(Vec::new());
    }
    let kind = node.kind();
    let Data::Map(entries) = &mut node.data else {
        let message = format!("cannot set `{}`: its parent is {kind}", part.name);
        return Err(Problem::new(part.place.clone(), message));
    };
    let index = entries.iter().position(|(key, _)| key.name == part.name).unwrap_or_else(|| {
        entries.push((part.clone(), Node { place: part.place.clone(), data: Data::Null }));
        entries.len() - 1
    });
    Ok(&mut entries[index].1)
}
