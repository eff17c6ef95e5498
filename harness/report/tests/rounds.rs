//! Tests the medians and ratios of repeated runs with numbers whose results are known.

use kab_report::display::numbers::{ratio_with_range, with_extremes};
use kab_verdict::number::{Number, Unit};
use kab_verdict::ratio::Ratio;

fn count(value: f64) -> Number {
    Number { text: value.to_string(), value: Some(value), ..Number::default() }
}

fn repeated(values: &[f64]) -> Number {
    Number::median(values.iter().map(|value| Some(count(*value))).collect()).unwrap()
}

fn ratio(above: &Number, below: &Number) -> Option<String> {
    Ratio::of(above, below).as_ref().map(ratio_with_range)
}

#[test]
fn the_median_comes_with_its_range_and_says_if_a_round_is_missing() {
    assert_eq!(repeated(&[900.0, 10.0, 20.0]).with_range(), "20 (10 to 900 in 3 rounds)");
    assert_eq!(repeated(&[3.0, 3.0]).with_range(), "3 (the same in 2 rounds)");
    let partial = Number::median(vec![Some(count(5.0)), None, Some(count(2.0))]).unwrap();
    assert_eq!(partial.with_range(), "between 2 and 5 (2 to 5 in 2 of 3 rounds)");
    assert_eq!(partial.value, Some(3.5));
    assert!(with_extremes(&partial).ends_with("(2 to 5, measured in 2 of 3 rounds)"));
    assert_eq!(Number::median(vec![None, None]), None);

    let none_lost =
        [452, 396, 411].map(|total| Some(Number { text: format!("0 of {total}"), ..count(0.0) }));
    let none_lost = Number::median(none_lost.into()).unwrap();
    assert_eq!(
        [with_extremes(&none_lost), none_lost.with_range()],
        ["0 of 396", "0 of 396 (the same in 3 rounds)"]
    );

    let times =
        [0.004, 0.002].map(|seconds| Some(Number { unit: Unit::Seconds, ..count(seconds) }));
    assert_eq!(with_extremes(&Number::median(times.into()).unwrap()), "3.0 ms (2.0 ms to 4.0 ms)");
}

#[test]
fn the_range_of_the_rounds_is_no_confidence_interval() {
    assert_eq!(repeated(&[1.0, 2.0]).ends, None);
    let sampled = [2.0, 5.0]
        .map(|value| Some(Number { ends: Some((value - 1.0, value + 1.0)), ..count(value) }));
    assert_eq!(Number::median(sampled.into()).unwrap().ends, Some((1.0, 6.0)));
}

#[test]
fn a_ratio_is_taken_within_each_round() {
    // The medians would give 30 / 20.
    let above = repeated(&[30.0, 20.0, 120.0]);
    assert_eq!(ratio(&above, &repeated(&[10.0, 20.0, 30.0])).unwrap(), "3.0 (1.0 to 4.0)");
    let without_first =
        Number::median(vec![None, Some(count(200.0)), Some(count(1200.0))]).unwrap();
    assert_eq!(ratio(&above, &without_first).unwrap(), "0.10");
    assert_eq!(ratio(&above, &repeated(&[10.0, 0.0, 30.0])), None);
}

#[test]
fn a_limit_of_kab_gives_only_one_end_of_a_ratio() {
    let timeout = Number { is_beyond_deadline: true, ..count(10.0) };
    assert_eq!(ratio(&timeout, &count(2.0)).unwrap(), "at least 5.0");
    assert_eq!(ratio(&count(2.0), &timeout).unwrap(), "at most 0.20");
    assert_eq!(ratio(&timeout, &timeout), None);
}
