//! Parses a CSV column of numbers, and detects whether it uses a decimal point or a decimal comma.

use super::Row;
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::quoted;

/// Returns true if `text` is a number of 0 or more, with either decimal mark.
pub(super) fn is_number(text: &str) -> bool {
    parse(text, '.').or_else(|| parse(text, ',')).is_some()
}

/// Parses `cell` of each row. Fails if the decimal mark is ambiguous or inconsistent.
/// `separator` is that of the CSV file; `;` suggests a decimal comma.
pub(super) fn column(
    rows: &[Row],
    cell: fn(&Row) -> &str,
    separator: u8,
) -> Result<Vec<f64>, Problem> {
    let (usual, other) = if separator == b';' { (',', '.') } else { ('.', ',') };
    let needs = |mark, not| {
        rows.iter().map(cell).find(|text| parse(text, mark).is_some() && parse(text, not).is_none())
    };
    let (mark, example) = match (needs(usual, other), needs(other, usual)) {
        (None, Some(example)) => (other, Some(example)),
        (example, _) => (usual, example),
    };
    let read = |row: &Row| {
        let text = cell(row);
        match (parse(text, mark), example) {
            (Some(whole), None) if separator != b',' && text.contains(other) => Err(row
                .problem(format!("{} can mean {whole} or {}", quoted(text), whole / 1e3))
                .help(format!("write `{whole}` for the first, or `{text}0` for the second"))),
            (Some(number), _) => Ok(number),
            (None, Some(example)) if is_number(text) => Err(row
                .problem(format!(
                    "{} and {} have different decimal marks",
                    quoted(text),
                    quoted(example)
                ))
                .help("use the same mark in the whole column")),
            (None, _) => Err(row
                .problem(format!("{} is not a number of 0 or more", quoted(text)))
                .help("write a number such as `12.5` or a rate such as `1.25K req/s`, or remove the row")),
        }
    };
    rows.iter().map(read).collect()
}

/// Parses `text` with this decimal `mark`. The other mark may separate thousands.
fn parse(text: &str, mark: char) -> Option<f64> {
    let text = text.replace([' ', '\u{a0}', '\u{202f}', '\'', '’'], "");
    let (whole, fraction) = text.split_at(text.find(mark).unwrap_or(text.len()));
    let groups: Vec<_> = whole.split(['.', ',']).collect();
    if let [first, middle @ .., last] = groups.as_slice() {
        // India writes 1,00,000.
        let is_grouped = (1..=3).contains(&first.len())
            && !first.starts_with('0')
            && middle.iter().all(|group| (2..=3).contains(&group.len()))
            && last.len() == 3
            && last.bytes().all(|byte| byte.is_ascii_digit());
        if !is_grouped {
            return None;
        }
    }
    let plain = groups.concat() + &fraction.replace(mark, ".");
    plain.parse().ok().filter(|number: &f64| number.is_finite() && *number >= 0.0)
}
