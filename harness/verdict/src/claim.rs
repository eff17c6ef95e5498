//! One claim judged for one cell.

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::record::{Verdict, VerdictRecord};
use kab_scenario::model::{Claim, Expectation};

use crate::ends::End;
use crate::expression::{Answer, BadExpression, Expression};
use crate::extent::Axes;
use crate::longer::times_until_decided;
use crate::measurements::CellMeasurements;
use crate::number::Number;
use crate::path::Paths;
use crate::phrase::phrase;

/// How an absent measurement is written.
pub const NO_DATA: &str = "no data";

/// A claim whose expressions compile.
#[derive(Debug)]
pub struct Compiled {
    needs: Vec<Expression>,
    confirmed: Expression,
    refuted: Expression,
}

impl Compiled {
    /// Compiles the expressions of `claim`.
    ///
    /// # Errors
    /// If one of them is not CEL.
    pub fn new(claim: &Claim) -> Result<Self, BadExpression> {
        Ok(Self {
            needs: claim
                .needs
                .iter()
                .map(|text| Expression::compile(text))
                .collect::<Result<_, _>>()?,
            confirmed: Expression::compile(&claim.confirmed)?,
            refuted: Expression::compile(&claim.refuted)?,
        })
    }

    /// Every path that its expressions read.
    fn reads(&self) -> BTreeSet<&str> {
        let all = self.needs.iter().chain([&self.confirmed, &self.refuted]);
        all.flat_map(|expression| expression.reads()).map(String::as_str).collect()
    }
}

/// Judges `claim` by what was measured in `cell`. `doubts` are the reasons why
/// its numbers may not be used; with any, the verdict is inconclusive.
pub fn judge_claim(
    claim: &Claim,
    cell: &CellMeasurements,
    validity_problems: &[String],
) -> VerdictRecord {
    let paths = Paths::of(cell);
    let (verdict, reason, measurements) = match Compiled::new(claim) {
        Err(bad) => (Verdict::Inconclusive, sentence(&bad.to_string()), BTreeMap::new()),
        Ok(mut compiled) => {
            let rules = [&mut compiled.confirmed, &mut compiled.refuted];
            for expression in compiled.needs.iter_mut().chain(rules) {
                expression.drop_unused_branches(&paths);
            }
            let (verdict, reason) = decide(&compiled, cell, &paths, validity_problems);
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

/// `verdict`, with the number that its `claim` shows before the reason. An inconclusive one has none.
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
pub fn expected(claim: &Claim, system: &str) -> Option<Verdict> {
    let (_, expectation) = claim.expect.iter().find(|(s, _)| s.to_string() == system)?;
    Some(verdict_of(*expectation))
}

pub(crate) const fn verdict_of(expectation: Expectation) -> Verdict {
    match expectation {
        Expectation::Confirmed => Verdict::Confirmed,
        Expectation::Refuted => Verdict::Refuted,
    }
}

fn decide(
    claim: &Compiled,
    cell: &CellMeasurements,
    paths: &Paths,
    validity_problems: &[String],
) -> (Verdict, String) {
    let open = |reason: String| (Verdict::Inconclusive, reason);
    if !validity_problems.is_empty() {
        return open(format!("The measurements are not valid: {}", validity_problems.join(" ")));
    }
    for need in &claim.needs {
        match need.ask(paths) {
            Answer::Yes => {}
            Answer::No => {
                return open(format!(
                    "A precondition is not met: {}{}",
                    because(need, "is false", cell, paths),
                    if need.reads().iter().any(|path| path.starts_with("host.")) {
                        " Other programs or virtual machines used the processors during the measurement: \
                         repeat the run while they use less."
                    } else {
                        ""
                    }
                ));
            }
            other => return open(unanswered("The precondition", need, other, cell, paths)),
        }
    }
    match (shows(&claim.confirmed, paths), shows(&claim.refuted, paths)) {
        (Answer::Yes, Answer::No) => {
            (Verdict::Confirmed, because(&claim.confirmed, "is true", cell, paths))
        }
        (Answer::No, Answer::Yes) => {
            (Verdict::Refuted, because(&claim.refuted, "is true", cell, paths))
        }
        (Answer::Yes, Answer::Yes) => open(format!(
            "The claim contradicts itself: `{}` (confirmed) and `{}` (refuted) are both true. {}",
            claim.confirmed.text(),
            claim.refuted.text(),
            values([&claim.confirmed, &claim.refuted], paths)
        )),
        (Answer::No, Answer::No) => open(straddling(claim, cell, paths).unwrap_or_else(|| {
            format!(
                "The measurements neither confirm nor refute the claim: {}",
                because(
                    &claim.confirmed,
                    "is false, and so is the `refuted` condition",
                    cell,
                    paths
                )
            )
        })),
        (other @ (Answer::NoData(_) | Answer::Error(_)), _) => {
            open(unanswered("The `confirmed` condition", &claim.confirmed, other, cell, paths))
        }
        (_, other) => {
            open(unanswered("The `refuted` condition", &claim.refuted, other, cell, paths))
        }
    }
}

/// Why neither of the two holds, if one reads one end of an interval and one
/// the other: then the threshold lies between the ends.
fn straddling(claim: &Compiled, cell: &CellMeasurements, paths: &Paths) -> Option<String> {
    let (confirmed, refuted) = (claim.confirmed.reads(), claim.refuted.reads());
    let has_other = |end: &End<'_>| {
        let other = if end.end == "low" { "high" } else { "low" };
        refuted.contains(&end.path(other))
    };
    let end = confirmed.iter().filter_map(|path| End::named(path)).find(has_other)?;
    let value = |name: String| paths.get(&name).map(|value| value.to_string());
    let (low, high) = (value(end.path("low"))?, value(end.path("high"))?);
    let End { group, kind, statistic, .. } = end;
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
        because(&claim.confirmed, "is false, and so is the `refuted` condition", cell, paths)
    ))
}

