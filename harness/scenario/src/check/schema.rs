//! Validates a document against the JSON schema, and translates the validator's errors into
//! messages about fields and steps, with suggestions.

use std::cmp::Reverse;
use std::sync::OnceLock;

use jsonschema::error::{TypeKind, ValidationErrorKind as Kind};
use jsonschema::{ValidationError, Validator};
use serde_json::Value;

use crate::diagnostic::problem::{MAX_SHOWN, Problem};
use crate::diagnostic::source::Place;
use crate::diagnostic::suggest::{nearest, one_of, quoted, suggestion};
use crate::model::Verb;
use crate::model::schema::{resolved, schema, suite_schema};
use crate::model::steps::COMMON_KEYS;
use crate::model::unit::{Bytes, Level, Rate, Span};
use crate::parse::tree::{Data, KeyedNode, Node};

/// Further errors are ignored: a file with so many is not a scenario.
const MAX_ERRORS: usize = 1_000;

/// Selects the schema to validate against.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Document {
    Scenario,
    Suite,
}

/// Returns all schema violations in `root`.
pub fn problems(root: &Node, document: Document) -> Vec<Problem> {
    let json = root.to_shallow_json();
    let Some(validator) = validator(document) else { return Vec::new() };
    let mut errors: Vec<_> = validator.iter_errors(&json).take(MAX_ERRORS).collect();
    // Only the first problem at a place is shown, and a step shares its place with its first key.
    // The innermost comes first, whatever order the validator has.
    errors.sort_by_key(|error| Reverse(error.instance_path().as_str().matches('/').count()));
    errors.iter().flat_map(|error| translate(root, error)).collect()
}

fn validator(of: Document) -> Option<&'static Validator> {
    static SCENARIO: OnceLock<Option<Validator>> = OnceLock::new();
    static SUITE: OnceLock<Option<Validator>> = OnceLock::new();
    let make = |schema: &Value| {
        jsonschema::options()
            .should_validate_formats(true)
            .with_format(Rate::FORMAT, |text: &str| text.parse::<Rate>().is_ok())
            .with_format(Level::FORMAT, |text: &str| text.parse::<Level>().is_ok())
            .with_format(Span::FORMAT, |text: &str| text.parse::<Span>().is_ok())
            .with_format(Bytes::FORMAT, |text: &str| text.parse::<Bytes>().is_ok())
            .build(schema)
            .ok()
    };
    match of {
        Document::Scenario => SCENARIO.get_or_init(|| make(schema())).as_ref(),
        Document::Suite => SUITE.get_or_init(|| make(&suite_schema())).as_ref(),
    }
}

fn translate(root: &Node, error: &ValidationError<'_>) -> Vec<Problem> {
    let pointer = error.instance_path().to_string();
    let found = root.at(&pointer).unwrap_or(KeyedNode { key: None, node: root });
    // Find the subschema that contains the violated keyword.
    let keyword = error.schema_path().to_string();
    let rule = keyword.rsplit_once('/').map(|(rule, _)| rule.trim_end_matches("/else"));
    let rule = rule.and_then(|rule| schema().pointer(rule));
    let rule = rule.unwrap_or(schema());
    let at = Violation {
        found,
        rule,
        what: name_of(&pointer),
        is_step: keyword.starts_with("/$defs/Step/"),
    };
    match error.kind() {
        Kind::AdditionalProperties { unexpected } => at.unknown(unexpected),
        Kind::Required { property } => at.missing(property).into_iter().collect(),
        Kind::OneOfNotValid { .. } | Kind::OneOfMultipleValid { .. } if at.is_step => at.verbs(),
        Kind::OneOfNotValid { .. } => vec![at.not_an_option()],
        Kind::Type { kind } => vec![at.wrong_type(kind)],
        Kind::Pattern { .. } | Kind::Format { .. } => vec![at.wrong_form()],
        Kind::PropertyNames { error } => vec![at.wrong_key(error)],
        Kind::Minimum { limit } => vec![at.problem(format!("must be at least {limit}"))],
        Kind::Maximum { limit } => vec![at.problem(format!("must be at most {limit}"))],
        Kind::MaxItems { limit } => vec![at.problem(format!("must have at most {limit} items"))],
        Kind::MinProperties { .. } => vec![at.no_key()],
        Kind::MaxProperties { .. } => at.second_key(),
        Kind::FalseSchema => vec![at.conflicts_with_arrivals()],
        Kind::MinItems { .. } => vec![at.problem("must not be empty".to_owned())],
        _ => vec![at.problem(format!("is not allowed here: {error}"))],
    }
}

