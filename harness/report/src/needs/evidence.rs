//! Looks up the verdicts and measurements that a test of `needs.yaml` names.

use kab_evidence::record::{RunState, Verdict};
use kab_verdict::number::Number;
use kab_verdict::results::RunResults;

use super::catalogue::Test;
use crate::display::labels;
use crate::display::numbers::rough;
use crate::display::prose::filled;

#[derive(Clone, Copy)]
pub(crate) struct Evidence<'a> {
    pub runs: &'a [&'a RunResults],
    /// The scenario of tests that name none.
    pub default: &'a str,
}

impl<'a> Evidence<'a> {
    /// Finds the complete run of the test's scenario. The sentences name the scenario's own settings, so they are not
    /// true of a run with other steps or claims.
    pub(super) fn run(self, test: &Test) -> Option<&'a RunResults> {
        let name = test.run.as_deref().unwrap_or(self.default);
        let is_foreign = |set: &String| {
            let is_expected =
                test.changed_steps.iter().any(|step| set.starts_with(&format!("{step}=")));
            !is_expected && (set.contains("steps.") || set.contains("claims."))
        };
        self.runs.iter().copied().find(|run| {
            let scenario = &run.record.scenario;
            run.name == name
                && name.starts_with(&scenario.name)
                && run.record.state == RunState::Complete
                && !scenario.set.iter().any(is_foreign)
        })
    }

    /// Returns false if any claim has the opposite verdict, true if all match, and `None` if some are undecided.
    pub(crate) fn is_met(self, test: &Test) -> Option<bool> {
        let verdicts = &self.run(test)?.record.verdicts;
        let agrees = |(claim, expected): (&String, &Verdict)| {
            let found =
                verdicts.iter().find(|found| found.cell == test.cell && found.claim == *claim)?;
            // What a test asks for must hold in each round of a repeated run.
            let is_partly_good = found.varies().is_some() && found.verdict == *expected;
            (found.verdict != Verdict::Inconclusive && !is_partly_good)
                .then_some(found.verdict == *expected)
        };
        let results: Vec<_> = test.met_if.iter().map(agrees).collect();
        if results.contains(&Some(false)) {
            return Some(false);
        }
        (!results.contains(&None)).then_some(true)
    }

    /// Returns true if the test's cell has run, and its measurements count.
    pub(super) fn is_valid(self, test: &Test) -> bool {
        self.run(test).is_some_and(|run| run.is_valid(&test.cell))
    }

    /// Returns true if a claim of the test is inconclusive because the machine was too small.
    pub(super) fn is_saturated(self, test: &Test) -> bool {
        self.run(test).into_iter().flat_map(|run| &run.record.verdicts).any(|found| {
            found.cell == test.cell
                && test.met_if.contains_key(&found.claim)
                && found.on_saturated_machine.is_some()
        })
    }

    /// Describes the machine of the test's run, and how much of it was busy: `1.4 of 2 CPU cores (AMD EPYC)`.
    fn busy_cores(self, test: &Test) -> Option<String> {
        let run = self.run(test)?;
        let measured = run.cells.iter().find(|cell| cell.cell == test.cell)?;
        let (busy, host) = (measured.pressure.as_ref()?.busy_cores, &run.record.conditions.host);
        Some(format!("{busy:.1} of {} CPU cores ({})", host.cores, labels::cpu(&host.cpu)))
    }

    /// Replaces the placeholders `{arm}` and `{arm:path}` with measurements in the cell of the arm's test. Returns
    /// `None` if one is missing.
    pub(super) fn fill<'t>(
        self,
        sentence: &str,
        test_of: impl Fn(&str) -> Option<&'t Test>,
    ) -> Option<String> {
        filled(sentence, |name| {
            let (arm, path) =
                name.split_once(':').map_or((name, None), |(arm, path)| (arm, Some(path)));
            Some(rough(&self.number(test_of(arm)?, path)?))
        })
    }

    /// Like [`Self::fill`], for a sentence whose only arm is `test`. It also knows `{cores}`.
    pub(super) fn fill_from(self, test: &Test, sentence: &str) -> Option<String> {
        let sentence = sentence.replace("{cores}", &self.busy_cores(test).unwrap_or_default());
        self.fill(&sentence, |arm| (arm == "test").then_some(test))
    }

    pub(crate) fn number(self, test: &Test, path: Option<&str>) -> Option<Number> {
        let run = self.run(test)?;
        let measured = run.cells.iter().find(|cell| cell.cell == test.cell)?;
        let axes = &run.record.cells.iter().find(|cell| cell.id == test.cell)?.axes;
        match path {
            Some(path) => Number::at(path, measured),
            None => Number::headline(run.headline.as_ref()?, axes, measured),
        }
    }
}
