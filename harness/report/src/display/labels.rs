//! Display names and symbols for systems, matrix cells, verdicts and classes of findings.
//!
//! A tone says whether a result is good, bad or neither.

use std::collections::BTreeMap;

use kab_evidence::record::{CellRecord, RunRecord, Tally, Verdict};
use kab_scenario::catalogue::is_built_in;
use kab_scenario::model::{Datastore, Parameter, System};
use kab_verdict::axes::{Axes, axes};
use kab_verdict::experiment::Class;
use kab_verdict::tone::{Tone, truth};

use crate::ordered;

/// Returns the display name of a system under test.
pub fn system(id: &str) -> &str {
    match id {
        "naive" => "Kubernetes, original design",
        "hardened" => "Kubernetes, hardened",
        "hardenedPolicy" => "Kubernetes, hardened with policies",
        "conventional" => "PostgreSQL and NATS",
        "bare" => "Kubernetes API, used directly",
        other => other,
    }
}

/// Shortens the original design in `name` to "Kubernetes" if a built-in scenario runs no other design. Such a scenario
/// needs some CRD, and its finding is not about the defects of that design. A user who chose the system still sees its name.
pub(crate) fn without_only_design(name: &str, record: &RunRecord) -> String {
    let original = System::Naive.name();
    let has_other_design = record
        .cells
        .iter()
        .any(|cell| cell.system != original && cell.system != System::Conventional.name());
    let is_chosen = Parameter::given("systems", &record.scenario.set).is_some();
    if has_other_design || is_chosen || !is_built_in(&record.scenario.name) {
        return name.to_owned();
    }
    name.replace(system(original), "Kubernetes")
}

/// Returns `etcd`, or a name such as `kine on PostgreSQL`. Without "kine", readers take a fault of kine for one of the
/// database.
pub fn datastore(store: Datastore) -> String {
    if store.is_etcd() { store.title().to_owned() } else { format!("kine on {}", store.title()) }
}

/// Explains each of these systems in one sentence.
pub fn systems<'a>(ids: impl IntoIterator<Item = &'a str>) -> String {
    let mut lines = Vec::new();
    for id in ordered::unique(ids) {
        let what = match id {
            "naive" => {
                "a gateway, a webhook and an informer as in crixo/k8s-as-backend, with its defects"
            }
            "hardened" => {
                "a gateway, a webhook and an informer with general best practice, but without remedies for single findings"
            }
            "hardenedPolicy" => {
                "the hardened backend, with a ValidatingAdmissionPolicy in place of the webhook"
            }
            "conventional" => "a database and a broker behind a REST API",
            "bare" => "clients send their requests to the API server, without a gateway",
            _ => continue,
        };
        lines.push(format!("{} (`{id}`): {what}.", system(id)));
    }
    lines.join(" ")
}

/// How a verdict is displayed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Status {
    /// Selects the colour.
    pub tone: Tone,
    /// A symbol that is readable without colour.
    pub sign: &'static str,
    /// A short label, such as "no problem".
    pub words: &'static str,
}

impl Status {
    /// For a run that found no problem, although a verdict differs from its `expect`.
    pub const UNEXPECTED: Self = Self { tone: Tone::Neutral, sign: "!", words: "not as expected" };

    /// For a repeated run without a problem, whose rounds gave different verdicts.
    pub const DISAGREEMENT: Self =
        Self { tone: Tone::Neutral, sign: "~", words: "rounds disagree" };

    /// For a run without a problem, whose title compares two systems.
    pub const COMPARISON: Self = Self { tone: Tone::Neutral, sign: "•", words: "comparison" };

    /// Takes the tick from good news that only some rounds gave.
    pub const fn unless_varying(self, varies: Option<Tally>) -> Self {
        match (self.tone, varies) {
            (Tone::Good, Some(_)) => Self { words: self.words, ..Self::DISAGREEMENT },
            _ => self,
        }
    }

    /// Returns "problem", "no problem" or "not decided".
    pub const fn of(tone: Tone) -> Self {
        let (sign, words) = match tone {
            Tone::Bad => ("✗", "problem"),
            Tone::Good => ("✓", "no problem"),
            Tone::Neutral => ("?", "not decided"),
        };
        Self { tone, sign, words }
    }