/// Names the value at `pointer` for a message: its key, or a phrase such as "this step".
fn name_of(pointer: &str) -> String {
    let mut parts = pointer.rsplit('/');
    match (parts.next().unwrap_or(""), parts.next().unwrap_or("")) {
        ("", _) => "the scenario".to_owned(),
        (index, list) if index.parse::<usize>().is_ok() => match list.strip_suffix('s') {
            Some(one) => format!("this {one}"),
            None => format!("this item of `{list}`"),
        },
        (name, _) => format!("`{name}`"),
    }
}

/// A value that violates the subschema `rule`.
struct Violation<'a> {
    found: KeyedNode<'a>,
    rule: &'static Value,
    what: String,
    is_step: bool,
}

impl Violation<'_> {
    fn problem(&self, predicate: String) -> Problem {
        self.found.problem(format!("{} {predicate}", self.what)).maybe_help(self.describe())
    }

    /// Builds a help text from the schema's description.
    fn describe(&self) -> Option<String> {
        let text = self.rule.get("description")?.as_str()?.replace('\n', " ");
        Some(match text.chars().next() {
            Some(first) if first.is_lowercase() => format!("write {text}"),
            _ => format!("{}: {text}", self.what),
        })
    }

    fn unknown(&self, unexpected: &[String]) -> Vec<Problem> {
        let fields = self.rule.get("properties").and_then(Value::as_object);
        let node = self.found.node;
        let taken = |name: &str| node.get(name).is_some();
        // A default that kab filled in has the place of its parent.
        let written = |name: &str| {
            node.get(name).is_some_and(|field| field.place.range() != node.place.range())
        };
        let free = fields.iter().flat_map(|f| f.keys()).map(String::as_str).filter(|f| !written(f));
        let free: Vec<_> = free.collect();
        let one = |name: &String| {
            let place = self.key_place(name);
            let verb_wanted = self.is_step && !Verb::NAMES.iter().any(|verb| taken(verb));
            let (what, names) = match verb_wanted {
                true => ("verb", Verb::NAMES.to_vec()),
                false => ("field", free.clone()),
            };
            let message = format!("unknown {what} {}", quoted(name));
            Problem::new(place, message)
                .maybe_help(suggestion(name, names).or_else(|| self.fields()))
        };
        unexpected.iter().take(MAX_SHOWN).map(one).collect()
    }

    fn key_place(&self, name: &str) -> Place {
        let entry = self.found.node.entries().iter().find(|(key, _)| key.name == name);
        entry.map_or_else(|| self.found.head(), |(key, _)| key.place.first_line())
    }

    fn missing(&self, property: &Value) -> Option<Problem> {
        let name = property.as_str().unwrap_or_default();
        let known = |key: &str| self.rule.get("properties").is_some_and(|p| p.get(key).is_some());
        let misspelt = |key: &str| !known(key) && nearest(key, [name]).is_some();
        if self.found.node.entries().iter().any(|(key, _)| misspelt(&key.name)) {
            return None; // Already reported as an unknown field.
        }
        let about = self.rule.get("properties").and_then(|p| p.get(name));
        let about = about.map(|field| {
            let text = |v: &'static Value| v.get("description").and_then(Value::as_str);
            let meaning = text(field).unwrap_or_default().replace('\n', " ");
            let form = text(resolved(field)).filter(|t| t.starts_with(char::is_lowercase));
            match form {
                Some(form) => format!("`{name}`: {meaning} Write {form}"),
                None => format!("`{name}`: {meaning}"),
            }
        });
        let problem = self.found.problem(format!("{} has no `{name}`", self.what));
        Some(problem.maybe_help(about))
    }

    /// Reports an empty mapping that needs a key.
    fn no_key(&self) -> Problem {
        let keys = self.keys();
        self.found.problem(format!("{} is empty", self.what)).maybe_help(if keys.is_empty() {
            self.describe()
        } else {
            one_of(&keys)
        })
    }

    /// Reports additional keys in a mapping that allows only one.
    fn second_key(&self) -> Vec<Problem> {
        let keys = self.keys();
        let known = |name: &str| keys.contains(&name);
        let mut entries = self.found.node.entries().iter().filter(|(key, _)| known(&key.name));
        let Some((first, _)) = entries.next() else { return Vec::new() };
        let more = entries.map(|(key, _)| {
            let message = format!("{} is `{}` already", self.what, first.name);
            Problem::new(key.place.clone(), message)
                .label("and this")
                .also(first.place.clone(), "this")
                .help("keep one of the two")
        });
        more.collect()
    }

    fn keys(&self) -> Vec<&'static str> {
        let fields = self.rule.get("properties").and_then(Value::as_object);
        fields.iter().flat_map(|f| f.keys()).map(String::as_str).collect()
    }

    /// Reports `rate` or `duration` together with `arrivals`.
    fn conflicts_with_arrivals(&self) -> Problem {
        let place = self.found.key.map_or_else(|| self.found.head(), |key| key.place.clone());
        Problem::new(place, format!("{} cannot be combined with `arrivals`", self.what))
            .help("`arrivals` sets it already; remove one of the two")
    }

    fn verbs(&self) -> Vec<Problem> {
        let entries = self.found.node.entries();
        let mut verbs = entries.iter().filter(|(key, _)| Verb::NAMES.contains(&key.name.as_str()));
        let first = verbs.next();
        if let Some((first, _)) = first {
            let more = verbs.map(|(key, _)| {
                Problem::new(
                    key.place.clone(),
                    format!("this step already has an action, `{}`", first.name),
                )
                .label("second action")
                .also(first.place.clone(), "first action")
                .help("move it to a separate step with its own name")
            });
            return more.collect();
        }
        // Other errors already cover unknown keys and wrong types.
        if entries.iter().any(|(key, _)| !COMMON_KEYS.contains(&key.name.as_str()))
            || !matches!(self.found.node.data, Data::Map(_))
        {
            return Vec::new();
        }
        vec![self.found.problem("this step has no action").maybe_help(one_of(&Verb::NAMES))]
    }

    fn not_an_option(&self) -> Problem {
        let options = self.rule.get("oneOf").and_then(Value::as_array);
        let options: Vec<_> = options
            .iter()
            .flat_map(|o| o.iter())
            .filter_map(|o| o.get("const")?.as_str())
            .collect();
        match self.found.node.text() {
            Some(text) => self
                .found
                .problem(format!("{} cannot be {}", self.what, quoted(text)))
                .maybe_help(suggestion(text, options)),
            None => {
                let kind = self.found.node.kind();
                let message = format!("{} must be a text, not {kind}", self.what);
                self.found.problem(message).maybe_help(one_of(&options))
            }
        }
    }

    fn wrong_type(&self, kind: &TypeKind) -> Problem {
        let expected = match kind {
            TypeKind::Single(kind) => kind.to_string(),
            TypeKind::Multiple(_) => "either".to_owned(),
        };
        let node = self.found.node;
        let form = self.rule.get("format").and_then(Value::as_str).unwrap_or_default();
        let form = form.starts_with("kab-").then(|| self.describe()).flatten();
        let written = node.place.text();
        let (expected, help) = match (expected.as_str(), &node.data) {
            ("string", Data::Number(_) | Data::Bool(_)) if form.is_none() => {
                ("a text", Some(format!("put it in quotes: \"{written}\"")))
            }
            ("string", Data::Number(_)) if form.is_some() => ("a quantity with its unit", form),
            ("string", _) => ("a text", form.or_else(|| self.describe())),
            ("integer", Data::Number(_)) => ("a whole number", None),
            ("integer", Data::String(text)) if text.parse::<u64>().is_ok() => {
                ("a whole number", Some(format!("remove the quotes: {text}")))
            }
            ("integer", _) => ("a whole number", self.describe()),
            ("either", _) => ("a text or a mapping", self.describe()),
            ("number", Data::String(text)) if text.parse::<f64>().is_ok() => {
                ("a number", Some(format!("remove the quotes: {text}")))
            }
            ("number", _) => ("a number", self.describe()),
            ("boolean", _) => ("`true` or `false`", None),
            ("array", Data::Map(_) | Data::Null) => ("a list", self.describe()),
            ("array", Data::String(text)) if text.contains(' ') => {
                // Quote numbers, so that YAML reads them as strings.
                let word = |word: &str| match word.parse::<f64>() {
                    Ok(_) => format!("\"{word}\""),
                    Err(_) => word.to_owned(),
                };
                let words: Vec<_> = text.split_whitespace().map(word).collect();
                ("a list", Some(format!("write [{}]", words.join(", "))))
            }
            ("array", _) => ("a list", Some(format!("write [{written}]"))),
            _ => ("a mapping", self.fields()),
        };
        self.found
            .problem(format!("{} must be {expected}, not {}", self.what, node.kind()))
            .maybe_help(help)
    }

    /// Builds a help text that lists the allowed fields.
    fn fields(&self) -> Option<String> {
        let fields = self.rule.get("properties")?.as_object()?;
        let names: Vec<_> = fields.keys().map(|name| format!("`{name}`")).collect();
        Some(format!("its fields are {}", names.join(", ")))
    }

    fn wrong_form(&self) -> Problem {
        let text = self.found.node.text().unwrap_or_default();
        let pattern = self.rule.get("pattern").and_then(Value::as_str).unwrap_or_default();
        let help = pattern_help(pattern).map(str::to_owned).or_else(|| self.describe());
        self.found.problem(format!("{} cannot be {}", self.what, quoted(text))).maybe_help(help)
    }

    fn wrong_key(&self, error: &ValidationError<'_>) -> Problem {
        let key = error.instance().as_str().unwrap_or_default();
        let keys = Some(resolved(self.rule.get("propertyNames").unwrap_or(self.rule)));
        let options = keys.and_then(|k| k.get("oneOf")).and_then(Value::as_array);
        let options =
            options.iter().flat_map(|o| o.iter()).filter_map(|o| o.get("const")?.as_str());
        let pattern =
            keys.and_then(|k| k.get("pattern")).and_then(Value::as_str).unwrap_or_default();
        let help = pattern_help(pattern).map(str::to_owned).or_else(|| suggestion(key, options));
        Problem::new(
            self.key_place(key),
            format!("{} cannot have a key {}", self.what, quoted(key)),
        )
        .maybe_help(help)
    }
}

/// Explains the name patterns, which have no description in the schema.
fn pattern_help(pattern: &str) -> Option<&'static str> {
    match pattern {
        "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" => {
            Some("use lower-case letters, digits and dashes, for example `lost-updates`")
        }
        "^[a-z][a-zA-Z0-9]*$" => {
            Some("use letters and digits, starting with a lower-case letter, for example `write`")
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    /// If a schema did not compile, every document would pass.
    #[test]
    fn schemas_compile() {
        for document in [super::Document::Scenario, super::Document::Suite] {
            assert!(super::validator(document).is_some(), "{document:?}");
        }
    }
}
