//! The cases: which faults apply to the writes of an undisturbed life, and what they are called.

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

/// A write of the operator that changed an object.
#[derive(Debug, Clone)]
pub struct Write {
    pub id: WriteId,
    /// The Kubernetes kind of the written object, or its resource if the kind is unknown.
    pub kind: String,
    /// Whether it may carry a resourceVersion. Other writes cannot conflict.
    pub is_conditional: bool,
    /// Whether the operator watches the resource. Otherwise it has no cache that could be stale.
    pub is_watched: bool,
}

impl Write {
    /// `patch Coupon status`.
    pub fn label(&self) -> String {
        let part = self.id.subresource.as_ref().map(|part| format!(" {part}"));
        format!("{} {}{}", self.id.verb, self.kind, part.unwrap_or_default())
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
}

impl Fault {
    pub const fn phase(&self) -> Phase {
        match self {
            Self::At(write, _) => write.phase,
            Self::Skip(phase) => *phase,
        }
    }
}

/// One test: a life with one fault.
#[derive(Debug)]
pub struct Case {
    /// `kill-2`.
    pub name: String,
    pub title: String,
    pub fault: Fault,
}

/// Returns the cases in the order in which they run. The second create comes last, because it
/// mostly repeats the first.
/// `skippable` are the phases that the operator's watch can be made to miss.
pub fn cases(writes: &[Write], skippable: &[Phase]) -> Vec<Case> {
    let mut all = Vec::new();
    for &phase in skippable {
        let (name, title) = match phase {
            Phase::Update => ("skip-update", "Watch missed the update before the delete"),
            _ => ("skip-delete", "Watch missed the delete before the second create"),
        };
        all.push(Case { name: name.into(), title: title.into(), fault: Fault::Skip(phase) });
    }
    for (write, number) in writes.iter().zip(1..) {
        let faults = [
            (WriteFault::Kill, "kill", "Killed after", true),
            (WriteFault::LostResponse, "lost", "Lost the response to", true),
            (WriteFault::Conflict, "conflict", "Conflict at", write.is_conditional),
            (WriteFault::StaleCache, "stale", "Stale cache after", write.is_watched),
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
