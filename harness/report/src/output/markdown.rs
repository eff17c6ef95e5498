//! `report.md`: a run's report in GitHub Markdown. It has the tables of the HTML page, but only the main charts.

use std::fmt::Write as _;

use kab_verdict::number::Number;
use kab_verdict::tone::Tone;

use crate::display::markdown::{escape, escape_prose, one_line, render, table, table_row};
use crate::finding::Finding;
use crate::page::method::METHOD;
use crate::page::{
    Card, Figure, HistorySection, LoadSection, PICTURE_FILE, Page, SearchSection, SystemsSection,
};
use crate::picture::{Picture, StepCell};

/// Renders `report.md`.
pub fn markdown(page: &Page) -> String {
    render(|out| write(out, page))
}

fn write(out: &mut String, page: &Page) -> std::fmt::Result {
    match &page.finding {
        Some(found) => finding(out, page, found)?,
        None => {
            writeln!(out, "# {}\n\n**{}**", escape(&page.scenario), escape_prose(&page.answer.0))?;
        }
    }
    if !page.validity_problems.is_empty() {
        writeln!(out, "\n## These measurements are not valid\n")?;
        for (item, reasons) in &page.validity_problems {
            reasons
                .iter()
                .try_for_each(|why| writeln!(out, "- {}: {}", escape(item), escape_prose(why)))?;
        }
    }
    page.picture.iter().try_for_each(|shown| picture(out, shown, PICTURE_FILE))?;
    page.finding.iter().try_for_each(|found| advice(out, page, found))?;
    operator_bugs(out, page)?;
    page.costs.iter().try_for_each(|item| table(out, item))?;
    writeln!(out, "\n## What was tested\n\n{}\n", escape(&page.question))?;
    if page.claims.is_empty() {
        writeln!(out, "No claim was evaluated.")?;
    }
    page.claims.iter().try_for_each(|claim| card(out, claim))?;
    if !page.controls.is_empty() {
        writeln!(out, "\n{}:\n", page.checks())?;
        page.controls.iter().try_for_each(|claim| card(out, claim))?;
    }
    if !page.claims.is_empty() {
        writeln!(out, "\n<details><summary>How this was decided</summary>\n")?;
        page.claims.iter().chain(&page.controls).try_for_each(|claim| decision(out, claim))?;
        writeln!(out, "\n</details>")?;
    }
    page.notes.iter().try_for_each(|note| writeln!(out, "\n> {}", escape(note)))?;
    page.histories.iter().try_for_each(|item| history(out, page, item))?;
    page.systems.iter().try_for_each(|item| systems(out, item))?;
    page.thresholds.iter().try_for_each(|item| table(out, item))?;
    if !page.curves.is_empty() {
        writeln!(out, "\n## Over the matrix")?;
        for (figure, numbers) in &page.curves {
            image(out, page, figure)?;
            table(out, numbers)?;
        }
    }
    page.loads.iter().try_for_each(|item| section(out, item))?;
    page.searches.iter().try_for_each(|item| search(out, item))?;
    page.step_results.iter().try_for_each(|item| table(out, item))?;
    if !page.servers.is_empty() {
        writeln!(out, "\n## What the servers did")?;
        for item in &page.servers {
            writeln!(out, "\n{}", escape(&item.title))?;
            table(out, &item.table)?;
        }
    }
    if !page.operation_log.is_empty() {
        writeln!(out, "\n## Operation log")?;
    }
    page.operation_log.iter().try_for_each(|item| table(out, item))?;
    writeln!(out, "\n## Events\n")?;
    if page.incidents.is_empty() {
        writeln!(out, "No process exited unexpectedly, and there were no warnings.")?;
    }
    for event in &page.incidents {
        writeln!(out, "- {}: {}", escape(&event.at), escape(&event.text))?;
    }
    writeln!(out, "\n## Conditions\n\n{}\n", escape(&page.fidelity))?;
    pairs(out, &page.conditions)?;
    writeln!(out, "\n## Method\n")?;
    page.limitations.iter().try_for_each(|limit| writeln!(out, "- {}", escape(limit)))?;
    match page.in_suite {
        true => {
            writeln!(out, "\n[The method](../method.md) is the same for all runs of the suite.")?;
        }
        false => {
            METHOD.iter().try_for_each(|paragraph| writeln!(out, "\n{}", escape(paragraph)))?;
        }
    }
    writeln!(out, "\n## Reproduce this run\n\n```sh\n{}\n```\n", page.command.replace('`', "'"))?;
    writeln!(out, "Run {}, started {}.\n", escape(&page.run), escape(&page.began))?;
    pairs(out, &page.input)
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

/// Writes the title, the verdict and the headline number.
fn finding(out: &mut String, page: &Page, found: &Finding) -> std::fmt::Result {
    writeln!(
        out,
        "# {}\n\n**{} {}**",
        escape_prose(&found.title),
        found.status.sign,
        found.verdict
    )?;
    if let Some(number) = &found.number {
        let contrast = number.contrast.as_ref().map(|text| format!("; {text}")).unwrap_or_default();
        let (what, cell) = (escape(&number.what), escape(&number.measured_in));
        let cell = if cell.is_empty() { cell } else { format!(" ({cell})") };
        writeln!(out, "\n{what}: **{}**{cell}{}.", escape(&number.text), escape(&contrast))?;
    }
    if found.status.tone == Tone::Neutral {
        writeln!(out, "\n{}", escape_prose(&page.answer.0))?;
    }
    found.extent.iter().try_for_each(|line| writeln!(out, "\n- {}.", escape(line)))
}

/// Writes a table of steps, or embeds the `file` of any other picture.
pub(crate) fn picture(out: &mut String, picture: &Picture, file: &str) -> std::fmt::Result {
    let Some(steps) = picture.table() else {
        return writeln!(out, "\n![{}]({file})", escape(&picture.shows));
    };
    let heads: String = steps.columns.iter().map(|head| format!(" {} |", escape(head))).collect();
    writeln!(
        out,
        "\n{}\n\n| |{heads}\n|---|{}",
        escape(&picture.shows),
        "---|".repeat(steps.columns.len())
    )?;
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
    if picture.note.is_empty() { Ok(()) } else { writeln!(out, "\n{}", escape(&picture.note)) }
}

/// Writes whom the finding concerns, what to do, the remedies beside PostgreSQL, and how far to trust it.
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
            writeln!(out, "| {system} | {} {} |{number}", status.sign, status.words)?;
        }
    }
    page.bias_warnings.iter().try_for_each(|line| writeln!(out, "\n> {}", escape(line)))?;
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
    if let Some((name, meaning)) = found.class_words() {
        writeln!(out, "\nClass: **{name}** ({meaning}).")?;
    }
    if let Some(source) = &found.documented {
        writeln!(out, "\nDocumented: [{}]({}).", escape(&source.says), source.url)?;
    }
    if let Some(scenario) = &found.part_of {
        writeln!(out, "\nSame cause as {}.", escape(scenario))?;
    }
    writeln!(out, "\nCertainty: {}", escape(&page.certainty.join(" ")))?;
    writeln!(
        out,
        "\nValid for {}. Measure your own: `{}`{}",
        escape(&page.valid_for),
        one_line(&page.own_cluster_command),
        match page.has_settings {
            true => ". That uses the defaults, not [this run's settings](#reproduce-this-run).",
            false => "",
        }
    )?;
    if !page.known_cases.is_empty() {
        let known = page.known_cases.iter().map(|(says, url)| format!("[{}]({url})", escape(says)));
        writeln!(out, "\nKnown cases: {}.", known.collect::<Vec<_>>().join("; "))?;
    }
    Ok(())
}

