//! The cases: which faults apply to an undisturbed life, and what they are called.

use std::collections::BTreeSet;

use kab_scenario::init::ObjectAtBound;
use serde_json::Value;

use super::baseline::Baseline;
use super::drift;
use super::state::NAME;

/// What kab does to the object. The operator finishes its work before the next phase begins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    #[default]
    Create,
    Update,
    Delete,
    Recreate,
}

impl Phase {
    /// Returns the words that follow "after kab" in messages.
    pub const fn action(self) -> &'static str {
        match self {
            Self::Create => "created the object",
            Self::Update => "updated the object",
            Self::Delete => "deleted the object",
            Self::Recreate => "created the object again",
        }
    }
}

/// Identifies a write across lives. Its position alone would not: an operator may reorder writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WriteId {
    pub phase: Phase,
    pub verb: &'static str,
    /// `deployments.apps`.
    pub resource: String,
    pub subresource: Option<String>,
    /// The number of earlier writes that have the same other fields.
    pub repeats: usize,
}

impl WriteId {
    /// Whether they differ at most in `repeats`.
    pub fn is_like(&self, other: &Self) -> bool {
        (self.phase, self.verb, &self.resource, &self.subresource)
            == (other.phase, other.verb, &other.resource, &other.subresource)
    }
}

/// A write of the operator that changed an object.
#[derive(Debug, Clone)]
pub struct Write {
    pub id: WriteId,
    /// The Kubernetes kind of the written object, or its resource if the kind is unknown.
    pub kind: String,
    /// The object's name or `generateName`, with [`NAME`] for that of the life.
    pub name: String,
    /// What it did, unless its verb says that: `added the finalizer`.
    pub effect: Option<String>,
    /// Whether it may carry a resourceVersion. Other writes cannot conflict.
    pub is_conditional: bool,
    /// Whether the operator watches the resource. Otherwise it has no cache that could be stale.
    pub is_watched: bool,
}

impl Write {
    /// `patch Coupon status, changed status.phase`, or `create ConfigMap NAME-users`.
    pub fn label(&self) -> String {
        let name = Some(self.name.trim_end_matches('-')).filter(|name| ![NAME, ""].contains(name));
        let words =
            [Some(self.id.verb), Some(self.kind.as_str()), name, self.id.subresource.as_deref()];
        let request = Vec::from_iter(words.into_iter().flatten()).join(" ");
        match &self.effect {
            Some(effect) => format!("{request}, {effect}"),
            None => request,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteFault {
    /// The write is applied, and the operator is killed before it receives the response.
    Kill,
    /// The write is applied, and the operator receives a timeout.
    LostResponse,
    /// Another client changes the object just before the write.
    Conflict,
    /// The watch events of the written resource are late, starting with the event of this write.
    StaleCache,
}

#[derive(Debug, Clone)]
pub enum Fault {
    /// Injects the fault at this write.
    At(WriteId, WriteFault),
    /// The operator's watch misses this phase and the next, and then expires.
    Skip(Phase),
    /// The garbage collector is paused from the delete until after the second create.
    LateCollector,
    /// A second object exists during the life: with another name, or in another namespace.
    Neighbour { has_same_name: bool },
    /// Another client deletes a child of this kind, or edits this field of it.
    Drift { kind: String, field: Option<String> },
    /// This object is created first.
    Bound(Value),
}

/// One test: a life with one fault.
#[derive(Debug)]
pub struct Case {
    /// `kill-2`.
    pub name: String,
    pub title: String,
    pub fault: Fault,
}

impl Case {
    fn new(name: impl Into<String>, title: impl Into<String>, fault: Fault) -> Self {
        Self { name: name.into(), title: title.into(), fault }
    }
}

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
