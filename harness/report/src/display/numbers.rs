//! Formats counts, sizes, durations and missing values.

pub use kab_evidence::counts::counted;
use kab_evidence::record::Tally;
use kab_verdict::Nanos;
use kab_verdict::distribution::Summary;
use kab_verdict::number::{Number, Unit, without_total};
use kab_verdict::outcome::Latency;
use kab_verdict::ratio::{Bound, Ratio};
use kab_verdict::value::{bytes, grouped, significant};

/// How an absent value is written.
pub const NO_DATA: &str = "no data";

/// Stands for the time of requests that have all failed.
pub const NO_SUCCESS: &str = "no success";

/// Returns true if `latency` has only the times of errors. Of a deadline, it still shows that the server needs longer.
pub fn has_only_errors(latency: &Latency) -> bool {
    let is_deadline = latency.all.max.is_some_and(|max| latency.all.beyond_deadline(max).is_some());
    latency.all.count > 0 && latency.ok.count == 0 && !is_deadline
}

pub fn or_no_data<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| NO_DATA.to_owned(), |value| value.to_string())
}

/// Formats a percentile, or says that it needs `min_samples` samples.
pub fn percentile(value: Option<Nanos>, latency: &Summary, min_samples: u64) -> String {
    match value {
        Some(value) => latency.beyond_deadline(value).unwrap_or_else(|| value.to_string()),
        None if latency.count == 0 => NO_DATA.to_owned(),
        None => format!("n < {}", grouped(min_samples)),
    }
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

/// Formats a time with two significant digits, because one run cannot tell more: `7.7 ms`, `460 µs`.
pub fn rough_time(seconds: f64) -> String {
    let rounded: f64 = format!("{seconds:.1e}").parse().unwrap_or(seconds);
    let units = [(1.0, "s"), (1e-3, "ms"), (1e-6, "µs"), (1e-9, "ns")];
    let Some((size, unit)) = units.into_iter().find(|(size, _)| rounded.abs() >= *size) else {
        return "0 s".to_owned();
    };
    let decimals = usize::from((rounded / size).abs() < 9.95);
    format!("{:.decimals$} {unit}", rounded / size)
}

/// Returns the text of `number` for a summary, where times have two significant digits.
pub fn rough(number: &Number) -> String {
    match (number.unit, number.value) {
        (Unit::Seconds, Some(seconds)) if !number.is_beyond_deadline => rough_time(seconds),
        _ => number.text.clone(),
    }
}

/// Returns the lowest and the highest round of a repeated run, if they differ: `7.7 ms to 9.1 ms`. Also says if a round lacks the number.
pub fn extremes(number: &Number) -> Option<String> {
    let (lowest, highest) = number.extremes()?;
    let [lowest, highest] =
        [lowest, highest].map(|number| without_total(&rough(number)).to_owned());
    let mut parts = Vec::from_iter((lowest != highest).then(|| format!("{lowest} to {highest}")));
    let measured = Tally { count: number.rounds.iter().flatten().count(), of: number.rounds.len() };
    parts.extend((measured.count < measured.of).then(|| format!("measured {measured}")));
    (!parts.is_empty()).then(|| parts.join(", "))
}

/// Like [`rough`], followed by the [`extremes`] in brackets.
pub fn with_extremes(number: &Number) -> String {
    match extremes(number) {
        Some(range) => format!("{} ({range})", rough(number)),
        None => rough(number),
    }
}

/// Returns the words before a ratio of which kab knows only one end.
pub const fn bound_words(ratio: &Ratio) -> &'static str {
    match ratio.bound {
        Some(Bound::AtLeast) => "at least ",
        Some(Bound::AtMost) => "at most ",
        None => "",
    }
}

/// Formats a ratio with two significant digits: `8.4 (8.2 to 9.3)`.
pub fn ratio_with_range(ratio: &Ratio) -> String {
    let [median, lowest, highest] = [ratio.median, ratio.lowest, ratio.highest].map(|value| {
        let rounded: f64 = format!("{value:.1e}").parse().unwrap_or(value);
        let decimals =
            [10.0, 1.0, 0.1, 0.01].iter().filter(|limit| rounded.abs() < **limit).count();
        if rounded == 0.0 { "0".to_owned() } else { format!("{rounded:.decimals$}") }
    });
    let bound = bound_words(ratio);
    if lowest == highest {
        format!("{bound}{median}")
    } else {
        format!("{bound}{median} ({lowest} to {highest})")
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
    fn rough_times_have_two_significant_digits_and_counts_stay_exact() {
        assert_eq!(
            [0.000_464, 0.007_704, 0.098, 0.009_96, 0.996, 35.8, 1e-8, 0.0].map(rough_time),
            ["460 µs", "7.7 ms", "98 ms", "10 ms", "1.0 s", "36 s", "10 ns", "0 s"]
        );
        let count = Number { text: "443".to_owned(), value: Some(443.0), ..Number::default() };
        assert_eq!(rough(&count), "443");
    }

    #[test]
    fn amounts_are_grouped_and_small_ones_keep_their_fraction() {
        assert_eq!(
            [50_000.0, 99_812.4, 12.0, 0.25, 0.0].map(amount),
            ["50,000", "99,812", "12", "0.250", "0"]
        );
    }
}
