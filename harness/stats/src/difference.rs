//! Compares a statistic between two runs: difference, ratio, and minimum detectable effect.
//!
//! The runs are independent, so subtracting their bootstrap draws pairwise gives the distribution
//! of the difference. It is significant at the 5 % level if its interval excludes 0.

use crate::estimate::{Estimate, Interval, ends};
use crate::{Z80, Z95};

/// A statistic of run B against the same statistic of run A.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Difference {
    /// B minus A.
    pub difference: f64,
    /// Its 95 % interval.
    pub interval: Interval,
    /// B divided by A; `None` if A may be 0 or less.
    pub ratio: Option<f64>,
    /// Its 95 % interval.
    pub ratio_interval: Option<Interval>,
    /// The minimum detectable difference with 80 % power at the 5 % level: (1.96 + 0.84) standard
    /// errors (Cohen 1988).
    pub detectable: f64,
}

impl Difference {
    /// Compares `b` with `a`. Returns `None` unless both have an interval.
    pub fn of(a: &Estimate, b: &Estimate) -> Option<Self> {
        if a.interval.is_err() || b.interval.is_err() {
            return None;
        }
        // Offset B's draws: runs with the same length and seed draw the same blocks, which would
        // correlate the pairs.
        let rotated = b.draws.iter().cycle().skip(b.draws.len() / 2);
        let pairs: Vec<(f64, f64)> = a.draws.iter().copied().zip(rotated.copied()).collect();
        let of = |f: fn((f64, f64)) -> f64| ends(&pairs.iter().copied().map(f).collect::<Vec<_>>());
        let interval = of(|(a, b)| b - a);
        let positive = a.value > 0.0 && a.draws.iter().all(|draw| *draw > 0.0);
        Some(Self {
            difference: b.value - a.value,
            interval,
            ratio: positive.then(|| b.value / a.value),
            ratio_interval: positive.then(|| of(|(a, b)| b / a)),
            detectable: (Z95 + Z80) * interval.error(),
        })
    }

    /// Returns true if the difference is significant at the 5 % level.
    pub fn is_significant(&self) -> bool {
        !self.interval.contains(0.0)
    }
}
