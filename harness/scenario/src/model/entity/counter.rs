//! The first and the highest value of a field of the entity that a `contend` step increments.

use serde_json::Value;

use super::Entity;
use crate::model::Contend;

/// Beyond this, a number of JSON is no longer exact. Such a limit is as good as none.
const MAX_EXACT: f64 = 9e15;

/// One object gets fewer updates in a second, even without fsync.
const MAX_INCREMENTS_PER_SECOND: f64 = 2_000.0;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CounterRange {
    pub start: i64,
    pub highest: Option<i64>,
}

impl Entity {
    /// The counter starts at the template's value. If that is missing or leaves too little room for `step`, it starts at the
    /// field's minimum, or else at 0. `field` is a path such as `spec.replicas`.
    pub fn counter_range(&self, field: &str, step: &Contend) -> CounterRange {
        let schema =
            field.split('.').fold(self.schema().unwrap_or(&Value::Null), |parent, name| {
                parent["properties"].get(name).unwrap_or(&parent["additionalProperties"])
            });
        let limit = |key: &str| schema[key].as_f64().filter(|limit| limit.abs() < MAX_EXACT);
        let lowest = limit("minimum").map(|limit| {
            if schema["exclusiveMinimum"] == true {
                whole(limit.floor()) + 1
            } else {
                whole(limit.ceil())
            }
        });
        let highest = limit("maximum").map(|limit| {
            if schema["exclusiveMaximum"] == true {
                whole(limit.ceil()) - 1
            } else {
                whole(limit.floor())
            }
        });
        let outline =
            if field.starts_with("status.") { self.outline().of_status() } else { self.outline() };
        let object = outline.example("", "");
        let in_template = field.split('.').fold(&object, |parent, name| &parent[name]).as_i64();
        let bottom = lowest.unwrap_or(0);
        let has_room = |start: i64| {
            start.saturating_add(step.max_increments()) <= highest.unwrap_or(whole(MAX_EXACT))
        };
        let start = match in_template {
            Some(start) if has_room(start) => start,
            Some(start) => start.min(bottom),
            None => bottom,
        };
        CounterRange { start, highest }
    }
}

impl Contend {
    /// An upper bound for the increments of one counter.
    pub(crate) fn max_increments(&self) -> i64 {
        let seconds = self.time.duration().as_secs_f64();
        let writers = f64::from(self.writers.iter().copied().max().unwrap_or(1));
        let in_bursts = self.bursts.map_or(f64::INFINITY, |bursts| {
            (seconds / bursts.pause.duration().as_secs_f64()).ceil()
                * writers
                * f64::from(bursts.updates)
        });
        whole(in_bursts.min(seconds * MAX_INCREMENTS_PER_SECOND).ceil())
    }
}

#[allow(clippy::cast_possible_truncation, reason = "rounded, and below MAX_EXACT")]
const fn whole(number: f64) -> i64 {
    number as i64
}
