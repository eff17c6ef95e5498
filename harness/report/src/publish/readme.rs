//! The README of published pages: the answer, the limits, and the worst findings with their three numbers.

use kab_verdict::tone::Tone;

use crate::arms::{self, ArmRow};
use crate::markdown::{parts, text};
use crate::matrix::{Matrix, Row, scales};
use crate::prose::prose;

/// Folders that kab published are known by this heading.
pub(super) const HEADING: &str = "# Findings of kab, suite ";

const TABLE_HEAD: &str = "| Finding | Class | Kubernetes | With the best remedy tested | PostgreSQL and NATS |\n|---|---|---|---|---|\n";

pub(super) fn readme(matrix: &Matrix) -> String {
    let answer = matrix.answer();
    let problems = matrix.findings().into_iter().filter(|row| row.tone == Tone::Bad);
    let rows: String = problems.map(finding).collect();
    let classes = matrix.classes().into_iter();
    let paragraphs = [
        format!("{HEADING}{}", text(&matrix.suite)),
        format!("{} {}", answer.markdown(), text(&answer.fine)),
        scales(matrix),
        if rows.is_empty() { rows } else { format!("{TABLE_HEAD}{rows}") },
        classes.map(|(name, meaning)| format!("- *{name}*: {meaning}\n")).collect(),
        format!(
            "Measured from {} on, with {}. Open `index.html` for all results, with charts and the cost of each \
             remedy. `kab publish` made these pages.",
            matrix.began.split('T').next().unwrap_or_default(),
            text(&matrix.conditions)
        ),
    ];
    let paragraphs = paragraphs.iter().map(|one| one.trim_end()).filter(|one| !one.is_empty());
    paragraphs.collect::<Vec<_>>().join("\n\n") + "\n"
}

fn finding(row: &Row) -> String {
    let result = |arm: ArmRow| match arm.number {
        Some(number) => format!("{} **{}**", arm.status.sign, text(&number.text)),
        None => format!("{} {}", arm.status.sign, arm.status.words),
    };
    let number = row.finding.as_ref().and_then(|found| found.number.as_ref());
    let [problem, remedy, baseline] = match &row.experiment {
        Some(of) => {
            let best = of.remedies.iter().rev().max_by_key(|remedy| remedy.effect);
            let remedy = best.map_or_else(
                || "–".to_owned(),
                |remedy| {
                    let limit = if remedy.managed { "" } else { " Not on a managed cluster." };
                    format!(
                        "{}<br>{}{limit}",
                        result(arms::remedy(remedy)),
                        parts(&prose(&remedy.what))
                    )
                },
            );
            [result(arms::problem(of)), remedy, result(arms::baseline(of))]
        }
        None => [number.map_or("problem", |number| &number.text), "–", "–"].map(text),
    };
    format!(
        "| [**{}**]({}/report.md){} | {} | {problem} | {remedy} | {baseline} |\n",
        text(row.heading().trim_end_matches('.')),
        row.name,
        number.map(|number| format!("<br>{}", text(&number.what))).unwrap_or_default(),
        row.class_words().map_or("–", |(name, _)| name),
    )
}
