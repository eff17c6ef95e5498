//! The parts of `report.md` that the full report and its published summary share.

use std::fmt::Write as _;

use kab_verdict::number::Number;
use kab_verdict::tone::Tone;

use crate::display::markdown::{escape, escape_prose, one_line, table};
use crate::finding::Finding;
use crate::page::{Card, Figure, Outcome, PICTURE_FILE, Page};
use crate::picture::{Picture, StepCell, StepTable};

/// Writes the title, the picture and the advice.
pub(super) fn top(out: &mut String, page: &Page) -> std::fmt::Result {
    match &page.finding {
        Some(found) => title(out, page, found)?,
        None => writeln!(
            out,
            "# {}\n\n**{}**\n\n{}",
            escape(&page.scenario),
            escape_prose(&page.answer.0),
            escape_prose(&page.workload)
        )?,
    }
    if !page.validity_problems.is_empty() {
        writeln!(out, "\n## These measurements are not valid\n")?;
        for (item, reasons) in &page.validity_problems {
            reasons
                .iter()
                .try_for_each(|why| writeln!(out, "- {}: {}", escape(item), escape_prose(why)))?;
        }
    }
    if let Some(shown) = &page.picture {
        match shown.table() {
            Some(steps) if !page.needs_caption(shown) => step_table(out, steps, &shown.note)?,
            _ => picture(out, shown, PICTURE_FILE)?,
        }
    }
    notes_on_verdict(out, page)?;
    page.finding.iter().try_for_each(|found| advice(out, page, found))?;
    operator_bugs(out, page)
}

fn notes_on_verdict(out: &mut String, page: &Page) -> std::fmt::Result {
    let notes = page.notes_on_verdict();
    if !notes.is_empty() {
        writeln!(out)?;
    }
    notes.iter().try_for_each(|note| writeln!(out, "> - {}", escape_prose(note)))
}

/// Writes the title, the verdict, the workload and the headline number.
fn title(out: &mut String, page: &Page, found: &Finding) -> std::fmt::Result {
    let (status, verdict) = found.badge();
    writeln!(out, "# {}\n\n**{} {verdict}**", escape_prose(&found.title), status.sign)?;
    writeln!(out, "\n{}", escape_prose(&page.workload))?;
    if let Some(number) = &found.number {
        let contrast = number.contrast.as_ref().map(|text| format!("; {text}")).unwrap_or_default();
        let (what, cell) = (escape(&number.what), escape(&number.measured_in));
        let cell = if cell.is_empty() { cell } else { format!(" ({cell})") };
        writeln!(out, "\n{what}: **{}**{cell}{}.", escape(&number.text), escape(&contrast))?;
    }
    if let Some(objective) = page.objective() {
        writeln!(out, "\n{}", escape_prose(objective))?;
    }
    found.extent.iter().try_for_each(|line| writeln!(out, "\n- {}.", escape(line)))
}

/// Writes a table of steps, or embeds the `file` of any other picture.
pub(crate) fn picture(out: &mut String, picture: &Picture, file: &str) -> std::fmt::Result {
    let Some(steps) = picture.table() else {
        return writeln!(out, "\n![{}]({file})", escape(&picture.shows));
    };
    writeln!(out, "\n{}", escape(&picture.shows))?;
    step_table(out, steps, &picture.note)
}

fn step_table(out: &mut String, steps: &StepTable, note: &str) -> std::fmt::Result {
    let heads: String = steps.columns.iter().map(|head| format!(" {} |", escape(head))).collect();
    writeln!(out, "\n| |{heads}\n|---|{}", "---|".repeat(steps.columns.len()))?;
    let cell = |cell: &Option<StepCell>| {
        let Some(cell) = cell else { return " – |".to_owned() };
        let bold = if cell.tone == Tone::Bad { "**" } else { "" };
        let detail = if cell.detail.is_empty() {
            String::new()
        } else {
            format!(" ({})", escape(&cell.detail))
        };
        format!(" {bold}{}{}{bold}{detail} |", cell.sign(), escape(&cell.text))
    };
    for row in &steps.rows {
        match row.cells.is_empty() {
            true => writeln!(
                out,
                "| **▶ {}** |{}",
                escape(&row.label),
                " |".repeat(steps.columns.len())
            )?,
            false => writeln!(
                out,
                "| {} |{}",
                escape(&row.label),
                row.cells.iter().map(cell).collect::<String>()
            )?,
        }
    }
    if note.is_empty() { Ok(()) } else { writeln!(out, "\n{}", escape(note)) }
}

