//! Rates over time, as load tools and spreadsheets save them. One value can be ambiguous (`1.250`, `3/2/2026`), so
//! the whole column decides how it is read. Each row below the header becomes a point or a message, except for
//! comments and totals.

mod numbers;
mod table;
mod times;

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};

use crate::problem::Problem;
use crate::source::Source;
use crate::suggest::counted;
use crate::tree::Node;
use crate::unit::Span;
use table::Table;

/// The most points of a series.
const MOST: usize = 10_000;

/// How tools write that they have no value.
const NO_VALUE: [&str; 8] = ["", "-", "n/a", "#n/a", "na", "nan", "null", "none"];

/// The points in `source`, as `replay` describes the columns.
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
    if let Some(row) = rows.get(MOST) {
        let message = format!("{} points; the maximum is {MOST}", rows.len());
        return Err(row.problem(message).help("save one value per minute, or a part of the time"));
    }
    let times = times::seconds(&rows, table.separator, warnings)?;
    let rates = numbers::column(&rows, |row| &row.rate, table.separator)?;
    let mut points: Vec<_> = times.iter().copied().zip(rates).collect();
    if times.is_sorted_by(|newer, older| newer > older) {
        points.reverse();
    } else if let Some(before) = times.windows(2).position(|pair| pair[1] <= pair[0]) {
        return Err(rows[before + 1]
            .problem("the time of this row is not later than that of the previous one")
            .help("sort the rows by time, and keep one row for each time"));
    }
    let span = |key: &str| replay.and_then(|replay| replay.text_at(key)?.parse::<Span>().ok());
    let per = span("per").map_or(1.0, |per| per.duration().as_secs_f64());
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

fn is_one_of(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| word.eq_ignore_ascii_case(text))
}
