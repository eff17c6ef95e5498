//! Decides which application needs (transactions, queries, ...) Kubernetes meets, and derives the overall answer.
//!
//! `needs.yaml` has the sentences. The verdicts of a suite choose among them, and its measurements fill in the numbers.

pub mod backends;
pub mod capacity;
mod catalogue;
mod evidence;
#[cfg(test)]
mod tests;

use kab_scenario::model::Severity;
use kab_verdict::results::RunResults;
use serde::Serialize;

pub(crate) use catalogue::Test;
pub use catalogue::{Advice, Answer, Concerns};
use catalogue::{Background, CATALOGUE, Need};
pub(crate) use evidence::Evidence;

/// The label of a need that failed a test of capacity on a saturated machine.
pub const SATURATED: &str = "Inconclusive: the machine was too small";

/// The start of the label of a need that the runs cannot decide.
pub const OPEN: &str = "Open: ";

const NEEDS_LARGER_MACHINE: &str = "Open: its test needs a larger machine";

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
    /// A claim did not run or was inconclusive, the machine was too small for the test, or runs disagree.
    NotTested,
}

impl Support {
    pub(crate) const fn emoji(self) -> &'static str {
        ["❌", "⚠️", "✅", "–"][self as usize]
    }

    const fn words(self) -> &'static str {
        ["no", "remedy", "yes", "no result"][self as usize]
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
    /// The runs that test it with the recommended design, if the suite has them.
    pub design_runs: Vec<&'static str>,
    /// The result of custom resources.
    pub support: Support,
    /// `support` in words, including the name of the remedy.
    pub label: &'static str,
    /// False if the remedy is not available on a managed cluster.
    pub managed: bool,
    /// One result of custom resources, for the front page.
    pub result: String,
    /// The measured result of custom resources, with all its limits.
    pub sentence: String,
    /// For the form "Your case", if the need was met.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<&'static Advice>,
    /// The result of PostgreSQL and NATS.
    pub baseline: Support,
    /// `baseline` in a few words, for the front page.
    #[serde(skip)]
    pub baseline_label: &'static str,
    /// The measured result of PostgreSQL and NATS.
    pub baseline_text: String,
}

impl NeedResult {
    /// A need that PostgreSQL fails, too, is no reason to choose it.
    pub(crate) fn needs_a_database(&self) -> bool {
        self.support == Support::No && self.baseline != Support::No
    }

    /// Returns true if readers select this need themselves, in the page's form "Your case".
    pub(crate) fn is_optional(&self) -> bool {
        self.concerns == Concerns::Some
    }
}

/// The needs with the same answer.
pub(crate) struct NeedGroup<'a> {
    pub heading: &'static str,
    pub support: Support,
    pub needs: Vec<&'a NeedResult>,
}

/// Groups `results`, which are sorted, by their answer.
pub(crate) fn groups(results: &[NeedResult]) -> Vec<NeedGroup<'_>> {
    let heading = |need: &NeedResult| match (need.support, need.baseline) {
        (Support::No, Support::No) => "Fails in both systems",
        (Support::No, _) => "Use a database for",
        (Support::WithRemedy, _) => "Needs a remedy",
        (Support::Yes, _) => "Works",
        (Support::NotTested, _) => "Still open",
    };
    let groups =
        crate::ordered::group(results.iter().map(|need| ((heading(need), need.support), need)));
    groups
        .into_iter()
        .map(|((heading, support), needs)| NeedGroup { heading, support, needs })
        .collect()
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
    let unmet = names(&NeedResult::needs_a_database);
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
        answer.reason = format!("{}\n{}", texts.suited, answer.reason);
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

