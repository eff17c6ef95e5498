//! `report.md`: a run's report in GitHub Markdown. It has the tables of the HTML page, but only the main charts.

mod finding;
mod summary;

use std::fmt::Write as _;

pub(crate) use finding::picture;
use finding::{card, image};
pub(crate) use summary::summary;

use crate::display::markdown::{escape, escape_prose, one_line, render, table, table_row};
use crate::display::prose::prose;
use crate::page::method::METHOD;
use crate::page::{Card, HistorySection, LoadSection, Page, SearchSection, SystemsSection};

/// Renders `report.md`.
pub fn markdown(page: &Page) -> String {
    render(|out| write(out, page))
}

fn write(out: &mut String, page: &Page) -> std::fmt::Result {
    finding::top(out, page)?;
    if page.finding.is_some() {
        finding::caveats(out, page)?;
    }
    if !page.known_cases.is_empty() {
        let known = page.known_cases.iter().map(|(says, url)| format!("[{}]({url})", escape(says)));
        writeln!(out, "\nKnown cases: {}.", known.collect::<Vec<_>>().join("; "))?;
    }
    page.costs.iter().try_for_each(|item| table(out, item))?;
    finding::rounds(out, page)?;
    writeln!(out, "\n## What was tested\n\n{}\n", escape_prose(&prose(&page.question)))?;
    if page.claims.is_empty() {
        writeln!(out, "No claim was evaluated.")?;
    }
    page.claims.iter().try_for_each(|claim| card(out, claim, &claim.outcomes))?;
    if !page.controls.is_empty() {
        writeln!(out, "\n{}:\n", page.checks())?;
        page.controls.iter().try_for_each(|claim| card(out, claim, &claim.outcomes))?;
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
    finding::command(out, page)?;
    writeln!(out, "Run {}, started {}.\n", escape(&page.run), escape(&page.began))?;
    pairs(out, &page.input)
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
