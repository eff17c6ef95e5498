//! Changes a generated template until it meets the validation rules of its CRD.
//!
//! This is a small search, not a solver. It adds, removes or changes the fields that a broken rule
//! names, one or two at a time, with values from the schema and from the text of the rule.

use serde_json::{Value, json};

use super::values::{example, fits};
use crate::check::template::add_defaults;
use crate::condition::rules::{Rules, Violation};

/// The most changes to try for one rule.
const MAX_ATTEMPTS: usize = 500;

/// Repairs `template` as far as possible. Returns the messages of the rules that it still breaks.
pub fn repair(template: &mut Value, schema: &Value) -> Vec<String> {
    let mut rules = Rules::default();
    let mut violations = |template: &Value| {
        let mut object = template.clone();
        object["metadata"] = json!({ "name": "a" });
        add_defaults(&mut object, schema);
        rules.violations(&object, schema)
    };
    loop {
        let broken = violations(template);
        let better = broken.iter().find_map(|Violation { at, schema, rule, .. }| {
            let single = variants(template.pointer(at)?, schema, rule);
            let double = single.clone().into_iter().flat_map(|one| variants(&one, schema, rule));
            single.into_iter().chain(double).take(MAX_ATTEMPTS).find_map(|value| {
                let mut changed = template.clone();
                *changed.pointer_mut(at)? = value;
                (violations(&changed).len() < broken.len()).then_some(changed)
            })
        });
        match better {
            Some(better) => *template = better,
            None => return broken.iter().map(|one| one.message.to_owned()).collect(),
        }
    }
}

/// Returns the names and numbers in `rule`.
pub fn words(rule: &str) -> impl Iterator<Item = &str> {
    rule.split(|character: char| !character.is_alphanumeric() && character != '_')
}

/// Returns values that differ from `value` by one change that could matter to `rule`.
fn variants(value: &Value, schema: &Value, rule: &str) -> Vec<Value> {
    let mut scalars: Vec<Value> = match value {
        Value::Object(_) => return object_variants(value, schema, rule),
        Value::Array(items) => {
            let longer = valid_example(&schema["items"]).map(|item| [&items[..], &[item]].concat());
            let first =
                items.first().into_iter().flat_map(|one| variants(one, &schema["items"], rule));
            let changed = first.map(|first| [&[first], &items[1..]].concat());
            return longer.into_iter().chain(changed).map(Value::from).collect();
        }
        Value::Null => Vec::new(),
        Value::Bool(flag) => vec![json!(!flag)],
        Value::Number(number) => {
            let numbers =
                words(rule).filter_map(|word| word.parse::<i64>().ok()).chain(number.as_i64());
            numbers.flat_map(|n| [0, 1, -1].map(|step| json!(n.saturating_add(step)))).collect()
        }
        Value::String(text) => {
            let quoted = rule.split(['"', '\'']).skip(1).step_by(2);
            quoted.flat_map(|part| [json!(format!("{part}{text}")), json!(part)]).collect()
        }
    };
    scalars.extend(schema["enum"].as_array().into_iter().flatten().cloned());
    scalars.retain(|other| other != value && fits(schema, other));
    scalars
}

fn object_variants(object: &Value, schema: &Value, rule: &str) -> Vec<Value> {
    let (mut removed, mut changed) = (Vec::new(), Vec::new());
    let fields = schema["properties"].as_object().into_iter().flatten();
    for (name, field) in fields.filter(|(name, _)| words(rule).any(|word| word == *name)) {
        let values = match object.get(name) {
            Some(value) => variants(value, field, rule),
            None => valid_example(field).into_iter().collect(),
        };
        changed.extend(values.into_iter().map(|value| {
            let mut with = object.clone();
            with[name] = value;
            with
        }));
        let is_required =
            schema["required"].as_array().is_some_and(|all| all.contains(&json!(name)));
        let mut without = object.as_object().cloned().unwrap_or_default();
        if !is_required && without.shift_remove(name).is_some() {
            removed.push(without.into());
        }
    }
    // Of two fields that exclude each other, the first stays.
    changed.into_iter().chain(removed.into_iter().rev()).collect()
}

fn valid_example(schema: &Value) -> Option<Value> {
    let mut unknown = Vec::new();
    let value = example(schema, "", &mut unknown);
    unknown.is_empty().then_some(value)
}
