//! Renders the front page of a suite as `matrix.md`. The published README reuses its overview.

use std::fmt::Write as _;

use kab_evidence::suite::{TestedCrd, TestedParameter};
use kab_scenario::model::LimitScope;
use kab_verdict::tone::Tone;

use super::limits::SINGLE_LIMITS;
use super::{
    LIMITS_CAPTION, Limit, LimitGroup, Matrix, OutcomeRow, Row, VersionChange, VersionComparison,
};
use crate::display::labels::Status;
use crate::display::markdown::{escape, escape_prose, render};
use crate::display::prose::prose;
use crate::needs::{self, Answer, NeedResult};
use crate::output::markdown::picture;
use crate::page::PICTURE_FILE;
use crate::page::method::METHOD;

pub(super) fn markdown(matrix: &Matrix) -> String {
    render(|out| write(out, matrix))
}

fn write(out: &mut String, matrix: &Matrix) -> std::fmt::Result {
    writeln!(out, "# kab, suite {}\n\n{}\n", escape(&matrix.suite), escape(&matrix.summary))?;
    let setups = matrix.setups();
    if setups.iter().all(|(_, machine, _)| *machine == setups[0].1) {
        writeln!(out, "Started {}. {}.\n", escape(&matrix.began), escape(&matrix.conditions))?;
    } else {
        writeln!(out, "The runs have [different versions or machines](method.md).\n")?;
    }
    for note in matrix.notes() {
        writeln!(out, "{}\n", escape_prose(&prose(note)))?;
    }
    overview(out, matrix)?;
    matrix.crd.iter().try_for_each(|crd| tested_crd(out, matrix, crd))?;
    for (_, row) in matrix.overview() {
        writeln!(out, "## {}", escape(&matrix.overview_text(row)))?;
        row.not_run.iter().try_for_each(|why| writeln!(out, "\n{}", escape_prose(&prose(why))))?;
        let file = format!("{}/{PICTURE_FILE}", row.name);
        row.picture.iter().try_for_each(|shown| picture(out, shown, &file))?;
        writeln!(out)?;
    }
    writeln!(out, "## Findings\n")?;
    let heads: String = matrix
        .systems
        .iter()
        .map(|id| format!(" {} |", crate::display::labels::system(id)))
        .collect();
    writeln!(out, "| finding |{heads} what to do |")?;
    writeln!(out, "|---|{}---|", "---|".repeat(matrix.systems.len()))?;
    let rows = matrix.findings().into_iter();
    rows.flat_map(|row| [vec![row], matrix.merged_into(row)])
        .flatten()
        .try_for_each(|row| line(out, matrix, row))
}

fn tested_crd(out: &mut String, matrix: &Matrix, crd: &TestedCrd) -> std::fmt::Result {
    writeln!(out, "| {} | value | from |\n|---|---|---|", escape(&crd.kind))?;
    for TestedParameter { name, description, value, is_default } in &crd.parameters {
        let origin = if *is_default { "default" } else { "`--set`" };
        writeln!(out, "| {} | `{name}={value}` | {origin} |", escape(description))?;
    }
    writeln!(out, "\n[The calculator]({}) predicts other numbers.\n", matrix.calculator_link(crd))?;
    writeln!(out, "{}\n", escape_prose(&prose(&super::crd::remedy(crd))))
}

