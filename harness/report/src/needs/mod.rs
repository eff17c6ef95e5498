//! Decides which application needs (transactions, queries, ...) Kubernetes meets, and derives the overall answer.
//!
//! `needs.yaml` has the sentences. The verdicts of a suite choose among them, and its measurements fill in the numbers.

mod catalogue;
#[cfg(test)]
mod tests;

use kab_evidence::record::{RunState, Verdict};
use kab_scenario::model::Severity;
use kab_verdict::number::Number;
use kab_verdict::results::RunResults;
use serde::Serialize;

pub use catalogue::{Answer, Concerns};
use catalogue::{Background, CATALOGUE, Need, Note, Test};

use crate::display::numbers::rough;

/// Whether a system meets a need, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Support {
    /// The problem occurred, also with the remedy if there is one.
    No,
    /// The problem occurred only without the remedy.
    WithRemedy,
    /// The problem did not occur.
    Yes,
    /// A claim did not run, or was inconclusive.
    NotTested,
}

impl Support {
    pub(crate) const fn emoji(self) -> &'static str {
        ["❌", "⚠️", "✅", "–"][self as usize]
    }

    /// Returns the symbol for HTML pages, which cannot rely on a font with emojis.
    pub(crate) const fn sign(self) -> &'static str {
        ["✗", "!", "✓", "–"][self as usize]
    }

    pub(crate) const fn css_class(self) -> &'static str {
        ["bad", "remedy", "good", "neutral"][self as usize]
    }
}

/// One row of the table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NeedResult {
    /// Its name in the URL of "Your case".
    pub id: &'static str,
    /// The heading of the row.
    pub need: &'static str,
    /// Its name within a sentence.
    pub short: &'static str,
    /// Which applications have it.
    pub concerns: Concerns,
    /// What happens if it is not met.
    pub harm: Severity,
    /// The run with the evidence, if the suite has it.
    pub run: Option<&'static str>,
    /// The result of custom resources.
    pub support: Support,
    /// `support` in words, including the name of the remedy.
    pub label: &'static str,
    /// False if the remedy is not available on a managed cluster.
    pub managed: bool,
    /// The measured result of custom resources.
    pub sentence: String,
    /// The result of PostgreSQL and NATS.
    pub baseline: Support,
    /// The measured result of PostgreSQL and NATS.
    pub baseline_text: String,
}

impl NeedResult {
    /// Returns true if readers select this need themselves, in the page's form "Your case".
    pub(crate) fn is_optional(&self) -> bool {
        self.concerns == Concerns::Some
    }
}

/// Evaluates every need, the worst first; empty if `runs` decide none.
pub(crate) fn evaluate(runs: &[&RunResults]) -> Vec<NeedResult> {
    let mut results: Vec<_> = CATALOGUE.needs.iter().map(|need| need.result(runs)).collect();
    if results.iter().all(|result| result.support == Support::NotTested) {
        results.clear();
    }
    results.sort_by_key(|result| (result.support, result.managed, result.harm));
    results
}

/// Chooses the overall answer.
pub(crate) fn answer(results: &[NeedResult]) -> Answer {
    let texts = &CATALOGUE.answers;
    let names = |keep: &dyn Fn(&NeedResult) -> bool| {
        let names = results.iter().filter(|result| keep(result)).map(|result| result.short);
        names.collect::<Vec<_>>().join(", ")
    };
    let any = |support| results.iter().any(|result| result.support == support);
    let basic = |support| names(&|need| need.concerns == Concerns::All && need.support == support);
    let filled = |text: &Answer, needs: &str| Answer {
        verdict: text.verdict.clone(),
        reason: text.reason.replace("{needs}", needs),
    };
    if !basic(Support::No).is_empty() {
        return filled(&texts.no, &basic(Support::No));
    }
    // A need that PostgreSQL fails, too, is no reason to choose it.
    let unmet = names(&|need| need.support == Support::No && need.baseline != Support::No);
    let mut answer = if !unmet.is_empty() {
        filled(&texts.some, &unmet)
    } else if any(Support::NotTested) {
        texts.unknown.clone()
    } else if any(Support::No) {
        filled(&texts.neither, &names(&|need| need.support == Support::No))
    } else if any(Support::WithRemedy) {
        texts.remedies.clone()
    } else {
        texts.yes.clone()
    };
    if !unmet.is_empty() && basic(Support::NotTested).is_empty() {
        answer.reason = format!("{} {}", texts.suited, answer.reason);
    }
    let self_managed = names(&|need| !need.managed);
    if !self_managed.is_empty() {
        answer.reason =
            format!("{} {}", answer.reason, texts.managed.replace("{needs}", &self_managed));
    }
    answer
}

/// Returns the text directly below the table of needs.
pub(crate) fn caption() -> &'static str {
    &CATALOGUE.caption
}

/// Returns the fixed paragraphs that follow the caption.
pub(crate) fn background() -> &'static [Background] {
    &CATALOGUE.background
}

/// Finds the complete run of the scenario `name`. The sentences name the scenario's own settings, so they are not
/// true of a run with other steps or claims.
fn unchanged_run<'r>(name: &str, runs: &[&'r RunResults]) -> Option<&'r RunResults> {
    runs.iter().copied().find(|run| {
        let scenario = &run.record.scenario;
        run.name == name
            && scenario.name == name
            && run.record.state == RunState::Complete
            && !scenario.set.iter().any(|set| set.contains("steps.") || set.contains("claims."))
    })
}

