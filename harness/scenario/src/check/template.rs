//! Renders sample objects from an entity's template and validates them against its CRD. Otherwise
//! the API server would reject every write, or silently prune a field.

use std::collections::BTreeSet;

use jsonschema::error::ValidationErrorKind as Kind;
use jsonschema::{Draft, Validator};
use serde_json::{Map, Value, json};

use crate::condition::rules::Rules;
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::suggestion;
use crate::model::placeholder::{Bounds, Form, Piece, form, pieces};
use crate::model::{Entity, Outline, Resource, Size, Spec, Verb, nulls};
use crate::parse::tree::{Data, KeyedNode, Node};

/// Pointer to the template. The status can also be directly below [`ENTITY`].
const TEMPLATE: &str = "/spec/entity/template";
const ENTITY: &str = "/spec/entity";

/// Fields of every object, whatever the CRD defines.
const STANDARD_FIELDS: [&str; 3] = ["apiVersion", "kind", "metadata"];

/// Sample texts are capped at this size; longer ones exceed other limits anyway.
const MAX_TEXT_BYTES: u64 = 1 << 20;

const PROBABLY_REJECTED: &str =
    "the API server probably rejects it; kab asks it before the first step";

/// Reports template fields that the CRD rejects or does not define.
pub fn problems(root: &Node, spec: &Spec) -> Vec<Problem> {
    let Some(entity) = &spec.entity else { return Vec::new() };
    let Some(schema) = entity.schema() else { return Vec::new() };
    let rounds = 0..rounds(&entity.template);
    let objects = Vec::from_iter(rounds.map(|round| object(spec, entity, schema, round)));
    let relevant = relevant_schema(schema, &Vec::from_iter(&objects));
    let validator = jsonschema::options().with_draft(Draft::Draft4).build(&relevant);
    let (mut reported, mut problems) = (BTreeSet::new(), Vec::new());
    let mut rules = Rules::default();
    for object in objects {
        let mut dropped = Vec::new();
        pruned_fields(&object, schema, "", &mut dropped);
        let dropped = dropped.into_iter().filter_map(|(path, known)| {
            let found = nearest(root, &path)?;
            let place = found.key.map_or_else(|| found.head(), |key| key.place.clone());
            let name = path.rsplit('/').next().unwrap_or_default();
            let message = format!("the CRD does not define `{name}`, so the API server drops it");
            let help = suggestion(name, known)
                .unwrap_or_else(|| "remove it, or use a CRD that defines it".to_owned());
            let problem = Problem::new(place, message).help(help);
            Some((path, problem))
        });
        let violations =
            validator.iter().flat_map(|validator| violations(root, validator, &object, schema));
        // Only a warning: the API server gives some values other types, such as durations.
        let broken = rules.violations(&object, schema).into_iter().filter_map(|broken| {
            let message = format!("this breaks a rule of the CRD: {}", shortened(broken.message));
            let problem = nearest(root, &broken.at)?.problem(message);
            Some((
                format!("{} {}", broken.at, broken.rule),
                problem.help(PROBABLY_REJECTED).warning(),
            ))
        });
        let new = dropped
            .chain(violations)
            .chain(broken)
            .filter(|(path, _)| reported.insert(path.clone()));
        problems.extend(new.map(|(_, problem)| problem));
    }
    problems
}

/// Returns true if `schema`, which is a part of a CRD, is valid and accepts all `values`.
pub fn accepts(schema: &Value, values: &[Value]) -> bool {
    let validator = jsonschema::options().with_draft(Draft::Draft4).build(schema);
    validator.is_ok_and(|validator| values.iter().all(|value| validator.is_valid(value)))
}

/// Returns `schema` without the fields that none of `values` has. Compiling all of a large CRD takes seconds.
pub(crate) fn relevant_schema(schema: &Value, values: &[&Value]) -> Value {
    let Some(keywords) = schema.as_object() else { return schema.clone() };
    let mut relevant = Map::new();
    for (keyword, rule) in keywords {
        let rule = match (keyword.as_str(), rule) {
            ("properties", Value::Object(fields)) => {
                let used = fields.iter().filter_map(|(name, field)| {
                    let below = Vec::from_iter(values.iter().filter_map(|value| value.get(name)));
                    (!below.is_empty()).then(|| (name.clone(), relevant_schema(field, &below)))
                });
                used.collect()
            }
            ("items", _) => {
                let items = values.iter().filter_map(|value| value.as_array()).flatten();
                relevant_schema(rule, &Vec::from_iter(items))
            }
            _ => rule.clone(),
        };
        relevant.insert(keyword.clone(), rule);
    }
    relevant.into()
}

/// Maps `path` in an object to its node in the template. Generated values map to their nearest
/// ancestor.
fn nearest<'a>(root: &'a Node, path: &str) -> Option<KeyedNode<'a>> {
    let mut path = path;
    loop {
        let parts: &[&str] =
            if path.starts_with("/status") { &[ENTITY, TEMPLATE] } else { &[TEMPLATE] };
        if let Some(found) = parts.iter().find_map(|part| root.at(&format!("{part}{path}"))) {
            return Some(found);
        }
        path = &path[..path.rfind('/')?];
    }
}

