//! Compares `allOf`, `anyOf`, `oneOf` and `not` for the objects that the old schema allows.

use serde_json::{Map, Value, json};

pub const KEYS: [&str; 4] = ["allOf", "anyOf", "oneOf", "not"];

/// Returns true if `new[key]` is sure to accept each value that `old[key]` accepts. `presence` says whether all
/// of these values have a field, or none, if that is known.
pub fn accepts_all(
    old: &Value,
    new: &Value,
    key: &str,
    presence: &dyn Fn(&str) -> Option<bool>,
) -> bool {
    let [before, after] = [old, new].map(|schema| match schema.get(key) {
        Some(junctor) => simplified(&json!({ key: junctor }), presence),
        None => true.into(),
    });
    let contains = |all: &Value, some: &Value| {
        let both = all[key].as_array().zip(some[key].as_array());
        both.is_some_and(|(all, some)| some.iter().all(|branch| all.contains(branch)))
    };
    after == true
        || after == before
        || (key == "anyOf" && contains(&after, &before))
        || (key == "allOf" && contains(&before, &after))
}

/// Removes the parts of `schema` that every value meets, and the branches that none meets. Returns a boolean if
/// that decides it.
fn simplified(schema: &Value, presence: &dyn Fn(&str) -> Option<bool>) -> Value {
    let is_absent = |name: &str| presence(name) == Some(false);
    let mut kept = Map::new();
    for (key, value) in schema.as_object().into_iter().flatten() {
        let items = || value.as_array().into_iter().flatten();
        let branches = |except: bool| -> Vec<Value> {
            items()
                .map(|branch| simplified(branch, presence))
                .filter(|branch| *branch != except)
                .collect()
        };
        let decided = match key.as_str() {
            "required" if items().filter_map(Value::as_str).any(is_absent) => Err(false),
            "required"
                if items().filter_map(Value::as_str).all(|name| presence(name) == Some(true)) =>
            {
                Err(true)
            }
            "properties" => {
                let all =
                    value.as_object().into_iter().flatten().filter(|(name, _)| !is_absent(name));
                let all = all.map(|(name, field)| (name.clone(), simplified(field, &|_| None)));
                let restricting: Map<_, _> = all.filter(|(_, field)| *field != true).collect();
                if restricting.is_empty() { Err(true) } else { Ok(restricting.into()) }
            }
            "allOf" => match branches(true) {
                open if open.is_empty() => Err(true),
                open if open.contains(&false.into()) => Err(false),
                open => Ok(open.into()),
            },
            "anyOf" | "oneOf" => match branches(false) {
                open if open.is_empty() => Err(false),
                open if open.contains(&true.into()) && (key == "anyOf" || open.len() == 1) => {
                    Err(true)
                }
                open => Ok(open.into()),
            },
            "not" => match simplified(value, presence) {
                Value::Bool(matches) => Err(!matches),
                open => Ok(open),
            },
            _ => Ok(value.clone()),
        };
        match decided {
            Ok(open) => drop(kept.insert(key.clone(), open)),
            Err(true) => {}
            Err(false) => return false.into(),
        }
    }
    if kept.is_empty() { true.into() } else { kept.into() }
}
