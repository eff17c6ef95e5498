//! An `enum` allows only a few values, so kab can try a new constraint on each of them.

use kab_scenario::accepts;
use serde_json::{Value, json};

/// Each is tried as a whole, because `exclusiveMaximum` only changes the meaning of `maximum`.
const CONSTRAINTS: [&[&str]; 6] = [
    &["pattern"],
    &["minLength"],
    &["maxLength"],
    &["minimum", "exclusiveMinimum"],
    &["maximum", "exclusiveMaximum"],
    &["multipleOf"],
];

/// Returns `old` with those constraints of `new` that each value of its `enum` meets, so that they are no change. Returns
/// `None` unless `old` has an `enum` of texts or of whole numbers.
pub(super) fn with_constraints_met(old: &Value, new: &Value) -> Option<Value> {
    let values = old["enum"].as_array().filter(|values| !values.is_empty())?;
    if !values.iter().all(|value| value.is_string() || value.is_i64() || value.is_null()) {
        return None;
    }
    let mut completed = old.clone();
    for keys in CONSTRAINTS {
        let mut constraint = json!({});
        for key in keys.iter().filter(|key| new.get(key).is_some()) {
            constraint[key] = new[key].clone();
        }
        if is_met_by_all(&constraint, values, new) {
            keys.iter().for_each(|key| completed[key] = new[key].clone());
        }
    }
    completed
        .as_object_mut()?
        .retain(|key, value| !value.is_null() || old.get(key).is_some_and(Value::is_null));
    Some(completed)
}

fn is_met_by_all(constraint: &Value, values: &[Value], field: &Value) -> bool {
    let Some(keys) = constraint.as_object().filter(|keys| !keys.is_empty()) else { return false };
    // The API server cuts the fraction off a limit, and rejects every value if a limit does not fit the field's type.
    let has_plain_limits = keys
        .iter()
        .all(|(key, limit)| !limit.is_number() || (limit.is_i64() && super::fits(field, key)));
    // For other texts, Go's regular expressions can differ from the validator's.
    let is_plain_text =
        |text: &str| text.chars().all(|letter| letter == ' ' || letter.is_ascii_graphic());
    let has_plain_values =
        !keys.contains_key("pattern") || values.iter().filter_map(Value::as_str).all(is_plain_text);
    has_plain_limits && has_plain_values && accepts(constraint, values)
}
