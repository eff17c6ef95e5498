//! Evaluates one claim in one matrix cell, and explains the verdict.
//!
//! A claim has preconditions (`needs`), a `confirmed` condition and a `refuted` condition. It is
//! decided only if the measurements are valid, all preconditions are true, and exactly one
//! condition is true. Otherwise it is inconclusive.

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::record::{CellRecord, Verdict, VerdictRecord};
use kab_evidence::results::SubscribeResults;
use kab_scenario::model::{Claim, Expectation};

use crate::claims::run_length::times_until_decided;
use crate::claims::wording::phrase;
use crate::measure::measurements::CellMeasurements;
use crate::measure::query::expression::{BadExpression, Expression, Truth};
use crate::measure::query::interval_end::IntervalEnd;
use crate::measure::query::number::Number;
use crate::measure::query::path::Paths;
use crate::values::axes::{Axes, sentence};

/// Placeholder for a measurement without a value.
const NO_DATA: &str = "no data";
const BOTH_FALSE: &str = "is false, and so is the `refuted` condition";

/// The compiled CEL expressions of a claim.
#[derive(Debug)]
struct CompiledClaim {
    needs: Vec<Expression>,
    confirmed: Expression,
    refuted: Expression,
}

impl CompiledClaim {
    fn new(claim: &Claim) -> Result<Self, BadExpression> {
        let needs = claim.needs.iter().map(|text| Expression::compile(text));
        Ok(Self {
            needs: needs.collect::<Result<_, _>>()?,
            confirmed: Expression::compile(&claim.confirmed)?,
            refuted: Expression::compile(&claim.refuted)?,
        })
    }

    /// Returns the paths of all measurements that the claim reads.
    fn reads(&self) -> BTreeSet<&str> {
        let all = self.needs.iter().chain([&self.confirmed, &self.refuted]);
        all.flat_map(|expression| expression.reads()).map(String::as_str).collect()
    }
}

/// Evaluates `claim` with the measurements of `cell`. Any of `problems` makes the verdict
/// inconclusive.
pub fn evaluate_claim(
    claim: &Claim,
    cell: &CellMeasurements,
    problems: &[String],
) -> VerdictRecord {
    let paths = Paths::of(cell);
    let (verdict, reason, measurements) = match CompiledClaim::new(claim) {
        Err(error) => (Verdict::Inconclusive, sentence(&error.to_string()), BTreeMap::new()),
        Ok(mut compiled) => {
            let rules = [&mut compiled.confirmed, &mut compiled.refuted];
            for expression in compiled.needs.iter_mut().chain(rules) {
                expression.drop_unused_branches(&paths);
            }
            let (verdict, reason) = decide(&compiled, cell, &paths, problems);
            (verdict, reason, measurements(&compiled, &paths))
        }
    };
    VerdictRecord {
        claim: claim.id.clone(),
        statement: claim.statement.clone(),
        system: cell.system.clone(),
        cell: cell.cell.clone(),
        verdict,
        reason,
        expected: expected(claim, &cell.system),
        measurements,
    }
}

/// Returns true if `claim` reads `watch`, but each `subscribe` step of `cell` had `count: 0`.
/// Such a claim does not apply to the cell.
pub(crate) fn lacks_watchers(claim: &Claim, cell: &CellRecord) -> bool {
    let mut steps =
        cell.steps.iter().filter_map(|step| step.results_of::<SubscribeResults>()).peekable();
    steps.peek().is_some()
        && steps.all(|subscribe| subscribe.watchers == Some(0))
        && Expression::compile(&claim.confirmed)
            .is_ok_and(|condition| condition.reads().iter().any(|path| path.starts_with("watch.")))
}

/// Prefixes the reason of a decided `verdict` with the number that the claim names in `shows`.
pub(crate) fn with_number(
    mut verdict: VerdictRecord,
    claim: &Claim,
    axes: &Axes,
    cell: &CellMeasurements,
) -> VerdictRecord {
    if verdict.verdict != Verdict::Inconclusive
        && let Some(shown) = &claim.shows
        && let Some(number) = Number::headline(shown, axes, cell)
    {
        verdict.reason = format!("{}: {}. {}", sentence(&shown.what), number.text, verdict.reason);
    }
    verdict
}

