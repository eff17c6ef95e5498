//! Finds the separator, the header, and the columns of time and rate in a CSV file.

use std::sync::Arc;

use super::numbers::is_number;
use super::times::{has_date, is_clock};
use super::{Row, is_one_of, units};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::parse::tree::Node;

const TIME_HEADERS: [&str; 8] =
    ["timestamp", "time", "date", "datetime", "at", "zeit", "heure", "hora"];

/// Labels in the time column that mark a summary row.
const TOTALS: [&str; 7] = ["total", "totals", "grand total", "sum", "average", "summe", "gesamt"];

/// How many lines decide the separator and the header.
const SAMPLE_LINES: usize = 100;

/// The data rows of a CSV file, reduced to time and rate.
pub(super) struct Table {
    pub separator: u8,
    pub rows: Vec<Row>,
}

struct Line {
    cells: Vec<String>,
    place: Place,
}

impl Line {
    fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }

    fn count(&self, is: impl Fn(&str) -> bool) -> usize {
        self.cells.iter().filter(|cell| is(cell)).count()
    }

    fn values(&self) -> usize {
        self.count(|cell| is_rate(cell) || is_clock(cell) || has_date(cell))
    }

    /// False for `#VALUE!` and `#####`, which are errors of a spreadsheet.
    fn is_comment(&self) -> bool {
        self.cell(0).starts_with("# ") || self.cell(0).starts_with('#') && self.values() == 0
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.cells.iter().position(|cell| cell.eq_ignore_ascii_case(name))
    }

    fn problem(&self, message: impl Into<String>) -> Problem {
        Problem::new(self.place.first_line(), message)
    }
}

impl Table {
    /// Parses `source`. `selected` names the rate column, if the scenario sets one.
    pub fn read(source: &Arc<Source>, selected: Option<&Node>) -> Result<Self, Problem> {
        let separator = separator(source);
        let mut lines: Vec<_> = lines(source, separator).collect();
        let header = take_header(&mut lines, selected.and_then(Node::text)).ok_or_else(|| {
            Problem::new(Place::new(source, 0..source.text().len()).first_line(), "this file has no table")
                .help("save a column of times and a column of rates, separated by commas, semicolons or tabs")
        })?;
        lines.retain(|line| !line.is_comment() && line.cells != header.cells);
        let time = time_columns(&header, &lines);
        let rate = rate_column(&header, &lines, &time, selected)?;
        let mut rows = Vec::new();
        for line in lines {
            if line.cells.iter().skip(header.cells.len()).any(|cell| is_rate(cell)) {
                return Err(line
                    .problem("this row has more columns than the header")
                    .help("put a number that contains a comma in quotes, or name each column"));
            }
            let parts: Vec<_> = time.iter().map(|column| line.cell(*column)).collect();
            let time = parts.join(" ").trim().to_owned();
            if !is_one_of(time.trim_end_matches(':'), &TOTALS) {
                rows.push(Row { time, rate: line.cell(rate).to_owned(), place: line.place });
            }
        }
        Ok(Self { separator, rows })
    }
}

fn is_rate(cell: &str) -> bool {
    units::split(cell).is_some()
}

/// The separator that gives the most rows of values. A comma can also be in numbers, so it loses a tie.
fn separator(source: &Arc<Source>) -> u8 {
    let score = |separator: &u8| {
        let split: Vec<_> = lines(source, *separator)
            .take(SAMPLE_LINES)
            .filter(|line| line.cells.len() > 1)
            .collect();
        (split.iter().filter(|line| line.values() > 1).count(), split.len())
    };
    b",|;\t".iter().copied().max_by_key(score).unwrap_or(b',')
}

/// The lines that are not empty.
fn lines(source: &Arc<Source>, separator: u8) -> impl Iterator<Item = Line> {
    let text = source.text();
    let reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes());
    // A flexible reader of valid UTF-8 in memory returns no errors.
    let all = reader.into_records().flatten().map(move |record| {
        // A position lies before the empty lines that the reader skipped.
        let rest = record.position().and_then(|at| text.get(usize::try_from(at.byte()).ok()?..));
        let start = text.len() - rest.unwrap_or(text).trim_start_matches(['\r', '\n']).len();
        let cells = record.iter().map(|cell| cell.trim().trim_matches('"').to_owned()).collect();
        Line { cells, place: Place::new(source, start..text.len()) }
    });
    all.filter(|line| line.cells.iter().any(|cell| !cell.is_empty()))
}

