//! The risk register: the worst risks of all findings, each with its warning sign and its remedy.
//!
//! `register.yaml` has the sentences. A test compares them with the published verdicts.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::LazyLock;

use askama::Template;
use kab_scenario::model::Severity;
use serde::Deserialize;

use crate::display::html::render;
use crate::display::markdown::{escape, escape_prose};
use crate::display::prose::{Prose, prose};
use crate::needs::Answer;

/// The printable page of a published suite.
pub(crate) const FILE: &str = "risks.html";

const TITLE: &str = "Risk register: can custom resources be your database?";

const NO_WARNING: &str = "No warning.";

#[allow(clippy::expect_used, reason = "the file is part of the source, and tests read it")]
pub static REGISTER: LazyLock<Register> = LazyLock::new(|| {
    let yaml = kab_scenario::parse_yaml("register.yaml", include_str!("register.yaml").to_owned());
    serde_json::from_value(yaml.expect("register.yaml is YAML"))
        .expect("register.yaml has this format")
});

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Register {
    /// What readers ask first.
    questions: Vec<Question>,
    /// The heading of each group of risks.
    severities: BTreeMap<Severity, String>,
    /// The worst first.
    pub risks: Vec<Risk>,
    caption: String,
    alternatives: Vec<Alternative>,
    /// The warning signs of single scenarios, if they differ from those of their row, or have none.
    pub warnings: BTreeMap<String, String>,
    pub runbooks: Vec<Runbook>,
}

/// A page of the manual with the commands that end an outage.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Runbook {
    pub title: String,
    pub file: String,
    /// The scenarios whose reports link to it.
    pub runs: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Question {
    question: String,
    answer: String,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Risk {
    risk: String,
    pub severity: Severity,
    /// Who is harmed, and whether it ends by itself.
    harm: String,
    from: String,
    pub warning: String,
    remedy: String,
    remains: String,
    /// The scenarios that show it.
    pub runs: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Alternative {
    name: String,
    removes: String,
    measured: String,
}

const RISK_HEADS: [&str; 4] = ["Concerns you", "Remedy", "What remains", "Warning sign"];
const ALTERNATIVE_HEADS: [&str; 3] =
    ["Alternative", "Risks that it removes", "Did kab measure that?"];

pub(crate) const fn severity_name(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "critical",
        Severity::Major => "major",
        Severity::Minor => "minor",
    }
}

/// Returns how you see the problem of a built-in scenario coming.
pub(crate) fn warning(scenario: &str) -> Option<Prose> {
    let row = REGISTER.risks.iter().find(|risk| risk.runs.iter().any(|run| run == scenario));
    let warning = REGISTER.warnings.get(scenario).or(row.map(|row| &row.warning));
    kab_scenario::catalogue::is_built_in(scenario)
        .then(|| prose(warning.map_or(NO_WARNING, String::as_str)))
}

impl Register {
    /// Returns each heading with its risks, the worst first.
    fn groups(&self) -> Vec<(&str, Vec<&Risk>)> {
        let risks =
            |severity: Severity| self.risks.iter().filter(move |risk| risk.severity == severity);
        self.severities
            .iter()
            .map(|(severity, heading)| (heading.as_str(), risks(*severity).collect()))
            .collect()
    }
}

impl Risk {
    fn cells(&self) -> [Prose; 4] {
        [&self.from, &self.remedy, &self.remains, &self.warning].map(|text| prose(text))
    }

    fn reports<'a>(&'a self, published: &[&str]) -> Vec<&'a String> {
        self.runs.iter().filter(|run| published.contains(&run.as_str())).collect()
    }
}

impl Alternative {
    fn cells(&self) -> [Prose; 3] {
        [&self.name, &self.removes, &self.measured].map(|text| prose(text))
    }
}

#[derive(Template)]
#[template(path = "register.html")]
struct RegisterPage<'a> {
    answer: &'a Answer,
    register: &'a Register,
    published: &'a [&'a str],
    style: &'static str,
}

/// Renders [`FILE`], with links to the `published` runs.
pub(crate) fn html(answer: &Answer, published: &[&str]) -> askama::Result<String> {
    render(&RegisterPage {
        answer,
        register: &REGISTER,
        published,
        style: include_str!("../../templates/style.css"),
    })
}

pub(crate) fn markdown(out: &mut String, answer: &Answer, published: &[&str]) -> std::fmt::Result {
    let text = |text: &str| escape_prose(&prose(text));
    let row = |cells: &[Prose]| {
        cells.iter().map(|cell| escape_prose(cell)).collect::<Vec<_>>().join(" | ")
    };
    writeln!(out, "# {TITLE}\n\n**{}** {}\n", escape(&answer.verdict), escape(&answer.reason))?;
    for Question { question, answer } in &REGISTER.questions {
        writeln!(out, "- **{}** {}", text(question), text(answer))?;
    }
    for (heading, risks) in REGISTER.groups() {
        writeln!(
            out,
            "\n## {heading}\n\n| Risk | {} |\n|---|---|---|---|---|",
            RISK_HEADS.join(" | ")
        )?;
        for risk in risks {
            let reports = risk.reports(published).into_iter();
            let links: Vec<_> = reports.map(|run| format!("[{run}]({run}/report.md)")).collect();
            let links = links.join(", ");
            let (name, harm) = (text(&risk.risk), text(&risk.harm));
            writeln!(out, "| **{name}**<br>{harm}<br>{links} | {} |", row(&risk.cells()))?;
        }
    }
    writeln!(out, "\n{}\n\n## What to do instead\n", text(&REGISTER.caption))?;
    writeln!(out, "| {} |\n|---|---|---|", ALTERNATIVE_HEADS.join(" | "))?;
    REGISTER
        .alternatives
        .iter()
        .try_for_each(|alternative| writeln!(out, "| {} |", row(&alternative.cells())))?;
    writeln!(out)
}
