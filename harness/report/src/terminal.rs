//! What was found, and the systems side by side, as text for a terminal.

use kab_verdict::tone::Tone;

use crate::finding::Finding;
use crate::page::{Card, Page, Table};
use crate::prose::Part;
use crate::words::Status;

/// What was found and what became of each claim on `page`, the finding first.
pub fn verdicts(page: &Page) -> String {
    let mut lines = vec![match &page.finding {
        Some(found) => format!("{}: {}", painted(found.status, found.verdict), words(&found.title)),
        None => words(&page.answer.0),
    }];
    page.finding.iter().for_each(|found| summary(found, &mut lines));
    lines.push(String::new());
    page.claims.iter().chain(&page.controls).for_each(|card| claim(card, &mut lines));
    lines.join("\n") + "\n"
}

/// The class of the finding, and its number in each arm.
fn summary(found: &Finding, lines: &mut Vec<String>) {
    lines.extend(found.class_words().map(|(name, meaning)| format!("  Class: {name} ({meaning})")));
    lines.extend(found.number.iter().map(|number| match found.arms.is_empty() {
        true => plain(&format!("  {}: {} ({})", number.what, number.text, number.of)),
        false => plain(&format!("  {}:", number.what)),
    }));
    let width = found.arms.iter().map(|arm| arm.value().chars().count()).max().unwrap_or(0);
    for arm in &found.arms {
        let value = painted(arm.status, &format!("{:>width$}", plain(arm.value())));
        lines.push(format!("    {value}  {}", plain(&arm.name)));
        lines
            .extend(arm.notes.iter().map(|note| format!("{:width$}          {}", "", words(note))));
    }
}

fn claim(card: &Card, lines: &mut Vec<String>) {
    let check = if card.control { "control check " } else { "" };
    for outcome in &card.outcomes {
        let cells = match outcome.cells.as_str() {
            "" => String::new(),
            cells => format!(" [{}]", plain(cells)),
        };
        let (status, sentence) = (outcome.status, words(&outcome.sentence));
        let status = painted(status, &format!("{check}{}", status.words));
        lines.push(format!("{status}: {sentence}{cells}"));
        lines.extend(outcome.reasons.iter().map(|reason| format!("  {}", words(reason))));
    }
    lines.extend(card.extent.iter().map(|line| format!("  {}.", plain(line))));
    lines.extend(card.surprises.iter().map(|line| format!("  Not as expected. {}", plain(line))));
}

/// `text` behind its sign, in the colour that it has on all pages: red for a problem, green for
/// none. Whoever prints it leaves the colours out where they are not wanted.
fn painted(status: Status, text: &str) -> String {
    let colour = match status.tone {
        Tone::Bad => 31,
        Tone::Good => 32,
        Tone::Neutral => 90,
    };
    format!("\x1b[{colour}m{} {text}\x1b[0m", status.sign)
}

fn words(of: &[Part]) -> String {
    of.iter().map(|part| plain(&part.text)).collect()
}

/// The numbers of the systems on `page`, if there are several, and its costs, in columns.
pub fn side_by_side(page: &Page) -> String {
    let sections = page.systems.iter();
    let tables = sections.map(|of| format!("{}\n\n{}", plain(&of.title), text(&of.numbers)));
    let costs = page.costs.iter().map(|of| format!("{}\n\n{}", plain(&of.caption), text(of)));
    tables.chain(costs).collect::<Vec<_>>().join("\n")
}

/// `table` with its columns under each other; a second line of a cell is on the
/// line below it.
fn text(table: &Table) -> String {
    let mut lines: Vec<Vec<String>> = vec![table.head.iter().map(|head| plain(head)).collect()];
    for row in &table.rows {
        let cells: Vec<Vec<&str>> = std::iter::once(row.name.as_str())
            .chain(row.cells.iter().map(String::as_str))
            .map(|cell| cell.lines().collect())
            .collect();
        let height = cells.iter().map(Vec::len).max().unwrap_or(1);
        for line in 0..height {
            let part = |cell: &Vec<&str>| plain(cell.get(line).copied().unwrap_or_default());
            lines.push(cells.iter().map(part).collect());
        }
    }
    let wide = |column: usize| {
        lines.iter().filter_map(|line| line.get(column)).map(|cell| cell.chars().count()).max()
    };
    let widths: Vec<usize> =
        (0..table.head.len()).map(|column| wide(column).unwrap_or_default()).collect();
    let mut out = String::new();
    for line in &lines {
        let cells =
            line.iter().zip(&widths).enumerate().map(|(column, (cell, width))| match column {
                0 => format!("{cell:<width$}"),
                _ => format!("{cell:>width$}"),
            });
        out.push_str(cells.collect::<Vec<_>>().join("   ").trim_end());
        out.push('\n');
    }
    out
}

/// `text` without anything that a terminal would obey.
fn plain(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::Row;

    #[test]
    fn a_problem_is_red_and_has_a_sign() {
        let said = |tone| painted(Status::of(tone), "said");
        assert_eq!(said(Tone::Bad), "\x1b[31m✗ said\x1b[0m");
        assert_eq!(said(Tone::Good), "\x1b[32m✓ said\x1b[0m");
    }

    #[test]
    fn columns_stand_under_each_other() {
        let row = |name: &str, cells: [&str; 2]| Row {
            swatch: None,
            name: name.into(),
            cells: cells.map(str::to_owned).into(),
        };
        let table = Table {
            caption: String::new(),
            head: ["", "naive", "hardened"].map(str::to_owned).into(),
            rows: vec![row("p99", ["1.00 µs\n0.9 to 2", "no data"]), row("lo\u{7}st", ["0", "10"])],
        };
        let wanted = [
            "          naive   hardened",
            "p99     1.00 µs    no data",
            "       0.9 to 2",
            "lost          0         10",
            "",
        ];
        assert_eq!(text(&table), wanted.join("\n"));
    }
}