    /// Returns false for a plain verdict that is neither good nor bad.
    pub fn is_undecided(self) -> bool {
        self.sign == Self::of(Tone::Neutral).sign
    }

    /// Like [`Self::of`], but shows the plain verdict if the claim does not call it good or bad.
    pub const fn of_verdict(tone: Tone, verdict: Verdict) -> Self {
        match (tone, verdict) {
            (Tone::Neutral, Verdict::Confirmed) => Self { tone, sign: "•", words: "confirmed" },
            (Tone::Neutral, Verdict::Refuted) => Self { tone, sign: "•", words: "refuted" },
            _ => Self::of(tone),
        }
    }

    /// Returns the status of a control check. It is always neutral, because it tests the scenario and not a system.
    pub fn of_control(verdict: Verdict, as_expected: bool) -> Self {
        let (sign, words) = match verdict {
            Verdict::Inconclusive => ("?", "not decided"),
            _ if as_expected => ("•", "passed"),
            _ => ("!", "failed"),
        };
        Self { tone: Tone::Neutral, sign, words }
    }
}

/// Adds to the `words` of a verdict in how many rounds it held: `problem in 2 of 3 rounds`.
pub(crate) fn with_tally(words: &str, varies: Option<Tally>) -> String {
    varies.map_or_else(|| words.to_owned(), |tally| format!("{words} {tally}"))
}

/// Returns the sentence that follows a claim's status. A neutral claim does not use `otherwise`, because after the
/// label "refuted" it would read as its opposite.
/// `statement` is the claim's text, and `otherwise` is the text for its opposite.
pub(crate) fn sentence(
    statement: &str,
    otherwise: Option<&str>,
    tone: Tone,
    verdict: Verdict,
) -> String {
    truth(statement, otherwise.filter(|_| tone != Tone::Neutral), verdict)
}

/// Shortens the kernel's name of a CPU: `Intel(R) Xeon(R) Processor @ 2.00GHz` becomes `Intel Xeon @ 2.00GHz`.
pub(crate) fn cpu(model: &str) -> String {
    ["(R)", "(TM)", " Processor"]
        .iter()
        .fold(model.to_owned(), |name, noise| name.replace(noise, ""))
}

/// Returns the name and the explanation of a class of findings.
pub const fn class(class: Class) -> (&'static str, &'static str) {
    match class {
        Class::Inherent => {
            ("inherent", "no remedy within Kubernetes worked, or only another system helps")
        }
        Class::RemedyNotTested => {
            ("remedy not tested", "this run does not show whether a remedy works")
        }
        Class::TradeOff => (
            "trade-off",
            "each remedy that worked solves only a part of the problem, or has a serious drawback",
        ),
        Class::Avoidable => ("avoidable", "a measured remedy removes the problem, or reduces it"),
        Class::Shared => ("shared", "PostgreSQL and NATS have the problem, too"),
        Class::ByDesign => ("by design", "documented behaviour"),
    }
}

/// Returns the display name of a matrix cell: `Kubernetes, original design (rate 40/s)`.
pub(crate) fn cell_name(cell: &CellRecord) -> String {
    let (system, axes) = (system(&cell.system), axes(&cell.axes, ""));
    if axes.is_empty() { system.to_owned() } else { format!("{system} ({axes})") }
}

/// Names a system and all axis values but `except`: `Kubernetes, hardened, size 10kB`.
pub(crate) fn system_with_axes(id: &str, values: &Axes, except: &str) -> String {
    let (system, others) = (system(id), axes(values, except));
    if others.is_empty() { system.to_owned() } else { format!("{system}, {others}") }
}

/// Lists components with their versions: `etcd 3.7.0, kubernetes v1.37.0`.
pub(crate) fn versions(versions: &BTreeMap<String, String>) -> String {
    let each: Vec<_> = versions.iter().map(|(name, version)| format!("{name} {version}")).collect();
    each.join(", ")
}
