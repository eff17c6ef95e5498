//! Judges one run: each claim in each matrix cell, and what has kept the run from testing others.

use kab_evidence::record::{CellRecord, RunRecord, RunState, Verdict, VerdictRecord};
use kab_evidence::suite::{FailOn, Gate};
use kab_scenario::axis::REMEDY;
use kab_scenario::model::{Claim, System, remedy_of};

use super::{Excuse, Judgement};
use crate::claims::claim::applies_in;
use crate::claims::unfinished;
use crate::findings::results::RunResults;
use crate::findings::threshold::{Threshold, is_searched};
use crate::findings::tone::{Tone, opposite, truth};

/// A claim in one matrix cell, or a gap of the run, with its judgement.
#[derive(Debug, Clone, PartialEq)]
pub struct Judged {
    pub judgement: Judgement,
    /// What the claim has found, or what is missing.
    pub sentence: String,
    /// `None` for a gap.
    pub verdict: Option<VerdictRecord>,
    /// `None` if it concerns the whole run.
    pub system: Option<String>,
    /// The remedy of the matrix cell.
    pub remedy: Option<String>,
    /// The round of a repeated run.
    pub round: Option<u32>,
}

impl Judged {
    /// Creates a gap that concerns the whole run.
    pub fn not_tested(sentence: &str) -> Self {
        Self {
            judgement: Judgement::NotTested,
            sentence: sentence.to_owned(),
            verdict: None,
            system: None,
            remedy: None,
            round: None,
        }
    }

    fn in_cell(cell: &CellRecord, judgement: Judgement, sentence: &str) -> Self {
        Self {
            judgement,
            system: Some(cell.system.clone()),
            remedy: remedy_of(&cell.axes).map(str::to_owned),
            ..Self::not_tested(sentence)
        }
    }

    pub fn worst(all: &[Self]) -> Judgement {
        Judgement::worst(all.iter().map(|judged| judged.judgement))
    }
}

/// What the judgement of a run reads.
#[derive(Clone, Copy)]
pub(crate) struct Run<'a> {
    pub record: &'a RunRecord,
    pub claims: &'a [Claim],
    pub thresholds: &'a [Threshold],
}

impl RunResults {
    /// Judges each claim in each matrix cell and round.
    pub fn judge(&self, gate: &Gate) -> Vec<Judged> {
        Run::of(self).judge(&Vec::from_iter(self.rounds.iter().map(Option::as_ref)), gate)
    }
}

impl<'a> Run<'a> {
    pub fn of(results: &'a RunResults) -> Self {
        Self { record: &results.record, claims: &results.claims, thresholds: &results.thresholds }
    }

    /// Judges the run, or each of its `rounds` if it has any. A round without a report is `None`.
    pub fn judge(self, rounds: &[Option<&RunRecord>], gate: &Gate) -> Vec<Judged> {
        if rounds.is_empty() {
            return self.judge_once(gate);
        }
        let mut all = Vec::new();
        for (record, number) in rounds.iter().zip(1..) {
            let judged = match record {
                Some(record) => Run { record, ..self }.judge_once(gate),
                None => vec![Judged::not_tested("The round has no report.")],
            };
            all.extend(judged.into_iter().map(|judged| Judged { round: Some(number), ..judged }));
        }
        all
    }

    /// Of several remedies that the user has, the one with the best result decides.
    fn judge_once(self, gate: &Gate) -> Vec<Judged> {
        let fail_on = match gate.fail_on {
            FailOn::FailedTest if !self.record.strict => FailOn::Unexpected,
            fail_on => fail_on,
        };
        let has_run = |remedy: &&String| {
            self.record.cells.iter().any(|cell| remedy_of(&cell.axes) == Some(remedy))
        };
        let with_remedies = gate.remedies.iter().filter(has_run);
        let best = with_remedies
            .map(|remedy| self.claims(fail_on, Some(remedy)))
            .max_by_key(|judged| Judged::worst(judged));
        let mut all = self.gaps();
        all.extend(best.unwrap_or_else(|| self.claims(fail_on, None)));
        all
    }

    /// Lists what has kept the run from testing everything.
    fn gaps(self) -> Vec<Judged> {
        let mut gaps = Vec::new();
        if let Some(why) = unfinished::why(self.record) {
            let mut gap = Judged::not_tested(&why);
            if self.record.strict && matches!(self.record.state, RunState::Failed { .. }) {
                gap.judgement = Judgement::Aborted;
            }
            gaps.push(gap);
        }
        gaps.extend(self.record.validity.invalid_because.iter().map(|why| Judged::not_tested(why)));
        for cell in &self.record.cells {
            let problems = cell.validity.invalid_because.iter();
            gaps.extend(problems.map(|why| Judged::in_cell(cell, Judgement::NotTested, why)));
        }
        if self.record.verdicts.is_empty() {
            gaps.push(Judged::not_tested("No claim was evaluated."));
        }
        gaps
    }

