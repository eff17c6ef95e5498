//! Runs the cases within their limits, and counts the outcomes.
//!
//! A repetition that must wait for the operator's retries takes as long as twenty other cases. It
//! moves to the end of the queue, so that two bugs cannot use up the time for all other cases.

use std::collections::{BTreeMap, VecDeque};

use kab_evidence::clock::Mono;
use kab_evidence::results::DisturbResults;

use super::baseline::Baseline;
use super::case::{Case, Fault};
use super::error::DisturbError;
use super::life::Lives;
use super::trial::{Outcome, Trial};
use crate::recorder::CellRecorder;

pub struct Limits {
    pub max_cases: u32,
    /// No case starts after this time.
    pub until: Mono,
}

/// Runs `cases`, and adds their outcomes to `results`.
pub async fn run(
    cases: &[Case],
    limits: &Limits,
    lives: &mut Lives<'_>,
    baseline: &Baseline,
    results: &mut DisturbResults,
    recorder: &CellRecorder<'_>,
) -> Result<(), DisturbError> {
    let mut queue: VecDeque<_> = cases.iter().map(Trial::new).zip(1..).collect();
    let mut left_out: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let (mut started, mut has_repeated) = (0, false);
    while let Some((mut trial, number)) = queue.pop_front() {
        let Case { name, title, fault } = trial.case;
        let is_late = Mono::now() > limits.until;
        if let Some(seen) = trial.suspicion() {
            // A run that saw a wrong state should not end without checking one.
            if is_late && (has_repeated || results.failed > 0) {
                results.left_out += 1;
                results.gaps.push(format!(
                    "Case {name} ended in a wrong state once: {seen}. The time limit \
                     `startWithin` left no time to repeat it, so it is not a finding."
                ));
                continue;
            }
            has_repeated = true;
            let seconds = lives.waits.retry.as_secs();
            recorder.notice(&format!("case {name} again, with {seconds} s for retries: {title}"));
        } else {
            let obstacles = [
                (!is_comparable(fault, baseline), "until the bug without a fault is fixed"),
                (started >= limits.max_cases, "because of the limit `maxCases`"),
                (is_late, "because of the time limit `startWithin`"),
            ];
            if let Some((_, why)) = obstacles.into_iter().find(|(applies, _)| *applies) {
                left_out.entry(why).or_default().push(name);
                continue;
            }
            started += 1;
            recorder.notice(&format!("case {number} of {}, {name}: {title}", cases.len()));
        }
        match trial.run(lives, baseline).await? {
            Outcome::Passed => results.cases += 1,
            Outcome::PassedOnRepetition(seen) => {
                results.cases += 1;
                results.gaps.push(format!(
                    "Case {name} ended in a wrong state once: {seen}. It passed with a longer \
                     wait. The operator may recover slowly or not every time, or do periodic work."
                ));
            }
            Outcome::Failed(bug) => {
                recorder.notice(&format!("bug: {}", bug.title));
                results.cases += 1;
                results.failed += 1;
                results.bugs.push(bug);
            }
            Outcome::Postponed => queue.push_back((trial, number)),
            Outcome::CannotConflict => results.gaps.push(format!(
                "Case {name} does not apply: the write has no resourceVersion, so it succeeds \
                 after a change by another client."
            )),
            Outcome::NotInjected => {
                left_out.entry("because the write did not occur").or_default().push(name);
            }
            Outcome::Undecided(why) => {
                results.undecided += 1;
                results.gaps.push(format!("Case {name} has no result: {why}."));
            }
        }
    }
    for (why, names) in left_out {
        results.left_out += names.len();
        results.gaps.push(format!("Left out {why}: {}.", names.join(", ")));
    }
    Ok(())
}

/// Whether the baseline has a correct state after the fault.
fn is_comparable(fault: &Fault, baseline: &Baseline) -> bool {
    baseline.states.keys().any(|phase| match fault {
        Fault::At(write, _) => *phase == write.phase,
        Fault::Skip(skipped) => phase > skipped,
    })
}