/// What `expression` evaluates to, if it looks at anything that was measured.
fn shows(expression: &Expression, paths: &Paths) -> Answer {
    match expression.ask(paths) {
        Answer::Yes if !expression.sees(paths) => {
            Answer::NoData(expression.reads().iter().cloned().collect())
        }
        answer => answer,
    }
}

/// `1 of 800 notifications was not delivered; because ...`
fn because(expression: &Expression, how: &str, cell: &CellMeasurements, paths: &Paths) -> String {
    let phrases: Vec<_> = expression.reads().iter().filter_map(|path| phrase(cell, path)).collect();
    let rule = format!("`{}` {how}: {}", expression.text(), values([expression], paths));
    if phrases.is_empty() { rule } else { format!("{}. {rule}", sentence(&phrases.join("; "))) }
        .replace(".. ", ". ")
}

/// `write.delivery.lost = 1, write.ops.ok = 800.`
fn values<'a>(of: impl IntoIterator<Item = &'a Expression>, paths: &Paths) -> String {
    let reads: BTreeSet<_> = of.into_iter().flat_map(|e| e.reads()).collect();
    let listed: Vec<_> =
        reads.into_iter().map(|path| format!("{path} = {}", shown(path, paths))).collect();
    format!("{}.", listed.join(", "))
}

fn unanswered(
    what: &str,
    expression: &Expression,
    answer: Answer,
    cell: &CellMeasurements,
    paths: &Paths,
) -> String {
    let problem = match answer {
        Answer::NoData(missing) if missing.is_empty() => {
            "it uses no measurement that has data".into()
        }
        Answer::NoData(missing) => {
            missing.iter().find_map(|path| cell.why_unchecked(path)).unwrap_or_else(|| {
                missing.iter().map(|path| absence(path, paths)).collect::<Vec<_>>().join(", ")
            })
        }
        Answer::Error(problem) => problem,
        Answer::Yes | Answer::No => String::new(),
    };
    format!("{what} `{}` cannot be evaluated: {problem}.", expression.text())
}

/// `no data for write.delivery.lag.p99`, or why there is none.
fn absence(path: &str, paths: &Paths) -> String {
    if let Some(end @ End { group, kind, statistic, .. }) = End::named(path)
        && let Some(n) = paths.get(&format!("{group}.count"))
        && let Some(times) = end.times_until_there(paths)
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

fn measurements(claim: &Compiled, paths: &Paths) -> BTreeMap<String, String> {
    claim.reads().into_iter().map(|path| (path.to_owned(), shown(path, paths))).collect()
}

fn shown(path: &str, paths: &Paths) -> String {
    match paths.get(path) {
        Some(value) => value.exact(),
        None if paths.names(path) => NO_DATA.to_owned(),
        None if paths.groups(path) => "a group of measurements".to_owned(),
        None => "no such measurement".to_owned(),
    }
}

/// `text` with a capital letter.
fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}
