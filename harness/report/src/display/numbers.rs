//! Formats counts, sizes, durations and missing values.

use kab_verdict::Nanos;
use kab_verdict::distribution::Summary;
use kab_verdict::value::{bytes, grouped, significant};

/// How an absent value is written.
pub const NO_DATA: &str = "no data";

pub fn or_no_data<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| NO_DATA.to_owned(), |value| value.to_string())
}

/// Formats a percentile, or says that it needs `min_samples` samples.
pub fn percentile(value: Option<Nanos>, latency: &Summary, min_samples: u64) -> String {
    match value {
        Some(value) => value.to_string(),
        None if latency.count == 0 => NO_DATA.to_owned(),
        None => format!("n < {}", grouped(min_samples)),
    }
}

/// Formats a count with its noun: `1 write`, `2,000 writes`.
pub fn pluralize(count: u64, what: &str) -> String {
    format!("{} {what}{}", grouped(count), if count == 1 { "" } else { "s" })
}

/// Formats a size in binary units: `2.50 KiB`.
pub fn byte_size(count: u64) -> String {
    bytes(i64::try_from(count).unwrap_or(i64::MAX))
}

/// Formats a difference with its sign: `+2.70 ms`, `-1.00 ms`.
pub fn signed(difference: Nanos) -> String {
    if difference.0 > 0 { format!("+{difference}") } else { difference.to_string() }
}

/// Formats a number with thousands separators, or with three significant digits if it is a small fraction.
pub fn amount(number: f64) -> String {
    match format!("{number:.0}").parse::<u64>() {
        Ok(whole) if number >= 100.0 || number.fract() == 0.0 => grouped(whole),
        _ => significant(number),
    }
}

/// Lists the counts that are not zero, with their labels: `90 acknowledged, 1 failed`.
pub fn nonzero_counts(counts: &[(u64, &str)]) -> String {
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    counts.map(|(n, label)| format!("{} {label}", grouped(*n))).collect::<Vec<_>>().join(", ")
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_grouped_and_small_ones_keep_their_fraction() {
        assert_eq!(
            [50_000.0, 99_812.4, 12.0, 0.25, 0.0].map(amount),
            ["50,000", "99,812", "12", "0.250", "0"]
        );
    }
}
