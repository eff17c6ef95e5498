//! What a case consists of: the phases of a life, the operator's writes, and the faults.

use serde_json::Value;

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
    pub fn new(name: impl Into<String>, title: impl Into<String>, fault: Fault) -> Self {
        Self { name: name.into(), title: title.into(), fault }
    }
}
