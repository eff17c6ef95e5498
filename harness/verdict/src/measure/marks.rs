//! Keeps the times and outcomes of single requests for timelines, for the steps that have no operation log.

use std::collections::BTreeMap;
use std::time::Duration;

use kab_evidence::attempt::Class;
use kab_evidence::clock::Mono;
use kab_evidence::contend::Attempt;
use kab_evidence::folder::CellFolder;
use kab_evidence::jsonl::{self, JsonlError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::value::Nanos;

/// Up to this many requests of a step are all kept.
const MAX_MARKS: usize = 600;
/// More are reduced to a few in each of this many intervals.
const INTERVALS: u64 = 250;
/// The attempts of a `contend` step are too short to be seen on a longer axis.
const EXCERPT: Duration = Duration::from_millis(500);

/// The requests of one step, by their start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StepMarks {
    /// The step.
    pub step: String,
    /// Start and end of the part of the step that the marks cover; none if they cover all of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub excerpt: Option<(Mono, Mono)>,
    /// The requests.
    pub marks: Vec<Mark>,
}

/// One request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Mark {
    /// Its scheduled start, or else when it was sent.
    pub at: Mono,
    /// Its response time.
    pub took: Nanos,
    /// Whether it succeeded.
    pub ok: bool,
    /// For a request that did not succeed, whether it may have been applied. Earlier versions did not store that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unknown: Option<bool>,
    /// How many faster requests with this outcome and about this start are left out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub others: u64,
    /// The number of its client, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<u32>,
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl Mark {
    pub const fn new(at: Mono, done: Mono, ok: bool, is_unknown: bool) -> Self {
        let took = Nanos(done.nanos().saturating_sub(at.nanos()).cast_signed());
        Self {
            at,
            took,
            ok,
            unknown: if ok { None } else { Some(is_unknown) },
            others: 0,
            client: None,
        }
    }
}

impl StepMarks {
    /// Of many `marks`, keeps the slowest with each outcome in each interval.
    pub fn new(step: &str, mut marks: Vec<Mark>) -> Self {
        marks.sort_by_key(|mark| mark.at);
        if let [first, .., last] = marks[..]
            && marks.len() > MAX_MARKS
        {
            let width = (last.at.nanos() - first.at.nanos()) / INTERVALS + 1;
            let mut kept = BTreeMap::<_, Mark>::new();
            for mark in marks {
                let interval = (mark.at.nanos() - first.at.nanos()) / width;
                let add = |kept: &mut Mark| {
                    let slowest = if mark.took > kept.took { mark } else { *kept };
                    *kept = Mark { others: kept.others + 1, ..slowest };
                };
                kept.entry((interval, mark.ok, mark.unknown)).and_modify(add).or_insert(mark);
            }
            marks = kept.into_values().collect();
            marks.sort_by_key(|mark| mark.at);
        }
        Self { step: step.to_owned(), excerpt: None, marks }
    }
}

/// Returns an excerpt from the middle of the last round of each `contend` step.
pub(super) fn of_contend(folder: &CellFolder) -> Result<Vec<StepMarks>, JsonlError> {
    let mut rounds = BTreeMap::<String, (u32, Vec<Mark>)>::new();
    if folder.contend_path().is_file() {
        jsonl::for_each(&folder.contend_path(), |attempt: Attempt| {
            let Attempt { step, writers, writer, outcome, read, write, .. } = attempt;
            let Some((first, last)) = read.or(write).zip(write.or(read)) else { return };
            let (round, marks) = rounds.entry(step).or_default();
            if std::mem::replace(round, writers) != writers {
                marks.clear();
            }
            let mark = Mark::new(
                first.sent,
                last.done,
                outcome == Class::Applied,
                outcome == Class::Indeterminate,
            );
            marks.push(Mark { client: Some(writer), ..mark });
        })?;
    }
    Ok(rounds.into_iter().map(|(step, (_, marks))| excerpt(step, marks)).collect())
}

fn excerpt(step: String, mut marks: Vec<Mark>) -> StepMarks {
    marks.sort_by_key(|mark| mark.at);
    let excerpt = marks.get(marks.len() / 2).map(|middle| (middle.at, middle.at.plus(EXCERPT)));
    marks.retain(|mark| excerpt.is_some_and(|(from, to)| (from..to).contains(&mark.at)));
    StepMarks { step, excerpt, marks }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(at: u64, took: u64, ok: bool) -> Mark {
        Mark::new(Mono::from_nanos(at), Mono::from_nanos(at + took), ok, false)
    }

    #[test]
    fn few_requests_are_all_kept() {
        let all: Vec<_> = (0..600).map(|at| mark(at, 5, true)).collect();
        assert_eq!(StepMarks::new("a", all.clone()).marks, all);
    }

    #[test]
    fn many_requests_keep_their_count_their_slowest_and_a_single_failure() {
        let mut all: Vec<_> = (0..100_000).map(|at| mark(at, 5, true)).collect();
        (all[777], all[778]) = (mark(777, 900, true), mark(778, 1, false));
        let kept = StepMarks::new("a", all).marks;
        assert_eq!(kept.len(), 251);
        assert_eq!(kept.iter().map(|mark| mark.others + 1).sum::<u64>(), 100_000);
        assert!(kept.iter().any(|mark| (mark.at.nanos(), mark.took) == (777, Nanos(900))));
        assert!(kept.contains(&mark(778, 1, false)));
    }
}
