//! How well a workload fits a memory limit. `kab inspect` and the claims of `suite:your-crd` read it, and
//! `harness/verdict/tests/cases.json` holds them and the calculator to the same answers.

use kab_evidence::results::{Answer, PredictedUse};

use super::{CostModel, RULES, Restart, Workload};
use crate::values::value::to_count;

/// The answers for a known shape of object, the best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fit {
    Yes,
    WithoutMargin,
    /// The load is beyond what we have tested.
    Untested,
    /// The prediction exceeds the limit, but by less than the model's error, or only on the slower machine.
    ProbablyNot,
    No,
}

impl Fit {
    /// Returns the calculator's words for it.
    pub const fn words(self) -> &'static str {
        match self {
            Self::Yes => "Yes",
            Self::WithoutMargin => "It fits without a margin",
            Self::Untested => "Not known yet",
            Self::ProbablyNot => "Probably not",
            Self::No => "No",
        }
    }

    pub fn of_memory(peak: f64, limit: f64) -> Self {
        if RULES.fits_memory(peak, limit) {
            Self::Yes
        } else if peak <= limit {
            Self::WithoutMargin
        } else if peak / RULES.model_error <= limit {
            Self::ProbablyNot
        } else {
            Self::No
        }
    }

    /// A "Yes" needs the slower machine, and a "No" must also hold on the faster one.
    pub fn of_times(restart: &Restart) -> Self {
        if restart.faster.list_seconds > RULES.list_timeout {
            Self::No
        } else if restart.list_seconds > RULES.list_timeout {
            Self::ProbablyNot
        } else if restart.seconds > RULES.tested_recovery_seconds {
            Self::Untested
        } else if RULES.is_quick(restart) {
            Self::Yes
        } else {
            Self::WithoutMargin
        }
    }

    /// Only a "Yes" can pass a claim, and each prediction above a limit is a problem.
    const fn for_claims(self) -> Answer {
        match self {
            Self::Yes => Answer::Yes,
            Self::WithoutMargin | Self::Untested => Answer::Unknown,
            Self::ProbablyNot | Self::No => Answer::No,
        }
    }
}

impl CostModel {
    /// Predicts the use of `workload` after ten minutes of writes, and answers whether it fits `limit` bytes of memory.
    pub fn predicted_use(&self, workload: &Workload, limit: Option<u64>) -> PredictedUse {
        let predicted = self.predict(workload);
        let limit = limit.map(|bytes| bytes as f64);
        PredictedUse {
            memory: to_count(predicted.resident),
            memory_after_crash: to_count(predicted.restart.memory),
            list_after_crash: to_count(predicted.restart.list_seconds * 1e9),
            allowed_memory: limit.map(|limit| to_count(RULES.memory_share * limit)),
            fits: limit.map(|limit| Fit::of_memory(predicted.resident, limit).for_claims()),
            recovers: limit.map(|limit| self.fit_of_recovery(workload, limit).for_claims()),
        }
    }

    fn fit_of_recovery(&self, workload: &Workload, limit: f64) -> Fit {
        let restart = self.predict(workload).restart;
        let fit = Fit::of_memory(restart.memory, limit).max(Fit::of_times(&restart));
        if self.fallback_is_risk(workload, limit) { fit.max(Fit::WithoutMargin) } else { fit }
    }

    /// Returns true if LISTs instead of streamed lists would not fit, and kab has not tested such a load.
    fn fallback_is_risk(&self, workload: &Workload, limit: f64) -> bool {
        let with_lists = |priority_level| {
            self.predict(&Workload { streamed: false, priority_level, ..*workload }).restart.memory
        };
        let is_tested = workload.subscribers <= RULES.streamed_watchers
            && with_lists(false) <= RULES.streamed_lists_per_memory * limit;
        workload.streamed && with_lists(workload.priority_level) > limit && !is_tested
    }
}
