//! The sentences with which a pass shows the requests that went wrong in its steps.

use kab_evidence::record::StepErrors;
use kab_verdict::value::grouped;

use super::Card;
use crate::display::numbers::counted;
use crate::display::prose::{Prose, prose};
use crate::ordered;

/// More sentences would push the result off the screen.
const MAX_IN_HEAD: usize = 3;

/// Returns the sentences for the head of a page that has found no problem.
pub(super) fn for_head(claims: &[Card]) -> Vec<Prose> {
    let errors = ordered::unique(claims.iter().flat_map(Card::errors).cloned());
    if errors.len() <= MAX_IN_HEAD {
        return errors;
    }
    vec![prose("In several steps, some requests did not succeed. Each claim below shows how many.")]
}

/// Returns a sentence for each step. `errors` have the name of their setup, which is empty if the run has only one.
pub(super) fn sentences<'a>(errors: impl Iterator<Item = (&'a StepErrors, String)>) -> Vec<String> {
    let by_step = ordered::group(errors.map(|(errors, setup)| (&errors.step, (errors, setup))));
    by_step.iter().map(|(step, all)| sentence(step, all)).collect()
}

fn sentence(step: &str, all: &[(&StepErrors, String)]) -> String {
    let sum = |count: fn(&StepErrors) -> u64| all.iter().map(|(errors, _)| count(errors)).sum();
    let requests: u64 = sum(|errors| errors.requests);
    let of_all = |count: u64| match requests {
        1 => "the only request".to_owned(),
        _ => format!("{} of {} requests", grouped(count), grouped(requests)),
    };
    let mut clauses = Vec::new();
    if let failed @ 1.. = sum(|errors| errors.failed) {
        let status = match ordered::unique(all.iter().map(|(errors, _)| errors.status))[..] {
            [Some(status)] => format!(" with status {status}"),
            _ => String::new(),
        };
        clauses.push(format!("{} failed{status}", of_all(failed)));
    }
    if let unknown @ 1.. = sum(|errors| errors.unknown) {
        clauses.push(format!("the outcome of {} is unknown", of_all(unknown)));
    }
    if let gave_up @ 1.. = sum(|errors| errors.gave_up) {
        clauses.push(match requests {
            1 => "kab gave up waiting".to_owned(),
            _ => format!("kab gave up waiting for {}", of_all(gave_up)),
        });
    }
    format!("In step `{step}`, {}{}.", clauses.join(", and "), origin(all))
}

/// Names the setups and the rounds that had errors, in brackets.
fn origin(all: &[(&StepErrors, String)]) -> String {
    let setups = ordered::unique(all.iter().map(|(_, setup)| setup.as_str()));
    let rounds = ordered::unique(all.iter().filter_map(|(errors, _)| errors.round));
    let mut parts = Vec::new();
    match setups[..] {
        [""] => {}
        [setup] => parts.push(setup.to_owned()),
        _ => parts.push(format!("the sum of {}", counted(setups.len() as u64, "setup"))),
    }
    match rounds[..] {
        [] => {}
        [round] => parts.push(format!("round {round}")),
        _ => parts.push(format!("over {} rounds", rounds.len())),
    }
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}