/// Writes the overall answer, and the tables of needs, comparisons and limits that support it.
pub(super) fn overview(out: &mut String, matrix: &Matrix) -> std::fmt::Result {
    let Answer { verdict, reason } = matrix.answer();
    writeln!(out, "{}\n", format!("**{}** {}", escape(&verdict), escape(&reason)).trim_end())?;
    if !matrix.needs.is_empty() {
        let register = if matrix.has_register {
            "[The risk register](findings.md) ranks the risks. "
        } else {
            ""
        };
        writeln!(
            out,
            "{register}To check your own needs and numbers, open `calculator.html` in a browser.\n"
        )?;
    }
    if let Some(backends) = &matrix.backends {
        writeln!(out, "## Three backends compared\n\n{}", backends.markdown())?;
    }
    if !matrix.needs.is_empty() {
        needs(out, &matrix.needs)?;
    }
    if let Some(capacity) = &matrix.capacity {
        writeln!(out, "## Loads that we tested\n\n{}", capacity.markdown())?;
        if let Some(suite) = matrix.thresholds() {
            writeln!(out, "[The thresholds](../{}/README.md) {SINGLE_LIMITS}\n", suite.folder)?;
        }
    }
    matrix.comparisons().try_for_each(|compared| comparison(out, compared))?;
    let scales = scales(matrix);
    if !scales.is_empty() {
        writeln!(out, "## How far it scales\n\n{scales}\n{LIMITS_CAPTION}\n")?;
    }
    Ok(())
}

fn needs(out: &mut String, needs: &[NeedResult]) -> std::fmt::Result {
    writeln!(out, "## What do you need?")?;
    for group in needs::groups(needs) {
        writeln!(
            out,
            "\n| {} {} | What happened | PostgreSQL and NATS |\n|---|---|---|",
            group.support.emoji(),
            group.heading
        )?;
        for row in group.needs {
            let need = row.run.map_or_else(
                || escape(row.need),
                |run| format!("[{}]({run}/report.md)", escape(row.need)),
            );
            let managed = if row.managed { "" } else { " **Not on a managed cluster.**" };
            let (sign, words) = (row.baseline.emoji(), row.baseline_label);
            writeln!(out, "| {need} | {}{managed} | {sign} {words} |", escape(&row.result))?;
        }
    }
    writeln!(out, "\n{}\n", needs::caption())
}

/// Renders `method.md`, to which the report of each run links.
pub(super) fn method(matrix: &Matrix) -> String {
    render(|out| {
        writeln!(out, "# Conditions and method\n")?;
        writeln!(out, "| day | runs | versions and machine |\n|---|---:|---|")?;
        for (day, machine, runs) in matrix.setups() {
            writeln!(out, "| {day} | {runs} | {} |", escape(machine))?;
        }
        if let Some(warning) = matrix.shared_cores_warning() {
            writeln!(out, "\n{}", escape(warning))?;
        }
        METHOD.iter().try_for_each(|paragraph| writeln!(out, "\n{}", escape(paragraph)))?;
        if !matrix.needs.is_empty() {
            writeln!(out, "\n## What the table of needs leaves out\n")?;
            for note in needs::background() {
                let source =
                    note.url.as_ref().map(|url| format!(" ([source]({url}))")).unwrap_or_default();
                writeln!(out, "- **{}:** {}{source}", note.title, note.text)?;
            }
        }
        Ok(())
    })
}

/// Renders the scaling limits in the layout of SIG Scalability (kubernetes/community,
/// sig-scalability/configs-and-limits/thresholds.md). Empty if no run searched for a limit.
fn scales(matrix: &Matrix) -> String {
    let rows = matrix.limit_groups().into_iter().map(
        |LimitGroup { run, what, objective, scope, limits }| {
            let limits: Vec<_> = limits.iter().map(limit).collect();
            let (limits, none) = (limits.join("<br>"), "–".to_owned());
            let (namespace, cluster) = match scope {
                LimitScope::Namespace => (limits, none),
                LimitScope::Cluster => (none, limits),
            };
            let (what, objective) = (escape(&what), escape(&objective));
            format!("| [{what}]({run}/report.md)<br>{objective} | {namespace} | {cluster} |\n")
        },
    );
    let rows: String = rows.collect();
    match rows.is_empty() {
        true => rows,
        false => format!(
            "| Quantity | Threshold: scope=namespace | Threshold: scope=cluster |\n|---|---|---|\n{rows}"
        ),
    }
}

