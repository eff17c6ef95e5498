//! Finds the measurements that may look better than they are, because a step saw only a part of what happened. For example,
//! a review of permissions finds no leak in a request that got no response.
//!
//! The result of a claim or of a search's objective counts only if it stays the same with the worst value that such a
//! measurement can have, or if its conditions bound the [`Gap`] themselves.

mod gap;
mod loads;
mod requests;
mod results;
mod small_objects;
mod watches;

use std::borrow::Cow;

use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::query::path::Paths;
use crate::values::value::{Nanos, Value};
use gap::{Conditions, Gap, Part};

/// Stands for an amount of which nothing is known. It is far above any limit, and still leaves room for arithmetic.
const UNKNOWN: u64 = u32::MAX as u64;
const UNKNOWN_TIME: Nanos = Nanos(86_400_000_000_000);

pub(crate) struct BlindSpot {
    /// `None` if the measurement says nothing at all.
    worst: Option<Value>,
    /// What the step could not see, as a clause.
    pub why: String,
    pub gap: Gap,
    pub withdraws: Withdraws,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Withdraws {
    AnyVerdict,
    /// Good news, and also the confirmation of a claim without `problem`.
    AnyPass,
    /// The failed requests can be what the scenario tests, so they must only not turn into "no problem".
    GoodNews,
    /// A comparison that also reads another step, such as the retries, accounts for the failed requests through that step.
    GoodNewsFromOneStep,
}

/// A measurement that a condition reads.
struct Reading<'a> {
    /// The name of the step with a dot. It is empty in the objective of a search.
    prefix: &'a str,
    name: &'a str,
    value: Value,
    paths: &'a Paths,
}

impl Reading<'_> {
    /// Returns the path of another measurement of the step.
    fn path(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    fn gap(&self, names: &[&str]) -> Gap {
        Gap::shown_by(names.iter().map(|name| self.path(name)))
    }

    /// Describes `size` requests with the names of the step's measurements that count them.
    fn part(&self, size: u64, errors: &str, successes: &[&str], totals: &[&str]) -> Part {
        let paths = |names: &[&str]| names.iter().map(|name| self.path(name)).collect();
        Part { size, errors: self.path(errors), successes: paths(successes), totals: paths(totals) }
    }

    /// Returns the value as it would be if each of the `unseen` cases had counted, or `None` without such cases.
    fn raised(&self, unseen: u64) -> Option<Value> {
        match self.value {
            _ if unseen == 0 => None,
            Value::Count(count) => Some(Value::Count(count.saturating_add(unseen))),
            Value::Number(number) => Some(Value::Number(number + unseen as f64)),
            Value::Bytes(size) => Some(Value::Bytes(size.saturating_add_unsigned(unseen))),
            Value::Duration(_) => Some(Value::Duration(UNKNOWN_TIME)),
            Value::Flag(false) => Some(Value::Flag(true)),
            _ => None,
        }
    }
}

impl BlindSpot {
    pub fn in_cell(path: &str, cell: &CellMeasurements, paths: &Paths) -> Vec<Self> {
        let Some(((step, name), value)) = path.split_once('.').zip(paths.get(path)) else {
            return Vec::new();
        };
        let reading = &Reading { prefix: &path[..=step.len()], name, value, paths };
        let mut spots = Vec::from_iter(small_objects::of(cell, reading));
        spots.extend(watches::of(step, cell, reading));
        if let Some(load) = cell.step(step) {
            spots.extend(loads::of(load, reading));
        } else if let Some(sent) = cell.attempts.iter().find(|requests| requests.step == step) {
            spots.extend(requests::of(sent, reading));
            spots.extend(requests::of_giving_up(sent, reading));
        } else if let Some(recorded) = cell.found.iter().find(|recorded| recorded.step == step) {
            spots.extend(results::of(recorded, reading));
        } else if step == "server" {
            spots.extend(cell.steps.iter().filter_map(loads::of_invalid_writes));
        }
        spots
    }

    pub fn in_probe(name: &str, probe: &StepMeasurements, paths: &Paths) -> Vec<Self> {
        let Some(value) = paths.get(name) else { return Vec::new() };
        loads::of(probe, &Reading { prefix: "", name, value, paths })
    }
}

/// Returns the first of `spots` on which a result depends, with its path. `holds` says whether other measurements would
/// give the same result.
pub(crate) fn deciding<'a>(
    spots: impl IntoIterator<Item = (&'a str, BlindSpot)>,
    paths: &Paths,
    holds: impl Fn(&Paths) -> bool,
    conditions: Conditions<'_>,
) -> Option<(&'a str, BlindSpot)> {
    let mut worst = Cow::Borrowed(paths);
    for (path, spot) in spots {
        let before = worst.get(path);
        worst.to_mut().set(path, spot.worst.clone());
        if holds(&worst) {
            continue;
        }
        if !spot.gap.is_bounded(paths, conditions) {
            return Some((path, spot));
        }
        worst.to_mut().set(path, before);
    }
    None
}
