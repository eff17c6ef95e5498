//! An untyped view of a step, for checks that must work even if the file does not deserialize.

use crate::model::steps::VerbKind;
use crate::parse::tree::Node;

/// The common fields of a step. Missing or invalid fields are `None`.
#[derive(Clone, Copy)]
pub(crate) struct StepView<'a> {
    pub(crate) name: Option<&'a str>,
    /// The step's action, and the settings under its key.
    pub(crate) verb: Option<(VerbKind, &'a Node)>,
    /// True if the step starts together with the previous one.
    pub(crate) parallel: bool,
    /// The systems that run the step; `None` means all.
    pub(crate) systems: Option<&'a Node>,
}

impl<'a> StepView<'a> {
    /// Returns true if the step has one of these verbs.
    pub(crate) fn is(&self, verbs: &[VerbKind]) -> bool {
        self.verb.is_some_and(|(verb, _)| verbs.contains(&verb))
    }

    /// Returns true if the step runs for the named system.
    pub(crate) fn is_for(&self, system: &str) -> bool {
        self.systems.is_none_or(|s| s.items().iter().any(|named| named.text() == Some(system)))
    }

    /// Returns true for `load` and `seed` steps.
    pub(crate) fn writes(&self) -> bool {
        self.is(&[VerbKind::Load, VerbKind::Seed])
    }
}
