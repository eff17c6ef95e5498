//! A life in which the object is created again before the garbage collector has deleted its old
//! children, as after `kubectl replace --force` in a busy cluster.

use kab_lab::assets::Component;
use kab_lab::process::Child;

use super::attempt::{Attempt, Stop, compare};
use super::baseline::Baseline;
use super::case::Phase;
use super::state::State;

/// Dropping it resumes the process.
struct Paused(Child);

impl Drop for Paused {
    fn drop(&mut self) {
        self.0.resume();
    }
}

/// The life has no update, so the old children have other content than the new object needs.
pub async fn live(attempt: &mut Attempt<'_, '_>) -> Result<(), Stop> {
    let not_applicable = |why: &str| Err(Stop::NotApplicable(why.to_owned()));
    let (Baseline { states, ignored, .. }, waits) = (attempt.baseline, attempt.lives.waits);
    let local = attempt.lives.operator.cluster.local();
    let Some(manager) = local.and_then(|local| local.child(Component::ControllerManager)) else {
        return not_applicable("kab can pause the garbage collector only with `--provider local`");
    };
    attempt.lives.begin().await?;
    attempt.pass(Phase::Create).await?;

    let lives = &mut *attempt.lives;
    manager.pause();
    let paused = Paused(manager);
    lives.keeps_garbage = true;
    lives.enter(Phase::Delete).await?;
    let wait = |now: &State| if now.parent.is_none() { waits.expected } else { waits.confirmation };
    let deleted = lives.settle(wait).await?;
    if deleted.parent.is_some() {
        return not_applicable("the object is not deleted while the garbage collector is paused");
    }
    if deleted.children.is_empty() {
        return not_applicable("the operator deletes all children itself");
    }
    lives.enter(Phase::Recreate).await?;
    lives.settle_or_repeat(|_| waits.reaction, |_| true).await?;
    drop(paused);
    lives.keeps_garbage = false;

    attempt.mark_injected();
    let expected = &states[&Phase::Recreate];
    attempt.expect(Phase::Recreate.action(), true, |now| compare(now, expected, ignored)).await
}
