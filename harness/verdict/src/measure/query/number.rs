//! Prepares a measurement for display, with unit, total and confidence interval. Also extracts the
//! limit that a claim compares a measurement with, so that charts can draw it.

use cel::common::ast::{Expr, operators};
use cel::{Program, Value as Cel};
use kab_evidence::kinds::StepVerb;
use kab_scenario::condition::context;
use kab_scenario::measure::{is_arithmetic, number};
use kab_scenario::model::{Claim, Headline, HeadlineUnit, remedy_of};
use kab_scenario::renamed::current_path;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::measurements::CellMeasurements;
use crate::measure::query::errors::Timed;
use crate::measure::query::expression::Expression;
use crate::measure::query::path::Paths;
use crate::values::axes::Axes;

pub use crate::values::value::Unit;
use crate::values::value::{Nanos, Value, bytes, grouped, percent, without_zeros};

/// A measurement, ready for tables and charts.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Number {
    /// Formatted with its unit or total: `35.5 s`, `12 of 30`.
    pub text: String,
    /// Its 95 % interval, or the rates that a capacity lies between: `34.1 s to 36.9 s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub range: Option<String>,
    /// The numeric value: durations in seconds, sizes in bytes. None for text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<f64>,
    /// Both ends of the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends: Option<(f64, f64)>,
    /// The unit of `value`.
    #[serde(default)]
    pub unit: Unit,
    /// The sample count, for a percentile, maximum or mean.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub samples: Option<u64>,
    /// Whether the client stopped waiting at `value`, so that the true time is longer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_beyond_deadline: bool,
    /// Whether a search ended at `value` without a failure, so that the true limit can be higher.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_end_of_search: bool,
    /// In a repeated run, the number of each round, or null if it has no valid one. This number is then their median,
    /// `range` names the lowest and the highest, and `ends` encloses all their intervals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rounds: Vec<Option<Self>>,
}

impl Number {
    /// Looks up `path`, a measurement name or arithmetic over such names, in the cell `of`.
    pub fn at(path: &str, of: &CellMeasurements) -> Option<Self> {
        Self::in_paths(&Paths::named_in(of, &[path]), path, of)
    }

    /// The number that `headline` names for the cell with these `axes`.
    pub fn headline(headline: &Headline, axes: &Axes, of: &CellMeasurements) -> Option<Self> {
        if !of.rounds.is_empty() {
            return Self::over_rounds(of, |round| Self::headline(headline, axes, round));
        }
        let path = headline.value_for(&of.system, remedy_of(axes));
        let paths = Paths::named_in(of, &[path, headline.of.as_deref().unwrap_or_default()]);
        let mut number = Self::in_paths(&paths, path, of)?.with_unit(headline.unit);
        let value = |path: &str| paths.get(path).or_else(|| computed(&paths, path));
        if let Some(total) = headline.of.as_deref().and_then(value)
            && of.watch.as_ref().is_none_or(|watch| watch.unchecked_beside(path).is_none())
        {
            let part = without_total(&number.text);
            number.text = format!("{part} of {total}");
        }
        Some(number)
    }

    /// Gives the result of arithmetic its unit, also in each round.
    #[must_use]
    pub fn with_unit(self, unit: Option<HeadlineUnit>) -> Self {
        let Some((known, number)) = unit.zip(self.value) else { return self };
        let value = match known {
            HeadlineUnit::Seconds => Value::Duration(Nanos::from_seconds(number)),
            #[allow(clippy::cast_possible_truncation, reason = "whole bytes, far below 2^53")]
            HeadlineUnit::Bytes => Value::Bytes(number as i64),
            HeadlineUnit::Share => Value::Ratio(number),
        };
        let rounds = self.rounds.into_iter().map(|round| Some(round?.with_unit(unit))).collect();
        Self { text: value.to_string(), unit: value.unit(), rounds, ..self }
    }