impl Need {
    fn result(&'static self, runs: &[&RunResults]) -> NeedResult {
        let evidence = Evidence { runs, default: &self.run };
        let not_tested = (Support::NotTested, "Not tested", String::new());
        let (mut support, mut label, sentence) = self.on_kubernetes(evidence).unwrap_or(not_tested);
        let brief = match support {
            Support::Yes => self.brief.as_ref(),
            Support::WithRemedy => self.remedy.as_ref().map(|remedy| &remedy.brief),
            _ => None,
        };
        let mut result =
            brief.and_then(|brief| self.fill(brief, evidence)).unwrap_or_else(|| sentence.clone());
        if support == Support::NotTested {
            result = format!("{label}.");
        }
        let mut sentences = vec![sentence];
        let is_met = matches!(support, Support::Yes | Support::WithRemedy);
        let mut design_runs = Vec::new();
        for design in self.design.iter().filter(|_| is_met) {
            let optional = |text: Option<&str>| evidence.fill_from(&design.test, text?);
            let sentence = match evidence.is_met(&design.test) {
                Some(true) => {
                    result = optional(design.brief.as_deref()).unwrap_or(result);
                    evidence.fill_from(&design.test, &design.yes)
                }
                None if evidence.is_saturated(&design.test) => {
                    (support, label) = (Support::NotTested, SATURATED);
                    result = optional(design.saturated.as_deref())
                        .unwrap_or_else(|| format!("{label}."));
                    evidence
                        .fill_from(&design.test, &format!("{} {}", design.no, CATALOGUE.saturated))
                }
                Some(false) => {
                    (support, label) = (Support::No, "Not in the recommended design");
                    let failure = evidence.fill_from(&design.test, &design.no);
                    result = failure.clone().unwrap_or_else(|| format!("{label}."));
                    failure
                }
                None if design.missing.is_some() && evidence.run(&design.test).is_none() => {
                    (support, label) = (Support::NotTested, NEEDS_LARGER_MACHINE);
                    result = design.missing.clone().unwrap_or_default();
                    continue;
                }
                None => continue,
            };
            sentences.extend(sentence);
            design_runs.extend(design.test.run.as_deref());
        }
        if is_met && design_runs.len() < self.design.len() {
            sentences.push(CATALOGUE.without_design.clone());
        }
        let is_decided = is_met || support == Support::No;
        for note in self.notes.iter().filter(|_| is_decided) {
            let applies = evidence.is_met(&note.test);
            if applies == Some(true) {
                sentences.extend(evidence.fill_from(&note.test, &note.says));
            }
            if let Some(with) = &note.with
                && support == Support::Yes
                && applies != Some(false)
            {
                (support, label) = (Support::WithRemedy, with.as_str());
                result = note
                    .brief
                    .as_ref()
                    .and_then(|brief| self.fill(brief, evidence))
                    .unwrap_or_else(|| format!("{label}."));
            }
        }
        let has_remedy = support == Support::WithRemedy && self.remedy.is_some();
        let has_run =
            self.baseline.as_ref().is_some_and(|baseline| evidence.is_valid(&baseline.test));
        let no_baseline = self.no_baseline.as_deref().unwrap_or(if has_run {
            "not decided"
        } else {
            "not tested"
        });
        let (mut baseline, baseline_text) = self
            .on_baseline(evidence, has_remedy)
            .unwrap_or((Support::NotTested, no_baseline.to_owned()));
        if label == NEEDS_LARGER_MACHINE {
            // PostgreSQL has passed only the same short test.
            baseline = Support::NotTested;
        }
        let advice =
            self.advice.as_ref().filter(|_| matches!(support, Support::Yes | Support::WithRemedy));
        if let Some(open) = self.open.as_ref().filter(|_| is_decided) {
            (support, label, baseline) =
                (Support::NotTested, open.label.as_str(), Support::NotTested);
            sentences.push(open.says.clone());
            result = self.fill(&open.brief, evidence).unwrap_or_else(|| format!("{label}."));
        }
        let remedy = self.remedy.as_ref().filter(|_| support == Support::WithRemedy);
        let baseline_label = match self.baseline.as_ref().and_then(|test| test.only.as_deref()) {
            Some(only) if baseline == Support::Yes => only,
            _ => baseline.words(),
        };
        NeedResult {
            id: &self.id,
            need: &self.need,
            short: &self.short,
            concerns: self.concerns,
            harm: self.harm,
            run: evidence.run(&self.plain).map(|_| self.run.as_str()),
            design_runs,
            support,
            label,
            managed: remedy.and_then(|remedy| remedy.managed).unwrap_or(true),
            result,
            sentence: sentences.join(" "),
            advice,
            baseline,
            baseline_label,
            baseline_text,
        }
    }

    fn on_kubernetes(&self, evidence: Evidence<'_>) -> Option<(Support, &str, String)> {
        if evidence.is_met(&self.plain)? {
            return Some((Support::Yes, "Yes", self.fill(&self.yes, evidence)?));
        }
        let remedy = self.remedy.as_ref().map(|remedy| (remedy, evidence.is_met(&remedy.test)));
        Some(match remedy {
            Some((remedy, Some(true))) => {
                (Support::WithRemedy, &remedy.with, self.fill(&remedy.says, evidence)?)
            }
            Some((_, None)) => (
                Support::NotTested,
                "Remedy not tested",
                "The problem occurred without a remedy.".to_owned(),
            ),
            _ => (Support::No, "No", self.fill(&self.no, evidence)?),
        })
    }

    /// If Kubernetes meets the need only with a remedy, PostgreSQL cannot fail it without one.
    fn on_baseline(&self, evidence: Evidence<'_>, has_remedy: bool) -> Option<(Support, String)> {
        let baseline = self.baseline.as_ref()?;
        if evidence.is_met(&baseline.test)? {
            return Some((Support::Yes, self.fill(&baseline.yes, evidence)?));
        }
        let failed = self.fill(&baseline.no, evidence)?;
        let remedy = baseline.remedy.as_ref();
        Some(match remedy.and_then(|remedy| Some((remedy, evidence.is_met(&remedy.test)?))) {
            Some((remedy, true)) => (Support::WithRemedy, self.fill(&remedy.says, evidence)?),
            None if has_remedy => (Support::NotTested, format!("{failed}; remedy not tested")),
            _ => (Support::No, failed),
        })
    }

    fn fill(&self, sentence: &str, evidence: Evidence<'_>) -> Option<String> {
        evidence.fill(sentence, |arm| match arm {
            "plain" => Some(&self.plain),
            "remedy" => Some(&self.remedy.as_ref()?.test),
            "baseline" => Some(&self.baseline.as_ref()?.test),
            _ => None,
        })
    }
}