/// The verdict that `claim` expects of `system`.
fn expected(claim: &Claim, system: &str) -> Option<Verdict> {
    let (_, expectation) = claim.expect.iter().find(|(s, _)| s.to_string() == system)?;
    Some(verdict_of(*expectation))
}

/// Converts a scenario's `expect` value to the verdict that meets it.
pub(crate) const fn verdict_of(expectation: Expectation) -> Verdict {
    match expectation {
        Expectation::Confirmed => Verdict::Confirmed,
        Expectation::Refuted => Verdict::Refuted,
    }
}

fn decide(
    claim: &CompiledClaim,
    cell: &CellMeasurements,
    paths: &Paths,
    problems: &[String],
) -> (Verdict, String) {
    let inconclusive = |reason: String| (Verdict::Inconclusive, reason);
    if !problems.is_empty() {
        return inconclusive(format!("The measurements are not valid: {}", problems.join(" ")));
    }
    for need in &claim.needs {
        match need.evaluate(paths) {
            Truth::True => {}
            Truth::False => {
                return inconclusive(format!(
                    "A precondition is not met: {}{}",
                    explain(need, "is false", cell, paths),
                    if need.reads().iter().any(|path| path.starts_with("host.")) {
                        " Other programs or virtual machines used the processors during the measurement: \
                         repeat the run while they use less."
                    } else {
                        ""
                    }
                ));
            }
            other => {
                return inconclusive(explain_failure("The precondition", need, other, cell, paths));
            }
        }
    }
    match (evaluate_strictly(&claim.confirmed, paths), evaluate_strictly(&claim.refuted, paths)) {
        (Truth::True, Truth::False) => {
            (Verdict::Confirmed, explain(&claim.confirmed, "is true", cell, paths))
        }
        (Truth::False, Truth::True) => {
            (Verdict::Refuted, explain(&claim.refuted, "is true", cell, paths))
        }
        (Truth::True, Truth::True) => inconclusive(format!(
            "The claim contradicts itself: `{}` (confirmed) and `{}` (refuted) are both true. {}",
            claim.confirmed.text(),
            claim.refuted.text(),
            values([&claim.confirmed, &claim.refuted], paths)
        )),
        (Truth::False, Truth::False) => {
            inconclusive(explain_straddling(claim, cell, paths).unwrap_or_else(|| {
                format!(
                    "The measurements neither confirm nor refute the claim: {}",
                    explain(&claim.confirmed, BOTH_FALSE, cell, paths)
                )
            }))
        }
        (other @ (Truth::NoData(_) | Truth::Error(_)), _) => inconclusive(explain_failure(
            "The `confirmed` condition",
            &claim.confirmed,
            other,
            cell,
            paths,
        )),
        (_, other) => inconclusive(explain_failure(
            "The `refuted` condition",
            &claim.refuted,
            other,
            cell,
            paths,
        )),
    }
}

/// Explains an undecided claim whose threshold lies inside a confidence interval. Returns `None`
/// unless the two conditions read opposite ends of the same interval.
fn explain_straddling(
    claim: &CompiledClaim,
    cell: &CellMeasurements,
    paths: &Paths,
) -> Option<String> {
    let (confirmed, refuted) = (claim.confirmed.reads(), claim.refuted.reads());
    let has_other = |end: &IntervalEnd<'_>| {
        let other = if end.end == "low" { "high" } else { "low" };
        refuted.contains(&end.path(other))
    };
    let end = confirmed.iter().filter_map(|path| IntervalEnd::parse(path)).find(has_other)?;
    let value = |name: String| paths.get(&name).map(|value| value.to_string());
    let (low, high) = (value(end.path("low"))?, value(end.path("high"))?);
    let IntervalEnd { group, kind, statistic, .. } = end;
    let n = value(format!("{group}.count"))?;
    let longer = match times_until_decided(&claim.confirmed, &claim.refuted, paths) {
        Some(times) => {
            format!("a run {times} times as long probably can, or one on an idle machine")
        }
        None => {
            "repeat it on an idle machine; if that gives the same, the value is too close to the \
             threshold for a run of any practical length"
                .to_owned()
        }
    };
    Some(format!(
        "The threshold is inside the {} of {group}.{statistic}, {low} to {high} (n = {n}), so this \
         run cannot decide the claim; {longer}. {}",
        kind.title(),
        explain(&claim.confirmed, BOTH_FALSE, cell, paths)
    ))
}

