//! Building blocks for GitHub Markdown. All of them escape their input, which comes from scenarios and servers.

use std::fmt::Write as _;

use super::prose::{Fragment, prose};
use super::table::Table;

/// Returns the text that `write` produces.
pub(crate) fn render(write: impl FnOnce(&mut String) -> std::fmt::Result) -> String {
    let mut out = String::new();
    // Writing to a String cannot fail.
    let _ = write(&mut out);
    out
}

/// Writes `table` below its caption, unless it has no rows.
pub(crate) fn table(out: &mut String, table: &Table) -> std::fmt::Result {
    if table.rows.is_empty() {
        return Ok(());
    }
    let head: Vec<_> = table.head.iter().map(|head| escape(head)).collect();
    writeln!(out, "\n**{}**\n\n| {} |", escape(&table.caption), head.join(" | "))?;
    writeln!(out, "|---|{}", "---:|".repeat(head.len().saturating_sub(1)))?;
    for row in &table.rows {
        // HTML shows a second line in small print. Markdown cells have one line, so use brackets.
        let cell = |cell: &String| match cell.split_once('\n') {
            Some((value, interval)) => format!("{} ({})", escape(value), escape(interval)),
            None => escape(cell),
        };
        let cells: Vec<_> = row.cells.iter().map(cell).collect();
        writeln!(out, "| {} | {} |", escape(&row.name), cells.join(" | "))?;
    }
    Ok(())
}

/// Escapes plain fragments, and puts code fragments in backticks.
pub(crate) fn escape_prose(fragments: &[Fragment]) -> String {
    let markdown = |fragment: &Fragment| match fragment.code {
        true => format!("`{}`", one_line(&fragment.text)),
        false => escape_plain(&fragment.text),
    };
    fragments.iter().map(markdown).collect()
}

/// Escapes Markdown and HTML syntax except inline code, and joins the lines.
pub(crate) fn escape(raw: &str) -> String {
    let mut fragments = prose(&one_line(raw));
    // In a table, a `|` would end the cell and its code, and the rest of the code would be markup.
    for fragment in &mut fragments {
        fragment.code &= !fragment.text.contains('|');
    }
    escape_prose(&fragments)
}

fn escape_plain(raw: &str) -> String {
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

/// Replaces line breaks and other control characters with spaces.
pub(crate) fn one_line(raw: &str) -> String {
    raw.split(|c: char| c.is_control()).filter(|s| !s.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Writes a table row. Escapes each of `cells`.
pub(crate) fn table_row(out: &mut String, cells: &[&str]) -> std::fmt::Result {
    writeln!(out, "| {} |", cells.iter().map(|cell| escape(cell)).collect::<Vec<_>>().join(" | "))
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_is_escaped() {
        assert_eq!(escape("a|b\n<script> *x* `y"), "a\\|b &lt;script&gt; \\*x\\* \\`y");
        assert_eq!(escape("p99.9 (40/s) - 3 %"), "p99.9 (40/s) - 3 %");
    }

    #[test]
    fn inline_code_stays_code_unless_it_could_end_a_cell() {
        assert_eq!(escape("step `a_b` of c_d"), "step `a_b` of c\\_d");
        assert_eq!(escape("`a|<b>`"), "a\\|&lt;b&gt;");
    }
}
