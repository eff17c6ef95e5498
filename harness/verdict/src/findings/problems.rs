//! The problems of a run that `--fail-on problem` counts: those that its page marks on Kubernetes.

use kab_evidence::record::VerdictRecord;
use kab_scenario::model::{System, remedy_of};

use crate::findings::results::RunResults;
use crate::findings::tone::{Tone, opposite, truth};

/// A problem that one claim has found in one system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundProblem {
    pub system: String,
    /// The remedy in whose setup it occurred.
    pub remedy: Option<String>,
    pub sentence: String,
}

impl RunResults {
    /// Returns true if the run has a setup with `remedy`.
    pub fn has_remedy(&self, remedy: &str) -> bool {
        self.record.cells.iter().any(|cell| remedy_of(&cell.axes) == Some(remedy))
    }

    /// Returns the problems of the setups without a remedy. If the run has tested some of the user's `remedies`, their
    /// setups decide instead, and it is enough that one of them has no problem.
    pub fn problems(&self, remedies: &[String]) -> Vec<FoundProblem> {
        // A search fails on purpose, and its page calls no limit good or bad.
        if !self.thresholds.is_empty() {
            return Vec::new();
        }
        let tested = remedies.iter().filter(|remedy| self.has_remedy(remedy));
        let by_remedy = Vec::from_iter(tested.map(|remedy| self.problems_with(Some(remedy))));
        if by_remedy.is_empty() {
            self.problems_with(None)
        } else if by_remedy.iter().any(Vec::is_empty) {
            Vec::new()
        } else {
            by_remedy.concat()
        }
    }

    fn problems_with(&self, remedy: Option<&str>) -> Vec<FoundProblem> {
        let is_in_setup = |verdict: &&VerdictRecord| {
            let mut cells = self.record.cells.iter();
            verdict.system != System::Conventional.name()
                && cells.any(|cell| cell.id == verdict.cell && remedy_of(&cell.axes) == remedy)
        };
        let mut problems = Vec::new();
        for verdict in self.record.verdicts.iter().filter(is_in_setup) {
            let claim = self.claims.iter().find(|claim| claim.id == verdict.claim);
            let Some(claim) = claim.filter(|claim| Tone::of(claim, verdict.verdict) == Tone::Bad)
            else {
                continue;
            };
            let problem = FoundProblem {
                system: verdict.system.clone(),
                remedy: remedy.map(str::to_owned),
                sentence: truth(&claim.statement, opposite(claim, verdict), verdict.verdict),
            };
            if !problems.contains(&problem) {
                problems.push(problem);
            }
        }
        problems
    }
}
