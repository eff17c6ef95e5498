//! Splits a formatted rate, as dashboards export it (`1.25K req/s`), into its number and its unit.

use std::time::Duration;

use super::is_one_of;
use super::numbers::is_number;

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);

/// Grafana writes `K` and `M`, or `Mil` in its short format. `m` could mean milli or minutes.
const FACTORS: [(&str, f64); 5] = [("", 1.0), ("K", 1e3), ("k", 1e3), ("Mil", 1e6), ("M", 1e6)];

/// What a rate can count. Others, such as `MB/s`, show that the column is not a request rate.
const COUNTED: [&str; 14] = [
    "", "req", "reqs", "request", "requests", "op", "ops", "c", "rd", "wr", "reads", "writes",
    "msg", "events",
];

/// The spellings of each period: after a slash, and as a whole unit.
const PERIODS: [(Duration, &[&str], &[&str]); 3] = [
    (SECOND, &["s", "sec", "second"], &["rps", "qps", "tps", "ops", "reqps"]),
    (MINUTE, &["m", "min", "minute"], &["rpm", "qpm", "opm", "reqpm"]),
    (HOUR, &["h", "hr", "hour"], &[]),
];

/// A rate as the file has it.
pub(super) struct Formatted<'a> {
    /// The number, whose decimal mark the whole column decides.
    pub number: &'a str,
    pub factor: f64,
    /// The time that the number refers to, if the unit names one.
    pub period: Option<Duration>,
}

/// Returns `None` unless `text` is a number, with or without a factor and a unit of a rate.
pub(super) fn split(text: &str) -> Option<Formatted<'_>> {
    let end = text.rfind(|c: char| c.is_ascii_digit())? + 1;
    let (number, suffix) = if is_number(text) { (text, "") } else { text.split_at(end) };
    FACTORS.iter().filter(|_| is_number(number)).find_map(|&(prefix, factor)| {
        let unit = suffix.trim().strip_prefix(prefix)?.trim();
        let period = if unit.is_empty() { None } else { Some(period(unit)?) };
        Some(Formatted { number, factor, period })
    })
}

fn period(unit: &str) -> Option<Duration> {
    let found = PERIODS.iter().find(|(_, after_slash, whole)| match unit.split_once('/') {
        Some((counted, time)) => {
            is_one_of(counted.trim(), &COUNTED) && is_one_of(time.trim(), after_slash)
        }
        None => is_one_of(unit, whole),
    });
    found.map(|(period, ..)| *period)
}
