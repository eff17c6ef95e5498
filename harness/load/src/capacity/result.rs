//! Derives the result of a capacity search from its probes. It groups the probes by rate into
//! levels, and finds the interval between passing and failing levels.
//!
//! A probe runs the load at one rate, in operations per second. It passes if it meets the
//! scenario's objective.

use std::fmt;

use super::{ProbeOutcome, Probed, Purpose};

/// The result of a search so far. The capacity lies between `passed` and `failed`.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Capacity {
    /// The highest rate at which every probe passed. No lower level may have failed, and no later
    /// probe may show that the server did not recover from overload.
    pub passed: Option<f64>,
    /// The lowest rate at which every probe failed, with no passing level above it.
    pub failed: Option<f64>,
    /// The lowest rate between `passed` and `failed` that the generator could not send.
    pub ceiling: Option<f64>,
    /// The highest rate at which probes were valid.
    pub highest_probed: Option<f64>,
    /// Results that noise or the server's history must explain.
    pub contradictions: Vec<Contradiction>,
    /// Rates whose repeats did not agree.
    pub split: Vec<f64>,
    /// Whether the search has finished.
    pub complete: bool,
}

/// A rate failed although an equal or higher rate passed.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Contradiction {
    /// The failing rate.
    pub failed: f64,
    /// The passing rate. If it equals `failed`, it passed at first and failed after an overload.
    pub passed: f64,
}

impl Capacity {
    /// Evaluates `probed`. A level needs `repeats` valid probes to count.
    pub fn of(probed: &[Probed], repeats: u32, complete: bool) -> Self {
        let levels = levels(probed, repeats);
        let has_status = |level: &Level, wanted| level.status == wanted;
        let first_failed = levels
            .iter()
            .find(|l| has_status(l, LevelStatus::Failed))
            .map_or(f64::INFINITY, |l| l.rate);
        let last_passed = levels
            .iter()
            .rev()
            .find(|l| has_status(l, LevelStatus::Passed))
            .map_or(0.0, |l| l.rate);
        let last_regression =
            levels.iter().filter(|l| l.regressed).map(|l| l.last).max().unwrap_or(0);
        let unanimous = |wanted| move |l: &&Level| has_status(l, wanted) && l.unanimous();
        let passed = levels
            .iter()
            .rev()
            .filter(unanimous(LevelStatus::Passed))
            .filter(|l| l.last >= last_regression)
            .find(|l| l.rate < first_failed)
            .map(|l| l.rate);
        let failed = levels
            .iter()
            .filter(unanimous(LevelStatus::Failed))
            .find(|l| l.rate > last_passed)
            .map(|l| l.rate);
        let within_interval = |level: &&Level| {
            level.rate > passed.unwrap_or(0.0) && failed.is_none_or(|failed| level.rate < failed)
        };
        let ceiling = levels
            .iter()
            .filter(|l| has_status(l, LevelStatus::Ceiling))
            .find(within_interval)
            .map(|l| l.rate);
        Self {
            passed,
            failed,
            ceiling,
            highest_probed: levels
                .iter()
                .rev()
                .find(|l| matches!(l.status, LevelStatus::Passed | LevelStatus::Failed))
                .map(|l| l.rate),
            contradictions: contradictions(&levels),
            split: levels.iter().filter(|l| !l.unanimous()).map(|l| l.rate).collect(),
            complete,
        }
    }

    /// Returns true if the generator's limit prevents a more precise result.
    pub const fn generator_limited(&self) -> bool {
        self.ceiling.is_some()
    }
}

impl fmt::Display for Capacity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.passed, self.failed, self.highest_probed) {
            (Some(passed), Some(failed), _) => write!(
                f,
                "objective met at {passed}/s, not met at \
                                                       {failed}/s"
            )?,
            (Some(passed), None, Some(highest)) if same_rate(passed, highest) => {
                write!(f, "objective met up to {passed}/s, the highest tested rate")?;
            }
            (Some(passed), None, _) => write!(
                f,
                "objective met at {passed}/s; no rate certainly \
                                                misses it"
            )?,
            (None, Some(failed), _) => {
                write!(
                    f,
                    "no rate meets the objective; {failed}/s is the lowest rate that certainly \
                     misses it"
                )?;
            }
            (None, None, Some(_)) => {
                f.write_str("no rate certainly meets or misses the objective")?;
            }
            (None, None, None) => f.write_str("no valid measurement")?,
        }
        if let Some(ceiling) = self.ceiling {
            write!(
                f,
                "; kab's load generator could not send {ceiling}/s: this is its limit, not the \
                 server's"
            )?;
        }
        for Contradiction { failed, passed } in &self.contradictions {
            if same_rate(*failed, *passed) {
                write!(f, "; {passed}/s met the objective at first, but not after an overload")?;
            } else {
                write!(f, "; {failed}/s missed the objective, although {passed}/s met it")?;
            }
        }
        if !self.split.is_empty() {
            let split: Vec<_> = self.split.iter().map(|rate| format!("{rate}/s")).collect();
            write!(f, "; repeated measurements differ at {}", split.join(", "))?;
        }
        if self.complete { Ok(()) } else { f.write_str("; the search is incomplete") }
    }
}

