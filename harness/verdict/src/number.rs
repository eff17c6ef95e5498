//! The number by which a finding is remembered, as people read it and as a chart draws it.

use cel::common::ast::{Expr, operators};
use cel::{Program, Value as Cel};
use kab_scenario::measure::{context, is_arithmetic, number};
use kab_scenario::model::{Claim, Headline, HeadlineUnit, remedy_of};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::expression::Expression;
use crate::extent::Axes;
use crate::measurements::CellMeasurements;
use crate::path::Paths;
pub use crate::value::Unit;
use crate::value::{Nanos, Value, bytes, grouped, percent};

/// A measurement with all that a reader needs to weigh it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Number {
    /// With its unit, and of how many: `35.5 s`, `12 of 30`.
    pub text: String,
    /// Its 95 % interval, or the rates that a capacity lies between: `34.1 s to 36.9 s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub range: Option<String>,
    /// As a number: lengths of time in seconds, sizes in bytes. None for a word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<f64>,
    /// Both ends of the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends: Option<(f64, f64)>,
    /// What `value` is in.
    #[serde(default)]
    pub unit: Unit,
    /// How many samples it rests on, if it is a statistic of some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub samples: Option<u64>,
}

impl Number {
    /// The measurement at `path` of a matrix cell; none if there is none.
    pub fn at(path: &str, of: &CellMeasurements) -> Option<Self> {
        Self::among(&Paths::of(of), path, of)
    }

    /// The number that `headline` names for the cell with these `axes`.
    pub fn headline(headline: &Headline, axes: &Axes, of: &CellMeasurements) -> Option<Self> {
        let path = headline.value_for(&of.system, remedy_of(axes));
        let paths = Paths::of(of);
        let mut number = Self::among(&paths, path, of)?;
        if let Some((unit, value)) = headline.unit.zip(number.value) {
            let value = match unit {
                HeadlineUnit::Seconds => Value::Duration(Nanos::from_seconds(value)),
                #[allow(clippy::cast_possible_truncation, reason = "whole bytes, far below 2^53")]
                HeadlineUnit::Bytes => Value::Bytes(value as i64),
            };
            (number.text, number.unit) = (value.to_string(), value.unit());
        }
        let value = |path: &str| paths.get(path).or_else(|| computed(&paths, path));
        if let Some(total) = headline.of.as_deref().and_then(value) {
            let part = number.text.split(" of ").next().unwrap_or_default();
            number.text = format!("{part} of {total}");
        }
        Some(number)
    }

    /// The measurement at `path` of a cell whose `paths` are known.
    pub(crate) fn among(paths: &Paths, path: &str, of: &CellMeasurements) -> Option<Self> {
        let value = paths.get(path).or_else(|| computed(paths, path))?;
        let group = path.rsplit_once('.');
        let end = |end: &str| {
            let (group, statistic) = group?;
            paths.get(&format!("{group}.interval.{statistic}.{end}"))
        };
        let statistic =
            |(_, leaf): &(&str, &str)| leaf.starts_with('p') || ["max", "mean"].contains(leaf);
        let samples =
            group.filter(statistic).and_then(|(group, _)| paths.get(&format!("{group}.count")));
        let mut number = Self {
            text: text(path, &value, of, paths),
            value: value.number().filter(|number| number.is_finite()),
            unit: value.unit(),
            samples: match samples {
                Some(Value::Count(samples)) => Some(samples),
                _ => None,
            },
            ..Self::default()
        };
        if let Some((low, high)) = end("low").zip(end("high")) {
            number.range = Some(format!("{low} to {high}"));
            number.ends = low.number().zip(high.number());
        }
        if let Some(search) = search_of(path) {
            // A capacity lies between two rates, if the search came upon the upper one.
            match paths.get(&format!("{search}.failed")) {
                Some(Value::PerSecond(broke)) if broke.is_finite() => {
                    number.range = Some(format!("{} failed", Value::PerSecond(broke)));
                    number.ends = number.value.map(|held| (held, broke));
                }
                _ => number.text = format!("at least {}", number.text),
            }
        }
        Some(number)
    }