    /// Judges each claim in each cell to which it applies, for a user who has `remedy`.
    pub fn claims(self, fail_on: FailOn, remedy: Option<&str>) -> Vec<Judged> {
        let mut all = Vec::new();
        for verdict in &self.record.verdicts {
            let claim = self.claims.iter().find(|claim| claim.id == verdict.claim);
            let cell = self.record.cells.iter().find(|cell| cell.id == verdict.cell);
            let judgement = match claim.zip(cell) {
                _ if verdict.is_unexpected() => Judgement::Failed,
                Some((claim, cell)) => self.verdict(claim, cell, verdict, fail_on, remedy),
                None => Judgement::NotTested,
            };
            let otherwise = claim.and_then(|claim| opposite(claim, verdict));
            all.push(Judged {
                judgement,
                sentence: truth(&verdict.statement, otherwise, verdict.verdict),
                verdict: Some(verdict.clone()),
                system: Some(verdict.system.clone()),
                remedy: cell.and_then(|cell| remedy_of(&cell.axes)).map(str::to_owned),
                round: None,
            });
        }
        for claim in self.claims {
            for cell in &self.record.cells {
                if !applies_in(claim, cell) || self.has_verdict(claim, cell) {
                    continue;
                }
                let judgement = if is_ended_by_kill(claim, cell) {
                    Judgement::Excused(Excuse::Killed)
                } else {
                    Judgement::NotTested
                };
                let sentence = format!("The claim `{}` has no verdict in {}.", claim.id, cell.id);
                all.push(Judged::in_cell(cell, judgement, &sentence));
            }
        }
        all
    }

    /// Judges a verdict that does not contradict an `expect`.
    fn verdict(
        self,
        claim: &Claim,
        cell: &CellRecord,
        verdict: &VerdictRecord,
        fail_on: FailOn,
        remedy: Option<&str>,
    ) -> Judgement {
        let is_replaced = self.is_replaced(claim, cell, remedy);
        if verdict.verdict == Verdict::Inconclusive {
            let is_excused = is_replaced && remedy.is_some() && !claim.control;
            return if is_excused {
                Judgement::Excused(Excuse::OtherSetup)
            } else {
                Judgement::NotTested
            };
        }
        if Tone::as_assertion(claim, verdict.verdict) != Tone::Bad {
            return Judgement::Passed;
        }
        // A demonstration shows the limits of all its remedies, and the user need not have them.
        let is_other_remedy = remedy_of(&cell.axes).is_some_and(|own| Some(own) != remedy);
        let is_only_shown = is_other_remedy && self.record.scenario.risk.is_some();
        let excuse = if is_searched(self.thresholds, verdict) {
            Excuse::Search
        } else if let Some(intent) = self.intent(claim, verdict, fail_on) {
            intent
        } else if claim.problem.is_none() {
            Excuse::Unrated
        } else if self.is_baseline(cell) {
            Excuse::Baseline
        } else if is_replaced || is_only_shown {
            Excuse::OtherSetup
        } else if fail_on == FailOn::Unexpected {
            Excuse::OnlyExpectCounts
        } else {
            return Judgement::Failed;
        };
        Judgement::Excused(excuse)
    }

    /// Returns why the scenario intends the problem of `verdict`, if `fail_on` allows for that.
    fn intent(self, claim: &Claim, verdict: &VerdictRecord, fail_on: FailOn) -> Option<Excuse> {
        if fail_on == FailOn::Problem {
            None
        } else if verdict.expected.is_some() {
            Some(Excuse::Expected)
        } else if self.record.scenario.risk.is_some() {
            Some(Excuse::Risk)
        } else if claim.chance {
            Some(Excuse::Chance)
        } else if claim.advisory {
            Some(Excuse::Advisory)
        } else {
            None
        }
    }

    fn is_baseline(self, cell: &CellRecord) -> bool {
        cell.system == System::Conventional.name()
            && self.record.cells.iter().any(|other| other.system != cell.system)
    }

    /// Returns true if `cell` is not the user's setup, and that setup has run `claim` with the same system and axis values.
    fn is_replaced(self, claim: &Claim, cell: &CellRecord, remedy: Option<&str>) -> bool {
        let mut axes = cell.axes.clone();
        axes.remove(REMEDY);
        axes.extend(remedy.map(|name| (REMEDY.to_owned(), name.into())));
        let is_users = |other: &&CellRecord| other.system == cell.system && other.axes == axes;
        let users = self.record.cells.iter().find(is_users);
        axes != cell.axes && users.is_some_and(|users| self.has_verdict(claim, users))
    }

    fn has_verdict(self, claim: &Claim, cell: &CellRecord) -> bool {
        let mut verdicts = self.record.verdicts.iter();
        verdicts.any(|verdict| verdict.claim == claim.id && verdict.cell == cell.id)
    }
}

/// A kill ends the control checks of its cell without a verdict. The other claims report the kill.
pub(crate) fn is_ended_by_kill(claim: &Claim, cell: &CellRecord) -> bool {
    claim.control && cell.cut_short.is_some()
}
