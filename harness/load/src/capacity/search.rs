//! Chooses the next probe of a capacity search, by the rules in the [parent module](super). A
//! *rung* is one of the doubling rates of the initial climb.
//!
//! The search finds the highest rate that meets an objective. A *probe* runs the load once at one
//! rate, and a *level* is all probes at that rate.

use super::result::{Level, LevelStatus, levels, same_rate};
use super::{Capacity, Probe, ProbeOutcome, Probed, Purpose};

/// Limits second passes, so that the search always ends. A stable server needs only two in total.
const CONFIRMATIONS_PER_RUNG: u32 = 2;

/// Midpoints are rounded to at most a tenth of the gap, so they move by at most a twentieth.
const STEPS_IN_GAP: f64 = 10.0;

/// The largest share of a gap that remains after one bisection, including rounding.
const MAX_REMAINING_GAP: f64 = 0.5 + 0.5 / STEPS_IN_GAP;

/// Finest and coarsest resolution.
const RESOLUTIONS: std::ops::RangeInclusive<f64> = 0.001..=1.0;

const MAX_REPEATS: u32 = 100;

/// The range and precision of a search.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SearchSpec {
    /// The first rate, in operations per second.
    pub from: f64,
    /// No rate above this is probed.
    pub up_to: f64,
    /// The search ends when the gap is at most this fraction of the passing rate.
    pub resolution: f64,
    /// Valid probes at each rate.
    pub repeats: u32,
}

/// A [`SearchSpec`] is invalid.
#[derive(Debug, Clone, Copy, PartialEq, thiserror::Error)]
pub enum BadSearch {
    #[error(
        "invalid search from {from}/s to {up_to}/s: the first rate must be above zero, and not \
         above the last one"
    )]
    Range { from: f64, up_to: f64 },
    #[error("invalid resolution {0}: it must be from 0.001 to 1")]
    Resolution(f64),
    #[error("invalid number of repeats {0}: it must be from 1 to {MAX_REPEATS}")]
    Repeats(u32),
}

/// The state of a search: its settings, and the probes so far.
#[derive(Debug, Clone)]
pub struct Search {
    spec: SearchSpec,
    probed: Vec<Probed>,
}

impl Search {
    /// Validates `spec`, and creates a search without probes.
    pub fn new(spec: SearchSpec) -> Result<Self, BadSearch> {
        let SearchSpec { from, up_to, resolution, repeats } = spec;
        if !(from.is_normal() && from > 0.0 && up_to.is_finite() && from <= up_to) {
            return Err(BadSearch::Range { from, up_to });
        }
        if !RESOLUTIONS.contains(&resolution) {
            return Err(BadSearch::Resolution(resolution));
        }
        if repeats == 0 || repeats > MAX_REPEATS {
            return Err(BadSearch::Repeats(repeats));
        }
        Ok(Self { spec, probed: Vec::new() })
    }

    /// Returns the next probe to run, or `None` if the search has finished.
    pub fn next(&self) -> Option<Probe> {
        let (rate, purpose) = self.unfinished().or_else(|| self.next_level())?;
        let before = self.probed.iter().filter(|p| same_rate(p.probe.rate, rate)).count();
        Some(Probe { rate, number: u32::try_from(before + 1).unwrap_or(u32::MAX), purpose })
    }

    /// Stores the outcome of the probe from [`Self::next`]. Does nothing after the search has
    /// finished.
    pub fn record(&mut self, outcome: ProbeOutcome) {
        if let Some(probe) = self.next() {
            self.probed.push(Probed { probe, outcome });
        }
    }

    /// Every probe that was made, in order.
    pub fn probed(&self) -> &[Probed] {
        &self.probed
    }

    /// Returns the result so far.
    pub fn capacity(&self) -> Capacity {
        Capacity::of(&self.probed, self.spec.repeats, self.next().is_none())
    }

    /// Returns the maximum number of probes if all are valid and both ends are confirmed.
    pub fn planned_probes(&self) -> u32 {
        (self.rungs() + self.halvings() + 2) * self.spec.repeats
    }

    /// Returns the maximum number of probes for any outcomes.
    pub fn max_probes(&self) -> u32 {
        let confirmations = self.confirmations();
        let passes = self.rungs() + (confirmations + 1) * self.halvings() + confirmations;
        passes * (2 * self.spec.repeats + 1)
    }