/// Returns each schema violation in `object` with its path.
fn violations<'a>(
    root: &'a Node,
    validator: &'a Validator,
    object: &'a Value,
    schema: &'a Value,
) -> impl Iterator<Item = (String, Problem)> + 'a {
    let errors = validator.iter_errors(object).filter(|error| !nulls::is_accepted(error, schema));
    errors.filter_map(|error| {
        let at = error.instance_path().to_string();
        let found = nearest(root, &at)?;
        let message = format!("this does not match the CRD: {}", shortened(&error.to_string()));
        let problem = found.problem(message);
        let is_number = found.node.text().is_some_and(|text| text.contains("{number"));
        let is_unquoted = found.node.entries().first().is_some_and(|(key, value)| {
            let written = format!("{{{}}}", key.name);
            let is_placeholder = !matches!(pieces(&written).0[..], [] | [Piece::Plain(_), ..]);
            is_placeholder && matches!(value.data, Data::Null)
        });
        Some(match error.kind() {
            // Only a warning: Go's regular expressions and formats differ slightly from this
            // validator's.
            Kind::Pattern { .. } | Kind::Format { .. } => {
                (at, problem.help(PROBABLY_REJECTED).warning())
            }
            // The user cannot change the name, and a review of access needs no valid object.
            _ if at == "/metadata/name" => (at, problem.help(PROBABLY_REJECTED).warning()),
            Kind::Minimum { .. } | Kind::Maximum { .. } if is_number => {
                (at, problem.help("give the number a range, such as `{number:1..10}`"))
            }
            Kind::Type { .. } if is_unquoted => {
                (at, problem.help("write a placeholder in quotes, such as \"{number:1..10}\""))
            }
            _ => (at, problem.help("the API server would reject every object created from it")),
        })
    })
}

/// `message` without the middle of a long value.
pub(crate) fn shortened(message: &str) -> String {
    let characters: Vec<char> = message.chars().collect();
    if characters.len() <= 200 {
        return message.to_owned();
    }
    let part = |range: &[char]| range.iter().collect::<String>();
    format!("{} ... {}", part(&characters[..60]), part(&characters[characters.len() - 100..]))
}

/// Fills in placeholders. Round 0 uses the smallest values, and later rounds the largest. Each
/// round uses the next `{oneOf}` alternative.
struct Sampler<'a> {
    round: usize,
    name: &'a str,
    text: String,
}

/// Returns the size of `{text}` in each step that writes `resource`.
fn text_sizes(spec: &Spec, resource: Resource) -> Vec<u64> {
    let payloads = spec.steps.iter().filter_map(|step| match &step.verb {
        Verb::Seed(seed) if seed.resource == resource => Some(&seed.payload),
        Verb::Load(load) if load.traffic.resource == resource => {
            load.traffic.has_writes().then_some(&load.traffic.payload)
        }
        Verb::Search(search) if resource.is_entity() => Some(&search.load.payload),
        _ => None,
    });
    let sizes = payloads.map(|payload| match &payload.size {
        Size::Fixed(size) => size.get(),
        // Use the mean: rare large sizes are allowed to fail.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        size @ Size::Drawn(_) => size.mean() as u64,
    });
    sizes.collect()
}

impl Sampler<'_> {
    fn new(sizes: &[u64], round: usize) -> Self {
        let size = if round == 0 { sizes.iter().min() } else { sizes.iter().max() };
        let size = size.copied().unwrap_or(1).min(MAX_TEXT_BYTES);
        Self { round, name: NAME, text: "x".repeat(usize::try_from(size).unwrap_or_default()) }
    }

    fn number(&self, range: Bounds) -> i64 {
        if self.round == 0 { range.low } else { range.high }
    }

    fn value(&self, template: &Value) -> Value {
        match template {
            Value::String(text) => self.text(text),
            Value::Array(items) => items.iter().flat_map(|item| self.items(item)).collect(),
            Value::Object(fields) => match form(fields) {
                Form::OneOf(values) => self.value(&values[self.round.min(values.len() - 1)]),
                Form::Repeat(_, item) => self.value(item),
                Form::Fields(fields) => {
                    let key = |key: &str| self.text(key).as_str().unwrap_or(key).to_owned();
                    fields.iter().map(|(name, value)| (key(name), self.value(value))).collect()
                }
            },
            other => other.clone(),
        }
    }

    /// Expands a list item. For validation, 100 repetitions are enough.
    fn items(&self, item: &Value) -> Vec<Value> {
        match item.as_object().map(form) {
            Some(Form::Repeat(range, item)) => {
                let count = usize::try_from(self.number(range)).unwrap_or_default().min(100);
                vec![self.value(item); count]
            }
            _ => vec![self.value(item)],
        }
    }

    fn text(&self, template: &str) -> Value {
        let (found, _) = pieces(template);
        if let [Piece::Number(range)] = found[..] {
            return self.number(range).into();
        }
        let text = found.into_iter().map(|piece| match piece {
            Piece::Plain(text) => text.to_owned(),
            Piece::Name => self.name.to_owned(),
            Piece::Text => self.text.clone(),
            Piece::Time => "2030-01-31T12:00:00Z".to_owned(),
            Piece::Op => "0".repeat(32),
            Piece::Number(range) | Piece::Digits(range) => self.number(range).to_string(),
        });
        text.collect::<String>().into()
    }
}

