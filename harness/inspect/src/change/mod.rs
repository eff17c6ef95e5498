//! A change of a CRD: what differs (`versions`, [`schema`]), and what that means for the user once a
//! trial has shown which objects it affects (`findings`).

mod findings;
pub mod schema;
mod versions;

pub use findings::report;

use crate::crd::Crd;
use crate::evidence;
use crate::inspection::About;
use crate::seen::Seen;
use crate::trial::Trial;

pub const ABOUT: About = About {
    id: "change",
    looks_for: "changes that lose data, or reject what was valid",
    evidence: evidence::SCHEMA_EVOLUTION_LOSS,
};

/// What a change can do, the worst last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Harm {
    None,
    /// Declares a field that objects could already have, with any value.
    Declares,
    /// Changes how objects or clients behave, but loses and rejects nothing.
    Meaning,
    /// The schemas alone do not decide it.
    Unknown,
    Rejects,
    Loses,
}

#[derive(Debug)]
pub struct Change {
    /// The field, such as `spec.ports[].name`; or the part of the CRD, such as `scope`.
    pub path: String,
    pub harm: Harm,
    /// Without a full stop.
    sentence: String,
    is_field: bool,
    /// For a field: the versions in which it changes.
    versions: Vec<String>,
}

impl Change {
    const fn new(path: String, harm: Harm, sentence: String) -> Self {
        Self { path, harm, sentence, is_field: true, versions: Vec::new() }
    }

    fn of_crd(part: &str, harm: Harm, sentence: String) -> Self {
        Self { is_field: false, ..Self::new(part.to_owned(), harm, sentence) }
    }
}

/// The change of one CRD.
pub struct Upgrade<'a> {
    /// `None` if the CRD is new.
    pub old: Seen<Option<Crd>>,
    pub new: &'a Crd,
    changes: Vec<Change>,
    /// `None` if there was nothing to try.
    pub trial: Option<Seen<Trial>>,
}

impl<'a> Upgrade<'a> {
    pub fn new(old: Seen<Option<Crd>>, new: &'a Crd) -> Self {
        let changes = old.iter().flatten().flat_map(|old| versions::compare(old, new)).collect();
        Self { old, new, changes, trial: None }
    }

    /// Also true for differences that are no [`Change`], because the API server can reject them.
    pub fn differs(&self) -> bool {
        let schemas = |crd: &Crd| -> Vec<_> {
            crd.spec.versions.iter().map(|version| version.schema()).collect()
        };
        !self.changes.is_empty()
            || self.old.iter().flatten().any(|old| schemas(old) != schemas(self.new))
    }
}
