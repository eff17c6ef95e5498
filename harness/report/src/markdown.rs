//! The report in brief, in Markdown as GitHub renders it.

use std::fmt::Write as _;

use kab_verdict::number::Number;
use kab_verdict::tone::Tone;

use crate::finding::Finding;
use crate::page::{Card, Figure, Page, SearchSection, Section, SystemsSection, Table};
use crate::prose::Part;

/// The page as Markdown.
pub fn markdown(page: &Page) -> String {
    let mut out = String::new();
    // Writing to a String cannot fail.
    let _ = write(&mut out, page);
    out
}

fn write(out: &mut String, page: &Page) -> std::fmt::Result {
    match &page.finding {
        Some(found) => finding(out, page, found)?,
        None => writeln!(out, "# {}\n\n**{}**", text(&page.scenario), parts(&page.answer.0))?,
    }
    if !page.validity_problems.is_empty() {
        writeln!(out, "\n## These measurements are not valid\n")?;
        for (of, reasons) in &page.validity_problems {
            reasons.iter().try_for_each(|why| writeln!(out, "- {}: {}", text(of), parts(why)))?;
        }
    }
    page.costs.iter().try_for_each(|of| table(out, of))?;
    writeln!(out, "\n## What was tested\n\n{}\n", text(&page.question))?;
    if page.claims.is_empty() {
        writeln!(out, "No claim was evaluated.")?;
    }
    page.claims.iter().try_for_each(|claim| card(out, claim))?;
    if !page.controls.is_empty() {
        writeln!(out, "\n{}:\n", page.checks())?;
        page.controls.iter().try_for_each(|claim| card(out, claim))?;
    }
    page.notes.iter().try_for_each(|note| writeln!(out, "\n> {}", text(note)))?;
    page.systems.iter().try_for_each(|of| systems(out, of))?;
    page.thresholds.iter().try_for_each(|of| table(out, of))?;
    if !page.curves.is_empty() {
        writeln!(out, "\n## Over the matrix")?;
        for (figure, numbers) in &page.curves {
            image(out, page, figure)?;
            table(out, numbers)?;
        }
    }
    page.sections.iter().try_for_each(|of| section(out, of))?;
    page.searches.iter().try_for_each(|of| search(out, of))?;
    page.found.iter().try_for_each(|of| table(out, of))?;
    if !page.servers.is_empty() {
        writeln!(out, "\n## What the servers did")?;
        for of in &page.servers {
            writeln!(out, "\n{}", text(&of.title))?;
            table(out, &of.table)?;
        }
    }
    if !page.ledger.is_empty() {
        writeln!(out, "\n## Operation log")?;
    }
    page.ledger.iter().try_for_each(|of| table(out, of))?;
    writeln!(out, "\n## Events\n")?;
    if page.incidents.is_empty() {
        writeln!(out, "No process exited unexpectedly, and there were no warnings.")?;
    }
    for event in &page.incidents {
        writeln!(out, "- {}: {}", text(&event.at), text(&event.text))?;
    }
    writeln!(out, "\n## Conditions\n\n{}\n", text(&page.fidelity))?;
    pairs(out, &page.conditions)?;
    writeln!(out, "\n## Method\n\n{}\n", text(&page.method))?;
    page.limits.iter().try_for_each(|limit| writeln!(out, "- {}", text(limit)))?;
    writeln!(out, "\n## Reproduce this run\n\n```sh\n{}\n```\n", page.command.replace('`', "'"))?;
    writeln!(out, "Run {}, started {}.\n", text(&page.run), text(&page.began))?;
    pairs(out, &page.input)
}