/// Writes whom the finding concerns, what to do, and the remedies beside PostgreSQL.
fn advice(out: &mut String, page: &Page, found: &Finding) -> std::fmt::Result {
    if let Some(severity) = page.severity {
        let sign = page
            .warning_sign
            .as_ref()
            .map(|sign| format!(" **Warning sign:** {}", escape_prose(sign)));
        writeln!(out, "\n**Severity if it occurs:** {severity}.{}", sign.unwrap_or_default())?;
    }
    found
        .concerns()
        .iter()
        .try_for_each(|when| writeln!(out, "\n**Concerns you** {}.", escape(when)))?;
    found
        .starts()
        .iter()
        .try_for_each(|starts| writeln!(out, "\n**Starts:** {}", escape(starts)))?;
    if let Some(mitigation) = &found.mitigation {
        writeln!(out, "\n**What to do.** {}", escape_prose(mitigation))?;
    }
    if let Some(runbook) = &page.runbook {
        let name = match &runbook.address {
            Some(address) => format!("[{}]({address})", runbook.title),
            None => format!("`{}` in kab's repository", runbook.file),
        };
        writeln!(out, "\n**If it has happened,** follow the runbook {name}.")?;
    }
    if !found.arms.is_empty() {
        writeln!(out, "\n| {} | Result | |\n|---|---:|---|", escape(found.what()))?;
        for arm in &found.arms {
            let notes: Vec<_> = arm.notes.iter().map(|note| escape_prose(note)).collect();
            let (name, value) = (escape(&arm.name), escape(arm.value()));
            writeln!(out, "| {name} | **{} {value}** | {} |", arm.status.sign, notes.join("<br>"))?;
        }
    } else if found.systems.len() > 1 {
        let column = |text: String| if found.has_numbers() { text + "|" } else { String::new() };
        let what = column(format!(" {} ", escape(found.what())));
        writeln!(out, "\n| system | |{what}\n|---|---|{}", column("---:".to_owned()))?;
        for row in &found.systems {
            let number = row.number.as_ref().map_or_else(|| "–".to_owned(), Number::with_range);
            let (system, status) = (escape(&row.system), row.status);
            let number = column(format!(" {} ", escape(&number)));
            writeln!(out, "| {system} | {} {} |{number}", status.sign, row.verdict)?;
        }
    }
    if let Some((name, meaning)) = found.class_words() {
        writeln!(out, "\nClass: **{name}** ({meaning}).")?;
    }
    if let Some(source) = &found.documented {
        writeln!(out, "\nDocumented: [{}]({}).", escape(&source.says), source.url)?;
    }
    if let Some(scenario) = &found.part_of {
        writeln!(out, "\nSame cause as {}.", escape(scenario))?;
    }
    Ok(())
}

/// Writes the rows of the table of needs. They weigh several runs, so beside this run's verdict they would read as a second one.
pub(super) fn needs(out: &mut String, page: &Page) -> std::fmt::Result {
    if !page.needs.is_empty() {
        writeln!(out, "\n## What follows from this and other runs")?;
    }
    for need in &page.needs {
        let [short, label, sentence, baseline] =
            [need.short, need.label, &need.sentence, &need.baseline_text].map(escape);
        let links: String =
            need.design_runs.iter().map(|run| format!(" [{run}](../{run}/report.md)")).collect();
        writeln!(
            out,
            "\nIf you need {short}: **{label}.** {sentence} PostgreSQL and NATS: {baseline}.{links}"
        )?;
    }
    Ok(())
}

