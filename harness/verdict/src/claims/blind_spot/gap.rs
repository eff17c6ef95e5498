//! Decides whether conditions bound what a step could not see, as `ops.indeterminate < 5` and `status == 403` do. Their
//! author then expects the gap. To mention it is not enough: one of the conditions must change if the gap does.
//!
//! Counts that add up change together. Otherwise `ok + failed == sent`, which is true of any gap, would look like a bound.

use super::UNKNOWN;
use crate::measure::query::path::Paths;
use crate::values::value::Value;

/// Returns the result of each single condition of a claim, or `None` if it has none with these measurements.
pub(crate) type Conditions<'a> = &'a dyn Fn(&Paths) -> Vec<Option<bool>>;

#[derive(Default)]
pub(crate) struct Gap {
    /// The paths of the measurements that show it.
    shown_by: Vec<String>,
    /// Each of these counts all of its requests once: as a whole, by kind, or by class.
    breakdowns: Vec<Vec<Part>>,
}

/// Some requests of a gap, and the paths of the measurements that count them.
pub(super) struct Part {
    pub size: u64,
    /// Counts them as errors.
    pub errors: String,
    /// These would count them if they had succeeded.
    pub successes: Vec<String>,
    /// These count them in both cases.
    pub totals: Vec<String>,
}

impl Gap {
    pub(super) fn shown_by(paths: impl IntoIterator<Item = String>) -> Self {
        Self { shown_by: paths.into_iter().collect(), breakdowns: Vec::new() }
    }

    pub(super) fn counted_in(mut self, parts: Vec<Part>) -> Self {
        if !parts.is_empty() {
            self.breakdowns.push(parts);
        }
        self
    }

    /// Adds another view of the same gap.
    pub(super) fn and(mut self, other: Self) -> Self {
        self.shown_by.extend(other.shown_by);
        self.breakdowns.extend(other.breakdowns);
        self
    }

    /// Returns the measurement that a claim should bound if it expects the gap.
    pub fn path(&self) -> Option<&str> {
        self.shown_by.first().map(String::as_str)
    }

    pub(super) fn is_bounded(&self, paths: &Paths, conditions: Conditions<'_>) -> bool {
        let actual = conditions(paths);
        let changes = |other: &Paths| -> Vec<bool> {
            conditions(other).iter().zip(&actual).map(|(other, actual)| other != actual).collect()
        };
        self.is_expected(paths, &changes) || self.has_upper_limit(paths, &changes)
    }

    /// Returns true if a condition reads the gap and would be false without it, as `ops.failed > 0` would.
    fn is_expected(&self, paths: &Paths, changes: &dyn Fn(&Paths) -> Vec<bool>) -> bool {
        let mut all_succeeded = paths.clone();
        for part in self.breakdowns.iter().flatten() {
            add(&mut all_succeeded, &part.errors, -i128::from(part.size));
            part.successes.iter().for_each(|path| add(&mut all_succeeded, path, part.size.into()));
        }
        let needs_errors = changes(&all_succeeded);
        let mut changed = paths.clone();
        for path in &self.shown_by {
            let Some(value) = paths.get(path) else { continue };
            let is_in_a_sum = all_succeeded.get(path).as_ref() != Some(&value);
            for other in other_values(path, &value) {
                changed.set(path, Some(other));
                let mut conditions = changes(&changed).into_iter().zip(&needs_errors);
                if conditions
                    .any(|(reads_it, needs_errors)| reads_it && (*needs_errors || !is_in_a_sum))
                {
                    return true;
                }
            }
            changed.set(path, Some(value));
        }
        false
    }

    /// Returns true if a condition would be false after many further errors of any part, but not after as many
    /// successes. That includes a share, as in `ops.ok * 100 >= ops.sent * 99`.
    fn has_upper_limit(&self, paths: &Paths, changes: &dyn Fn(&Paths) -> Vec<bool>) -> bool {
        let variants = self.breakdowns.iter().map(Vec::len).max().unwrap_or(0);
        let many = i128::from(UNKNOWN);
        let is_limited = |variant: usize| {
            let mut more_errors = paths.clone();
            let mut more_successes = paths.clone();
            for part in self.breakdowns.iter().map(|parts| &parts[variant % parts.len()]) {
                for path in part.totals.iter().chain([&part.errors]) {
                    add(&mut more_errors, path, many);
                }
                for path in part.totals.iter().chain(&part.successes) {
                    add(&mut more_successes, path, many);
                }
            }
            let mut conditions = changes(&more_errors).into_iter().zip(changes(&more_successes));
            conditions.any(|(by_errors, by_successes)| by_errors && !by_successes)
        };
        variants > 0 && (0..variants).all(is_limited)
    }
}

fn add(paths: &mut Paths, path: &str, change: i128) {
    if let Some(Value::Count(count)) = paths.get(path) {
        let sum = u64::try_from(i128::from(count) + change).unwrap_or(0);
        paths.set(path, Some(Value::Count(sum)));
    }
}

/// Returns what the measurement could be without the gap, and with another one.
fn other_values(path: &str, value: &Value) -> Vec<Value> {
    match value {
        Value::Count(_) if path.ends_with(".status") => vec![Value::Count(200), Value::Count(499)],
        // The gap is that nothing has happened.
        Value::Count(0) => vec![Value::Count(1)],
        Value::Count(_) => vec![Value::Count(0), Value::Count(UNKNOWN)],
        Value::Number(number) => vec![Value::Number(number + 1.0)],
        Value::Flag(flag) => vec![Value::Flag(!flag)],
        Value::Text(text) if path.ends_with(".state") && !text.is_empty() => {
            vec![Value::Text(String::new())]
        }
        Value::Text(_) => ["applied", "?"].map(|text| Value::Text(text.to_owned())).into(),
        _ => Vec::new(),
    }
}
