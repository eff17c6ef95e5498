//! Generates an object template from a CRD's schema: the required fields, each with the simplest
//! valid value.

use jsonschema::Draft;
use serde_json::{Map, Value, json};

/// Names of free-text fields, which can hold the payload.
const TEXT_FIELDS: [&str; 6] = ["description", "message", "note", "text", "comment", "content"];

/// A field with a smaller `maxLength` is too short for the payload.
const MIN_TEXT_LENGTH: u64 = 64;

/// A `spec` with at most this many fields counts as small.
const SMALL_SPEC: usize = 5;

/// Candidates for a string that must match a pattern.
const SAMPLES: [&str; 26] = [
    "a",
    "A",
    "1",
    "0",
    "a-1",
    "a1",
    "abc",
    "ABC",
    "v1",
    "1h",
    "1s",
    "1m",
    "100m",
    "1Gi",
    "10%",
    "a.b",
    "example.com",
    "https://example.com",
    "10.0.0.1",
    "10.0.0.0/24",
    "a@example.com",
    "/a",
    "a/b",
    "a:1",
    "1.0.0",
    "2030-01-31T12:00:00Z",
];

/// Returns the template, the maximum length of its `{text}` if limited, and the fields for which no
/// valid value was found.
pub fn generate(schema: &Value) -> (Map<String, Value>, Option<u64>, Vec<String>) {
    let mut unknown = Vec::new();
    let mut template = match schema.get("properties").and_then(|fields| fields.get("spec")) {
        Some(spec) => {
            let mut value = example(spec, "spec", &mut unknown);
            if value == json!({}) {
                value = optional_fields(spec).into();
            }
            Map::from_iter([("spec".to_owned(), value)])
        }
        None => match example(schema, "", &mut unknown) {
            Value::Object(fields) => fields,
            _ => Map::new(),
        },
    };
    for own in ["apiVersion", "kind", "metadata", "status"] {
        template.remove(own);
    }
    let max = text_field(schema, &mut template);
    (template, max, unknown)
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

/// Puts `{text}` into a free-text field, or else an annotation. Returns its maximum length.
fn text_field(schema: &Value, template: &mut Map<String, Value>) -> Option<u64> {
    let fields = schema.pointer("/properties/spec/properties").and_then(Value::as_object);
    let free = |schema: &Value| {
        let rules = ["enum", "pattern", "format", "minLength"];
        let room = schema["maxLength"].as_u64().is_none_or(|max| max >= MIN_TEXT_LENGTH);
        schema["type"] == "string" && room && rules.iter().all(|rule| schema.get(rule).is_none())
    };
    let found =
        TEXT_FIELDS.iter().find_map(|name| Some((*name, fields?.get(*name).filter(|s| free(s))?)));
    if let Some((name, schema)) = found
        && let Some(Value::Object(spec)) = template.get_mut("spec")
    {
        spec.insert(name.to_owned(), json!("{text}"));
        return schema["maxLength"].as_u64();
    }
    template
        .insert("metadata".to_owned(), json!({ "annotations": { "example.com/note": "{text}" } }));
    None
}

/// Returns the simplest value for `schema`. Adds `path` to `unknown` if that value is invalid.
fn example(schema: &Value, path: &str, unknown: &mut Vec<String>) -> Value {
    let value = simplest(schema, path, unknown);
    let fits = jsonschema::options().with_draft(Draft::Draft4).build(schema);
    let is_final = value.as_str().is_some_and(|text| !text.starts_with('{'));
    if is_final && fits.is_ok_and(|fits| !fits.is_valid(&value)) {
        unknown.push(path.to_owned());
    }
    value
}

fn simplest(schema: &Value, path: &str, unknown: &mut Vec<String>) -> Value {
    if let Some(value) = schema.get("default").or_else(|| schema["enum"].get(0)) {
        return value.clone();
    }
    match schema["type"].as_str() {
        Some("object") | None if schema.get("x-kubernetes-int-or-string").is_none() => {
            object(schema, path, unknown)
        }
        Some("array") => {
            let min = schema["minItems"].as_u64().unwrap_or(0);
            let item = |at| example(&schema["items"], &format!("{path}[{at}]"), unknown);
            (0..min).map(item).collect()
        }
        Some("boolean") => false.into(),
        Some("integer" | "number") | None => number(schema),
        Some(_) => text(schema).into(),
    }
}

fn object(schema: &Value, path: &str, unknown: &mut Vec<String>) -> Value {
    let mut required = Vec::new();
    all_required(schema, &mut required);
    let mut fields = Map::new();
    for name in required {
        let Some(schema) = schema["properties"].get(&name) else { continue };
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        fields.insert(name, example(schema, &path, unknown));
    }
    let min = schema["minProperties"].as_u64().unwrap_or(0);
    let more = schema.get("additionalProperties").filter(|more| more.is_object());
    let known = schema["properties"].as_object().into_iter().flatten();
    for (name, schema) in known {
        if (fields.len() as u64) < min && !fields.contains_key(name) {
            fields.insert(name.clone(), example(schema, &format!("{path}.{name}"), unknown));
        }
    }
    while let Some(schema) = more.filter(|_| (fields.len() as u64) < min) {
        let name = format!("key-{}", fields.len());
        fields.insert(name.clone(), example(schema, &format!("{path}.{name}"), unknown));
    }
    fields.into()
}

/// Collects the required fields, including those of the first `oneOf` or `anyOf` alternative.
fn all_required(schema: &Value, into: &mut Vec<String>) {
    let names = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    for name in names {
        if !into.iter().any(|known| known == name) {
            into.push(name.to_owned());
        }
    }
    for first in ["oneOf", "anyOf"] {
        schema[first].get(0).into_iter().for_each(|schema| all_required(schema, into));
    }
    schema["allOf"].as_array().into_iter().flatten().for_each(|schema| all_required(schema, into));
}

/// The number nearest to 1 that `schema` allows.
fn number(schema: &Value) -> Value {
    let whole = schema["type"] != "number";
    let edge = |limit: &str, exclusive: &str, inward: f64| {
        let value = schema[limit].as_f64()?;
        let step = if whole { inward } else { inward / 1000.0 };
        Some(if schema[exclusive] == true { value + step } else { value })
    };
    let min = edge("minimum", "exclusiveMinimum", 1.0).unwrap_or(f64::NEG_INFINITY);
    let max = edge("maximum", "exclusiveMaximum", -1.0).unwrap_or(f64::INFINITY);
    let multiple = schema["multipleOf"].as_f64().unwrap_or(1.0);
    let nearest = (1.0f64.max(min).min(max) / multiple).ceil() * multiple;
    // Limits in CRDs fit into an i64.
    #[allow(clippy::cast_possible_truncation)]
    if whole { json!(nearest as i64) } else { json!(nearest) }
}

fn text(schema: &Value) -> String {
    let known = match schema["format"].as_str().unwrap_or_default() {
        "date-time" => "{time}",
        "date" => "2030-01-31",
        "duration" => "1h",
        "uri" | "url" => "https://example.com",
        "hostname" => "example.com",
        "email" => "a@example.com",
        "ipv4" | "ip" => "10.0.0.1",
        "ipv6" => "fd00::1",
        "cidr" => "10.0.0.0/24",
        "byte" => "YQ==",
        "uuid" => "00000000-0000-4000-8000-000000000000",
        _ => "",
    };
    if !known.is_empty() {
        return known.to_owned();
    }
    let min = usize::try_from(schema["minLength"].as_u64().unwrap_or(1)).unwrap_or(1);
    let validator = jsonschema::options().with_draft(Draft::Draft4).build(schema);
    let fits = |text: &str| validator.as_ref().is_ok_and(|schema| schema.is_valid(&json!(text)));
    let mut samples = SAMPLES
        .iter()
        .flat_map(|sample| [(*sample).to_owned(), sample.repeat(min.div_ceil(sample.len()))]);
    samples.find(|text| fits(text)).unwrap_or_else(|| "a".repeat(min))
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
        let (template, max, unknown) = generate(&schema);
        assert_eq!((max, unknown), (Some(300), Vec::new()));
        let spec = &template["spec"];
        assert_eq!((&spec["a"], &spec["b"]), (&json!("1h"), &json!(5)));
        assert_eq!((&spec["c"], &spec["d"]), (&json!(["x", "x"]), &json!(1)));
        assert_eq!((&spec["e"], &spec["f"]), (&json!({ "key-0": "a" }), &json!("{time}")));
        assert_eq!(spec["description"], "{text}");
        assert!(spec["g"].as_f64().unwrap() > 1.0);
    }

    #[test]
    fn a_small_spec_without_required_fields_has_all() {
        let of = |fields: &Value| {
            let spec = json!({ "type": "object", "properties": fields });
            generate(&json!({ "properties": { "spec": spec } })).0["spec"].clone()
        };
        let name = json!({ "type": "string" });
        let replicas = json!({ "type": "integer", "minimum": 1, "maximum": 10 });
        let small =
            json!({ "deploymentName": name, "replicas": replicas, "parts": { "type": "array" } });
        assert_eq!(of(&small), json!({ "deploymentName": "{name}", "replicas": 1 }));
        let large: Map<_, _> = (0..6).map(|at| (format!("name{at}"), name.clone())).collect();
        assert_eq!(of(&large.into()), json!({}));
    }

    #[test]
    fn reports_fields_without_a_valid_value() {
        let spec = json!({ "type": "object", "required": ["id"],
            "properties": { "id": { "type": "string", "pattern": "^QX-[0-9]{7}$" } } });
        let schema = json!({ "type": "object", "properties": { "spec": spec } });
        let (template, _, unknown) = generate(&schema);
        assert_eq!(unknown, ["spec.id"]);
        assert!(template["metadata"]["annotations"]["example.com/note"] == "{text}");
    }
}