/// `**76,000 to 88,000** (latest run: 88,000; 110,000 failed; bottleneck: CPU)`, with memory and durability below.
fn limit(limit: &Limit) -> String {
    let value = |end: &str| escape(end.lines().next().unwrap_or_default());
    let within =
        if limit.variant.is_empty() { String::new() } else { escape(&limit.variant) + ": " };
    let why = limit.used_up.as_ref().and_then(|why| why.split(':').next());
    let why = why.map(|why| format!("; bottleneck: {}", escape(why))).unwrap_or_default();
    let failed = value(&limit.failed);
    let failed = if limit.is_found { format!("{failed} failed{why}") } else { failed };
    let (passed, footprint) = (value(&limit.passed), escape(&limit.footprint));
    match &limit.range {
        Some(range) => {
            format!("{within}**{}** (latest run: {passed}; {failed})<br>{footprint}", escape(range))
        }
        None => format!("{within}**{passed}** ({failed})<br>{footprint}"),
    }
}

/// Writes the tables that compare Kubernetes versions or databases.
fn comparison(out: &mut String, compared: &VersionComparison) -> std::fmt::Result {
    writeln!(out, "## {}\n", escape(&compared.title()))?;
    let versions: String = compared
        .versions
        .iter()
        .map(|version| format!(" {} |", escape(&compared.name(version))))
        .collect();
    writeln!(out, "| problem | system |{versions}")?;
    writeln!(out, "|---|---|{}", "---|".repeat(compared.versions.len()))?;
    for OutcomeRow { run, system, what, found } in compared.side_by_side() {
        let found = found.iter().map(|one| format!(" {} {} |", one.sign(), escape(&one.text)));
        let found: String = found.collect();
        writeln!(out, "| [{}]({run}/report.md) | {} |{found}", escape(what), escape(system))?;
    }
    writeln!(out, "\n{}\n", escape(compared.method()))?;
    for (title, changes) in compared.tables() {
        let [since, before, then] = compared.heads();
        writeln!(out, "**{title}**\n\n| {since} | scenario | system | what | {before} | {then} |")?;
        writeln!(out, "|---|---|---|---|---|---|")?;
        for change in changes {
            let VersionChange { version, run, system, what, from, to, .. } = change;
            let sign = change.status().sign;
            let version = format!("{sign} {}", compared.name(version));
            let cells = [&version, run, system, what, from, to].map(|one| escape(one));
            writeln!(out, "| {} |", cells.join(" | "))?;
        }
        writeln!(out)?;
    }
    Ok(())
}

fn line(out: &mut String, matrix: &Matrix, row: &Row) -> std::fmt::Result {
    let (status, verdict) = row.status();
    write!(out, "| **{} {}**: {}", status.sign, escape(verdict), escape(row.heading()))?;
    row.not_run.iter().try_for_each(|reason| write!(out, "<br>{}", escape(reason)))?;
    row.saturation_warning.iter().try_for_each(|warning| write!(out, "<br>{warning}"))?;
    row.class_words().iter().try_for_each(|(name, _)| write!(out, " (*{name}*)"))?;
    let number = row.finding.as_ref().and_then(|found| found.number.as_ref());
    if let Some(what) = number.map(|number| &number.what) {
        write!(out, "<br>{}", escape(what))?;
    }
    row.bugs.iter().try_for_each(|bug| write!(out, "<br>Bug: {}", escape(bug)))?;
    write!(out, "<br>[**{0}**]({0}/report.md) |", row.name)?;
    for system in &matrix.systems {
        match row.cell(system) {
            Some(cell) => {
                let words = if cell.tone == Tone::Neutral {
                    &cell.verdict
                } else {
                    Status::of(cell.tone).words
                };
                let content: Vec<_> = cell.headline.iter().map(|line| escape(line)).collect();
                let content =
                    if content.is_empty() { words.to_owned() } else { content.join("<br>") };
                write!(out, " {} {content} |", cell.symbol)?;
            }
            None => write!(out, " {} |", escape(row.gap().unwrap_or("–")))?,
        }
    }
    let mitigation = row.finding.as_ref().and_then(|found| found.mitigation.as_ref());
    writeln!(
        out,
        " {} |",
        mitigation.map_or_else(|| "–".to_owned(), |content| escape_prose(content))
    )
}
