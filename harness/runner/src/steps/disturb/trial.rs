//! Runs one case: a life with a fault, whose states must converge to those of the baseline.
//!
//! A wrong state is only a suspicion at first. It becomes a bug if a second life, with a much longer
//! wait, ends with the same difference.
//!
//! The baseline has the state after each phase of a life without faults.

use std::time::Duration;

use kab_evidence::error::with_causes;
use kab_evidence::results::OperatorBug;

use super::baseline::Baseline;
use super::bug::bug;
use super::case::{Case, Fault, Phase};
use super::compare::{Difference, differences};
use super::error::DisturbError;
use super::life::Lives;
use super::state::State;
use super::traffic::Injection;

/// The third life repeats the second, if the first ended too early to show the same.
const MAX_LIVES: usize = 3;

pub enum Outcome {
    Passed,
    /// Only the repetition, with its longer wait, passed. With the difference before it.
    PassedOnRepetition(String),
    Failed(OperatorBug),
    /// The first life was wrong, and its repetition must wait for retries. Run the trial again.
    Postponed,
    /// The API server accepted the write after the conflicting change.
    CannotConflict,
    /// The operator did not send the write.
    NotInjected,
    /// With the reason.
    Undecided(String),
}

struct WrongState {
    phase: Phase,
    state: State,
    differences: Vec<Difference>,
    idle: Duration,
}

pub struct Trial<'a> {
    pub case: &'a Case,
    /// The number of lives so far.
    lives: usize,
    suspicion: Option<WrongState>,
}

impl<'a> Trial<'a> {
    pub const fn new(case: &'a Case) -> Self {
        Self { case, lives: 0, suspicion: None }
    }

    /// Returns the first difference of the wrong state that is yet to be repeated.
    pub fn suspicion(&self) -> Option<&str> {
        Some(&self.suspicion.as_ref()?.differences.first()?.text)
    }

    pub async fn run(
        &mut self,
        lives: &mut Lives<'_>,
        baseline: &Baseline,
    ) -> Result<Outcome, DisturbError> {
        match self.decide(lives, baseline).await {
            Err(error @ (DisturbError::Unsettled { .. } | DisturbError::Rejected { .. })) => {
                Ok(Outcome::Undecided(with_causes(&error)))
            }
            outcome => outcome,
        }
    }

    async fn decide(
        &mut self,
        lives: &mut Lives<'_>,
        baseline: &Baseline,
    ) -> Result<Outcome, DisturbError> {
        let Case { name, title, fault } = self.case;
        while self.lives < MAX_LIVES {
            let is_repetition = self.lives > 0;
            self.lives += 1;
            let wrong = live(lives, baseline, fault, is_repetition).await?;
            let injection = lives.proxy().traffic().life.injection;
            let wrong = match (wrong, injection, self.suspicion()) {
                (None, Injection::Pending, None) => return Ok(Outcome::NotInjected),
                (None, Injection::Overwritten, None) => return Ok(Outcome::CannotConflict),
                (None, Injection::Done, None) => return Ok(Outcome::Passed),
                (None, Injection::Pending, Some(_)) => continue,
                (None, _, Some(seen)) => return Ok(Outcome::PassedOnRepetition(seen.to_owned())),
                (Some(wrong), Injection::Pending, _) if is_repetition => {
                    let text = &wrong.differences[0].text;
                    return Ok(Outcome::Undecided(format!("{text}, even before the fault")));
                }
                (Some(_), Injection::Pending, _) => continue,
                (Some(wrong), ..) => wrong,
            };
            let before = self.suspicion.take().filter(|before| before.phase == wrong.phase);
            let before = before.map(|before| before.differences).unwrap_or_default();
            let is_repeated =
                |one: &&Difference| before.iter().any(|other| other.place == one.place);
            let texts: Vec<_> =
                wrong.differences.iter().filter(is_repeated).map(|one| one.text.clone()).collect();
            if !texts.is_empty() {
                let WrongState { phase, state, idle, .. } = &wrong;
                let found = bug((name, title), &texts, *phase, *idle, state, &lives.name());
                return Ok(Outcome::Failed(found));
            }
            let is_slow = !is_repetition && is_unfinished(&wrong.state, &wrong.differences);
            self.suspicion = Some(wrong);
            if is_slow {
                return Ok(Outcome::Postponed);
            }
        }
        Ok(Outcome::Undecided("each repetition had another result".to_owned()))
    }
}

/// Whether the object itself is not as expected, so that the operator may still retry.
fn is_unfinished(state: &State, differences: &[Difference]) -> bool {
    let kind = state.parent.as_ref().map(|parent| parent.kind.as_str());
    differences.iter().any(|one| one.place.split('.').next() == kind)
}

/// Runs a life until its first wrong state.
async fn live(
    lives: &mut Lives<'_>,
    baseline: &Baseline,
    fault: &Fault,
    is_repetition: bool,
) -> Result<Option<WrongState>, DisturbError> {
    let (waits, resource) = (lives.waits, lives.operator.resource.clone());
    lives.begin().await?;
    if let Fault::At(write, fault) = fault {
        lives.proxy().traffic().life.fault = Some((write.clone(), *fault));
    }
    let last = baseline.states.keys().next_back();
    for (&phase, expected) in &baseline.states {
        let compare = |state: &State| differences(state, expected, &baseline.ignored);
        let (has_fault, skips) = (phase == fault.phase(), matches!(fault, Fault::Skip(_)));
        if skips && has_fault {
            lives.proxy().hold_events(&resource);
        }
        lives.enter(phase).await?;
        let proxy = std::sync::Arc::clone(&lives.operator.proxy);
        let wait = |state: &State, is_disturbed: bool| {
            let different = compare(state);
            match different.is_empty() {
                _ if proxy.held_resource().is_some() => waits.reaction,
                true if is_disturbed => waits.reaction,
                true => waits.expected,
                false if !is_repetition => waits.quiet,
                false if is_unfinished(state, &different) => waits.retry,
                false => waits.confirmation,
            }
        };
        let mut state = lives.settle(|state| wait(state, has_fault)).await?;
        if let Some(held) = proxy.held_resource() {
            // If the operator finished without the events of its children, it must also handle the
            // next change of the object without them.
            let lasts = skips || (held != resource && compare(&state).is_empty());
            if has_fault && lasts && Some(&phase) != last {
                continue;
            }
            if skips {
                proxy.traffic().life.injection = Injection::Done;
                proxy.traffic().listed.remove(&resource);
                proxy.expire_watches();
            }
            proxy.release_events();
            state = lives.settle(|state| wait(state, true)).await?;
        }
        let differences = compare(&state);
        if !differences.is_empty() {
            return Ok(Some(WrongState { phase, idle: wait(&state, true), state, differences }));
        }
    }
    Ok(None)
}
