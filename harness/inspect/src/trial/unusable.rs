//! Finds the fields that accept no value.
//!
//! Rejected guesses prove nothing. So kab tries only the fields whose keywords contradict each other, or leave so few values
//! that it can send them all. They stand alone in a CRD of their own, where no parent can be the reason for a rejection.

use std::collections::BTreeMap;

use futures::{StreamExt, TryStreamExt, stream};
use http::Method;
use kab_condition::rules::rules_of;
use serde_json::{Map, Value, json};

use super::MAX_CONCURRENT;
use super::fields::{self, keywords};
use super::scratch::Scratch;
use super::server::{Api, JSON};
use super::values::{self, Variant};
use crate::change::schema::{OBJECT_HEADER, fits, keeps_unknown_fields, strings};
use crate::crd::Crd;

/// kab sends each integer of a range up to this size.
const MAX_RANGE: u8 = 16;

/// The keywords that cannot reject each value of an `enum`, each boolean, or each integer of a range.
const PLAIN_KEYS: [&str; 6] = ["type", "description", "default", "nullable", "enum", "title"];

/// Returns the fields of `new` that accept no value, by their path, each with the API server's reason. Leaves out those
/// that are the same in `old`.
pub async fn find(
    api: &Api,
    old: Option<&Crd>,
    new: &Crd,
) -> Result<BTreeMap<String, String>, String> {
    // By the text of the schema, because a large CRD repeats its fields.
    let mut suspects = BTreeMap::<String, Suspect>::new();
    for version in new.served() {
        let schema = version.schema();
        let before = old.and_then(|old| old.version(&version.name)).filter(|before| before.served);
        let before = before.map(|before| before.schema());
        for field in fields::all(&schema) {
            let Some(values) = deciding_values(field.schema) else { continue };
            let earlier = before.as_ref().and_then(|before| field.within(before));
            if earlier.is_some_and(|earlier| {
                keywords(earlier) == keywords(field.schema) && deciding_values(earlier).is_some()
            }) {
                continue;
            }
            let schema = standing_alone(field.schema);
            let suspect = suspects.entry(schema.to_string());
            suspect.or_insert(Suspect { schema, values, paths: Vec::new() }).paths.push(field.path);
        }
    }
    if suspects.is_empty() {
        return Ok(BTreeMap::new());
    }

    let named = suspects
        .into_values()
        .enumerate()
        .map(|(index, suspect)| (format!("field{index}"), suspect));
    let suspects = Vec::from_iter(named);
    let properties: Map<_, _> =
        suspects.iter().map(|(name, suspect)| (name.clone(), suspect.schema.clone())).collect();
    let scratch = Scratch::new(api, new, "values");
    scratch
        .install(&json!({ "type": "object", "properties": properties }), &Value::Null, "fields")
        .await?;
    let results = stream::iter(&suspects).map(async |(name, suspect)| {
        let Some(reason) = rejection(&scratch, name, &suspect.values).await? else {
            return Ok::<_, String>(Vec::new());
        };
        Ok(suspect.paths.iter().map(|path| (path.clone(), reason.replace(name, path))).collect())
    });
    Ok(results.buffered(MAX_CONCURRENT).try_concat().await?.into_iter().collect())
}

struct Suspect {
    schema: Value,
    values: Vec<Value>,
    paths: Vec<String>,
}

/// Returns the API server's reason for the first of `values`, if it rejects them all.
async fn rejection(
    scratch: &Scratch<'_>,
    name: &str,
    values: &[Value],
) -> Result<Option<String>, String> {
    let mut reason = None;
    for value in values {
        let object = scratch.object(json!({ name: value }), "a".into());
        let path = format!("{}?dryRun=All", scratch.collection("default"));
        let response = scratch.api.send(Method::POST, &path, JSON, &object).await?;
        if response.status != 422 {
            return response.expect_success().map(|_| None);
        }
        reason = reason.or_else(|| response.causes().into_iter().next());
    }
    Ok(reason.map(|reason| reason.trim_start_matches("<nil>: ").to_owned()))
}

