//! The guarantees of a watch, and whether they were kept.
//!
//! Names and meanings follow "etcd API guarantees", section "Watch APIs"
//! (<https://etcd.io/docs/v3.6/learning/api_guarantees/>), and etcd's
//! `tests/robustness/validate/watch.go`. Kubernetes adds resourceVersions, 410 and `BOOKMARK`
//! (<https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes>).
//!
//! Unlike in etcd's checks, a fault counts against only one guarantee: the first that it is seen to
//! break.

use kab_evidence::id::OpId;
use kab_evidence::watch::{Revision, Watcher};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Violations kept as examples, per guarantee.
const MAX_EXAMPLES: usize = 5;

/// What a watch promises.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Guarantee {
    /// Events come in the order of their revisions: broken by an event of an
    /// earlier revision than one already received on the stream.
    Ordered,
    /// No event arrives twice: broken by a second event of the same object and revision,
    /// unless the watcher restarted from before it.
    Unique,
    /// All changes of one revision arrive together: broken if another event arrives
    /// between them. The API server changes one object per revision, so this check needs
    /// a store that changes several.
    Atomic,
    /// No change is missing: broken by a change that was never received although a later
    /// event was. The changes are those in the operation log, and those on any other
    /// stream.
    Reliable,
    /// A stream from a revision starts with the first change after it: broken by an
    /// event at or below that revision, or by a change that is missing before the first
    /// event. A 410 instead does not break it.
    Resumable,
    /// A bookmark means that everything up to it was sent: broken by a later event at or
    /// below it, by a change at or below it that was never received, and by a bookmark
    /// below an earlier event.
    Bookmarkable,
}

impl Guarantee {
    /// All guarantees, in the order of reports.
    pub const ALL: [Self; 6] = [
        Self::Ordered,
        Self::Unique,
        Self::Atomic,
        Self::Reliable,
        Self::Resumable,
        Self::Bookmarkable,
    ];

    /// The name in claims, as in `watch.ordered`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ordered => "ordered",
            Self::Unique => "unique",
            Self::Atomic => "atomic",
            Self::Reliable => "reliable",
            Self::Resumable => "resumable",
            Self::Bookmarkable => "bookmarkable",
        }
    }

    /// Explains why a run did not exercise this guarantee.
    const fn untested(self) -> &'static str {
        match self {
            Self::Ordered => "no stream received two events",
            Self::Unique => "no stream received an event",
            Self::Atomic => "every revision changed only one object",
            Self::Reliable => {
                "no stream had to receive an acknowledged write with a known revision"
            }
            Self::Resumable => "no stream that started from a revision received anything",
            Self::Bookmarkable => "no bookmark was received",
        }
    }
}

/// Whether a guarantee was kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Standing {
    /// All checks passed.
    Held,
    /// At least one check failed.
    Broken,
    /// The run did not exercise it, or revisions went back.
    NotCheckable,
}

/// The result of checking one guarantee.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct GuaranteeResult {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// Whether it was kept.
    pub standing: Standing,
    /// Number of checks.
    pub checked: u64,
    /// Number of violations.
    pub broken: u64,
    /// The first violations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first: Vec<Violation>,
    /// Why it could not be checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// One violation of a guarantee.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Violation {
    /// The step that started the watcher. Its file is `watch/<step>.jsonl`.
    pub step: String,
    /// The line that proves it, from 1.
    pub line: u32,
    /// The watcher.
    pub watcher: Watcher,
    /// Which of its streams, from 1.
    pub stream: u32,
    /// The revision in question.
    pub rv: Revision,
    /// The object's name, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The operation that wrote it, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub op: Option<OpId>,
    /// Description of the violation.
    pub what: String,
}

/// Accumulates the checks and violations of one guarantee.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// How often the guarantee was tested. The caller increments it.
    pub checked: u64,
    broken: u64,
    first: Vec<Violation>,
}

impl Tally {
    /// Counts a violation at `line`. Calls `describe` only if it is among the earliest.
    pub fn record_violation(&mut self, line: u32, describe: impl FnOnce() -> Violation) {
        self.broken += 1;
        let index = self.first.partition_point(|known| known.line <= line);
        if index < MAX_EXAMPLES {
            self.first.insert(index, describe());
            self.first.truncate(MAX_EXAMPLES);
        }
    }

    /// Decides whether `guarantee` held. Without checks or violations, it is not checkable.
    pub fn result(self, guarantee: Guarantee) -> GuaranteeResult {
        let standing = match (self.broken, self.checked) {
            (0, 0) => Standing::NotCheckable,
            (0, _) => Standing::Held,
            _ => Standing::Broken,
        };
        GuaranteeResult {
            guarantee,
            standing,
            checked: self.checked,
            broken: self.broken,
            first: self.first,
            why: (standing == Standing::NotCheckable).then(|| guarantee.untested().to_owned()),
        }
    }
}