/// Removes the header and the titles above it. The columns of a file without a header are named 1, 2, and so on.
fn take_header(lines: &mut Vec<Line>, selected: Option<&str>) -> Option<Line> {
    let is_wide = |line: &Line| line.count(|cell| !cell.is_empty()) > 1;
    let has_known_name = |line: &Line| {
        let selected = selected.filter(|name| !is_number(name));
        let mut names = TIME_HEADERS.iter().copied().chain(selected);
        names.any(|name| line.position(name).is_some())
            && line.count(|cell| has_date(cell) || is_clock(cell)) == 0
    };
    let above = lines
        .iter()
        .take(SAMPLE_LINES)
        .take_while(|line| line.values() < 2 || has_known_name(line));
    let above: Vec<_> = above.collect();
    let known = above.iter().rposition(|line| line.cells.len() > 1 && has_known_name(line));
    let words = || above.iter().rposition(|line| is_wide(line) && line.values() == 0);
    if let Some(header) = known.or_else(words) {
        return lines.drain(..=header).next_back();
    }
    let first = lines.iter().position(|line| line.cells.len() > 1 && line.values() > 0)?;
    lines.drain(..first);
    let cells = (1..=lines[0].cells.len()).map(|number| number.to_string()).collect();
    Some(Line { cells, place: lines[0].place.clone() })
}

/// One column, or one for the date and one for the time of day.
fn time_columns(header: &Line, lines: &[Line]) -> Vec<usize> {
    let with = |is: fn(&str) -> bool| lines.first()?.cells.iter().position(|cell| is(cell));
    let named = TIME_HEADERS.iter().find_map(|name| header.position(name));
    match (with(|cell| has_date(cell) && !cell.contains(':')), with(is_clock)) {
        (Some(date), Some(clock)) if named.is_none_or(|named| named == date || named == clock) => {
            vec![date, clock]
        }
        (_, clock) => vec![
            named
                .or_else(|| with(has_date))
                .or(clock)
                .or_else(|| with(|cell| !cell.is_empty()))
                .unwrap_or(0),
        ],
    }
}

/// The selected column, or else the only one with numbers.
fn rate_column(
    header: &Line,
    lines: &[Line],
    time: &[usize],
    selected: Option<&Node>,
) -> Result<usize, Problem> {
    let others = || (0..header.cells.len()).filter(|column| !time.contains(column));
    // A column of `12 MB` counts, so that it is reported, and no other column takes its place.
    let has_digits = |cell: &str| is_number(cell) || cell.starts_with(|c: char| c.is_ascii_digit());
    let numeric: Vec<_> =
        others().filter(|column| lines.iter().any(|line| has_digits(line.cell(*column)))).collect();
    let names: Vec<_> = numeric.iter().map(|column| quoted(header.cell(*column))).collect();
    let help = match names.is_empty() {
        true => "write a time and a rate in each row, such as `60,12.5`".to_owned(),
        false => format!("select the rate with `column`: {}", names.join(", ")),
    };
    let Some(selected) = selected else {
        return match numeric[..] {
            [only] => Ok(only),
            [] => Err(header.problem("this file has no column with rates").help(help)),
            _ => Err(header.problem("this file has several columns with numbers").help(help)),
        };
    };
    let name = selected.text().unwrap_or_default();
    match header.position(name) {
        Some(column) if numeric.contains(&column) => Ok(column),
        Some(_) => {
            Err(selected.problem(format!("the column {} has no rates", quoted(name))).help(help))
        }
        None => Err(selected
            .problem(format!("the file has no column {}", quoted(name)))
            .maybe_help(suggestion(name, others().map(|column| header.cell(column))))),
    }
}
