//! A life in which the object is created again before the garbage collector has deleted its old
//! children, as after `kubectl replace --force` in a busy cluster.

use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_lab::assets::Component;
use kab_lab::container::Action;
use kab_lab::process::{Child, ProcessId};

use super::attempt::{Attempt, Stop, compare};
use super::baseline::Baseline;
use super::case::Phase;
use super::state::State;
use crate::cluster::Cluster;
use crate::sync::locked;

/// On kind, the controller manager exits if it cannot renew its leader Lease for 10 s.
const MAX_PAUSE_ON_NODE: Duration = Duration::from_secs(8);

/// The process with the garbage collector. Dropping it resumes the process.
enum Manager<'a> {
    Child(Child),
    OnNode(&'a Cluster<'a>, ProcessId),
}

impl<'a> Manager<'a> {
    fn of(cluster: &'a Cluster<'a>) -> Option<Self> {
        if let Some(local) = cluster.local() {
            return local.child(Component::ControllerManager).map(Self::Child);
        }
        cluster.kind()?;
        let pid = locked(&cluster.node_processes).get(Component::ControllerManager.name())?;
        Some(Self::OnNode(cluster, ProcessId::of(pid)?))
    }

    /// Returns false if it failed.
    fn pause(&self) -> bool {
        match self {
            Self::Child(child) => {
                child.pause();
                true
            }
            Self::OnNode(cluster, process) => cluster.signal(*process, Action::Pause).is_ok(),
        }
    }
}

impl Drop for Manager<'_> {
    fn drop(&mut self) {
        match self {
            Self::Child(child) => {
                child.resume();
            }
            Self::OnNode(cluster, process) => drop(cluster.signal(*process, Action::Resume)),
        }
    }
}

/// The life has no update, so the old children have other content than the new object needs.
pub async fn live(attempt: &mut Attempt<'_, '_>) -> Result<(), Stop> {
    let not_applicable = |why: &str| Err(Stop::NotApplicable(why.to_owned()));
    let (Baseline { states, ignored, .. }, waits) = (attempt.baseline, attempt.lives.waits);
    let Some(manager) = Manager::of(attempt.lives.operator.cluster) else {
        return not_applicable("kab can pause the garbage collector only on `local` and kind");
    };
    attempt.lives.begin().await?;
    attempt.pass(Phase::Create).await?;

    let lives = &mut *attempt.lives;
    let paused = Mono::now();
    if !manager.pause() {
        return not_applicable("kab could not pause the garbage collector");
    }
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
    let is_on_node = matches!(manager, Manager::OnNode(..));
    drop(manager);
    lives.keeps_garbage = false;
    if is_on_node && Mono::now().since(paused) > MAX_PAUSE_ON_NODE {
        return not_applicable(
            "the pause was so long that the controller manager can restart; use `local`",
        );
    }

    attempt.mark_injected();
    let expected = &states[&Phase::Recreate];
    attempt.expect(Phase::Recreate.action(), true, |now| compare(now, expected, ignored)).await
}
