//! Guesses objects that a schema allows, and that have a certain field. The API server decides whether they are valid.

use std::ops::RangeInclusive;

use kab_condition::rules::rules_of;
use kab_scenario::init::pattern;
use serde_json::{Map, Value, json};

use super::fields::Step;
use crate::change::schema::{keeps_unknown_fields, strings};

/// Nested lists with `minItems` multiply. Beyond these limits, an object stays incomplete, and so invalid.
const MAX_VALUES: usize = 5000;
const MAX_TEXT_BYTES: usize = 2000;

const PATTERN_SAMPLES: usize = 30;

/// Strings for a field without a format or a pattern, where a rule can still demand a syntax.
const TEXTS: [&str; 5] = ["a", "", "1s", "https://example.com", "192.0.2.1"];

/// An example for each format that the API server checks. It ignores dashes in their names.
const FORMATS: [(&str, &str); 21] = [
    ("bsonobjectid", "507f1f77bcf86cd799439011"),
    ("byte", "YQ=="),
    ("cidr", "192.0.2.0/24"),
    ("creditcard", "4111111111111111"),
    ("date", "2030-01-31"),
    ("datetime", "2030-01-31T12:00:00Z"),
    ("duration", "1h"),
    ("email", "a@example.com"),
    ("hexcolor", "#ffffff"),
    ("hostname", "example.com"),
    ("ipv4", "192.0.2.1"),
    ("ipv6", "2001:db8::1"),
    ("isbn", "0321751043"),
    ("mac", "02:00:00:00:00:01"),
    ("rgbcolor", "rgb(0,0,0)"),
    ("ssn", "111-11-1111"),
    ("uri", "https://example.com"),
    ("uuid", "00000000-0000-4000-8000-000000000000"),
    ("uuid3", "00000000-0000-3000-8000-000000000000"),
    ("uuid4", "00000000-0000-4000-8000-000000000000"),
    ("uuid5", "00000000-0000-5000-8000-000000000000"),
];

/// Selects among the guesses. With zeros, each value is the most plausible one.
#[derive(Debug, Clone, Copy, Default)]
pub struct Variant {
    /// For the field that the object is made for.
    pub field: usize,
    /// For the other fields that it needs.
    pub others: usize,
}

