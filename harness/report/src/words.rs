//! Names and signs that all pages share.

use kab_evidence::record::Verdict;
use kab_verdict::experiment::Class;
use kab_verdict::tone::{Tone, truth};
use kab_verdict::value::{grouped, significant};

/// A system under test as an architect calls it.
pub fn system(id: &str) -> &str {
    match id {
        "naive" => "Kubernetes, typical design",
        "hardened" => "Kubernetes, hardened",
        "hardenedPolicy" => "Kubernetes, hardened with policies",
        "conventional" => "PostgreSQL and NATS",
        "bare" => "Kubernetes, no application",
        other => other,
    }
}

/// What the names of these systems stand for.
pub fn systems<'a>(ids: impl IntoIterator<Item = &'a str>) -> String {
    let mut said = Vec::new();
    for id in ids {
        let what = match id {
            "naive" => "custom resources with defects that are often seen",
            "hardened" => {
                "custom resources with general best practice, but without remedies for single findings"
            }
            "hardenedPolicy" => {
                "the hardened design, with a ValidatingAdmissionPolicy in place of the webhook"
            }
            "conventional" => "a database and a broker behind a REST API",
            "bare" => "clients use the API server directly",
            _ => continue,
        };
        let line = format!("{} (`{id}`): {what}.", system(id));
        if !said.contains(&line) {
            said.push(line);
        }
    }
    said.join(" ")
}

/// What a verdict means, with a sign that needs no colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Status {
    /// Its colour.
    pub tone: Tone,
    /// The same as a sign.
    pub sign: &'static str,
    /// The same in words.
    pub words: &'static str,
}

impl Status {
    /// Of a claim about a system.
    pub const fn of(tone: Tone) -> Self {
        let (sign, words) = match tone {
            Tone::Bad => ("✗", "problem"),
            Tone::Good => ("✓", "no problem"),
            Tone::Neutral => ("?", "not decided"),
        };
        Self { tone, sign, words }
    }

    /// The same, or the plain verdict if the claim does not call it good or bad.
    pub const fn of_verdict(tone: Tone, verdict: Verdict) -> Self {
        match (tone, verdict) {
            (Tone::Neutral, Verdict::Confirmed) => Self { tone, sign: "•", words: "confirmed" },
            (Tone::Neutral, Verdict::Refuted) => Self { tone, sign: "•", words: "refuted" },
            _ => Self::of(tone),
        }
    }

    /// Of a control check. It says nothing of a system, so it is neither good nor bad news.
    pub fn of_control(verdict: Verdict, as_expected: bool) -> Self {
        let (sign, words) = match verdict {
            Verdict::Inconclusive => ("?", "not decided"),
            _ if as_expected => ("•", "passed"),
            _ => ("!", "failed"),
        };
        Self { tone: Tone::Neutral, sign, words }
    }
}

/// The sentence behind the status of a claim. Behind a plain "refuted", `otherwise` would read as its opposite.
pub(crate) fn sentence(
    statement: &str,
    otherwise: Option<&str>,
    tone: Tone,
    verdict: Verdict,
) -> String {
    truth(statement, otherwise.filter(|_| tone != Tone::Neutral), verdict)
}

/// The name of a class of findings, and what it means.
pub const fn class(class: Class) -> (&'static str, &'static str) {
    match class {
        Class::Inherent => {
            ("inherent", "no remedy within Kubernetes worked, or only another system helps")
        }
        Class::RemedyNotTested => {
            ("remedy not tested", "this run does not show whether a remedy works")
        }
        Class::Avoidable => ("avoidable", "a measured remedy removes the problem, or reduces it"),
        Class::Shared => ("shared", "PostgreSQL and NATS have the problem, too"),
        Class::ByDesign => ("by design", "documented behaviour without a measured harm"),
    }
}

/// A number of any size, as people write it: `50,000`, `0.25`.
pub fn amount(number: f64) -> String {
    match format!("{number:.0}").parse::<u64>() {
        Ok(whole) if number >= 100.0 || number.fract() == 0.0 => grouped(whole),
        _ => significant(number),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_grouped_and_small_ones_keep_their_fraction() {
        assert_eq!(
            [50_000.0, 99_812.4, 12.0, 0.25, 0.0].map(amount),
            ["50,000", "99,812", "12", "0.250", "0"]
        );
    }
}
