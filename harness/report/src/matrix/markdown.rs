//! The findings in Markdown as GitHub renders it.

use std::fmt::Write as _;

use kab_scenario::model::LimitScope;
use kab_verdict::tone::Tone;

use super::{LIMITS_CAPTION, Limit, Matrix, Outcomes, Row, Scale, VersionChange, Versions};
use crate::markdown::{parts, text};
use crate::needs::{self, Answer, NeedResult};
use crate::words::Status;

pub(super) fn markdown(matrix: &Matrix) -> String {
    let mut out = String::new();
    // Writing to a String cannot fail.
    let _ = write(&mut out, matrix);
    out
}

fn write(out: &mut String, matrix: &Matrix) -> std::fmt::Result {
    writeln!(out, "# kab, suite {}\n\n{}\n", text(&matrix.suite), text(&matrix.summary))?;
    writeln!(out, "Started {}. {}.\n", text(&matrix.began), text(&matrix.conditions))?;
    overview(out, matrix)?;
    writeln!(out, "## Findings\n")?;
    let heads: String =
        matrix.systems.iter().map(|id| format!(" {} |", crate::words::system(id))).collect();
    writeln!(out, "| finding |{heads} what to do |")?;
    writeln!(out, "|---|{}---|", "---|".repeat(matrix.systems.len()))?;
    let rows = matrix.findings().into_iter();
    rows.flat_map(|row| [vec![row], matrix.merged_into(row)])
        .flatten()
        .try_for_each(|row| line(out, matrix, row))
}

/// The answer, with the tables that it rests on.
pub(super) fn overview(out: &mut String, matrix: &Matrix) -> std::fmt::Result {
    let Answer { verdict, reason } = matrix.answer();
    writeln!(out, "{}\n", format!("**{}** {}", text(&verdict), text(&reason)).trim_end())?;
    if !matrix.needs.is_empty() {
        needs(out, &matrix.needs)?;
    }
    matrix.comparisons().try_for_each(|of| compared(out, of))?;
    let scales = scales(matrix);
    if !scales.is_empty() {
        writeln!(out, "## How far it scales\n\n{scales}\n{LIMITS_CAPTION}\n")?;
    }
    Ok(())
}

fn needs(out: &mut String, needs: &[NeedResult]) -> std::fmt::Result {
    writeln!(
        out,
        "| You need | Custom resources | What kab measured | PostgreSQL and NATS |\n|---|---|---|---|"
    )?;
    for row in needs {
        let need = row
            .run
            .map_or_else(|| text(row.need), |run| format!("[{}]({run}/report.md)", text(row.need)));
        let managed = if row.managed { "" } else { "<br>❌ No on a managed cluster" };
        write!(out, "| {need} | {} {}{managed} ", row.support.emoji(), text(row.label))?;
        writeln!(
            out,
            "| {} | {} {} |",
            text(&row.sentence),
            row.baseline.emoji(),
            text(&row.baseline_text)
        )?;
    }
    writeln!(out, "\n{}\n", needs::caption())?;
    for note in needs::background() {
        let source = note.url.as_ref().map(|url| format!(" ([source]({url}))")).unwrap_or_default();
        writeln!(out, "- **{}:** {}{source}", note.title, note.text)?;
    }
    writeln!(out)
}

/// How far everything scales whose limit was searched, in the form in which SIG Scalability publishes the
/// limits of Kubernetes (kubernetes/community, sig-scalability/configs-and-limits/thresholds.md); empty if
/// nothing was.
fn scales(matrix: &Matrix) -> String {
    let rows = matrix.scales().into_iter().map(|Scale { run, what, objective, scope, limits }| {
        let limits: Vec<_> = limits.iter().map(limit).collect();
        let (limits, none) = (limits.join("<br>"), "–".to_owned());
        let (namespace, cluster) = match scope {
            LimitScope::Namespace => (limits, none),
            LimitScope::Cluster => (none, limits),
        };
        let (what, objective) = (text(&what), text(&objective));
        format!("| [{what}]({run}/report.md)<br>{objective} | {namespace} | {cluster} |\n")
    });
    let rows: String = rows.collect();
    match rows.is_empty() {
        true => rows,
        false => format!(
            "| Quantity | Threshold: scope=namespace | Threshold: scope=cluster |\n|---|---|---|\n{rows}"
        ),
    }
}

