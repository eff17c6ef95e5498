//! Parses the time column of a CSV file: numbers, times of day, or dates in common formats.

use std::ops::Range;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::Row;
use super::numbers::{self, is_number};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::quoted;

const DAY: f64 = 86_400.0;

/// Spreadsheets count days since 1900. These are the years 1995 to 2064.
const SPREADSHEET_DAYS: Range<f64> = 35_000.0..60_000.0;

/// Forms of a date whose punctuation was replaced by spaces.
const DAY_FIRST: [&str; 2] = ["%d %m %Y", "%d %m %y"];
const MONTH_FIRST: [&str; 2] = ["%m %d %Y", "%m %d %y"];
const UNAMBIGUOUS: [&str; 6] =
    ["%Y %m %d", "%d %b %Y", "%d %B %Y", "%b %d %Y", "%B %d %Y", "%d %b %y"];

/// Returns true if `text` is a date, with or without a time of day.
pub(super) fn has_date(text: &str) -> bool {
    parse_date(text, DAY_FIRST).or_else(|| parse_date(text, MONTH_FIRST)).is_some()
}

/// Returns true if `text` is a time without a date, such as `23:58:00` or `11:58 PM`.
pub(super) fn is_clock(text: &str) -> bool {
    clock(text, false).is_some()
}

/// Returns the time of each row in seconds from an arbitrary epoch. The first row decides the
/// format.
pub(super) fn seconds(
    rows: &[Row],
    separator: u8,
    warnings: &mut Vec<Problem>,
) -> Result<Vec<f64>, Problem> {
    let Some(first) = rows.first() else { return Ok(Vec::new()) };
    let unreadable = |index: usize| {
        let (row, time) = (&rows[index], quoted(&rows[index].time));
        let message = match index {
            _ if row.time.is_empty() => "this row has no time".to_owned(),
            0 => format!("{time} is not a time that kab knows"),
            _ => format!("{time} is not a time like {} in the first row", quoted(&first.time)),
        };
        row.problem(message)
            .help("write all times in one form: seconds, 2026-01-31 12:00:00, or 31.01.2026 12:00")
    };
    if is_number(&first.time) {
        parse_rows(rows, |time| is_number(time).then_some(0.0)).map_err(unreadable)?;
        Ok(from_numbers(&numbers::column(rows, |row| &row.time, separator)?, first, warnings))
    } else if is_clock(&first.time) {
        if first.time.split(':').count() == 2 && !first.time.ends_with(['m', 'M']) {
            let message =
                format!("kab reads times like {} as minutes and seconds", quoted(&first.time));
            warnings.push(
                first.problem(message).warning().help("write hours, minutes and seconds: 09:30:00"),
            );
        }
        parse_rows(rows, |time| clock(time, false)).map(across_midnight).map_err(unreadable)
    } else {
        from_dates(rows).map_err(unreadable)
    }
}

/// All times, or the index of the first row that `read` rejects.
fn parse_rows(rows: &[Row], read: impl Fn(&str) -> Option<f64>) -> Result<Vec<f64>, usize> {
    rows.iter().enumerate().map(|(index, row)| read(&row.time).ok_or(index)).collect()
}

fn from_numbers(numbers: &[f64], first: &Row, warnings: &mut Vec<Problem>) -> Vec<f64> {
    let shortest_step = gaps(numbers).fold(f64::INFINITY, f64::min);
    if shortest_step <= 1.0 && numbers.iter().all(|number| SPREADSHEET_DAYS.contains(number)) {
        // As seconds, these would be more than 20 rows a second.
        if shortest_step < 0.05 {
            return numbers.iter().map(|days| (days * DAY).round()).collect();
        }
        let message = format!(
            "kab reads {} as seconds, but it can be a spreadsheet's date",
            quoted(&first.time)
        );
        warnings.push(
            first
                .problem(message)
                .warning()
                .help("save dates as 2026-01-31 12:00:00, or count seconds from 0"),
        );
    }
    // Nanoseconds, microseconds and milliseconds since 1970 are larger than seconds ever are.
    let per_second = |number: f64| [1e9, 1e6, 1e3].into_iter().find(|unit| number > unit * 1e8);
    numbers.iter().map(|number| number / per_second(*number).unwrap_or(1.0)).collect()
}

