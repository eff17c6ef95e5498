//! Generates the simplest value that a schema allows. An object gets only its required fields.

use jsonschema::Draft;
use serde_json::{Map, Value, json};

use super::pattern;

/// Readable strings to try for a pattern, before one is generated.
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

/// Returns false if `schema` is known to reject `value`.
pub fn fits(schema: &Value, value: &Value) -> bool {
    let validator = jsonschema::options().with_draft(Draft::Draft4).build(schema);
    validator.ok().is_none_or(|validator| validator.is_valid(value))
}

/// Returns the simplest value for `schema`. Adds `path` to `unknown` if that value is invalid.
pub fn example(schema: &Value, path: &str, unknown: &mut Vec<String>) -> Value {
    let value = simplest(schema, path, unknown);
    let is_final = value.as_str().is_some_and(|text| !text.starts_with('{'));
    if is_final && !fits(schema, &value) {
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
    let generated = || pattern::matches(schema["pattern"].as_str()?, min).find(|text| fits(text));
    samples.find(|text| fits(text)).or_else(generated).unwrap_or_else(|| "a".repeat(min))
}