/// Evaluates `expression`, but does not accept `true` unless it used a measured value.
fn evaluate_strictly(expression: &Expression, paths: &Paths) -> Truth {
    match expression.evaluate(paths) {
        Truth::True if !expression.uses_data(paths) => {
            Truth::NoData(expression.reads().iter().cloned().collect())
        }
        truth => truth,
    }
}

/// Describes the measurements in words, followed by the expression, its result (`how`) and its
/// inputs.
fn explain(expression: &Expression, how: &str, cell: &CellMeasurements, paths: &Paths) -> String {
    let phrases: Vec<_> = expression.reads().iter().filter_map(|path| phrase(cell, path)).collect();
    let rule = format!("`{}` {how}: {}", expression.text(), values([expression], paths));
    if phrases.is_empty() { rule } else { format!("{}. {rule}", sentence(&phrases.join("; "))) }
        .replace(".. ", ". ")
}

/// Lists the inputs of expressions: `write.delivery.lost = 1, write.ops.ok = 800.`
fn values<'a>(expressions: impl IntoIterator<Item = &'a Expression>, paths: &Paths) -> String {
    let reads: BTreeSet<_> = expressions.into_iter().flat_map(|e| e.reads()).collect();
    let listed: Vec<_> =
        reads.into_iter().map(|path| format!("{path} = {}", shown(path, paths))).collect();
    format!("{}.", listed.join(", "))
}

fn explain_failure(
    what: &str,
    expression: &Expression,
    truth: Truth,
    cell: &CellMeasurements,
    paths: &Paths,
) -> String {
    let problem = match truth {
        Truth::NoData(missing) if missing.is_empty() => {
            "it uses no measurement that has data".into()
        }
        Truth::NoData(missing) => {
            missing.iter().find_map(|path| cell.why_unchecked(path)).unwrap_or_else(|| {
                missing
                    .iter()
                    .map(|path| explain_absence(path, paths))
                    .collect::<Vec<_>>()
                    .join(", ")
            })
        }
        Truth::Error(problem) => problem,
        Truth::True | Truth::False => String::new(),
    };
    format!("{what} `{}` cannot be evaluated: {problem}.", expression.text())
}

/// Explains why `path` has no value: no data, or too few samples.
fn explain_absence(path: &str, paths: &Paths) -> String {
    if let Some(end @ IntervalEnd { group, kind, statistic, .. }) = IntervalEnd::parse(path)
        && let Some(n) = paths.get(&format!("{group}.count"))
        && let Some(times) = end.times_until_available(paths)
    {
        return format!(
            "no {} for {group}.{statistic}: {}; use a run about {times} times as long",
            kind.title(),
            kind.shortage(&n.to_string())
        );
    }
    let siblings = path.rsplit_once('.').map(|(group, _)| format!("{group}.count"));
    match siblings.and_then(|count| paths.get(&count)) {
        Some(count) => format!("too few samples for {path} (n = {count})"),
        None => format!("{NO_DATA} for {path}"),
    }
}

fn measurements(claim: &CompiledClaim, paths: &Paths) -> BTreeMap<String, String> {
    claim.reads().into_iter().map(|path| (path.to_owned(), shown(path, paths))).collect()
}

fn shown(path: &str, paths: &Paths) -> String {
    match paths.get(path) {
        Some(value) => value.exact(),
        None if paths.is_measurement(path) => NO_DATA.to_owned(),
        None if paths.is_group(path) => "a group of measurements".to_owned(),
        None => "no such measurement".to_owned(),
    }
}
