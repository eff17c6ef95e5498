//! Names the fields that differ between two versions of an object. It never returns their values,
//! because reports are shared, and an object may contain a password.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// The API server changes these with each write, and leader election in a ConfigMap the last one.
const BOOKKEEPING: [&str; 4] = [
    "metadata.resourceVersion",
    "metadata.generation",
    "metadata.managedFields",
    "metadata.annotations.control-plane.alpha.kubernetes.io/leader",
];

/// The most fields that a message names.
const MAX_NAMED: usize = 3;

/// Returns paths such as `status.conditions[Ready].lastTransitionTime`.
pub fn changed_fields(before: &Value, after: &Value) -> Vec<String> {
    let mut found = Vec::new();
    compare("", before, after, &mut found);
    found
}

/// `data.a, data.b, data.c and 2 more`.
pub fn listed(fields: &[String]) -> String {
    match fields.split_at_checked(MAX_NAMED) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => fields.join(", "),
    }
}

/// Returns the key of an item in the list at `path`: the type of a condition, or else `index`.
pub fn item_key(path: &str, index: usize, item: &Value) -> String {
    let condition = item["type"].as_str().filter(|_| path.ends_with("conditions"));
    condition.map_or_else(|| index.to_string(), str::to_owned)
}

fn compare(path: &str, before: &Value, after: &Value, found: &mut Vec<String>) {
    if before == after || BOOKKEEPING.contains(&path) {
        return;
    }
    let (old, new, known) = (parts(path, before), parts(path, after), found.len());
    // What a new or removed item contains does not matter.
    let is_whole_item = path.ends_with(']') && (before.is_null() || after.is_null());
    if !is_whole_item {
        for part in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let [old, new] = [&old, &new].map(|of| of.get(part).copied().unwrap_or(&Value::Null));
            compare(part, old, new, found);
        }
    }
    // A list can also change only its order.
    if found.len() == known && (is_whole_item || !after.is_object()) {
        found.push(path.to_owned());
    }
}

/// Returns the fields or items of `value` by their paths.
fn parts<'a>(path: &str, value: &'a Value) -> BTreeMap<String, &'a Value> {
    let dot = if path.is_empty() { "" } else { "." };
    let fields = value.as_object().into_iter().flatten();
    let fields = fields.map(|(key, field)| (format!("{path}{dot}{key}"), field));
    let items = value.as_array().into_iter().flatten().enumerate();
    let items = items.map(|(at, item)| (format!("{path}[{}]", item_key(path, at, item)), item));
    fields.chain(items).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn fields_and_conditions_are_named() {
        let object = |version: &str, conditions: &[(&str, u8)]| {
            let conditions = conditions.iter().map(|(name, at)| json!({ "type": name, "at": at }));
            let status = json!({ "conditions": Value::from_iter(conditions) });
            json!({ "metadata": { "resourceVersion": version }, "status": status })
        };
        let before = object("1", &[("A", 1), ("B", 1)]);
        let to =
            |conditions: &[(&str, u8)]| listed(&changed_fields(&before, &object("2", conditions)));
        assert_eq!(to(&[("A", 1), ("B", 1)]), "");
        assert_eq!(to(&[("B", 2), ("A", 1)]), "status.conditions[B].at");
        assert_eq!(to(&[("B", 1), ("A", 1)]), "status.conditions");
        assert_eq!(
            to(&[("C", 1), ("D", 1)]),
            "status.conditions[A], status.conditions[B], status.conditions[C] and 1 more"
        );
    }
}