/// Returns values of which the field accepts one, unless it accepts none at all. Returns `None` if there are too many, or if
/// the field plainly accepts some.
fn deciding_values(schema: &Value) -> Option<Vec<Value>> {
    if contradicts_itself(schema) {
        return Some(vec![values::containing(schema, &[], Variant::default())]);
    }
    // kab sends only creates, and such a rule can demand that an update sets the field.
    let rules = schema["x-kubernetes-validations"].as_array();
    if rules.into_iter().flatten().any(|rule| rule["optionalOldSelf"] == true) {
        return None;
    }
    let has_other_keys = |known: &[&str]| {
        let mut keys = schema.as_object().into_iter().flat_map(Map::keys).map(String::as_str);
        keys.any(|key| !PLAIN_KEYS.contains(&key) && !known.contains(&key))
    };
    let is_scalar = schema["type"] != "object" && schema["type"] != "array";
    if let Some(allowed) = schema["enum"].as_array().filter(|_| is_scalar) {
        let has_type = match schema["type"].as_str() {
            Some("string") => Value::is_string,
            Some("boolean") => Value::is_boolean,
            _ => Value::is_i64,
        };
        let is_plain = !has_other_keys(&[]) && allowed.iter().any(has_type);
        return (!is_plain)
            .then(|| allowed.iter().filter(|value| !value.is_null()).cloned().collect());
    }
    if schema["type"] == "boolean" && has_other_keys(&[]) {
        return Some(vec![true.into(), false.into()]);
    }
    let least = schema["minimum"].as_f64()?.floor();
    let most = schema["maximum"].as_f64()?.ceil();
    let is_few = schema["type"] == "integer" && most - least < MAX_RANGE.into();
    if !is_few || !has_other_keys(&["minimum", "maximum", "format"]) {
        return None;
    }
    let integers = (0..MAX_RANGE).map(|step| least + f64::from(step));
    Some(integers.take_while(|integer| *integer <= most).map(values::number).collect())
}

fn contradicts_itself(schema: &Value) -> bool {
    let limits = |least: &str, most: &str| schema[least].as_f64().zip(schema[most].as_f64());
    let is_exclusive = schema["exclusiveMinimum"] == true || schema["exclusiveMaximum"] == true;
    let (least, most) = match schema["type"].as_str() {
        Some("string") => ("minLength", "maxLength"),
        Some("array") => ("minItems", "maxItems"),
        Some("object") => ("minProperties", "maxProperties"),
        _ => ("minimum", "maximum"),
    };
    let is_number = schema["type"] == "integer" || schema["type"] == "number";
    let is_typed = schema["type"].is_string();
    let is_empty_range = limits(least, most)
        .is_some_and(|(least, most)| least > most || (least == most && is_number && is_exclusive));
    // The API server prunes an undeclared field before it looks for the required ones.
    let is_pruned = |name: &&str| {
        schema["properties"].get(name).is_none()
            && !OBJECT_HEADER.contains(name)
            && !keeps_unknown_fields(schema)
    };
    (is_typed && is_empty_range)
        || ["minimum", "maximum", "multipleOf"].iter().any(|key| !fits(schema, key))
        || (schema["type"] == "object" && strings(schema, "required").iter().any(is_pruned))
        || schema["not"] == json!({})
        || rules_of(schema).any(|(rule, _)| rule.trim() == "false")
}

/// Removes the default, which would put the field into each object, and the rules of an object, which can need its header.
fn standing_alone(schema: &Value) -> Value {
    let mut alone = schema.clone();
    if let Some(keys) = alone.as_object_mut() {
        keys.retain(|key, _| key != "default" && key != "description");
    }
    if schema["type"] == "object"
        && let Some(Value::Array(rules)) = alone.get_mut("x-kubernetes-validations")
    {
        rules.retain(|rule| rule["rule"].as_str().is_some_and(|rule| rule.trim() == "false"));
    }
    alone
}