/// What was found, how certain that is, and what to do.
fn finding(out: &mut String, page: &Page, found: &Finding) -> std::fmt::Result {
    writeln!(out, "# {}\n\n**{} {}**", parts(&found.title), found.status.sign, found.verdict)?;
    if let Some((name, meaning)) = found.class_words() {
        writeln!(out, "\nClass: **{name}** ({meaning}).")?;
    }
    if let Some(source) = &found.documented {
        writeln!(out, "\nDocumented: [{}]({}).", text(&source.says), source.url)?;
    }
    if let Some(scenario) = &found.part_of {
        writeln!(out, "\nSame cause as {}.", text(scenario))?;
    }
    if let Some(number) = &found.number {
        let contrast = number.contrast.as_ref().map(|text| format!("; {text}")).unwrap_or_default();
        let (what, of) = (text(&number.what), text(&number.of));
        writeln!(out, "\n{what}: **{}** ({of}){}.", text(&number.text), text(&contrast))?;
    }
    if found.status.tone == Tone::Neutral {
        writeln!(out, "\n{}", parts(&page.answer.0))?;
    }
    found.extent.iter().try_for_each(|line| writeln!(out, "\n- {}.", text(line)))?;
    page.proof.iter().try_for_each(|figure| image(out, page, figure))?;
    if !found.arms.is_empty() {
        writeln!(out, "\n| {} | Result | |\n|---|---:|---|", text(found.what()))?;
        for arm in &found.arms {
            let notes: Vec<_> = arm.notes.iter().map(|note| parts(note)).collect();
            let (name, value) = (text(&arm.name), text(arm.value()));
            writeln!(out, "| {name} | **{} {value}** | {} |", arm.status.sign, notes.join("<br>"))?;
        }
    } else if found.systems.len() > 1 {
        let column = |text: String| if found.has_numbers() { text + "|" } else { String::new() };
        let what = column(format!(" {} ", text(found.what())));
        writeln!(out, "\n| system | |{what}\n|---|---|{}", column("---:".to_owned()))?;
        for row in &found.systems {
            let number = row.number.as_ref().map_or_else(|| "–".to_owned(), Number::whole);
            let (system, status) = (text(&row.system), row.status);
            let number = column(format!(" {} ", text(&number)));
            writeln!(out, "| {system} | {} {} |{number}", status.sign, status.words)?;
        }
    }
    page.unequal.iter().try_for_each(|line| writeln!(out, "\n> {}", text(line)))?;
    if let Some(mitigation) = &found.mitigation {
        writeln!(out, "\nWhat to do: {}", parts(mitigation))?;
    }
    writeln!(out, "\nCertainty: {}", text(&page.certainty.join(" ")))?;
    writeln!(
        out,
        "\nValid for {}. Measure your own: `{}`",
        text(&page.valid_for),
        one_line(&page.own)
    )?;
    if !page.evidence.is_empty() {
        let known = page.evidence.iter().map(|(says, url)| format!("[{}]({url})", text(says)));
        writeln!(out, "\nKnown cases: {}.", known.collect::<Vec<_>>().join("; "))?;
    }
    Ok(())
}

/// Shows `figure`, if it has a file.
fn image(out: &mut String, page: &Page, figure: &Figure) -> std::fmt::Result {
    let Some((file, _)) = page.leading_figures().find(|(_, of)| *of == figure) else {
        return Ok(());
    };
    writeln!(out, "\n![{}: {}]({file})", text(&figure.title), text(&figure.description))
}

fn systems(out: &mut String, of: &SystemsSection) -> std::fmt::Result {
    writeln!(out, "\n## {}", text(&of.title))?;
    for of in [&of.numbers, &of.processes, &of.differences] {
        table(out, of)?;
    }
    of.unlike.iter().try_for_each(|note| writeln!(out, "\n> {}", text(note)))?;
    writeln!(out)?;
    pairs(out, &of.findings)?;
    writeln!(out, "\n{}", text(&of.how))
}