impl Need {
    fn result(&'static self, runs: &[&RunResults]) -> NeedResult {
        let run = unchanged_run(&self.run, runs);
        let (mut support, mut label, mut sentence) = run
            .and_then(|run| self.on_kubernetes(run))
            .unwrap_or((Support::NotTested, "Not tested", String::new()));
        let is_decided = support != Support::NotTested;
        for note in self.notes.iter().filter(|_| is_decided) {
            let run = unchanged_run(note.run.as_ref().unwrap_or(&self.run), runs);
            sentence.extend(run.and_then(|run| note.sentence(run)).map(|says| format!(" {says}")));
            let is_ruled_out = run.and_then(|run| note.test.is_met(run)) == Some(false);
            if let Some(with) = &note.with
                && support == Support::Yes
                && !is_ruled_out
            {
                (support, label) = (Support::WithRemedy, with.as_str());
            }
        }
        let has_remedy = support == Support::WithRemedy && self.remedy.is_some();
        let (baseline, baseline_text) = run
            .and_then(|run| self.on_baseline(run, has_remedy))
            .unwrap_or((Support::NotTested, "not tested".to_owned()));
        let remedy = self.remedy.as_ref().filter(|_| support == Support::WithRemedy);
        NeedResult {
            id: &self.id,
            need: &self.need,
            short: &self.short,
            concerns: self.concerns,
            harm: self.harm,
            run: run.map(|_| self.run.as_str()),
            support,
            label,
            managed: remedy.and_then(|remedy| remedy.managed).unwrap_or(true),
            sentence,
            baseline,
            baseline_text,
        }
    }

    fn on_kubernetes(&self, run: &RunResults) -> Option<(Support, &str, String)> {
        if self.plain.is_met(run)? {
            return Some((Support::Yes, "Yes", self.fill(&self.yes, run)?));
        }
        let remedy = self.remedy.as_ref().map(|remedy| (remedy, remedy.test.is_met(run)));
        Some(match remedy {
            Some((remedy, Some(true))) => {
                (Support::WithRemedy, &remedy.with, self.fill(&remedy.says, run)?)
            }
            Some((_, None)) => (
                Support::NotTested,
                "Remedy not tested",
                "The problem occurred without a remedy.".to_owned(),
            ),
            _ => (Support::No, "No", self.fill(&self.no, run)?),
        })
    }

    /// If Kubernetes meets the need only with a remedy, PostgreSQL cannot fail it without one.
    fn on_baseline(&self, run: &RunResults, has_remedy: bool) -> Option<(Support, String)> {
        let baseline = self.baseline.as_ref()?;
        if baseline.test.is_met(run)? {
            return Some((Support::Yes, self.fill(&baseline.yes, run)?));
        }
        let failed = self.fill(&baseline.no, run)?;
        let remedy = baseline.remedy.as_ref();
        Some(match remedy.and_then(|remedy| Some((remedy, remedy.test.is_met(run)?))) {
            Some((remedy, true)) => (Support::WithRemedy, self.fill(&remedy.says, run)?),
            None if has_remedy => (Support::NotTested, format!("{failed}; remedy not tested")),
            _ => (Support::No, failed),
        })
    }

    fn fill(&self, sentence: &str, run: &RunResults) -> Option<String> {
        fill(sentence, run, |arm| match arm {
            "plain" => Some(&self.plain),
            "remedy" => Some(&self.remedy.as_ref()?.test),
            "baseline" => Some(&self.baseline.as_ref()?.test),
            _ => None,
        })
    }
}

impl Note {
    /// Returns the sentence, if `run` found the limit.
    fn sentence(&self, run: &RunResults) -> Option<String> {
        let says = self.test.is_met(run)?.then_some(&self.says)?;
        fill(says, run, |arm| (arm == "note").then_some(&self.test))
    }
}

/// Replaces the placeholders `{arm}` and `{arm:path}` with measurements in the cell of the arm's test. Returns `None`
/// if one is missing.
fn fill<'t>(
    sentence: &str,
    run: &RunResults,
    test_of: impl Fn(&str) -> Option<&'t Test>,
) -> Option<String> {
    let mut pieces = sentence.split('{');
    let mut filled = pieces.next()?.to_owned();
    for piece in pieces {
        let (name, rest) = piece.split_once('}')?;
        let (arm, path) =
            name.split_once(':').map_or((name, None), |(arm, path)| (arm, Some(path)));
        filled += &rough(&test_of(arm)?.number(path, run)?);
        filled += rest;
    }
    Some(filled)
}

impl Test {
    /// Returns false if any claim has the opposite verdict, true if all match, and `None` if some are undecided.
    fn is_met(&self, run: &RunResults) -> Option<bool> {
        let agrees = |(claim, expected): (&String, &Verdict)| {
            let found = run
                .record
                .verdicts
                .iter()
                .find(|found| found.cell == self.cell && found.claim == *claim)?;
            (found.verdict != Verdict::Inconclusive).then_some(found.verdict == *expected)
        };
        let results: Vec<_> = self.met_if.iter().map(agrees).collect();
        if results.contains(&Some(false)) {
            return Some(false);
        }
        (!results.contains(&None)).then_some(true)
    }

    fn number(&self, path: Option<&str>, run: &RunResults) -> Option<Number> {
        let measured = run.cells.iter().find(|cell| cell.cell == self.cell)?;
        let axes = &run.record.cells.iter().find(|cell| cell.id == self.cell)?.axes;
        match path {
            Some(path) => Number::at(path, measured),
            None => Number::headline(run.headline.as_ref()?, axes, measured),
        }
    }
}