impl Outline {
    /// Renders the template with `name`, `text` and the smallest numbers.
    pub fn example(&self, name: &str, text: &str) -> Value {
        Sampler { round: 0, name, text: text.to_owned() }
            .value(&Value::Object(self.template.clone()))
    }
}

/// Returns the number of rounds needed to cover every alternative.
fn rounds(template: &Map<String, Value>) -> usize {
    fn alternatives(value: &Value) -> usize {
        match value {
            Value::Array(items) => items.iter().map(alternatives).max().unwrap_or(0),
            Value::Object(fields) => {
                let own = if let Form::OneOf(values) = form(fields) { values.len() } else { 0 };
                fields.values().map(alternatives).max().unwrap_or(0).max(own)
            }
            _ => 0,
        }
    }
    template.values().map(alternatives).max().unwrap_or(0).max(2)
}

/// A typical generated object name.
pub(crate) const NAME: &str = "write-1-1";

/// An object as the API server sees it: complete, with the defaults of `schema`.
fn object(spec: &Spec, entity: &Entity, schema: &Value, round: usize) -> Value {
    let outline = entity.outline();
    let mut sizes = text_sizes(spec, Resource::Entity);
    let mut object = Sampler::new(&sizes, round).value(&Value::Object(entity.template.clone()));
    if entity.status.is_some() {
        sizes.extend(text_sizes(spec, Resource::Status));
        object["status"] = Sampler::new(&sizes, round).value(&outline.with_status()["status"]);
    }
    object["apiVersion"] = json!(format!("{}/{}", outline.group, outline.version));
    object["kind"] = json!(outline.kind);
    if !object["metadata"].is_object() {
        object["metadata"] = json!({});
    }
    object["metadata"]["name"] = json!(NAME);
    nulls::prune(&mut object, schema);
    add_defaults(&mut object, schema);
    object
}

fn properties(schema: &Value) -> Option<&Map<String, Value>> {
    schema.get("properties")?.as_object()
}

/// Applies the schema's defaults, as the API server does before validation.
pub fn add_defaults(value: &mut Value, schema: &Value) {
    match value {
        Value::Object(fields) => {
            for (name, property) in properties(schema).into_iter().flatten() {
                if !fields.contains_key(name)
                    && let Some(default) = property.get("default")
                {
                    fields.insert(name.clone(), default.clone());
                }
                if let Some(field) = fields.get_mut(name) {
                    add_defaults(field, property);
                }
            }
        }
        Value::Array(items) => {
            let schema = &schema["items"];
            items.iter_mut().for_each(|item| add_defaults(item, schema));
        }
        _ => {}
    }
}

/// Collects the paths that the API server would prune, each with the valid sibling names.
/// `path` is the JSON pointer of `value`; it is empty for a whole object.
pub(crate) fn pruned_fields<'a>(
    value: &Value,
    schema: &'a Value,
    path: &str,
    out: &mut Vec<(String, Vec<&'a str>)>,
) {
    let is = |flag: &str| schema.get(flag) == Some(&Value::Bool(true));
    match value {
        Value::Object(fields) => {
            let known = properties(schema);
            let own = path.is_empty() || is("x-kubernetes-embedded-resource");
            for (name, field) in fields {
                let below = format!("{path}/{}", name.replace('~', "~0").replace('/', "~1"));
                let additional = schema.get("additionalProperties").filter(|more| **more != false);
                match known.and_then(|known| known.get(name)).or(additional) {
                    // Metadata has a schema of its own.
                    _ if own && STANDARD_FIELDS.contains(&name.as_str()) => {}
                    Some(schema) => pruned_fields(field, schema, &below, out),
                    None if is("x-kubernetes-preserve-unknown-fields") => {}
                    // The validator already reports the wrong type.
                    None if schema["type"].as_str().is_some_and(|kind| kind != "object") => {}
                    None => {
                        let siblings = known.into_iter().flat_map(Map::keys).map(String::as_str);
                        out.push((below, siblings.collect()));
                    }
                }
            }
        }
        Value::Array(items) => {
            for (place, item) in items.iter().enumerate() {
                pruned_fields(item, &schema["items"], &format!("{path}/{place}"), out);
            }
        }
        _ => {}
    }
}
