//! Decides which application needs (transactions, queries, ...) Kubernetes meets, and derives the overall answer.
//!
//! `needs.yaml` has the sentences. The verdicts of a suite choose among them, and its measurements fill in the numbers.

pub mod backends;
pub mod capacity;
mod catalogue;
mod evidence;
mod result;
#[cfg(test)]
mod tests;

use kab_scenario::model::Severity;
use kab_verdict::results::RunResults;
use serde::Serialize;

pub(crate) use catalogue::Test;
pub use catalogue::{Advice, Answer, Concerns};
use catalogue::{Background, CATALOGUE};
pub(crate) use evidence::Evidence;

/// The label of a need that failed a test of capacity on a saturated machine.
pub const SATURATED: &str = "Inconclusive: the machine was too small";

/// The start of the label of a need that the runs cannot decide.
pub const OPEN: &str = "Open: ";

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
    /// Its name in the URL of the calculator.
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
    /// For the calculator, if the need was met.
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

    /// Returns true if readers select this need themselves, in the calculator.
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
