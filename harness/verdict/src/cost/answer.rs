//! The model's answer to whether a workload fits a memory limit. The claims of `suite:your-crd` read it, and a browser
//! test holds the calculator to it.

use kab_evidence::results::{Answer, PredictedUse};

use super::{CostModel, RULES, Workload};
use crate::values::value::to_count;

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
            fits: limit.map(|limit| answer_on_memory(predicted.resident, limit)),
            recovers: limit.map(|limit| self.answer_on_recovery(workload, limit)),
        }
    }

    fn answer_on_recovery(&self, workload: &Workload, limit: f64) -> Answer {
        let restart = self.predict(workload).restart;
        match answer_on_memory(restart.memory, limit) {
            Answer::No => Answer::No,
            _ if restart.list_seconds > RULES.list_timeout => Answer::No,
            _ if !RULES.is_quick(&restart) || self.fallback_is_risk(workload, limit) => {
                Answer::Unknown
            }
            answer => answer,
        }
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

fn answer_on_memory(peak: f64, limit: f64) -> Answer {
    if RULES.fits_memory(peak, limit) {
        Answer::Yes
    } else if peak <= limit {
        Answer::Unknown
    } else {
        Answer::No
    }
}
