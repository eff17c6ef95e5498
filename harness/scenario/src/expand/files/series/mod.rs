//! Reads the request rates for `replay` from a CSV file, as load tools and spreadsheets export it.
//! A single value can be ambiguous (`1.250`, `3/2/2026`), so the whole column decides its format.
//! Except for comments and totals, no row is skipped without a message.

mod numbers;
mod table;
mod times;
mod units;

use std::sync::Arc;
use std::time::Duration;

use kab_terms::counts::counted;
use serde_json::{Value, json};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::quoted;
use crate::model::unit::Span;
use crate::parse::tree::Node;
use table::Table;

const MAX_POINTS: usize = 10_000;

/// Common spellings of a missing value.
const NO_VALUE: [&str; 8] = ["", "-", "n/a", "#n/a", "na", "nan", "null", "none"];

/// The time and the rate in one row of the file, still as text.
struct Row {
    time: String,
    rate: String,
    place: Place,
}

impl Row {
    /// The rate without its unit.
    fn number(&self) -> &str {
        units::split(&self.rate).map_or(&self.rate, |rate| rate.number)
    }

    fn problem(&self, message: impl Into<String>) -> Problem {
        Problem::new(self.place.first_line(), message)
    }
}

/// Converts `source` to a JSON list of points, using `column`, `per` and `speed` of `replay`.
pub fn points(
    source: &Arc<Source>,
    replay: Option<&Node>,
    warnings: &mut Vec<Problem>,
) -> Result<Value, Problem> {
    let table = Table::read(source, replay.and_then(|replay| replay.get("column")))?;
    let (empty, rows): (Vec<_>, Vec<_>) =
        table.rows.into_iter().partition(|row| is_one_of(&row.rate, &NO_VALUE));
    if let Some(first) = empty.first() {
        let message =
            format!("this row has no rate; kab skips {}", counted(empty.len() as u64, "such row"));
        warnings.push(first.problem(message).warning().help("write 0 if there were no requests"));
    }
    if let Some(row) = rows.get(MAX_POINTS) {
        let message = format!("{} points; the maximum is {MAX_POINTS}", rows.len());
        return Err(row.problem(message).help("save one value per minute, or a part of the time"));
    }
    let times = times::seconds(&rows, table.separator, warnings)?;
    let numbers = numbers::column(&rows, Row::number, table.separator)?;
    let factors = rows.iter().map(|row| units::split(&row.rate).map_or(1.0, |rate| rate.factor));
    let rates = numbers.into_iter().zip(factors).map(|(number, factor)| number * factor);
    let mut points: Vec<_> = times.iter().copied().zip(rates).collect();
    if times.is_sorted_by(|newer, older| newer > older) {
        points.reverse();
    } else if let Some(before) = times.windows(2).position(|pair| pair[1] <= pair[0]) {
        return Err(rows[before + 1]
            .problem("the time of this row is not later than that of the previous one")
            .help("sort the rows by time, and keep one row for each time"));
    }
    let span = |key: &str| replay.and_then(|replay| replay.text_at(key)?.parse::<Span>().ok());
    let per = period(&rows, span("per").map(|per| per.duration()))?.as_secs_f64();
    let speed =
        replay.and_then(|replay| replay.text_at("speed")?.trim_end_matches('x').parse().ok());
    let speed: f64 = speed.unwrap_or(1.0);
    let start = points.first().map_or(0.0, |(when, _)| *when);
    let point = |(when, rate): (f64, f64)| {
        let after = Duration::try_from_secs_f64((when - start) / speed).unwrap_or_default();
        json!({ "at": Span::from(after).to_string(), "rate": format!("{}/s", rate / per) })
    };
    Ok(points.into_iter().map(point).collect())
}

/// Returns the time that the rates refer to, from their unit or else from the scenario's `per`.
fn period(rows: &[Row], per: Option<Duration>) -> Result<Duration, Problem> {
    let mut with_unit = rows.iter().filter_map(|row| Some((row, units::split(&row.rate)?.period?)));
    let Some((first, period)) = with_unit.next() else {
        return Ok(per.unwrap_or(Duration::from_secs(1)));
    };
    if let Some((row, _)) = with_unit.find(|(_, other)| *other != period) {
        let message =
            format!("{} and {} have different units", quoted(&row.rate), quoted(&first.rate));
        return Err(row.problem(message).help("use the same unit in the whole column"));
    }
    if per.is_some_and(|per| per != period) {
        let message = format!("the unit of {} contradicts `per`", quoted(&first.rate));
        return Err(first.problem(message).help("remove `per`; kab uses the unit in the file"));
    }
    Ok(period)
}

fn is_one_of(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| word.eq_ignore_ascii_case(text))
}