/// `**76,000 to 88,000** (latest run: 88,000; 110,000 fail: CPU)`, with memory and durability below.
fn limit(of: &Limit) -> String {
    let value = |end: &str| text(end.lines().next().unwrap_or_default());
    let within = if of.of.is_empty() { String::new() } else { text(&of.of) + ": " };
    let why = of.used_up.as_ref().and_then(|why| why.split(':').next());
    let why = why.map(|why| format!(": {}", text(why))).unwrap_or_default();
    let failed = value(&of.failed);
    let failed = if of.is_found { format!("{failed} fail{why}") } else { failed };
    let (passed, footprint) = (value(&of.passed), text(&of.footprint));
    match &of.range {
        Some(range) => {
            format!("{within}**{}** (latest run: {passed}; {failed})<br>{footprint}", text(range))
        }
        None => format!("{within}**{passed}** ({failed})<br>{footprint}"),
    }
}

/// What changed from version to version.
fn compared(out: &mut String, of: &Versions) -> std::fmt::Result {
    writeln!(out, "## {}\n", text(&of.title()))?;
    let versions: String =
        of.versions.iter().map(|version| format!(" {} |", text(of.name(version)))).collect();
    writeln!(out, "| problem | system |{versions}")?;
    writeln!(out, "|---|---|{}", "---|".repeat(of.versions.len()))?;
    for Outcomes { run, system, what, found } in of.side_by_side() {
        let found = found.iter().map(|one| format!(" {} {} |", one.sign(), text(&one.text)));
        let found: String = found.collect();
        writeln!(out, "| [{}]({run}/report.md) | {} |{found}", text(what), text(system))?;
    }
    writeln!(out, "\n{}\n", text(of.method()))?;
    for (title, changes) in of.tables() {
        let [since, before, then] = of.heads();
        writeln!(out, "**{title}**\n\n| {since} | scenario | system | what | {before} | {then} |")?;
        writeln!(out, "|---|---|---|---|---|---|")?;
        for change in changes {
            let VersionChange { version, run, system, what, from, to, .. } = change;
            let sign = change.status().sign;
            let version = format!("{sign} {}", of.name(version));
            let cells = [&version, run, system, what, from, to].map(|one| text(one));
            writeln!(out, "| {} |", cells.join(" | "))?;
        }
        writeln!(out)?;
    }
    Ok(())
}

fn line(out: &mut String, matrix: &Matrix, row: &Row) -> std::fmt::Result {
    let (status, verdict) = row.status();
    write!(out, "| **{} {}**: {}", status.sign, text(verdict), text(row.heading()))?;
    row.class_words().iter().try_for_each(|(name, _)| write!(out, " (*{name}*)"))?;
    let number = row.finding.as_ref().and_then(|found| found.number.as_ref());
    if let Some(what) = number.map(|number| &number.what) {
        write!(out, "<br>{}", text(what))?;
    }
    write!(out, "<br>[**{0}**]({0}/report.md) |", row.name)?;
    for system in &matrix.systems {
        match row.cell(system) {
            Some(cell) => {
                let words = if cell.tone == Tone::Neutral {
                    &cell.verdict
                } else {
                    Status::of(cell.tone).words
                };
                let said: Vec<_> = cell.headline.iter().map(|line| text(line)).collect();
                let said = if said.is_empty() { words.to_owned() } else { said.join("<br>") };
                write!(out, " {} {said} |", cell.symbol)?;
            }
            None => write!(out, " {} |", text(row.gap().unwrap_or("–")))?,
        }
    }
    let mitigation = row.finding.as_ref().and_then(|found| found.mitigation.as_ref());
    writeln!(out, " {} |", mitigation.map_or_else(|| "–".to_owned(), |said| parts(said)))
}
