//! What a verdict means to whoever builds on Kubernetes. Reports colour by this, and never by
//! whether a claim was confirmed: "events arrive late" is bad news if it is confirmed, "no event
//! is lost" if it is refuted.

use kab_evidence::record::Verdict;
use kab_scenario::model::{Claim, ProblemIf, Spec};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Bad news, good news, or none.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Tone {
    /// A problem was found.
    Bad,
    /// Nothing was decided, or the claim calls neither result a problem.
    #[default]
    Neutral,
    /// It was searched, and there is none.
    Good,
}

impl Tone {
    /// What it means that `claim` has this `verdict`.
    pub fn of(claim: &Claim, verdict: Verdict) -> Self {
        Self::with_default(claim, verdict, ProblemIf::Never)
    }

    /// The same for CI, where a claim without `problem` is an assertion: it should be confirmed.
    pub(crate) fn as_assertion(claim: &Claim, verdict: Verdict) -> Self {
        Self::with_default(claim, verdict, ProblemIf::Refuted)
    }

    fn with_default(claim: &Claim, verdict: Verdict, default: ProblemIf) -> Self {
        let problem = match claim.problem.unwrap_or(default) {
            ProblemIf::Confirmed => Verdict::Confirmed,
            ProblemIf::Refuted => Verdict::Refuted,
            ProblemIf::Never => return Self::Neutral,
        };
        match verdict {
            _ if claim.control => Self::Neutral,
            Verdict::Inconclusive => Self::Neutral,
            found if found == problem => Self::Bad,
            _ => Self::Good,
        }
    }

    /// Sorts cells, the one that decides first: a problem makes a risk real, and an inconclusive cell leaves it open.
    pub(crate) fn rank(self, verdict: Verdict) -> (Self, bool, bool) {
        (self, verdict != Verdict::Inconclusive, verdict != Verdict::Confirmed)
    }

    /// Its name in JSON, and its CSS class.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Bad => "bad",
            Self::Neutral => "neutral",
            Self::Good => "good",
        }
    }
}

/// Says of each claim which outcome is a problem, where its scenario leaves that to the default:
/// a risk is one if it is confirmed, anything else if it is refuted. The risk itself is the first
/// claim about a system. Without a risk, kab cannot know which outcome is bad news.
pub(crate) fn settle(spec: &mut Spec) {
    if spec.risk.is_none() {
        return;
    }
    let mut known = Vec::new();
    for claim in spec.claims.iter_mut().filter(|claim| !claim.control) {
        let about = if claim.systems.is_empty() { &spec.systems } else { &claim.systems };
        let first = about.iter().any(|system| !known.contains(system));
        known.extend(about);
        claim.problem.get_or_insert(if first { ProblemIf::Confirmed } else { ProblemIf::Refuted });
    }
}

/// The sentence that is true after `verdict`: never a false one. What is not decided is in
/// quotation marks.
pub fn truth(statement: &str, otherwise: Option<&str>, verdict: Verdict) -> String {
    match (verdict, otherwise) {
        (Verdict::Confirmed, _) => statement.to_owned(),
        (Verdict::Refuted, Some(otherwise)) => otherwise.to_owned(),
        (Verdict::Refuted, None) => format!("Not so in this test: “{statement}”"),
        (Verdict::Inconclusive, _) => format!("“{statement}”"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claims(risk: Option<&str>, claims: &serde_json::Value) -> Vec<Claim> {
        let spec = serde_json::json!({
            "risk": risk, "question": "?", "systems": ["naive", "conventional"], "steps": [],
            "claims": claims,
        });
        let mut spec: Spec = serde_json::from_value(spec).unwrap();
        settle(&mut spec);
        spec.claims
    }

    #[test]
    fn a_risk_is_bad_news_if_confirmed_and_anything_else_if_refuted() {
        use Verdict::{Confirmed, Inconclusive, Refuted};
        let claim = |id: &str, more: serde_json::Value| {
            let mut claim = serde_json::json!({
                "id": id, "statement": "s", "confirmed": "run.valid", "refuted": "!run.valid",
            });
            let Some(fields) = claim.as_object_mut() else { unreachable!() };
            fields.extend(more.as_object().cloned().unwrap_or_default());
            claim
        };
        let all = serde_json::json!([
            claim("control", serde_json::json!({ "control": true })),
            claim("risk", serde_json::json!({ "systems": ["naive"] })),
            claim("other", serde_json::json!({ "systems": ["naive"] })),
            claim("database", serde_json::json!({ "systems": ["conventional"] })),
            claim("said", serde_json::json!({ "problem": "confirmed" })),
        ]);
        let tones = |claims: &[Claim], verdict| -> Vec<_> {
            claims.iter().map(|claim| Tone::of(claim, verdict).name()).collect()
        };
        let found = claims(Some("r"), &all);
        assert_eq!(tones(&found, Confirmed), ["neutral", "bad", "good", "bad", "bad"]);
        assert_eq!(tones(&found, Refuted), ["neutral", "good", "bad", "good", "good"]);
        assert_eq!(tones(&found, Inconclusive), ["neutral"; 5]);
        let unnamed = claims(None, &all);
        assert_eq!(tones(&unnamed, Confirmed), ["neutral", "neutral", "neutral", "neutral", "bad"]);
        assert_eq!(tones(&unnamed, Refuted), ["neutral", "neutral", "neutral", "neutral", "good"]);
        assert_eq!(Tone::as_assertion(&unnamed[1], Refuted), Tone::Bad);
    }

    #[test]
    fn a_false_sentence_is_never_said_as_it_is() {
        let said = |otherwise, verdict| truth("It is late.", otherwise, verdict);
        assert_eq!(said(Some("It is in time."), Verdict::Confirmed), "It is late.");
        assert_eq!(said(Some("It is in time."), Verdict::Refuted), "It is in time.");
        assert_eq!(said(None, Verdict::Refuted), "Not so in this test: “It is late.”");
        assert_eq!(said(None, Verdict::Inconclusive), "“It is late.”");
    }
}
