//! Compares repeated runs, whose rounds are edited copies of one synthetic run.

use std::sync::LazyLock;

use kab_evidence::record::Verdict;
use kab_verdict::Nanos;
use kab_verdict::change::{Gap, Trend, changes};
use kab_verdict::interval::Range;
use kab_verdict::results::RunResults;

use crate::change::run;
use crate::support::Synthetic;

const MEDIAN: &str = "write.response.p50";

static SINGLE: LazyLock<RunResults> = LazyLock::new(|| run(Synthetic::noisy(600, 0)));

/// Each round has one of the `medians`, in units of 0.1 ms. Only the first `intervals` of them have an interval.
fn repeated(medians: &[i64], intervals: usize) -> RunResults {
    let mut run = SINGLE.clone();
    for (index, median) in medians.iter().enumerate() {
        let mut round = SINGLE.cells[0].clone();
        let times =
            &mut round.steps.iter_mut().find(|step| step.name == "write").unwrap().response.all;
        times.p50 = Some(Nanos(median * 100_000));
        let range = Range { low: Nanos(median * 97_000), high: Nanos(median * 103_000) };
        times.interval.as_mut().unwrap().p50 = (index < intervals).then_some(range);
        run.cells[0].rounds.push(Some(round));
    }
    run
}

#[test]
fn a_time_has_changed_if_its_rounds_lie_apart() {
    let worse = (Some(Trend::Worse), None);
    for (a, b, intervals, expected) in [
        (&[50, 52, 48][..], &[100, 104, 96][..], 2, worse),
        (&[50, 52, 48], &[100, 104, 96], 0, worse),
        (&[50, 52, 300], &[100, 104, 96], 3, worse),
        (&[50], &[100, 104], 1, worse),
        (&[100, 104], &[50, 52], 2, (Some(Trend::Better), None)),
        (&[50, 50, 50], &[60, 60, 60], 0, (None, None)),
        (&[50, 52, 48], &[51, 49, 300], 3, (None, None)),
        (&[50, 52, 100], &[50, 104, 96], 3, (None, Some(Gap::RoundsVary))),
        (&[50, 52], &[100, 104], 0, (None, Some(Gap::NoInterval))),
    ] {
        let found = changes(&[repeated(a, intervals)], &[repeated(b, intervals)]).unwrap();
        let change = found.numbers.iter().find(|number| number.measurement == MEDIAN);
        let gap = found.not_compared.iter().find(|number| number.measurement == MEDIAN);
        assert_eq!(
            (change.map(|change| change.trend), gap.map(|gap| gap.gap)),
            expected,
            "{a:?} {b:?}"
        );
        assert_eq!(found.regression, expected == worse);
    }
}

#[test]
fn one_busy_round_does_not_explain_a_slowdown_of_all() {
    for (busy_rounds, is_regression) in [(1, true), (2, false)] {
        let mut slow = repeated(&[100, 104, 96], 3);
        slow.record.cells[0].pressure.as_mut().unwrap().busy_cores += 0.5;
        for round in slow.cells[0].rounds.iter_mut().flatten().take(busy_rounds) {
            round.pressure.as_mut().unwrap().busy_cores += 0.5;
        }
        assert_eq!(
            changes(&[repeated(&[50, 52, 48], 3)], &[slow]).unwrap().regression,
            is_regression
        );
    }
}

/// In `rounds`, `x` is a problem, `?` is undecided, and `.` is good.
fn with_verdicts(rounds: &str) -> RunResults {
    let verdict = |sign| match sign {
        'x' => Verdict::Refuted,
        '?' => Verdict::Inconclusive,
        _ => Verdict::Confirmed,
    };
    let mut run = SINGLE.clone();
    run.record.verdicts[0].verdict = Verdict::Refuted;
    run.record.verdicts[0].rounds = rounds.chars().map(|sign| Some(verdict(sign))).collect();
    run
}

#[test]
fn another_tally_is_a_change_and_is_worse_if_most_rounds_went_from_good_to_bad() {
    for (a, b, trend) in [
        ("x..", "xxx", Some(Trend::Worse)),
        ("xxxx.", "x....", Some(Trend::Better)),
        ("x..", "xx.", Some(Trend::Changed)),
        ("x??", "xxx", Some(Trend::Changed)),
        ("x..", "x", Some(Trend::Changed)),
        ("x..", "..x", None),
        ("x.", "xx..", None),
    ] {
        let found = changes(&[with_verdicts(a)], &[with_verdicts(b)]).unwrap();
        assert_eq!(found.verdicts.first().map(|change| change.trend), trend, "{a} {b}");
        assert_eq!(found.regression, trend == Some(Trend::Worse));
    }
    let mut by_chance = with_verdicts("xxx");
    by_chance.claims[0].chance = true;
    assert!(!changes(&[with_verdicts("x..")], &[by_chance]).unwrap().regression);
}
