//! Simulates comparisons of runs whose true slowdown is known. `docs/repeat.md` quotes the printed table.
#![allow(clippy::print_stderr)]

use std::f64::consts::TAU;

use proptest::prelude::Rng;
use proptest::test_runner::{RngAlgorithm, TestRng};

use super::have_changed;
use crate::differences::change::noise::{NumberKind, changed};
use crate::measure::query::number::Number;

/// About as many numbers as `three-backends` has.
const COMPARISONS: usize = 200;
/// The standard error of the logarithm of a median within one round, as in the published `three-backends`.
const SAMPLING_ERROR: f64 = 0.03;

#[derive(Debug, Clone, Copy)]
struct Machine {
    /// The standard deviation of the logarithm between rounds.
    spread: f64,
    /// The share of rounds that have an interval.
    intervals: f64,
    /// The share of rounds that take twice as long.
    outliers: f64,
}

const STEADY: Machine = Machine { spread: 0.05, intervals: 0.9, outliers: 0.0 };
const NOISY: Machine = Machine { spread: 0.15, ..STEADY };
const DISTURBED: Machine = Machine { outliers: 0.05, ..STEADY };
const NO_INTERVALS: Machine = Machine { intervals: 0.0, ..STEADY };

impl Machine {
    fn round(self, time: f64, random: &mut TestRng) -> Number {
        let mut uniform = || (f64::from(random.next_u32()) + 0.5) / 2f64.powi(32);
        let normal = (-2.0 * uniform().ln()).sqrt() * (TAU * uniform()).cos();
        let outlier = if uniform() < self.outliers { 2.0 } else { 1.0 };
        let value = time * outlier * (self.spread * normal).exp();
        let width = (1.96 * SAMPLING_ERROR).exp();
        let ends = (uniform() < self.intervals).then_some((value / width, value * width));
        Number { value: Some(value), ends, ..Number::default() }
    }

    /// Returns the percentage of comparisons that report a change, with 1, 3 and 5 rounds.
    fn reported(self, slowdown: f64, trials: u32) -> [f64; 3] {
        let mut random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
        let percentages = [1, 3, 5].map(|rounds| {
            let mut count = 0;
            for _ in 0..trials {
                let [a, b] = [1.0, slowdown].map(|time| {
                    Number::median(
                        (0..rounds).map(|_| Some(self.round(time, &mut random))).collect(),
                    )
                    .unwrap()
                });
                count += u32::from(match rounds {
                    1 => changed(NumberKind::Sampled, &a, &b, COMPARISONS),
                    _ => have_changed("write.response.p50", &a, &b, COMPARISONS),
                });
            }
            f64::from(100 * count) / f64::from(trials)
        });
        eprintln!("{self:?}, {slowdown} times: {percentages:?}");
        percentages
    }
}

#[test]
fn rounds_find_a_slowdown_more_often_than_one_run() {
    for (machine, slowdown) in
        [(STEADY, 1.5), (STEADY, 2.5), (NOISY, 2.5), (DISTURBED, 2.5), (NO_INTERVALS, 2.5)]
    {
        let [one, three, five] = machine.reported(slowdown, 1_000);
        assert!(three > one && five > 95.0);
    }
}

#[test]
fn rounds_raise_fewer_false_alarms_than_one_run() {
    for machine in [STEADY, NO_INTERVALS] {
        assert!(machine.reported(1.0, 10_000).iter().all(|percent| *percent < 0.01));
    }
    for machine in [NOISY, DISTURBED] {
        let [one, three, five] = machine.reported(1.0, 10_000);
        assert!(three < one / 4.0 && five < 0.1);
    }
}
