//! Runs one case: a life with a fault, whose states must converge to those of the baseline.
//!
//! A wrong state is only a suspicion at first. It becomes a bug if a second life, with a much longer
//! wait, ends with the same difference.
//!
//! The baseline has the state after each phase of a life without faults.

use std::time::Duration;

use kab_evidence::results::OperatorBug;

use super::baseline::Baseline;
use super::bug::bug;
use super::case::{Case, Fault, Phase};
use super::compare::{Difference, differences};
use super::error::DisturbError;
use super::life::Lives;
use super::state::State;

pub enum Outcome {
    Passed,
    /// Only the repetition, with its longer wait, passed.
    PassedOnRepetition,
    Failed(OperatorBug),
    /// The operator did not send the write, or the API server saw no conflict.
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

pub async fn run(
    lives: &mut Lives<'_>,
    baseline: &Baseline,
    case: &Case,
) -> Result<Outcome, DisturbError> {
    match decide(lives, baseline, case).await {
        Err(error @ (DisturbError::Unsettled { .. } | DisturbError::Rejected { .. })) => {
            Ok(Outcome::Undecided(error.to_string()))
        }
        outcome => outcome,
    }
}

async fn decide(
    lives: &mut Lives<'_>,
    baseline: &Baseline,
    case: &Case,
) -> Result<Outcome, DisturbError> {
    let mut suspicion: Option<WrongState> = None;
    // The third life repeats the second, if the first ended too early to show the same.
    for attempt in 0..3 {
        let wrong = live(lives, baseline, &case.fault, attempt > 0).await?;
        let is_injected = lives.proxy().traffic().life.is_injected;
        let wrong = match (wrong, is_injected) {
            (None, false) if suspicion.is_none() => return Ok(Outcome::NotInjected),
            (None, true) if suspicion.is_none() => return Ok(Outcome::Passed),
            (None, true) => return Ok(Outcome::PassedOnRepetition),
            (Some(wrong), false) if attempt > 0 => {
                let text = &wrong.differences[0].text;
                return Ok(Outcome::Undecided(format!("{text}, even before the fault")));
            }
            (_, false) => continue,
            (Some(wrong), true) => wrong,
        };
        let before = suspicion.filter(|before| before.phase == wrong.phase);
        let before = before.map(|before| before.differences).unwrap_or_default();
        let is_repeated = |one: &&Difference| before.iter().any(|other| other.place == one.place);
        let texts: Vec<_> =
            wrong.differences.iter().filter(is_repeated).map(|one| one.text.clone()).collect();
        if !texts.is_empty() {
            let (case, name) = ((case.name.as_str(), case.title.as_str()), lives.name());
            return Ok(Outcome::Failed(bug(
                case,
                &texts,
                wrong.phase,
                wrong.idle,
                &wrong.state,
                &name,
            )));
        }
        suspicion = Some(wrong);
    }
    Ok(Outcome::Undecided("each repetition had another result".to_owned()))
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
            let kind = state.parent.as_ref().map(|parent| parent.kind.as_str());
            let is_unfinished = different.iter().any(|one| one.place.split('.').next() == kind);
            match different.is_empty() {
                _ if proxy.held_resource().is_some() => waits.reaction,
                true if is_disturbed => waits.reaction,
                true => waits.expected,
                false if !is_repetition => waits.quiet,
                false if is_unfinished => waits.retry,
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
                proxy.traffic().life.is_injected = true;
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