fn operator_bugs(out: &mut String, page: &Page) -> std::fmt::Result {
    for (heading, bugs) in page.operator.sections() {
        writeln!(out, "\n## {heading}")?;
        for bug in bugs {
            writeln!(out, "\n### {}\n", escape(&bug.title))?;
            bug.details.iter().try_for_each(|line| writeln!(out, "- {}", escape(line)))?;
            let command = bug.command.replace('`', "'");
            writeln!(out, "\nRepeat only this case:\n\n```sh\n{command}\n```")?;
        }
    }
    page.operator.gaps.iter().try_for_each(|gap| writeln!(out, "\n> {}", escape(gap)))?;
    if !page.operator.writes.is_empty() {
        writeln!(out, "\n## Writes of the operator\n")?;
    }
    page.operator.writes.iter().try_for_each(|write| writeln!(out, "- {}", escape(write)))
}

pub(super) fn rounds(out: &mut String, page: &Page) -> std::fmt::Result {
    let Some(rounds) = &page.rounds else { return Ok(()) };
    writeln!(out, "\n## Each round")?;
    rounds.results.iter().try_for_each(|results| table(out, results))?;
    let Some(chart) = &rounds.chart else { return Ok(()) };
    image(out, page, chart)?;
    writeln!(out, "\n<details><summary>The numbers of each round, and their ratios</summary>")?;
    rounds.values.iter().chain(&rounds.ratios).try_for_each(|numbers| table(out, numbers))?;
    writeln!(out, "\n</details>")
}

/// Writes how far to trust the finding, and how to measure it elsewhere.
pub(super) fn caveats(out: &mut String, page: &Page) -> std::fmt::Result {
    page.bias_warnings.iter().try_for_each(|line| writeln!(out, "\n> {}", escape(line)))?;
    if !page.certainty.is_empty() {
        writeln!(out, "\nCertainty: {}", escape(&page.certainty.join(" ")))?;
    }
    writeln!(
        out,
        "\nValid for {}. Measure your own: `{}`{}",
        escape(&page.valid_for),
        one_line(&page.own_cluster_command),
        match page.has_settings {
            true => ". That uses the defaults, not [this run's settings](#reproduce-this-run).",
            false => "",
        }
    )
}

/// Writes the `outcomes` of a claim as items of a list.
pub(super) fn card<'a>(
    out: &mut String,
    card: &Card,
    outcomes: impl IntoIterator<Item = &'a Outcome>,
) -> std::fmt::Result {
    for outcome in outcomes {
        let cells = match outcome.cells.as_str() {
            "" => String::new(),
            cells => format!(" ({})", escape(cells)),
        };
        let status = outcome.status;
        writeln!(
            out,
            "- **{} {}**{cells}: {}",
            status.sign,
            outcome.verdict,
            escape_prose(&outcome.sentence)
        )?;
        for reason in outcome.reasons.iter().filter(|_| outcome.is_undecided()) {
            writeln!(out, "  - {}", escape_prose(reason))?;
        }
        outcome.errors.iter().try_for_each(|line| writeln!(out, "  - {}", escape_prose(line)))?;
    }
    card.number.iter().try_for_each(|number| writeln!(out, "  - {}", escape(number)))?;
    card.extent.iter().try_for_each(|line| writeln!(out, "  - {}.", escape(line)))?;
    card.surprises
        .iter()
        .try_for_each(|line| writeln!(out, "  **Not as expected.** {}", escape(line)))
}

/// Embeds `figure` if it is also written as an SVG file.
pub(super) fn image(out: &mut String, page: &Page, figure: &Figure) -> std::fmt::Result {
    let Some((file, _)) = page.leading_figures().find(|(_, candidate)| *candidate == figure) else {
        return Ok(());
    };
    writeln!(out, "\n![{}: {}]({file})", escape(&figure.title), escape(&figure.description))
}

pub(super) fn command(out: &mut String, page: &Page) -> std::fmt::Result {
    writeln!(out, "\n## Reproduce this run\n\n```sh\n{}\n```\n", page.command.replace('`', "'"))
}
