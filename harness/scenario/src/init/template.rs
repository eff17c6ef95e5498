//! Makes the template of an entity, from a sample object or from the schema of its CRD.

use serde_json::{Map, Value, json};

use super::bounds::limits;
use super::repair::{repair, words};
use super::values::{example, fits};
use crate::check::template::{NAME, add_defaults};
use crate::condition::rules::{Rules, rules_of};
use crate::model::Outline;
use crate::model::content::{PADDING, copied_metadata, padding};
use crate::model::placeholder::{Piece, escaped, pieces};

/// Names of free-text fields, which can hold the payload.
const TEXT_FIELDS: [&str; 6] = ["description", "message", "note", "text", "comment", "content"];

/// The fields of an object that kab or the operator write.
pub const NOT_CONTENT: [&str; 4] = ["apiVersion", "kind", "metadata", "status"];

/// The size of `{text}` in bytes, unless the CRD has a lower limit, or it replaces a longer text.
const DEFAULT_TEXT_SIZE: u64 = 1_000;

/// Enough for two writes to differ.
const MIN_TEXT_SIZE: u64 = 8;

/// A field with a smaller `maxLength` is too short for the payload.
const MIN_TEXT_LENGTH: u64 = 64;

/// A `spec` with at most this many fields counts as small.
const SMALL_SPEC: usize = 5;

/// A wider range is rather that of a data type than one that users need.
const MAX_RANGE: i32 = 65_535;

/// The object that a generated scenario writes, and what the user must still correct in it.
#[derive(Debug, Default)]
pub struct Template {
    /// The content, with placeholders such as `{text}`, which a load replaces with its payload.
    pub object: Value,
    /// The size of its `{text}` in bytes.
    pub text_size: u64,
    /// The size with which an object is as large as its sample.
    pub real_text_size: u64,
    /// Fields for which no valid value was found.
    pub unknown: Vec<String>,
    /// Messages of the validation rules that it breaks.
    pub broken_rules: Vec<String>,
}

/// Generates the required fields, each with its range or the simplest valid value.
pub fn generate(schema: &Value) -> Template {
    let mut unknown = Vec::new();
    let mut object = match schema["properties"].get("spec") {
        Some(spec) => {
            let mut value = example(spec, "spec", &mut unknown);
            if value == json!({}) {
                value = optional_fields(spec).into();
            }
            json!({ "spec": value })
        }
        None => content(&example(schema, "", &mut unknown)),
    };
    let broken_rules = repair(&mut object, schema);
    keep_ranges(&mut object, schema);
    let text_size = text_field(schema, &mut object);
    Template { object, text_size, real_text_size: text_size, unknown, broken_rules }
}