/// The majority result of the probes at one rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LevelStatus {
    /// Most valid probes passed.
    Passed,
    /// At least half of the valid probes failed.
    Failed,
    /// Too many probes were invalid: the generator cannot send this rate.
    Ceiling,
    /// The level needs more probes.
    Pending,
}

/// All probes at one rate.
#[derive(Debug, Clone)]
pub(super) struct Level {
    pub rate: f64,
    pub status: LevelStatus,
    /// Whether the level was probed in a second pass.
    pub confirmed: bool,
    /// The index after its last probe, in the list of all probes.
    last: usize,
    passed: u32,
    failed: u32,
    /// It passed in the first pass, but failed in the second.
    regressed: bool,
}

impl Level {
    /// Returns true if all valid probes have the same result.
    const fn unanimous(&self) -> bool {
        self.passed == 0 || self.failed == 0
    }
}

/// Groups the probes into levels, by ascending rate. Includes an unfinished level.
pub(super) fn levels(probed: &[Probed], repeats: u32) -> Vec<Level> {
    let mut rates: Vec<f64> = probed.iter().map(|p| p.probe.rate).collect();
    rates.sort_by(f64::total_cmp);
    rates.dedup_by(|a, b| same_rate(*a, *b));
    rates.into_iter().map(|rate| level(rate, probed, repeats)).collect()
}

fn level(rate: f64, probed: &[Probed], repeats: u32) -> Level {
    let mut counts = [Counts::default(); 2];
    let mut last = 0;
    for (index, Probed { probe, outcome }) in probed.iter().enumerate() {
        if !same_rate(probe.rate, rate) {
            continue;
        }
        last = index + 1;
        let pass =
            &mut counts[usize::from(matches!(probe.purpose, Purpose::Confirm | Purpose::Recheck))];
        match outcome {
            ProbeOutcome::Passed => pass.passed += 1,
            ProbeOutcome::Failed { .. } => pass.failed += 1,
            ProbeOutcome::Invalid { .. } => pass.invalid += 1,
        }
    }
    let [first, second] = counts;
    let (passed, failed) = (first.passed + second.passed, first.failed + second.failed);
    let regressed =
        first.passed > first.failed && second.failed > 0 && second.failed >= second.passed;
    let status = match () {
        () if first.passed + first.failed < repeats && first.invalid > repeats => {
            LevelStatus::Ceiling
        }
        () if first.passed + first.failed < repeats => LevelStatus::Pending,
        () if passed > failed && !regressed => LevelStatus::Passed,
        () => LevelStatus::Failed,
    };
    let confirmed = second.passed + second.failed + second.invalid > 0;
    Level { rate, status, confirmed, last, passed, failed, regressed }
}

#[derive(Debug, Clone, Copy, Default)]
struct Counts {
    passed: u32,
    failed: u32,
    invalid: u32,
}

fn contradictions(levels: &[Level]) -> Vec<Contradiction> {
    let regressed = levels.iter().filter(|level| level.regressed);
    let mut found: Vec<_> =
        regressed.map(|level| Contradiction { failed: level.rate, passed: level.rate }).collect();
    let last_passed = levels.iter().rev().find(|level| level.status == LevelStatus::Passed);
    let broken = levels.iter().filter(|level| level.status == LevelStatus::Failed);
    for level in broken {
        let above = last_passed.filter(|passed| passed.rate > level.rate);
        found.extend(above.map(|passed| Contradiction { failed: level.rate, passed: passed.rate }));
    }
    found
}

/// Compares rates exactly. This is safe, because rates are copied and never recomputed.
pub(super) fn same_rate(a: f64, b: f64) -> bool {
    a.total_cmp(&b).is_eq()
}