    /// Like [`Self::at`], but reuses the cell's `paths`.
    pub(crate) fn in_paths(paths: &Paths, path: &str, of: &CellMeasurements) -> Option<Self> {
        if !of.rounds.is_empty() {
            return Self::over_rounds(of, |round| Self::at(path, round));
        }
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
        if let Some(events) = of.watch.as_ref().and_then(|watch| watch.unchecked_beside(path)) {
            number.text =
                format!("{} ({} did not arrive)", number.text, grouped(events.unchecked()));
        }
        if let Some(text) = beyond_deadline(path, &value, of) {
            (number.text, number.is_beyond_deadline) = (text, true);
        } else if let Some(text) = Timed::at(path, of).and_then(Timed::instead_of_time) {
            return Some(Self { text, ..Self::default() });
        } else if let Some((low, high)) = end("low").zip(end("high")) {
            number.range = Some(format!("{low} to {high}"));
            number.ends = low.number().zip(high.number());
        }
        if let Some(search) = search_of(path) {
            // A capacity has an upper end only if the search found a rate that fails.
            match paths.get(&format!("{search}.failed")) {
                Some(Value::PerSecond(failed)) if failed.is_finite() => {
                    number.range = Some(format!("{} failed", Value::PerSecond(failed)));
                    number.ends = number.value.map(|passed| (passed, failed));
                }
                _ => {
                    number.text = format!("at least {}", number.text);
                    number.is_end_of_search = true;
                }
            }
        }
        Some(number)
    }