/// Replaces each integer with its range, unless a rule can forbid some of the values.
fn keep_ranges(value: &mut Value, schema: &Value) {
    match value {
        Value::Object(fields) => {
            let is_free = |name: &str| rules_about(schema, name).next().is_none();
            for (name, field) in fields.iter_mut().filter(|(name, _)| is_free(name)) {
                keep_ranges(field, &schema["properties"][name]);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|one| keep_ranges(one, &schema["items"])),
        _ => {
            if let Some(range) = range(schema) {
                *value = range.into();
            }
        }
    }
}

fn range(schema: &Value) -> Option<String> {
    let small = |limit: Option<Value>| i32::try_from(limit?.as_i64()?).ok();
    let (low, high) = limits(schema);
    let (low, high) = (small(low)?, small(high)?);
    let gaps = ["enum", "multipleOf", "allOf", "anyOf", "oneOf", "not", "x-kubernetes-validations"];
    let is_whole = schema["type"] == "integer" && gaps.iter().all(|key| schema.get(key).is_none());
    (is_whole && (1..=MAX_RANGE).contains(&high.checked_sub(low)?))
        .then(|| format!("{{number:{low}..{high}}}"))
}

/// Copies the content, labels and annotations of `sample`.
pub fn from_sample(schema: &Value, sample: &Value) -> Template {
    let mut object = content(sample);
    let metadata = copied_metadata(sample);
    if !metadata.is_empty() {
        object["metadata"] = metadata.into();
    }
    if let Some(padding) = padding(sample) {
        object["metadata"]["annotations"][PADDING] = padding.into();
    }
    escape(&mut object);
    // Objects must not share a child, as they would with a constant `deploymentName`.
    for (key, value) in object.get_mut("spec").and_then(Value::as_object_mut).into_iter().flatten()
    {
        if key.ends_with("Name") && *value == sample["metadata"]["name"] {
            *value = json!("{name}");
        }
    }
    let original = object.clone();
    let text_size = text_field(schema, &mut object);
    let field = TEXT_FIELDS.into_iter().find(|name| object["spec"][name] == "{text}");
    let replaced = field.and_then(|name| original["spec"][name].as_str()).unwrap_or_default();
    let real_text_size = MIN_TEXT_SIZE.max(replaced.len() as u64);
    Template { object, text_size, real_text_size, ..Template::default() }
}

/// Returns a patch that increases a number in `spec`, if nothing in `spec` changes with each
/// write. Otherwise an update would give an operator nothing to do.
pub fn patch(schema: &Value, template: &Value) -> Option<Value> {
    let (schema, fields) = (&schema["properties"]["spec"], template["spec"].as_object()?);
    if varies(template) {
        return None;
    }
    let (name, value) = increased_field(schema, fields)?;
    Some(json!({ "spec": { name: value } }))
}

/// Whether a field of `spec` gets a new text or number in each write.
pub fn varies(template: &Value) -> bool {
    let spec = template["spec"].to_string();
    pieces(&spec).0.iter().any(|piece| matches!(piece, Piece::Text | Piece::Number(_)))
}

/// Returns true if `schema` rejects an object from `template` because of the name that kab gives it.
pub fn restricts_names(schema: &Value, template: &Value) -> bool {
    if !fits(&schema["properties"]["metadata"]["properties"]["name"], &json!(NAME)) {
        return true;
    }
    let is_about_name = |rule: &str| rule.contains("metadata.name");
    if !rules_of(schema).any(|(rule, _)| is_about_name(rule)) {
        return false;
    }
    let template = template.as_object().cloned().unwrap_or_default();
    let mut object = Outline { template, ..Outline::default() }.example(NAME, "a");
    object["metadata"] = json!({ "name": NAME });
    add_defaults(&mut object, schema);
    Rules::default().violations(&object, schema).iter().any(|broken| is_about_name(broken.rule))
}

/// Returns one of `fields` with a higher number in it. A number at the top is the likeliest to
/// matter, such as `replicas`.
fn increased_field<'a>(
    schema: &Value,
    fields: &'a Map<String, Value>,
) -> Option<(&'a String, Value)> {
    let (numbers, others): (Vec<_>, Vec<_>) = fields.iter().partition(|(_, value)| value.is_i64());
    numbers.into_iter().chain(others).find_map(|(name, value)| {
        // Most other rules about a list or an object concern its shape.
        let can_forbid = |rule: &str| value.is_i64() || rule.contains("oldSelf");
        if rules_about(schema, name).any(can_forbid) {
            return None;
        }
        Some((name, increased(&schema["properties"][name], value)?))
    })
}

fn increased(schema: &Value, value: &Value) -> Option<Value> {
    let mut changed = value.clone();
    match value {
        Value::Object(fields) => {
            let (name, field) = increased_field(schema, fields)?;
            changed[name] = field;
        }
        Value::Array(items) => changed[0] = increased(&schema["items"], items.first()?)?,
        _ => {
            return Some(json!(value.as_i64()?.checked_add(1)?)).filter(|next| fits(schema, next));
        }
    }
    Some(changed)
}

/// Returns `object` without the fields that kab or the operator write.
fn content(object: &Value) -> Value {
    let mut fields = object.as_object().cloned().unwrap_or_default();
    fields.retain(|name, _| !NOT_CONTENT.contains(&name.as_str()));
    fields.into()
}