fn card(out: &mut String, card: &Card) -> std::fmt::Result {
    for outcome in &card.outcomes {
        let cells = match outcome.cells.as_str() {
            "" => String::new(),
            cells => format!(" ({})", text(cells)),
        };
        let status = outcome.status;
        writeln!(
            out,
            "- **{} {}**{cells}: {}",
            status.sign,
            status.words,
            parts(&outcome.sentence)
        )?;
        for reason in &outcome.reasons {
            writeln!(out, "  - {}", parts(reason))?;
        }
    }
    card.extent.iter().try_for_each(|line| writeln!(out, "  - {}.", text(line)))?;
    card.surprises
        .iter()
        .try_for_each(|line| writeln!(out, "  **Not as expected.** {}", text(line)))?;
    if let Some(origin) = &card.threshold {
        writeln!(out, "  - Threshold: {}", parts(origin))?;
    }
    Ok(())
}

fn section(out: &mut String, section: &Section) -> std::fmt::Result {
    writeln!(out, "\n## {}\n", text(&section.title))?;
    writeln!(out, "| | |\n|---|---:|")?;
    for tile in &section.tiles {
        let note =
            if tile.note.is_empty() { String::new() } else { format!(" ({})", text(&tile.note)) };
        let mark = if tile.bad { "**" } else { "" };
        writeln!(out, "| {} | {mark}{}{mark}{note} |", tile.label, text(&tile.value))?;
    }
    table(out, &section.latencies)?;
    writeln!(out, "\n{}", text(&section.composition))?;
    section.kinds.iter().try_for_each(|of| table(out, of))?;
    for (figure, segments) in &section.chains {
        table(out, segments)?;
        writeln!(out, "\n{}", text(&figure.caption))?;
    }
    if let Some((words, parts)) = &section.inner {
        writeln!(out, "\n{}", text(words))?;
        table(out, parts)?;
    }
    Ok(())
}

fn search(out: &mut String, search: &SearchSection) -> std::fmt::Result {
    writeln!(out, "\n## {}\n\n{}", text(&search.title), text(&search.summary))?;
    writeln!(out, "\nObjective: `{}`", one_line(&search.hold))?;
    table(out, &search.probes)
}

pub(crate) fn table(out: &mut String, table: &Table) -> std::fmt::Result {
    if table.rows.is_empty() {
        return Ok(());
    }
    let head: Vec<_> = table.head.iter().map(|head| text(head)).collect();
    writeln!(out, "\n**{}**\n\n| {} |", text(&table.caption), head.join(" | "))?;
    writeln!(out, "|---|{}", "---:|".repeat(head.len().saturating_sub(1)))?;
    for row in &table.rows {
        // On a page a second line is smaller print; here it is in brackets.
        let cell = |cell: &String| match cell.split_once('\n') {
            Some((value, interval)) => format!("{} ({})", text(value), text(interval)),
            None => text(cell),
        };
        let cells: Vec<_> = row.cells.iter().map(cell).collect();
        writeln!(out, "| {} | {} |", text(&row.name), cells.join(" | "))?;
    }
    Ok(())
}

fn pairs(out: &mut String, pairs: &[(String, String)]) -> std::fmt::Result {
    writeln!(out, "| | |\n|---|---|")?;
    pairs.iter().try_for_each(|(name, value)| writeln!(out, "| {} | {} |", text(name), text(value)))
}

pub(crate) fn parts(of: &[Part]) -> String {
    of.iter()
        .map(
            |part| {
                if part.code { format!("`{}`", one_line(&part.text)) } else { text(&part.text) }
            },
        )
        .collect()
}

/// `raw` so that Markdown shows it as it is, on one line.
pub(crate) fn text(raw: &str) -> String {
    let mut out = String::with_capacity(raw.len());
    for c in one_line(raw).chars() {
        match c {
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '&' => out.push_str("&amp;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' | '#' => out.extend(['\\', c]),
            _ => out.push(c),
        }
    }
    out
}

fn one_line(raw: &str) -> String {
    raw.split(|c: char| c.is_control()).filter(|s| !s.is_empty()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_in_a_text_is_markup() {
        assert_eq!(text("a|b\n<script> *x* `y`"), "a\\|b &lt;script&gt; \\*x\\* \\`y\\`");
        assert_eq!(text("p99.9 (40/s) - 3 %"), "p99.9 (40/s) - 3 %");
    }
}