/// Embeds `figure` if it is also written as an SVG file.
fn image(out: &mut String, page: &Page, figure: &Figure) -> std::fmt::Result {
    let Some((file, _)) = page.leading_figures().find(|(_, candidate)| *candidate == figure) else {
        return Ok(());
    };
    writeln!(out, "\n![{}: {}]({file})", escape(&figure.title), escape(&figure.description))
}

fn history(out: &mut String, page: &Page, section: &HistorySection) -> std::fmt::Result {
    let (sign, result) = (section.status.sign, escape_prose(&section.result));
    writeln!(
        out,
        "\n## {}\n\n**{sign} {result}** {}",
        escape(&section.title),
        escape(&section.extent)
    )?;
    for example in &section.examples {
        writeln!(
            out,
            "\n### {}\n\n{}\n\n{}\n",
            example.title,
            example.sentence,
            escape(&example.context)
        )?;
        for (operation, source) in &example.operations {
            writeln!(out, "- {}\n  - {}", escape(operation), escape(source))?;
        }
        image(out, page, &example.timeline)?;
    }
    if !section.examples.is_empty() {
        writeln!(
            out,
            "\n{}\n\n```sh\n{}\n```",
            HistorySection::REPEAT,
            page.command.replace('`', "'")
        )?;
    }
    let Some(availability) = &section.availability else { return Ok(()) };
    table(out, availability)?;
    writeln!(out, "\n{}\n", escape(&section.availability_note))?;
    writeln!(out, "| start and fault | what proves its effect |\n|---|---|")?;
    section.faults.iter().try_for_each(|(fault, effect)| table_row(out, &[fault, effect]))
}