/// Protects texts that look like placeholders.
pub(super) fn escape(value: &mut Value) {
    match value {
        Value::String(text) => *text = escaped(text),
        Value::Array(items) => items.iter_mut().for_each(escape),
        Value::Object(fields) => {
            *fields = std::mem::take(fields)
                .into_iter()
                .map(|(name, field)| (escaped(&name), field))
                .collect();
            fields.values_mut().for_each(escape);
        }
        _ => {}
    }
}

/// Returns the validation rules that can forbid a change of the field `name` of an object.
fn rules_about<'a>(object: &'a Value, name: &'a str) -> impl Iterator<Item = &'a str> {
    // A rule without a dot is about all fields, such as `self == oldSelf`.
    let outer = rules_of(object)
        .filter(move |(rule, _)| !rule.contains('.') || words(rule).any(|word| word == name));
    outer.chain(rules_of(&object["properties"][name])).map(|(rule, _)| rule)
}

/// Fills the optional fields of a small `spec`, because its operator probably needs them.
fn optional_fields(spec: &Value) -> Map<String, Value> {
    let fields = spec["properties"].as_object().filter(|fields| fields.len() <= SMALL_SPEC);
    let value = |(name, schema): (&String, &Value)| {
        let is_name = name.to_lowercase().ends_with("name");
        let is_free = ["enum", "pattern", "format", "maxLength", "default"]
            .iter()
            .all(|rule| schema.get(rule).is_none());
        let mut unknown = Vec::new();
        let value = match schema["type"].as_str()? {
            "string" if is_name && is_free => json!("{name}"),
            "string" | "integer" | "number" => example(schema, name, &mut unknown),
            _ => return None,
        };
        unknown.is_empty().then(|| (name.clone(), value))
    };
    fields.into_iter().flatten().filter_map(value).collect()
}