    /// Returns the current level if it needs more probes.
    fn unfinished(&self) -> Option<(f64, Purpose)> {
        let last = self.probed.last()?.probe;
        let pass =
            |p: &&Probed| same_rate(p.probe.rate, last.rate) && p.probe.purpose == last.purpose;
        let invalid = |p: &&Probed| matches!(p.outcome, ProbeOutcome::Invalid { .. });
        let (invalid, valid): (Vec<_>, Vec<_>) = self.probed.iter().filter(pass).partition(invalid);
        let repeats = usize::try_from(self.spec.repeats).unwrap_or(usize::MAX);
        // A recheck has one extra probe, so that it can outvote the first pass.
        let wanted = repeats + usize::from(last.purpose == Purpose::Recheck);
        let needs_more = valid.len() < wanted && invalid.len() <= repeats;
        needs_more.then_some((last.rate, last.purpose))
    }

    /// Chooses the next level, after the current one is complete.
    fn next_level(&self) -> Option<(f64, Purpose)> {
        let levels = levels(&self.probed, self.spec.repeats);
        if let Some(rate) = self.rate_to_recheck(&levels) {
            return Some((rate, Purpose::Recheck));
        }
        if let Some(rung) = self.next_rung(&levels) {
            return Some((rung, Purpose::Climb));
        }
        let low = levels.iter().rev().find(|level| level.status == LevelStatus::Passed)?;
        let high = levels.iter().find(|level| level.rate > low.rate)?;
        if high.rate - low.rate > self.spec.resolution * low.rate {
            return Some((middle(low.rate, high.rate), Purpose::Halve));
        }
        // Confirm the passing end last, after the server was overloaded.
        let end = [high, low].into_iter().find(|level| self.needs_confirmation(level, &levels))?;
        Some((end.rate, Purpose::Confirm))
    }

    /// Returns the lowest failing rate below a passing one that has had no second pass.
    fn rate_to_recheck(&self, levels: &[Level]) -> Option<f64> {
        let last_passed = levels.iter().rev().find(|level| level.status == LevelStatus::Passed)?;
        let failed =
            |level: &&Level| level.status == LevelStatus::Failed && level.rate < last_passed.rate;
        let level = levels.iter().find(|level| failed(level) && !level.confirmed)?;
        self.may_confirm(levels).then_some(level.rate)
    }

    /// Returns the next rung. The climb ends after two failures in a row, or at the generator's
    /// limit.
    fn next_rung(&self, levels: &[Level]) -> Option<f64> {
        let mut failures_in_a_row = 0;
        for rung in rungs(&self.spec) {
            match levels.iter().find(|level| same_rate(level.rate, rung)).map(|level| level.status)
            {
                None => return Some(rung),
                Some(LevelStatus::Passed) => failures_in_a_row = 0,
                Some(LevelStatus::Failed) => failures_in_a_row += 1,
                // `unfinished` handles pending levels before this point.
                Some(LevelStatus::Ceiling | LevelStatus::Pending) => return None,
            }
            if failures_in_a_row == 2 {
                return None;
            }
        }
        None
    }

    /// Returns true if `level`, an end of the gap, needs a second pass.
    fn needs_confirmation(&self, level: &Level, levels: &[Level]) -> bool {
        let any_failed = levels.iter().any(|level| level.status == LevelStatus::Failed);
        let is_valid = level.status != LevelStatus::Ceiling;
        self.may_confirm(levels) && any_failed && is_valid && !level.confirmed
    }

    /// Returns true if the limit of second passes is not reached.
    fn may_confirm(&self, levels: &[Level]) -> bool {
        let confirmed = levels.iter().filter(|level| level.confirmed).count();
        confirmed < usize::try_from(self.confirmations()).unwrap_or(usize::MAX)
    }

    fn confirmations(&self) -> u32 {
        CONFIRMATIONS_PER_RUNG * self.rungs()
    }

    fn rungs(&self) -> u32 {
        u32::try_from(rungs(&self.spec).count()).unwrap_or(u32::MAX)
    }

    /// How many halvings bring the gap of two rungs to the resolution.
    fn halvings(&self) -> u32 {
        let mut gap = 1.0;
        let mut halvings = 0;
        while gap > self.spec.resolution {
            gap *= MAX_REMAINING_GAP;
            halvings += 1;
        }
        halvings
    }
}

/// The rates of the climb: each twice the one before, the last `up_to`.
fn rungs(spec: &SearchSpec) -> impl Iterator<Item = f64> {
    let up_to = spec.up_to;
    let doubled = move |rate: &f64| (*rate < up_to).then(|| (rate * 2.0).min(up_to));
    std::iter::successors(Some(spec.from), doubled)
}

/// Returns a round number near the midpoint of two rates.
fn middle(low: f64, high: f64) -> f64 {
    let exponent = ((high - low) / STEPS_IN_GAP).log10().floor();
    let middle = f64::midpoint(low, high);
    // Powers of ten below one are not exact; their inverses are.
    let rounded = match 10f64.powf(exponent.abs()) {
        per_one if exponent < 0.0 => (middle * per_one).round() / per_one,
        step => (middle / step).round() * step,
    };
    if low < rounded && rounded < high { rounded } else { middle }
}