    /// Formats this number in the unit of `other`: `10 %` instead of `0.1` next to `90.2 %`.
    pub(crate) fn in_unit_of(self, other: Option<&Self>) -> Self {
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

    /// Returns true if one of kab's own limits hides how much higher the true value is.
    pub const fn is_lower_bound(&self) -> bool {
        self.is_beyond_deadline || self.is_end_of_search
    }

    /// Formats the number with its range: `35.5 s (34.1 s to 36.9 s)`.
    pub fn with_range(&self) -> String {
        match &self.range {
            Some(range) => format!("{} ({range})", self.text),
            None => self.text.clone(),
        }
    }
}

/// Shortens the text of a count from `12 of 30` to `12`.
pub fn without_total(text: &str) -> &str {
    text.split(" of ").next().unwrap_or_default()
}

/// Returns the text for a percentile of a load's response or service time that has reached the client's deadline.
fn beyond_deadline(path: &str, value: &Value, of: &CellMeasurements) -> Option<String> {
    match (&path.split('.').collect::<Vec<_>>()[..], value) {
        ([step, "response" | "service", _], Value::Duration(time)) => {
            of.step(step)?.response.all.beyond_deadline(*time)
        }
        _ => None,
    }
}

/// Evaluates `text` as arithmetic over measurements.
fn computed(paths: &Paths, text: &str) -> Option<Value> {
    // Most texts are the path of a measurement that is missing: these need no parser.
    let program = is_arithmetic(text).then(|| Program::compile(text).ok()).flatten()?;
    let number = number(program.expression(), &|path| paths.get(path)?.number())?;
    let whole = format!("{number}").parse();
    Some(whole.map_or(Value::Number(number), Value::Count))
}

/// Returns `STEP.capacity` if `path` is `STEP.capacity.passed`, or its old name.
pub(crate) fn search_of(path: &str) -> Option<&str> {
    let (search, _) = path.rsplit_once('.')?;
    current_path(path).ends_with("capacity.passed").then_some(search)
}

/// Formats `value`. Counts get their total, and size limits stay exact.
fn text(path: &str, value: &Value, of: &CellMeasurements, paths: &Paths) -> String {
    // Sizes that a `boundary` step found are limits, and must not be rounded.
    let is_boundary = |step: &&crate::measure::step_results::RecordedResults| {
        path.strip_prefix(&step.step).is_some_and(|rest| rest.starts_with('.'))
    };
    let is_boundary =
        of.found.iter().find(is_boundary).is_some_and(|step| step.verb == StepVerb::Boundary);
    match value {
        Value::Count(count) => match total_paths(path).iter().find_map(|path| paths.get(path)) {
            Some(Value::Count(whole)) if whole >= *count => {
                format!("{} of {}", grouped(*count), grouped(whole))
            }
            _ => grouped(*count),
        },
        Value::Bytes(size) if is_boundary => format!("{} bytes", grouped(size.unsigned_abs())),
        Value::Flag(true) => "yes".to_owned(),
        Value::Flag(false) => "no".to_owned(),
        Value::Text(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Returns the paths that can hold the total for the count at `path`, in order of preference.
pub(crate) fn total_paths(path: &str) -> Vec<String> {
    let current = current_path(path);
    let mut parts = current.rsplit('.');
    let (leaf, group) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    let above = |levels: usize| {
        let mut parts: Vec<_> = path.split('.').collect();
        parts.truncate(parts.len().saturating_sub(levels));
        parts.join(".")
    };
    let names: &[&str] = match (group, leaf) {
        ("ops", "ok" | "failed" | "indeterminate" | "dropped") => &["scheduled", "sent"],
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

/// Returns the constant that `expression` compares `path` with: `1 s` in `watch.lag.p99 >
/// duration("1s")`.
pub(crate) fn limit(expression: &str, path: &str) -> Option<Number> {
    let program = Program::compile(expression).ok()?;
    // A limit of zero is not worth a line in a chart.
    let (value, unit) =
        compared_constant(program.expression(), path).filter(|(value, _)| *value != 0.0)?;
    let text = match unit {
        Unit::Seconds => without_zeros(&Nanos::from_seconds(value).to_string()),
        Unit::Bytes | Unit::Number => match format!("{value}").parse() {
            Ok(whole) => grouped(whole),
            Err(_) => Value::Number(value).to_string(),
        },
    };
    Some(Number { text, value: Some(value), unit, ..Number::default() })
}

/// Returns path, value and limit of the measurement in `claim` with the highest ratio of value to
/// limit.
pub(crate) fn highest_against_limit(
    claim: &Claim,
    of: &CellMeasurements,
) -> Option<(String, Number, f64)> {
    let reads = Expression::compile(&claim.confirmed).ok()?.reads().clone();
    let highest_against_limit = reads.into_iter().filter_map(|path| {
        let limit = limit(&claim.confirmed, &path)?.value?;
        let number = Number::at(&path, of)?;
        Some((path, number, limit))
    });
    let share =
        |(_, number, limit): &(String, Number, f64)| number.value.unwrap_or_default() / limit;
    highest_against_limit.reduce(|one, other| if share(&other) > share(&one) { other } else { one })
}

/// Returns the highest ratio of a measurement in `claim` to its limit.
pub fn share_of_limit(claim: &Claim, of: &CellMeasurements) -> Option<f64> {
    let (_, number, limit) = highest_against_limit(claim, of)?;
    Some(number.value? / limit)
}

fn compared_constant(expression: &cel::parser::Expression, path: &str) -> Option<(f64, Unit)> {
    let Expr::Call(call) = &expression.expr else { return None };
    let comparisons =
        [operators::LESS, operators::LESS_EQUALS, operators::GREATER, operators::GREATER_EQUALS];
    if !comparisons.contains(&call.func_name.as_str()) {
        return call.args.iter().find_map(|part| compared_constant(part, path));
    }
    let [left, right] = call.args.as_slice() else { return None };
    let matches_path =
        crate::measure::query::expression::path_of(left).is_some_and(|left| left == path);
    match Cel::resolve(right, &context()).ok().filter(|_| matches_path)? {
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
    fn counts_have_matching_totals() {
        assert_eq!(total_paths("write.delivery.lost"), ["write.delivery.expected"]);
        assert_eq!(total_paths("race.outcomes.applied"), ["race.attempts"]);
        assert_eq!(total_paths("full.kinds.get.ops.ok")[0], "full.kinds.get.ops.scheduled");
        assert_eq!(total_paths("killed.broken"), ["killed.clients"]);
        assert!(total_paths("watch.reconnects").is_empty());
    }

    #[test]
    fn a_limit_has_the_unit_of_what_it_limits() {
        let like = |value: Value, limit: f64| {
            let other = Number { text: value.to_string(), unit: value.unit(), ..Number::default() };
            Number { value: Some(limit), ..Number::default() }.in_unit_of(Some(&other)).text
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