/// Puts `{text}` into a free-text field, or else an annotation. Returns its size.
fn text_field(schema: &Value, template: &mut Value) -> u64 {
    let replace = |field: &mut Value| {
        let replaced = std::mem::replace(field, json!("{text}"));
        DEFAULT_TEXT_SIZE.max(replaced.as_str().map_or(0, str::len) as u64)
    };
    let fields = schema.pointer("/properties/spec/properties").and_then(Value::as_object);
    let free = |schema: &Value| {
        let rules = ["enum", "pattern", "format", "minLength"];
        let room = schema["maxLength"].as_u64().is_none_or(|max| max >= MIN_TEXT_LENGTH);
        schema["type"] == "string" && room && rules.iter().all(|rule| schema.get(rule).is_none())
    };
    let found = TEXT_FIELDS
        .iter()
        .filter(|name| rules_about(&schema["properties"]["spec"], name).next().is_none())
        .find_map(|name| Some((*name, fields?.get(*name).filter(|s| free(s))?)));
    if let Some((name, schema)) = found
        && let Some(Value::Object(spec)) = template.get_mut("spec")
    {
        let size = replace(spec.entry(name).or_insert(Value::Null));
        return schema["maxLength"].as_u64().map_or(size, |max| max.min(size));
    }
    replace(&mut template["metadata"]["annotations"]["example.com/note"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_simplest_object_fits_its_schema() {
        let spec = json!({
            "type": "object", "required": ["a", "b", "c", "d", "e", "f", "g"],
            "properties": {
                "a": { "type": "string", "pattern": "^[0-9]+[smh]$" },
                "b": { "type": "integer", "minimum": 5, "maximum": 10 },
                "c": { "type": "array", "minItems": 2, "items": { "type": "string", "enum": ["x", "y"] } },
                "d": { "x-kubernetes-int-or-string": true, "anyOf": [{ "type": "integer" }, { "type": "string" }] },
                "e": { "type": "object", "additionalProperties": { "type": "string" }, "minProperties": 1 },
                "f": { "type": "string", "format": "date-time" },
                "g": { "type": "number", "minimum": 1, "exclusiveMinimum": true },
                "description": { "type": "string", "maxLength": 300 },
            },
            "oneOf": [{ "required": ["one"] }, { "required": ["two"] }],
        });
        let schema = json!({ "type": "object", "properties": { "spec": spec } });
        let Template { object: template, text_size: max, unknown, .. } = generate(&schema);
        assert_eq!((max, unknown), (300, Vec::new()));
        let spec = &template["spec"];
        assert_eq!((&spec["a"], &spec["b"]), (&json!("1h"), &json!("{number:5..10}")));
        assert_eq!((&spec["c"], &spec["d"]), (&json!(["x", "x"]), &json!(1)));
        assert_eq!((&spec["e"], &spec["f"]), (&json!({ "key-0": "a" }), &json!("{time}")));
        assert_eq!(spec["description"], "{text}");
        assert!(spec["g"].as_f64().unwrap() > 1.0);
    }

    #[test]
    fn a_small_spec_without_required_fields_has_all() {
        let of = |fields: &Value| {
            let spec = json!({ "type": "object", "properties": fields });
            generate(&json!({ "properties": { "spec": spec } })).object["spec"].clone()
        };
        let name = json!({ "type": "string" });
        let replicas = json!({ "type": "integer", "minimum": 1, "maximum": 10 });
        let small =
            json!({ "deploymentName": name, "replicas": replicas, "parts": { "type": "array" } });
        assert_eq!(of(&small), json!({ "deploymentName": "{name}", "replicas": "{number:1..10}" }));
        let large: Map<_, _> = (0..6).map(|at| (format!("name{at}"), name.clone())).collect();
        assert_eq!(of(&large.into()), json!({}));
    }

    #[test]
    fn a_number_keeps_its_range_if_all_of_it_is_valid() {
        let with = |key: &str, value: Value, rules: Value| {
            let mut size = json!({ "type": "integer", "minimum": 0, "maximum": 9 });
            size[key] = value;
            let spec = json!({
                "type": "object", "required": ["size"], "properties": { "size": size },
                "x-kubernetes-validations": rules,
            });
            let schema = json!({ "properties": { "spec": spec } });
            let object = generate(&schema).object;
            (object["spec"]["size"].clone(), patch(&schema, &object).is_some(), varies(&object))
        };
        let ranged = (json!("{number:1..9}"), false, true);
        assert_eq!(with("exclusiveMinimum", json!(true), json!([])), ranged);
        assert_eq!(with("maximum", json!(i32::MAX), json!([])), (json!(1), true, false));
        assert_eq!(with("multipleOf", json!(3), json!([])).0, 3);
        assert_eq!(with("maximum", json!(9), json!([{ "rule": "self.size != 5" }])).0, 1);
    }

    #[test]
    fn reports_fields_without_a_valid_value() {
        let spec = json!({ "type": "object", "required": ["id"],
            "properties": { "id": { "type": "string", "pattern": "^QX-[0-9]{7}$", "maxLength": 5 } } });
        let schema = json!({ "type": "object", "properties": { "spec": spec } });
        let Template { object: template, unknown, .. } = generate(&schema);
        assert_eq!(unknown, ["spec.id"]);
        assert!(template["metadata"]["annotations"]["example.com/note"] == "{text}");
    }

    #[test]
    fn values_are_generated_from_patterns() {
        for (pattern, min) in
            [("^[A-Z]{2}-[0-9]{4}$", 1), (r"^arn:\w+:\d{12}:[^\s/]+/.+$", 1), ("^x[a-f]+$", 30)]
        {
            let field = json!({ "type": "string", "pattern": pattern, "minLength": min });
            let value = example(&field, "id", &mut Vec::new());
            assert!(fits(&field, &value) && value.to_string().is_ascii(), "{pattern}: {value}");
        }
    }

    #[test]
    fn templates_meet_rules_or_name_them() {
        let with = |rule: &str| {
            let spec = json!({
                "type": "object", "x-kubernetes-validations": [{ "rule": rule }],
                "properties": {
                    "a": { "type": "integer" }, "b": { "type": "integer" },
                    "urls": { "type": "array", "items": { "type": "string" } },
                },
            });
            generate(&json!({ "properties": { "spec": spec } }))
        };
        for (rule, spec) in [
            ("has(self.a) != has(self.b)", json!({ "a": 1 })),
            ("self.a > 5 && self.b == 0", json!({ "a": 6, "b": 0 })),
            ("size(self.urls) > 0", json!({ "a": 1, "b": 1, "urls": ["a"] })),
        ] {
            let found = with(rule);
            assert_eq!((&found.object["spec"], found.broken_rules.len()), (&spec, 0), "{rule}");
        }
        assert_eq!(with("self.a != self.a").broken_rules, ["self.a != self.a"]);
    }

    #[test]
    fn only_a_rule_that_rejects_a_generated_name_restricts_names() {
        let template = json!({ "spec": { "host": "{name}" } });
        for (rule, expected) in [
            ("self.metadata.name == 'cluster'", true),
            ("self.metadata.name.size() <= 63", false),
            ("self.metadata.name == self.spec.host", false),
            ("self.spec.host == 'a'", false),
        ] {
            let spec = json!({ "type": "object", "properties": { "host": { "type": "string" } } });
            let schema = json!({
                "type": "object", "properties": { "spec": spec }, "x-kubernetes-validations": [{ "rule": rule }],
            });
            assert_eq!(restricts_names(&schema, &template), expected, "{rule}");
        }
        for (name, expected) in
            [(json!({ "enum": ["default"] }), true), (json!({ "maxLength": 63 }), false)]
        {
            let schema =
                json!({ "properties": { "metadata": { "properties": { "name": name } } } });
            assert_eq!(restricts_names(&schema, &template), expected, "{name}");
        }
    }

    #[test]
    fn a_patch_changes_a_nested_number_unless_it_is_immutable() {
        let groups = |quota: u8| json!([{ "name": "cpu", "quota": quota }, { "quota": 1 }]);
        let with = |rule: &str, spec: Value| {
            let groups = json!({ "x-kubernetes-validations": [{ "rule": rule }] });
            let schema =
                json!({ "properties": { "spec": { "properties": { "groups": groups } } } });
            patch(&schema, &json!({ "spec": spec })).map(|patch| patch["spec"].clone())
        };
        let nested = json!({ "groups": groups(9) });
        assert_eq!(with("size(self) < 5", nested.clone()), Some(json!({ "groups": groups(10) })));
        assert_eq!(with("self == oldSelf", nested), None);
        let both = json!({ "groups": groups(9), "replicas": 1 });
        assert_eq!(with("true", both), Some(json!({ "replicas": 2 })));
    }

    #[test]
    fn a_sample_keeps_its_content_and_loses_its_identity() {
        let sample = json!({
            "kind": "Foo", "metadata": { "name": "one", "uid": "u", "labels": { "a": "b" } },
            "spec": { "deploymentName": "one", "path": "/{id}/{ x }", "size": 1 }, "status": {},
        });
        let found = from_sample(&json!({}), &sample).object;
        let expected = json!({
            "spec": { "deploymentName": "{name}", "path": "/{{id}}/{ x }", "size": 1 },
            "metadata": { "labels": { "a": "b" }, "annotations": { "example.com/note": "{text}" } },
        });
        assert_eq!(found, expected);
        let patch = |size: Value| {
            patch(&json!({ "properties": { "spec": { "properties": { "size": size } } } }), &found)
        };
        assert_eq!(patch(json!({})), Some(json!({ "spec": { "size": 2 } })));
        assert_eq!(patch(json!({ "maximum": 1 })), None);
        assert!(!varies(&found));
        assert!(varies(&json!({ "spec": { "note": "{text}" } })));
        assert_eq!(
            patch(json!({ "x-kubernetes-validations": [{ "rule": "self == oldSelf" }] })),
            None
        );
    }
}