    /// The same in the unit of `other`: `10 %`, and not `0.1`, beside `90.2 %`.
    pub(crate) fn written_like(self, other: Option<&Self>) -> Self {
        let text = match (self.value, other) {
            (Some(share), Some(other)) if other.text.ends_with('%') => percent(share),
            (Some(size), Some(Self { unit: Unit::Bytes, .. })) => {
                // Whole bytes, far below 2^53.
                #[allow(clippy::cast_possible_truncation)]
                bytes(size as i64)
            }
            _ => return self,
        };
        Self { text, ..self }
    }

    /// `35.5 s (34.1 s to 36.9 s)`.
    pub fn whole(&self) -> String {
        match &self.range {
            Some(range) => format!("{} ({range})", self.text),
            None => self.text.clone(),
        }
    }
}

/// What the arithmetic `text` over counts amounts to.
fn computed(paths: &Paths, text: &str) -> Option<Value> {
    // Most texts are the path of a measurement that is missing: these need no parser.
    let program = is_arithmetic(text).then(|| Program::compile(text).ok()).flatten()?;
    let number = number(program.expression(), &|path| paths.get(path)?.number())?;
    let whole = format!("{number}").parse();
    Some(whole.map_or(Value::Number(number), Value::Count))
}

/// The capacity whose highest passed rate is at `path`: `most.capacity` of `most.capacity.passed`.
pub(crate) fn search_of(path: &str) -> Option<&str> {
    let search = path.strip_suffix(".passed").or_else(|| path.strip_suffix(".held"))?;
    search.ends_with("capacity").then_some(search)
}

