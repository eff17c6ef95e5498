//! Looks up the verdicts and measurements that a test of `needs.yaml` names.

use kab_evidence::record::{RunState, Verdict};
use kab_verdict::number::Number;
use kab_verdict::results::RunResults;

use super::catalogue::Test;
use crate::display::numbers::rough;

/// The share of the machine's CPU cores from which a run counts as limited by them.
const SATURATED_SHARE: f64 = 0.85;

#[derive(Clone, Copy)]
pub(super) struct Evidence<'a> {
    pub runs: &'a [&'a RunResults],
    /// The scenario of tests that name none.
    pub default: &'a str,
}

impl<'a> Evidence<'a> {
    /// Finds the complete run of the test's scenario. The sentences name the scenario's own settings, so they are not
    /// true of a run with other steps or claims.
    pub(super) fn run(self, test: &Test) -> Option<&'a RunResults> {
        let name = test.run.as_deref().unwrap_or(self.default);
        self.runs.iter().copied().find(|run| {
            let scenario = &run.record.scenario;
            run.name == name
                && scenario.name == name
                && run.record.state == RunState::Complete
                && !scenario.set.iter().any(|set| set.contains("steps.") || set.contains("claims."))
        })
    }

    /// Returns false if any claim has the opposite verdict, true if all match, and `None` if some are undecided.
    pub(super) fn is_met(self, test: &Test) -> Option<bool> {
        let verdicts = &self.run(test)?.record.verdicts;
        let agrees = |(claim, expected): (&String, &Verdict)| {
            let found =
                verdicts.iter().find(|found| found.cell == test.cell && found.claim == *claim)?;
            (found.verdict != Verdict::Inconclusive).then_some(found.verdict == *expected)
        };
        let results: Vec<_> = test.met_if.iter().map(agrees).collect();
        if results.contains(&Some(false)) {
            return Some(false);
        }
        (!results.contains(&None)).then_some(true)
    }

    /// Returns a text such as `1.9 of 2 CPU cores (AMD EPYC)`, if the test's cell used almost all CPU cores of the machine.
    pub(super) fn saturation(self, test: &Test) -> Option<String> {
        let run = self.run(test)?;
        let measured = run.cells.iter().find(|cell| cell.cell == test.cell)?;
        let (used, host) = (measured.pressure.as_ref()?.own_cores, &run.record.conditions.host);
        let is_saturated = used >= SATURATED_SHARE * f64::from(host.cores);
        is_saturated.then(|| format!("{used:.1} of {} CPU cores ({})", host.cores, host.cpu))
    }

    /// Replaces the placeholders `{arm}` and `{arm:path}` with measurements in the cell of the arm's test. Returns
    /// `None` if one is missing.
    pub(super) fn fill<'t>(
        self,
        sentence: &str,
        test_of: impl Fn(&str) -> Option<&'t Test>,
    ) -> Option<String> {
        let mut pieces = sentence.split('{');
        let mut filled = pieces.next()?.to_owned();
        for piece in pieces {
            let (name, rest) = piece.split_once('}')?;
            let (arm, path) =
                name.split_once(':').map_or((name, None), |(arm, path)| (arm, Some(path)));
            filled += &rough(&self.number(test_of(arm)?, path)?);
            filled += rest;
        }
        Some(filled)
    }

    /// Like [`Self::fill`], for a sentence whose only arm is `test`.
    pub(super) fn fill_from(self, test: &Test, sentence: &str) -> Option<String> {
        self.fill(sentence, |arm| (arm == "test").then_some(test))
    }

    fn number(self, test: &Test, path: Option<&str>) -> Option<Number> {
        let run = self.run(test)?;
        let measured = run.cells.iter().find(|cell| cell.cell == test.cell)?;
        let axes = &run.record.cells.iter().find(|cell| cell.id == test.cell)?.axes;
        match path {
            Some(path) => Number::at(path, measured),
            None => Number::headline(run.headline.as_ref()?, axes, measured),
        }
    }
}
