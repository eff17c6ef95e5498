//! Decides whether conditions bound what a step could not see, as `ops.indeterminate < 5` and `status == 403` do. Their
//! author then expects the gap. To mention it is not enough: the result must change if the gap does.

use super::UNKNOWN;
use crate::measure::query::path::Paths;
use crate::values::value::Value;

#[derive(Default)]
pub(crate) struct Gap {
    /// The paths of the measurements that show it.
    shown_by: Vec<String>,
    share: Option<Share>,
}

/// A condition can also bound failures by their share, as in `ops.ok * 100 >= ops.sent * 99`.
struct Share {
    successes: String,
    totals: Vec<String>,
}

impl Gap {
    pub(super) fn shown_by(paths: impl IntoIterator<Item = String>) -> Self {
        Self { shown_by: paths.into_iter().collect(), share: None }
    }

    pub(super) fn or_share(self, successes: String, totals: Vec<String>) -> Self {
        Self { share: Some(Share { successes, totals }), ..self }
    }

    /// Returns the measurement that a claim should bound if it expects the gap.
    pub fn path(&self) -> Option<&str> {
        self.shown_by.first().map(String::as_str)
    }

    pub(super) fn is_bounded(&self, paths: &Paths, holds: &impl Fn(&Paths) -> bool) -> bool {
        let mut changed = paths.clone();
        for path in &self.shown_by {
            let Some(value) = paths.get(path) else { continue };
            for other in other_values(path, &value) {
                changed.set(path, Some(other));
                if !holds(&changed) {
                    return true;
                }
            }
            changed.set(path, Some(value));
        }
        let Some(Share { successes, totals }) = &self.share else { return false };
        for total in totals {
            add_many(&mut changed, total);
        }
        let holds_with_more_failures = holds(&changed);
        add_many(&mut changed, successes);
        !holds_with_more_failures && holds(&changed)
    }
}

fn add_many(paths: &mut Paths, path: &str) {
    if let Some(Value::Count(count)) = paths.get(path) {
        paths.set(path, Some(Value::Count(count + UNKNOWN)));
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
