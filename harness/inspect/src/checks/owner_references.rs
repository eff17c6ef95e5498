//! Objects that the garbage collector will delete, because it finds none of their owners.

use super::kinds;
use crate::evidence;
use crate::inspection::{About, Findings, Severity};
use crate::read::Snapshot;
use crate::read::owners::Cause;

pub const ABOUT: About = About {
    id: "owner-references",
    looks_for: "owner references that make the garbage collector delete an object",
    evidence: evidence::RESTORE_ONE_APPLICATION,
};

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    for kind in kinds(snapshot, out, |_| true) {
        out.examined(kind.objects.owners.len());
    }
    snapshot.orphans.gaps.iter().for_each(|gap| out.not_seen(gap));
    for orphans in snapshot.orphans.found.chunk_by(|a, b| a.kind == b.kind) {
        let Some(worst) = orphans.iter().max_by_key(|orphan| orphan.cause) else { continue };
        let (cause, remedy) = match worst.cause {
            Cause::OtherNamespace => (
                "Their owner is in another namespace, so the garbage collector treats it as deleted.",
                "Remove the owner reference. Across namespaces, use labels and a finalizer.",
            ),
            Cause::OtherUid => (
                "An object with the owner's name exists, but it has another UID, as after a restore.",
                "Write the owner's current UID into `ownerReferences`, or remove the reference.",
            ),
            Cause::Deleted => (
                "Their owner was deleted. If they stay for minutes, garbage collection has stopped.",
                "To keep them, remove the owner reference. Otherwise check kube-controller-manager.",
            ),
        };
        let affected = orphans.iter().filter(|orphan| orphan.cause == worst.cause);
        let title = format!("The garbage collector will delete objects of {}", worst.kind);
        out.add(Severity::problem_if(worst.cause != Cause::Deleted), &worst.kind, title)
            .detail(cause)
            .objects(affected.map(|orphan| &orphan.name).collect())
            .remedy(remedy);
    }
}