/// Returns a value for `schema` that contains the field at `steps`, and little else.
pub fn containing(schema: &Value, steps: &[Step<'_>], variant: Variant) -> Value {
    Builder { variant, remaining: MAX_VALUES }.value(schema, Some(steps), 0)
}

/// Returns a name for an object with the schema `root`. A rule can demand a certain one.
pub fn name(root: &Value, variant: Variant) -> Value {
    let mut names = scalars(&root["properties"]["metadata"]["properties"]["name"]);
    names.truncate(1);
    let rules = rules_of(root).map(|(rule, _)| rule).filter(|rule| rule.contains("metadata.name"));
    names.extend(rules.flat_map(literals).map(Value::from));
    pick(&names, variant.others).cloned().unwrap_or_default()
}

struct Builder {
    variant: Variant,
    remaining: usize,
}

impl Builder {
    /// `steps` is `None` beside the way to the field. `position` makes the items of a list differ.
    fn value(&mut self, schema: &Value, steps: Option<&[Step<'_>]>, position: usize) -> Value {
        let Some(remaining) = self.remaining.checked_sub(1) else { return Value::Null };
        self.remaining = remaining;
        let is_field = steps.is_some_and(<[_]>::is_empty);
        let choice = position + if is_field { self.variant.field } else { self.variant.others };
        match schema["type"].as_str() {
            Some("object") if schema["enum"].is_null() => {
                self.object(schema, steps, position, choice)
            }
            Some("array") if schema["enum"].is_null() => {
                let least = count(schema, "minItems").max(usize::from(steps.is_some()));
                let inner = steps.map(|steps| steps.get(1..).unwrap_or_default());
                let items = 0..least.min(self.remaining);
                items.map(|index| self.value(&schema["items"], inner, position + index)).collect()
            }
            _ => pick(&scalars(schema), choice).cloned().unwrap_or_default(),
        }
    }

    fn object(
        &mut self,
        schema: &Value,
        steps: Option<&[Step<'_>]>,
        position: usize,
        choice: usize,
    ) -> Value {
        let mut fields = Map::new();
        let properties = schema["properties"].as_object().into_iter().flatten();
        let values = &schema["additionalProperties"];
        let mut member = None;
        match steps {
            Some([Step::Property(name), rest @ ..]) => {
                let value = self.value(&schema["properties"][name], Some(rest), position);
                fields.insert((*name).to_owned(), value);
                member = Some(*name);
            }
            Some([Step::MapValue, rest @ ..]) => {
                fields.insert("key".to_owned(), self.value(values, Some(rest), position));
            }
            Some([]) if keeps_unknown_fields(schema) => {
                fields.insert("key".to_owned(), self.value(values, None, position));
            }
            _ => {}
        }
        if schema["x-kubernetes-embedded-resource"] == true {
            fields.insert("apiVersion".to_owned(), "example.com/v1".into());
            fields.insert("kind".to_owned(), "Example".into());
            fields.insert("metadata".to_owned(), json!({ "name": "a" }));
        }
        // In a union, an `enum` such as `type` names the member that is set.
        for (name, field) in properties.clone() {
            let mut allowed = field["enum"].as_array().into_iter().flatten();
            if let Some(value) =
                allowed.find(|value| member.is_some_and(|member| names(value, member)))
            {
                fields.entry(name).or_insert_with(|| value.clone());
            }
        }
        for name in needed(schema, member, choice) {
            if let Some(field) =
                schema["properties"].get(name).or(values.is_object().then_some(values))
                && !fields.contains_key(name)
            {
                fields.insert(name.to_owned(), self.value(field, None, position));
            }
        }
        let is_field = steps.is_some_and(<[_]>::is_empty);
        let least = count(schema, "minProperties").max(usize::from(is_field && choice % 2 == 1));
        for (name, field) in properties {
            let is_named = rules_of(schema).next().is_some()
                && fields.values().any(|value| names(value, name));
            if (is_named || fields.len() < least) && !fields.contains_key(name) {
                fields.insert(name.clone(), self.value(field, None, position));
            }
        }
        while fields.len() < least && keeps_unknown_fields(schema) && self.remaining > 0 {
            fields.insert(format!("key{}", self.remaining), self.value(values, None, position));
        }
        fields.into()
    }
}

fn names(value: &Value, field: &str) -> bool {
    value.as_str().is_some_and(|text| text.eq_ignore_ascii_case(field))
}

/// Returns the required fields, and a guess of those that the branches and rules of `schema` demand beside `member`.
fn needed<'a>(schema: &'a Value, member: Option<&str>, choice: usize) -> Vec<&'a str> {
    let mut names = strings(schema, "required");
    for branch in schema["allOf"].as_array().into_iter().flatten() {
        names.extend(needed(branch, member, choice));
    }
    for branches in ["oneOf", "anyOf"].iter().filter_map(|key| schema[key].as_array()) {
        let has_member = |branch: &&Value| {
            member.is_some_and(|name| strings(branch, "required").contains(&name))
        };
        if let Some(branch) = branches.iter().find(has_member).or_else(|| pick(branches, choice)) {
            names.extend(needed(branch, member, choice));
        }
    }
    let rules = Vec::from_iter(rules_of(schema).map(|(rule, _)| rule));
    let mentions = |rule: &str, name: &str| rule.contains(&format!("self.{name}"));
    let declared =
        schema["properties"].as_object().into_iter().flat_map(Map::keys).map(String::as_str);
    let mut in_rules =
        Vec::from_iter(declared.filter(|name| rules.iter().any(|rule| mentions(rule, name))));
    in_rules.retain(|name| Some(*name) != member && !names.contains(name));
    // The guesses take turns: no further field, those that share a rule with the member, and each field alone.
    match choice % 4 {
        0 => {}
        2 => names.extend(in_rules.iter().filter(|name| {
            rules.iter().any(|rule| {
                mentions(rule, name) && member.is_none_or(|member| mentions(rule, member))
            })
        })),
        _ => names.extend(pick(&in_rules, choice / 2)),
    }
    names
}

/// Returns guesses for a field without fields or items, the most plausible first.
fn scalars(schema: &Value) -> Vec<Value> {
    let mut guesses = match (schema["enum"].as_array(), schema["type"].as_str()) {
        (Some(allowed), _) => allowed.clone(),
        (_, Some("boolean")) => vec![true.into(), false.into()],
        (_, Some("integer" | "number")) => numbers(schema),
        _ if schema["x-kubernetes-int-or-string"] == true => {
            numbers(schema).into_iter().take(1).chain(texts(schema)).collect()
        }
        _ => texts(schema),
    };
    if schema["nullable"] == true {
        guesses.insert(guesses.len().min(2), Value::Null);
    }
    guesses
}

fn numbers(schema: &Value) -> Vec<Value> {
    let is_whole = schema["type"] != "number";
    let step = schema["multipleOf"].as_f64().unwrap_or(if is_whole { 1.0 } else { 0.125 });
    let inside = |key: &str, exclusive: &str, inward: f64| {
        let margin = if schema[exclusive] == true { inward * step } else { 0.0 };
        schema[key].as_f64().map(|limit| limit + margin)
    };
    let least =
        inside("minimum", "exclusiveMinimum", 1.0).map(|limit| (limit / step).ceil() * step);
    let most =
        inside("maximum", "exclusiveMaximum", -1.0).map(|limit| (limit / step).floor() * step);
    let allowed = |wanted: f64| {
        let multiple = (wanted / step).ceil() * step;
        multiple.max(least.unwrap_or(multiple)).min(most.unwrap_or(f64::MAX))
    };
    let guesses = [1.0, least.unwrap_or(-1.0), most.unwrap_or(100.0), 0.0];
    guesses.into_iter().map(|wanted| number(allowed(wanted))).collect()
}

/// Returns a whole number without a fraction, because the API server rejects `1.0` as an integer.
pub fn number(value: f64) -> Value {
    value.to_string().parse::<i64>().map_or_else(|_| value.into(), Value::from)
}

fn texts(schema: &Value) -> Vec<Value> {
    let least = count(schema, "minLength").min(MAX_TEXT_BYTES);
    let most = if schema["maxLength"].is_null() { usize::MAX } else { count(schema, "maxLength") };
    let format = schema["format"].as_str().unwrap_or_default().replace('-', "");
    let mut guesses = Vec::new();
    if let Some((_, example)) = FORMATS.iter().find(|(name, _)| *name == format) {
        guesses.push((*example).to_owned());
    } else if let Some(pattern) = schema["pattern"].as_str() {
        guesses.extend(matching(pattern, least..=most).take(PATTERN_SAMPLES));
    } else {
        guesses.extend(schema["default"].as_str().map(str::to_owned));
        guesses.push("a".repeat(least.max(1)));
        for literal in rules_of(schema).flat_map(|(rule, _)| literals(rule)) {
            guesses.extend(matching(literal, least..=most).next());
        }
        guesses.extend(TEXTS[1..].iter().map(|text| (*text).to_owned()));
    }
    guesses.retain(|text| (least..=most).contains(&text.chars().count()));
    if guesses.is_empty() {
        guesses.push(TEXTS[0].repeat(least));
    }
    guesses.into_iter().map(Value::from).collect()
}

/// Returns strings that match `pattern`, and have a number of characters in `lengths`.
fn matching(pattern: &str, lengths: RangeInclusive<usize>) -> impl Iterator<Item = String> {
    pattern::matches(pattern, *lengths.start())
        .filter(move |text| text.len() <= MAX_TEXT_BYTES && lengths.contains(&text.chars().count()))
}

/// Returns the quoted strings in a rule.
fn literals(rule: &str) -> impl Iterator<Item = &str> {
    rule.split(['\'', '"']).skip(1).step_by(2)
}

fn count(schema: &Value, key: &str) -> usize {
    schema[key].as_u64().map_or(0, |count| count.try_into().unwrap_or(usize::MAX))
}

fn pick<T>(all: &[T], choice: usize) -> Option<&T> {
    all.get(choice.checked_rem(all.len())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_cannot_demand_a_huge_object() {
        let mut schema = json!({ "type": "string", "minLength": u64::MAX });
        for _ in 0..8 {
            let map = json!({ "type": "object", "minProperties": u64::MAX, "additionalProperties": schema });
            schema = json!({ "type": "array", "minItems": u64::MAX, "items": map });
        }
        let value = containing(&schema, &[], Variant::default());
        assert!(value.to_string().len() < 2 * MAX_VALUES * MAX_TEXT_BYTES);
    }
}