fn systems(out: &mut String, section: &SystemsSection) -> std::fmt::Result {
    writeln!(out, "\n## {}", escape(&section.title))?;
    for numbers in [&section.numbers, &section.processes, &section.differences] {
        table(out, numbers)?;
    }
    section.load_warnings.iter().try_for_each(|note| writeln!(out, "\n> {}", escape(note)))?;
    writeln!(out)?;
    pairs(out, &section.limitations)
}

fn card(out: &mut String, card: &Card) -> std::fmt::Result {
    for outcome in &card.outcomes {
        let cells = match outcome.cells.as_str() {
            "" => String::new(),
            cells => format!(" ({})", escape(cells)),
        };
        let status = outcome.status;
        writeln!(
            out,
            "- **{} {}**{cells}: {}",
            status.sign,
            status.words,
            escape_prose(&outcome.sentence)
        )?;
        for reason in outcome.reasons.iter().filter(|_| outcome.is_undecided()) {
            writeln!(out, "  - {}", escape_prose(reason))?;
        }
    }
    card.number.iter().try_for_each(|number| writeln!(out, "  - {}", escape(number)))?;
    card.extent.iter().try_for_each(|line| writeln!(out, "  - {}.", escape(line)))?;
    card.surprises
        .iter()
        .try_for_each(|line| writeln!(out, "  **Not as expected.** {}", escape(line)))
}

/// Writes the values that decided a claim, and the origin of its threshold.
fn decision(out: &mut String, card: &Card) -> std::fmt::Result {
    writeln!(out, "- {}", escape(&card.claim))?;
    for outcome in card.outcomes.iter().filter(|outcome| !outcome.is_undecided()) {
        let sign = outcome.status.sign;
        outcome
            .reasons
            .iter()
            .try_for_each(|reason| writeln!(out, "  - {sign} {}", escape_prose(reason)))?;
    }
    if let Some(origin) = &card.threshold {
        writeln!(out, "  - Threshold: {}", escape_prose(origin))?;
    }
    Ok(())
}

fn section(out: &mut String, section: &LoadSection) -> std::fmt::Result {
    writeln!(out, "\n## {}\n", escape(&section.title))?;
    writeln!(out, "| | |\n|---|---:|")?;
    for tile in &section.tiles {
        let note =
            if tile.note.is_empty() { String::new() } else { format!(" ({})", escape(&tile.note)) };
        let mark = if tile.bad { "**" } else { "" };
        writeln!(out, "| {} | {mark}{}{mark}{note} |", tile.label, escape(&tile.value))?;
    }
    table(out, &section.latencies)?;
    writeln!(out, "\n{}", escape(&section.composition))?;
    section.kinds.iter().try_for_each(|kinds| table(out, kinds))?;
    for (figure, segments) in &section.chains {
        table(out, segments)?;
        writeln!(out, "\n{}", escape(&figure.caption))?;
    }
    if let Some((words, parts)) = &section.apiserver {
        writeln!(out, "\n{}", escape(words))?;
        table(out, parts)?;
    }
    Ok(())
}

fn search(out: &mut String, search: &SearchSection) -> std::fmt::Result {
    writeln!(out, "\n## {}\n\n{}", escape(&search.title), escape(&search.summary))?;
    writeln!(out, "\nObjective: `{}`", one_line(&search.objective))?;
    table(out, &search.probes)
}

fn pairs(out: &mut String, pairs: &[(String, String)]) -> std::fmt::Result {
    writeln!(out, "| | |\n|---|---|")?;
    pairs.iter().try_for_each(|(name, value)| table_row(out, &[name, value]))
}
