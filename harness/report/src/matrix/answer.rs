//! The overall answer of a suite: two sentences and a count, all from its verdicts.

use std::collections::BTreeMap;

use kab_scenario::model::{Affects, Severity};
use kab_verdict::experiment::Class;
use kab_verdict::tone::Tone;

use super::{Matrix, Row};
use crate::markdown::text;
use crate::words;

/// What the suite found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// Whether it works.
    pub found: String,
    /// For whom it does not, or how many tests decided nothing; empty if neither is known.
    pub not: String,
    /// How many findings each class has.
    pub fine: String,
    /// The uses that `not` names, each with the run that found it.
    uses: Vec<(String, String)>,
}

impl Answer {
    /// The first two sentences in Markdown, with a link to each run.
    pub(crate) fn markdown(&self) -> String {
        let linked = |said: String, (of, run): &(String, String)| {
            said.replacen(&text(of), &format!("[{}]({run}/report.md)", text(of)), 1)
        };
        let not = self.uses.iter().fold(text(&self.not), linked);
        format!("**{}** {not}", text(&self.found))
    }
}

impl Matrix {
    /// The overall answer.
    pub fn answer(&self) -> Answer {
        if let Some(compared) = self.comparisons().next() {
            let (not, fine) = (String::new(), String::new());
            return Answer { found: compared.answer(), not, fine, uses: Vec::new() };
        }
        let rows = self.findings();
        if rows.iter().all(|row| row.risk.is_none()) {
            return without_risks(&rows);
        }
        let examined: Vec<&Row> =
            rows.into_iter().filter(|row| row.risk.is_some() || row.gap().is_some()).collect();
        let serious = |class| {
            let rows = examined.iter().filter(|row| row.severity != Some(Severity::Minor));
            rows.filter(move |row| row.class() == Some(class))
        };
        let uses: Option<Vec<_>> =
            serious(Class::Inherent).map(|row| Some((condition(row)?, row.name.clone()))).collect();
        let open = examined.iter().filter(|row| is_open(row)).count();
        let counts = self.class_counts();
        let found = match uses.as_deref() {
            None => "No: a problem without a remedy concerns every application.",
            Some(uses) if uses.len() == examined.len() => {
                "No: every test found a problem without a remedy."
            }
            Some([_, ..]) => "Only for some applications.",
            _ if serious(Class::RemedyNotTested).next().is_some() => {
                "Not known yet: a problem has no measured remedy."
            }
            _ if open > 0 => "Not known yet: some tests decided nothing.",
            _ if counts.contains_key(&Class::Avoidable) => {
                "Yes for the tested needs, with the measured remedies."
            }
            _ => "Yes for the tested needs.",
        };
        let uses = uses.unwrap_or_default();
        let conditions: Vec<_> = uses.iter().map(|(condition, _)| condition.as_str()).collect();
        let clear = examined.iter().filter(|row| row.class().is_none() && !is_open(row)).count();
        let counts = counts.into_iter().map(|(class, count)| (count, words::class(class).0));
        let counts = counts.chain([(clear, "without a problem"), (open, "not decided")]);
        let counts: Vec<_> = counts
            .filter(|(count, _)| *count > 0)
            .map(|(count, what)| format!("{count} {what}"))
            .collect();
        Answer {
            found: found.to_owned(),
            not: match conditions.is_empty() {
                true => String::new(),
                false => format!("Use another system if {}.", conditions.join(", or if ")),
            },
            fine: format!("Results: {}.", counts.join(", ")),
            uses,
        }
    }

    fn class_counts(&self) -> BTreeMap<Class, usize> {
        let mut counts = BTreeMap::new();
        for class in self.findings().into_iter().filter_map(Row::class) {
            *counts.entry(class).or_default() += 1;
        }
        counts
    }

    /// The classes that occur, each with its meaning.
    pub(crate) fn classes(&self) -> Vec<(&'static str, &'static str)> {
        self.class_counts().into_keys().map(words::class).collect()
    }
}

/// Returns true if the run did not end, or reached no verdict.
fn is_open(row: &Row) -> bool {
    let undecided =
        row.finding.as_ref().is_none_or(|found| found.status == words::Status::of(Tone::Neutral));
    row.gap().is_some() || undecided
}

/// The answer of a suite that examines no risk of Kubernetes, but perhaps an operator, or how far something
/// scales.
fn without_risks(rows: &[&Row]) -> Answer {
    let (limits, others): (Vec<&Row>, Vec<_>) =
        rows.iter().partition(|row| !row.thresholds.is_empty());
    let with = |tone: Tone| others.iter().filter(|row| row.tone == tone).count();
    let (all, open) = (rows.len(), others.iter().filter(|row| is_open(row)).count());
    let found = match with(Tone::Bad) {
        0 if !limits.is_empty() => {
            "The table “How far it scales” has the highest numbers that meet each objective."
                .to_owned()
        }
        0 if with(Tone::Neutral) > open => {
            "Read each verdict: not every scenario says which result is a problem.".to_owned()
        }
        0 if open == all => "No verdict was reached.".to_owned(),
        0 => "No problem was found.".to_owned(),
        bad => format!("{bad} of {all} scenarios found a problem."),
    };
    let open = if open > 0 { format!("{open} of {all} are not decided.") } else { String::new() };
    Answer { found, not: open, fine: String::new(), uses: Vec::new() }
}

/// Which applications have the problem of `row`; none if all do.
fn condition(row: &Row) -> Option<String> {
    let found = row.finding.as_ref()?;
    Some(match found.affects.as_ref()? {
        Affects::PersonalData(_) => "you store personal data".to_owned(),
        Affects::When(when) => when.trim_end_matches('.').to_owned(),
        Affects::Scale(_) => format!("you reach the limit, {}", found.reach.as_ref()?.words()),
    })
}
