//! Where on the axes of a matrix a problem shows: `rate 50/s: from 2,000 watchers on, not at
//! 1,000`.

use std::collections::BTreeMap;

use kab_scenario::unit::{Bytes, Rate, Span};
use serde_json::Value;

use crate::tone::Tone;
use crate::value::grouped;

/// The values of a matrix cell's axes, by name.
pub type Axes = BTreeMap<String, Value>;

/// The axes in words, without the one called `but`: `rate 50/s, 2,000 watchers`.
pub fn axes(of: &Axes, but: &str) -> String {
    let others = of.iter().filter(|(name, _)| *name != but);
    others.map(|(name, value)| axis(name, value)).collect::<Vec<_>>().join(", ")
}

/// One value of an axis: `2,000 watchers`, `rate 50/s`, `without encryption`.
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

/// A JSON value as people write it.
pub fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Number(n) => n.as_u64().map_or_else(|| n.to_string(), grouped),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        other => other.to_string(),
    }
}

/// `webhookReplicas` as `webhook replicas`.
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

/// The number that a value of an axis is, whatever its unit: 50 for `50/s`, 1024 for `1KiB`.
pub fn amount(value: &Value) -> Option<f64> {
    let Some(text) = value.as_str() else { return value.as_f64() };
    let rate = text.parse::<Rate>().ok().map(Rate::per_second);
    let size = || text.parse::<Bytes>().ok().map(|size| size.get() as f64);
    let time = || text.parse::<Span>().ok().map(|time| time.duration().as_secs_f64());
    rate.or_else(size).or_else(time)
}

/// The axis along which `cells` are best told: the one with the most numbers.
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

/// From which value of the longest axis on a problem shows, for each combination of the other
/// axes. Cells in which nothing was decided say nothing.
pub fn extent(cells: &[(&Axes, Tone)]) -> Vec<String> {
    let Some(over) = &longest(cells.iter().map(|(axes, _)| *axes)) else { return Vec::new() };
    let mut lines = BTreeMap::<String, Vec<(f64, &Value, Tone)>>::new();
    for (of, tone) in cells.iter().filter(|(_, tone)| *tone != Tone::Neutral) {
        if let Some((value, amount)) = of.get(over).and_then(|v| Some((v, amount(v)?))) {
            lines.entry(axes(of, over)).or_default().push((amount, value, *tone));
        }
    }
    let told = |(others, mut cells): (String, Vec<(f64, &Value, Tone)>)| {
        cells.sort_by(|one, other| one.0.total_cmp(&other.0));
        let told = told(over, &cells);
        if others.is_empty() { sentence(&told) } else { format!("{}: {told}", sentence(&others)) }
    };
    lines.into_iter().map(told).collect()
}

/// What rising values of the axis say.
fn told(over: &str, cells: &[(f64, &Value, Tone)]) -> String {
    let at = |place: usize| axis(over, cells[place].1);
    let is_bad = |(_, _, tone): &(f64, &Value, Tone)| *tone == Tone::Bad;
    let (last, Some(first)) = (cells.len() - 1, cells.iter().position(is_bad)) else {
        return format!("no problem up to {}", at(cells.len() - 1));
    };
    let bad = cells.iter().filter(|cell| is_bad(cell)).count();
    // A value that is fine beyond one that is not: there is no point where it starts.
    if first + bad <= last {
        let (bad, good): (Vec<_>, Vec<_>) = (0..=last).partition(|place| is_bad(&cells[*place]));
        let list = |places: Vec<usize>| {
            places.into_iter().map(|place| plain(cells[place].1)).collect::<Vec<_>>().join(", ")
        };
        let name = spaced(over);
        return format!("a problem at {name} {}; none at {}", list(bad), list(good));
    }
    match first {
        0 => format!("a problem from {} on, the lowest value tested", at(0)),
        _ => format!("a problem from {} on; none at {}", at(first), plain(cells[first - 1].1)),
    }
}

/// `text` with a capital letter.
pub fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn cell(watchers: u64, rate: &str) -> Axes {
        [("watchers".to_owned(), watchers.into()), ("rate".to_owned(), rate.into())].into()
    }

    #[test]
    fn a_problem_starts_between_the_last_value_without_and_the_first_with_it() {
        use Tone::{Bad, Good, Neutral};
        let cells = [
            (3000, "50/s", Bad),
            (10, "50/s", Good),
            (100, "50/s", Neutral),
            (2000, "50/s", Bad),
            (10, "10/s", Good),
            (1000, "10/s", Good),
            (10, "90/s", Bad),
            (10, "99/s", Neutral),
            (1, "70/s", Bad),
            (2, "70/s", Good),
            (3, "70/s", Bad),
        ]
        .map(|(watchers, rate, tone)| (cell(watchers, rate), tone));
        let cells: Vec<_> = cells.iter().map(|(cell, tone)| (cell, *tone)).collect();
        assert_eq!(
            extent(&cells),
            [
                "Rate 10/s: no problem up to 1,000 watchers",
                "Rate 50/s: a problem from 2,000 watchers on; none at 10",
                "Rate 70/s: a problem at watchers 1, 3; none at 2",
                "Rate 90/s: a problem from 10 watchers on, the lowest value tested",
            ]
        );
        assert_eq!(longest(cells.iter().map(|(axes, _)| *axes)).as_deref(), Some("watchers"));
    }

    #[test]
    fn an_axis_reads_like_a_sentence() {
        let said = |name, value| axis(name, &value);
        assert_eq!(said("watchers", json!(2000)), "2,000 watchers");
        assert_eq!(said("watchers", json!(1)), "1 watcher");
        assert_eq!(said("encryption", json!(false)), "without encryption");
        assert_eq!(said("objectSize", json!("50kB")), "object size 50kB");
        assert_eq!(amount(&json!("50/s")), Some(50.0));
        assert_eq!(amount(&json!("1KiB")), Some(1024.0));
        assert_eq!(amount(&json!("old")), None);
    }
}
