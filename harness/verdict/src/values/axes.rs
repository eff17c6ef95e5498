//! The axes of a scenario's matrix: formats their values for readers, and converts them to numbers.

use std::collections::BTreeMap;

use kab_scenario::unit::{Bytes, Rate, Span};
use serde_json::Value;

use crate::values::value::grouped;

/// The values of a matrix cell's axes, by name.
pub type Axes = BTreeMap<String, Value>;

/// Formats all axes but the one named `except`: `rate 50/s, 2,000 watchers`.
pub fn axes(of: &Axes, except: &str) -> String {
    let others = of.iter().filter(|(name, _)| *name != except);
    others.map(|(name, value)| axis(name, value)).collect::<Vec<_>>().join(", ")
}

/// Formats one axis with its value: `2,000 watchers`, `rate 50/s`, `without encryption`.
pub fn axis(name: &str, value: &Value) -> String {
    let name = spaced(name).replace('_', " ");
    match value {
        Value::Bool(true) => format!("with {name}"),
        Value::Bool(false) => format!("without {name}"),
        Value::Number(n) if name.ends_with('s') => {
            let one = name.strip_suffix('s').filter(|_| n.as_u64() == Some(1));
            format!("{} {}", plain(value), one.unwrap_or(&name))
        }
        Value::String(text) if text == "all" && name.ends_with('s') => format!("all {name}"),
        Value::String(text) if text == "one" => {
            format!("one {}", name.strip_suffix('s').unwrap_or(&name))
        }
        _ => format!("{name} {}", plain(value)),
    }
}

/// Formats a JSON value for readers: no quotes, thousands separators, `yes` and `no`.
pub fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Number(n) => n.as_u64().map_or_else(|| n.to_string(), grouped),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        other => other.to_string(),
    }
}

/// Splits a camelCase name into words: `webhook replicas`.
pub fn spaced(name: &str) -> String {
    let mut out = String::new();
    for c in name.chars() {
        if c.is_ascii_uppercase() && !out.is_empty() {
            out.push(' ');
        }
        out.extend(c.to_lowercase());
    }
    out
}

/// Converts an axis value to a number without a unit: 50 for `50/s`, 1024 for `1KiB`.
pub fn amount(value: &Value) -> Option<f64> {
    let Some(text) = value.as_str() else { return value.as_f64() };
    let rate = text.parse::<Rate>().ok().map(Rate::per_second);
    let size = || text.parse::<Bytes>().ok().map(|size| size.get() as f64);
    let time = || text.parse::<Span>().ok().map(|time| time.duration().as_secs_f64());
    rate.or_else(size).or_else(time)
}

/// Returns the axis with the most distinct numeric values, if it has at least two.
pub fn longest<'a>(cells: impl Iterator<Item = &'a Axes>) -> Option<String> {
    let mut values = BTreeMap::<&String, Vec<&Value>>::new();
    for (name, value) in cells.flatten().filter(|(_, value)| amount(value).is_some()) {
        let seen = values.entry(name).or_default();
        if !seen.contains(&value) {
            seen.push(value);
        }
    }
    let (name, seen) = values.into_iter().max_by_key(|(_, seen)| seen.len())?;
    (seen.len() > 1).then(|| name.clone())
}

/// Capitalises the first letter of `text`.
pub fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_axis_reads_like_a_sentence() {
        let format = |name, value| axis(name, &value);
        assert_eq!(format("watchers", json!(2000)), "2,000 watchers");
        assert_eq!(format("watchers", json!(1)), "1 watcher");
        assert_eq!(format("encryption", json!(false)), "without encryption");
        assert_eq!(format("objectSize", json!("50kB")), "object size 50kB");
        assert_eq!(amount(&json!("50/s")), Some(50.0));
        assert_eq!(amount(&json!("1KiB")), Some(1024.0));
        assert_eq!(amount(&json!("old")), None);
    }
}
