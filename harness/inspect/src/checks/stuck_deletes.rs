//! Objects and namespaces whose deletion does not finish.

use kab_report::display::numbers::counted;

use super::{code_list, kinds, roughly};
use crate::evidence;
use crate::inspection::{About, Findings, Severity};
use crate::read::Snapshot;
use crate::read::kinds::{CRDS, Kind, NAMESPACES};

pub const ABOUT: About = About {
    id: "stuck-deletes",
    looks_for: "objects and namespaces whose deletion does not finish",
    evidence: evidence::STUCK_DELETES,
};

/// A deletion that waits for a finalizer is a warning after this time.
const SLOW_SECONDS: u64 = 10;

/// The conditions of a namespace that do not end by themselves, and their meaning.
const BLOCKING_CONDITIONS: [(&str, &str); 3] = [
    ("NamespaceFinalizersRemaining", "Objects in the namespace still have finalizers."),
    ("NamespaceDeletionContentFailure", "Kubernetes cannot list or delete one of the kinds."),
    ("NamespaceDeletionDiscoveryFailure", "An aggregated API is unavailable."),
];

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    for kind in kinds(snapshot, out, |_| true) {
        let Kind { name, objects, .. } = kind;
        out.examined(objects.read);
        let causes =
            BLOCKING_CONDITIONS.iter().filter(|(one, _)| objects.conditions.contains(*one));
        let causes: Vec<_> = causes.map(|(_, meaning)| *meaning).collect();
        // Pods and volumes often need a minute.
        let warns_early = kind.custom.is_some() || !causes.is_empty();
        let stuck = objects.deletions.at_least(snapshot.settings.stuck_after.as_secs());
        let severity = Severity::problem_if(stuck.is_some());
        let slow = || match name.as_str() {
            // It rejects creates from the start.
            CRDS => objects.deletions.at_least(0),
            _ => objects.deletions.at_least(SLOW_SECONDS).filter(|_| warns_early),
        };
        let Some(waiting) = stuck.or_else(slow) else { continue };

        let (count, time) = (counted(waiting.count, "object"), roughly(objects.deletions.max()));
        let title = match name.as_str() {
            NAMESPACES => {
                let count = counted(waiting.count, "namespace");
                format!("The deletion of {count} has not finished after {time}")
            }
            CRDS if waiting.count == 1 => {
                format!("The CRD {} has been Terminating for {time}", waiting.names.concat())
            }
            CRDS => format!("{} are Terminating", counted(waiting.count, "CRD")),
            _ => format!("The deletion of {count} of {name} has not finished after {time}"),
        };
        let finding = out.add(severity, name, title).objects(waiting);
        if !objects.finalizers.is_empty() {
            finding.detail(format!("Finalizers: {}.", code_list(&objects.finalizers)));
        }
        finding.details.extend(causes.into_iter().map(str::to_owned));
        match name.as_str() {
            NAMESPACES => finding
                .detail("A Terminating namespace accepts no new objects, and its name stays taken.")
                .remedy("Repair what blocks it; `kubectl describe namespace NAME` names the kinds."),
            CRDS => finding
                .detail("The API server rejects creates for a Terminating CRD, and deletes all its objects.")
                .remedy("The deletion cannot be cancelled. Export the objects that you still need, and then let their controller remove its finalizers."),
            _ if objects.finalizers.is_empty() => finding
                .detail("They have no finalizer. A pod stays if its node does not respond.")
                .remedy("Repair the node. Delete the Node object only if its machine is switched off."),
            _ => finding
                .detail("Until they are deleted, Kubernetes cannot delete their namespace or their CRD.")
                .remedy(
                    "Start or repair the finalizer's controller. Remove the finalizer only as a last \
                     resort, because that skips its cleanup.",
                ),
        };
    }
}
