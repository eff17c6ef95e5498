//! Derives the cases from an undisturbed life: which faults apply to it, and what they are called.

use std::collections::BTreeSet;

use kab_scenario::init::ObjectAtBound;

use super::baseline::Baseline;
use super::case::{Case, Fault, Phase, Write, WriteFault};
use super::drift;

/// Returns the cases in the order in which they run. `resource` is that of the object.
pub fn cases(
    baseline: &Baseline,
    resource: &str,
    is_updated: bool,
    bounds: &[ObjectAtBound],
) -> Vec<Case> {
    let mut all = of_life(baseline, is_updated);
    all.extend(of_writes(&baseline.writes, resource));
    all.extend(of_children(baseline));
    all.extend(bounds.iter().zip(1..).map(|(bound, number)| {
        let title = format!("Beside an object whose {}", bound.difference);
        Case::new(format!("bounds-{number}"), title, Fault::Bound(bound.object.clone()))
    }));
    all
}

fn of_life(baseline: &Baseline, is_updated: bool) -> Vec<Case> {
    let states = || baseline.states.values();
    // With a finalizer, the object cannot disappear unless the operator sees the delete.
    let is_free = states().all(|state| state.field("metadata.finalizers").is_none());
    let mut children = states().flat_map(|state| &state.children);
    let owns = children.any(|child| child.fields.contains_key("metadata.ownerReferences[0].uid"));
    let is_namespaced = states().any(|state| state.field("metadata.namespace").is_some());
    let all = [
        (
            is_updated,
            "skip-update",
            "Watch missed the update before the delete",
            Fault::Skip(Phase::Update),
        ),
        (
            is_free,
            "skip-delete",
            "Watch missed the delete before the second create",
            Fault::Skip(Phase::Delete),
        ),
        (owns, "late-gc", "Created again while its old children exist", Fault::LateCollector),
        (
            true,
            "same-namespace",
            "Two objects in one namespace",
            Fault::Neighbour { has_same_name: false },
        ),
        (
            is_namespaced,
            "same-name",
            "Two objects with one name in two namespaces",
            Fault::Neighbour { has_same_name: true },
        ),
    ];
    let possible = all.into_iter().filter(|(is_possible, ..)| *is_possible);
    possible.map(|(_, name, title, fault)| Case::new(name, title, fault)).collect()
}

fn of_writes(writes: &[Write], own_resource: &str) -> Vec<Case> {
    let mut all = Vec::new();
    for (write, number) in writes.iter().zip(1..) {
        // If the proxy saw no watch for the operator's own kind, the report must name the cases.
        let is_watched = write.is_watched || write.id.resource == own_resource;
        let faults = [
            (WriteFault::Kill, "kill", "Killed after", true),
            (WriteFault::LostResponse, "lost", "Lost the response to", true),
            (WriteFault::Conflict, "conflict", "Conflict at", write.is_conditional),
            (WriteFault::StaleCache, "stale", "Stale cache after", is_watched),
        ];
        let possible = faults.into_iter().filter(|(.., is_possible)| *is_possible);
        all.extend(possible.map(|(fault, name, title, _)| Case {
            name: format!("{name}-{number}"),
            title: format!("{title} write {number} ({})", write.label()),
            fault: Fault::At(write.id.clone(), fault),
        }));
    }
    all
}

/// One child of each kind is enough, because an operator watches kinds.
fn of_children(baseline: &Baseline) -> Vec<Case> {
    let children = baseline.states.get(&Phase::Create).into_iter().flat_map(|one| &one.children);
    let kinds: BTreeSet<_> = children.map(|child| &child.kind).collect();
    let mut all = Vec::new();
    for kind in kinds.into_iter().filter(|kind| !baseline.ignored.covers(kind)) {
        let fault = |field| Fault::Drift { kind: kind.clone(), field };
        let title = format!("Another client deleted the {kind}");
        all.push(Case::new(format!("delete-{kind}"), title, fault(None)));
        if let Some(field) = drift::managed_field(baseline, kind) {
            let title = format!("Another client edited the {kind}");
            all.push(Case::new(format!("edit-{kind}"), title, fault(Some(field))));
        }
    }
    all
}