fn across_midnight(mut times: Vec<f64>) -> Vec<f64> {
    let (mut previous, mut days) = (0.0, 0.0);
    for time in &mut times {
        if previous - *time > DAY / 2.0 {
            days += DAY;
        }
        (previous, *time) = (*time, *time + days);
    }
    times
}

fn from_dates(rows: &[Row]) -> Result<Vec<f64>, usize> {
    let length = |times: &[f64]| gaps(times).sum::<f64>();
    match [DAY_FIRST, MONTH_FIRST].map(|order| parse_rows(rows, |time| parse_date(time, order))) {
        // In the wrong order, each midnight is a gap of a month.
        [Ok(one), Ok(other)] => Ok(if length(&one) <= length(&other) { one } else { other }),
        [Ok(times), Err(_)] | [Err(_), Ok(times)] => Ok(times),
        [Err(one), Err(other)] => Err(one.max(other)),
    }
}

fn gaps(times: &[f64]) -> impl Iterator<Item = f64> {
    times.windows(2).map(|pair| (pair[1] - pair[0]).abs())
}

/// A date, with or without a time of day.
fn parse_date(text: &str, order: [&str; 2]) -> Option<f64> {
    if let Ok(instant) = text.parse::<Timestamp>() {
        return Some(instant.as_millisecond() as f64 / 1e3);
    }
    let text = text.trim_end_matches(" UTC");
    let date = text
        .split_once(':')
        .map_or(text, |(before, _)| before.trim_end_matches(|c: char| c.is_ascii_digit()));
    let time = if date == text { 0.0 } else { clock(&text[date.len()..], true)? };
    let date = date.trim_end_matches('T').replace(['-', '/', '.', ',', '\u{a0}'], " ");
    let parts: Vec<_> = date.split_whitespace().collect();
    let date = (parts.len() == 3).then(|| parts.join(" "))?;
    let mut dates =
        UNAMBIGUOUS.into_iter().chain(order).filter_map(|form| Date::strptime(form, &date).ok());
    // `%Y` also accepts a day or a short year.
    let midnight = dates.find(|date| date.year() >= 1000)?.to_zoned(TimeZone::UTC).ok()?;
    Some(midnight.timestamp().as_second() as f64 + time)
}

/// `23:58:00`, `11:58 PM`, or `23:58`, which is minutes and seconds unless it follows a date.
fn clock(text: &str, follows_date: bool) -> Option<f64> {
    let text = text.to_ascii_lowercase();
    let half = [("am", 0.0), ("pm", 12.0)].into_iter().find(|(name, _)| text.ends_with(name));
    let digits = half.map_or(text.as_str(), |(name, _)| text.trim_end_matches(name));
    let number =
        |part: &str| part.trim().parse().ok().filter(|part: &f64| part.is_finite() && *part >= 0.0);
    let parts: Vec<f64> = digits.replace(',', ".").split(':').map(number).collect::<Option<_>>()?;
    let (hours, minutes, seconds) = match parts[..] {
        [hours, minutes, seconds] if minutes < 60.0 => (hours, minutes, seconds),
        [hours, minutes] if minutes < 60.0 && (follows_date || half.is_some()) => {
            (hours, minutes, 0.0)
        }
        [minutes, seconds] if seconds < 60.0 => (0.0, minutes, seconds),
        _ => return None,
    };
    let hours = half.map_or(hours, |(_, start)| hours % 12.0 + start);
    let is_valid = seconds <= 60.0 && (hours <= 24.0 || !follows_date);
    is_valid.then_some(hours * 3600.0 + minutes * 60.0 + seconds)
}
