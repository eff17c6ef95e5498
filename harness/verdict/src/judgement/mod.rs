//! Stage 4: decides once what each result means for a job.
//!
//! Each claim of a run, and each verdict and number of a comparison, gets one [`Judgement`]. Exit codes, JUnit, pages
//! and alarms only read these. What does not count stays in the list with its [`Excuse`], so an empty list is no pass.

mod run;

use serde::Serialize;

pub use run::Judged;
pub(crate) use run::Run;
pub(crate) use run::is_ended_by_kill;

/// What a result means for a job, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "result", content = "excuse", rename_all = "camelCase")]
pub enum Judgement {
    /// The run could not do its steps.
    Aborted,
    Failed,
    /// kab could not decide it, or has no valid measurements of it.
    NotTested,
    /// It would have failed, or was not tested, but does not count.
    Excused(Excuse),
    Passed,
}

/// Why a result does not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Excuse {
    /// The claim's `expect` is this problem.
    Expected,
    /// The scenario demonstrates a `risk`.
    Risk,
    /// The claim or its step has `chance: true`.
    Chance,
    /// The claim has `advisory: true`.
    Advisory,
    /// A search raises the load until this claim fails.
    Search,
    /// Only `expect` decides: a reference judges the run, or an earlier kab has made it.
    OnlyExpectCounts,
    /// The claim is refuted, but does not say that this is a problem.
    Unrated,
    /// PostgreSQL and NATS have the problem, and run only for comparison.
    Baseline,
    /// It is about a setup that the user does not have.
    OtherSetup,
    /// A kill has ended the steps of a control check. The claim that reports the kill decides.
    Killed,
    /// The earlier run has nothing to compare it with.
    NoReference,
    /// A slower or busier machine explains it.
    Machine,
    /// It is a waiting time, in a matrix cell that saturated the CPU already in the earlier run.
    Overload,
}

impl Judgement {
    /// Returns the worst of `all`. If there is none, nothing was tested.
    pub fn worst(all: impl IntoIterator<Item = Self>) -> Self {
        all.into_iter().min().unwrap_or(Self::NotTested)
    }

    /// Returns true if it lets a job end with exit code 0.
    pub const fn is_success(self) -> bool {
        matches!(self, Self::Passed | Self::Excused(_))
    }
}