/// The value in words: counts with what they are out of, limits exactly.
fn text(path: &str, value: &Value, of: &CellMeasurements, paths: &Paths) -> String {
    // Sizes that a step found by trying are limits, and a limit is not rounded.
    let tried = |step: &&crate::found::Found| {
        path.strip_prefix(&step.step).is_some_and(|rest| rest.starts_with('.'))
    };
    let tried = of.found.iter().find(tried).is_some_and(|step| step.verb == "boundary");
    match value {
        Value::Count(count) => match whole(path).iter().find_map(|path| paths.get(path)) {
            Some(Value::Count(whole)) if whole >= *count => {
                format!("{} of {}", grouped(*count), grouped(whole))
            }
            _ => grouped(*count),
        },
        Value::Bytes(size) if tried => format!("{} bytes", grouped(size.unsigned_abs())),
        Value::Flag(true) => "yes".to_owned(),
        Value::Flag(false) => "no".to_owned(),
        Value::Text(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Where it is measured how many there were in all of what `path` counts, the best first.
pub(crate) fn whole(path: &str) -> Vec<String> {
    let mut parts = path.rsplit('.');
    let (leaf, group) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    let above = |levels: usize| {
        let mut parts: Vec<_> = path.split('.').collect();
        parts.truncate(parts.len().saturating_sub(levels));
        parts.join(".")
    };
    let names: &[&str] = match (group, leaf) {
        ("ops", "ok" | "failed" | "indeterminate" | "dropped" | "missed") => &["scheduled", "sent"],
        ("delivery", "lost" | "delivered") | ("stored", "missing" | "present") => &["expected"],
        ("watch" | "watched", "delivered" | "lost" | "coalesced" | "cutOff" | "pending") => {
            &["expected"]
        }
        ("deletes", "announced") => &["expected"],
        (_, "conflicts") => &["attempts"],
        (_, "broken" | "interrupted") => &["clients"],
        ("outcomes", _) => return vec![format!("{}.attempts", above(2))],
        _ => &[],
    };
    names.iter().map(|name| format!("{}.{name}", above(1))).collect()
}

/// The value with which a claim's expressions compare the measurement at `path`: `1 s` in
/// `watch.lag.p99 > duration("1s")`.
pub(crate) fn limit(expression: &str, path: &str) -> Option<Number> {
    let program = Program::compile(expression).ok()?;
    // That nothing at all may happen is no limit worth a line in a chart.
    let (value, unit) = compared(program.expression(), path).filter(|(value, _)| *value != 0.0)?;
    let text = match unit {
        // A limit is exact: `1 s`, and not `1.00 s`.
        Unit::Seconds => {
            Nanos::from_seconds(value).to_string().replace(".00 ", " ").replace(".0 ", " ")
        }
        Unit::Bytes | Unit::Number => match format!("{value}").parse() {
            Ok(whole) => grouped(whole),
            Err(_) => Value::Number(value).to_string(),
        },
    };
    Some(Number { text, value: Some(value), unit, ..Number::default() })
}

/// Of the measurements that `claim` compares with a limit, the one that is largest beside its limit: its path,
/// its value and the limit.
pub(crate) fn limited(claim: &Claim, of: &CellMeasurements) -> Option<(String, Number, f64)> {
    let reads = Expression::compile(&claim.confirmed).ok()?.reads().clone();
    let limited = reads.into_iter().filter_map(|path| {
        let limit = limit(&claim.confirmed, &path)?.value?;
        let number = Number::at(&path, of)?;
        Some((path, number, limit))
    });
    let share =
        |(_, number, limit): &(String, Number, f64)| number.value.unwrap_or_default() / limit;
    limited.reduce(|one, other| if share(&other) > share(&one) { other } else { one })
}

/// The measurement with a limit, as a share of it.
pub fn share_of_limit(claim: &Claim, of: &CellMeasurements) -> Option<f64> {
    let (_, number, limit) = limited(claim, of)?;
    Some(number.value? / limit)
}

fn compared(expression: &cel::parser::Expression, path: &str) -> Option<(f64, Unit)> {
    let Expr::Call(call) = &expression.expr else { return None };
    let signs =
        [operators::LESS, operators::LESS_EQUALS, operators::GREATER, operators::GREATER_EQUALS];
    if !signs.contains(&call.func_name.as_str()) {
        return call.args.iter().find_map(|part| compared(part, path));
    }
    let [left, right] = call.args.as_slice() else { return None };
    let is_it = crate::expression::path_of(left).is_some_and(|left| left == path);
    match Cel::resolve(right, &context()).ok().filter(|_| is_it)? {
        Cel::Duration(length) => Some((Nanos(length.num_nanoseconds()?).seconds(), Unit::Seconds)),
        Cel::Int(n) => Some((n as f64, Unit::Number)),
        Cel::Float(x) => Some((x, Unit::Number)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_is_out_of_what_there_was_of_its_kind() {
        assert_eq!(whole("write.delivery.lost"), ["write.delivery.expected"]);
        assert_eq!(whole("race.outcomes.applied"), ["race.attempts"]);
        assert_eq!(whole("full.kinds.get.ops.ok")[0], "full.kinds.get.ops.scheduled");
        assert_eq!(whole("killed.broken"), ["killed.clients"]);
        assert!(whole("watch.reconnects").is_empty());
    }

    #[test]
    fn a_limit_has_the_unit_of_what_it_limits() {
        let like = |value: Value, limit: f64| {
            let other = Number { text: value.to_string(), unit: value.unit(), ..Number::default() };
            Number { value: Some(limit), ..Number::default() }.written_like(Some(&other)).text
        };
        assert_eq!(like(Value::Ratio(0.902), 0.1), "10.0 %");
        assert_eq!(like(Value::Bytes(300_000), 204_800.0), "200 KiB");
        assert_eq!(like(Value::Count(5), 3.0), "");
    }

    #[test]
    fn a_limit_is_what_the_claim_compares_with() {
        let text = "run.valid && (a.lag.p99 > duration('1s') || a.lost * 100 > a.expected)";
        assert_eq!(limit(text, "a.lag.p99").and_then(|limit| limit.value), Some(1.0));
        assert_eq!(limit(text, "a.lag.p99").map(|limit| limit.text), Some("1 s".into()));
        assert_eq!(limit(text, "a.lost"), None);
        assert_eq!(limit("a.lost > 0", "a.lost"), None);
        assert_eq!(limit("a.held >= 100.0", "a.held").map(|limit| limit.text), Some("100".into()));
        assert_eq!(limit("a.held >= a.other", "a.held"), None);
    }
}
