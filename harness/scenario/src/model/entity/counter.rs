//! The first and the highest value of a field of the entity that a `contend` step increments.

use serde_json::{Map, Value};

use super::{Entity, Outline};

/// Beyond this, a number of JSON is no longer exact. Such a limit is as good as none.
const MAX_EXACT: f64 = 9e15;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CounterRange {
    pub start: i64,
    pub highest: Option<i64>,
}

impl Entity {
    /// The counter starts at the template's value. If that is missing or leaves no room, it starts at the field's
    /// minimum, or else at 0. `field` is a path such as `spec.replicas`.
    pub fn counter_range(&self, field: &str) -> CounterRange {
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
        let with_room = in_template.filter(|start| *start < highest.unwrap_or(whole(MAX_EXACT)));
        CounterRange { start: with_room.or(lowest).unwrap_or(0), highest }
    }
}

impl Outline {
    /// Returns a copy whose template is an object with only the status.
    #[must_use]
    pub fn of_status(&self) -> Self {
        let template = Map::from_iter([("status".to_owned(), self.status.clone().into())]);
        Self { template, ..self.clone() }
    }
}

#[allow(clippy::cast_possible_truncation, reason = "rounded, and below MAX_EXACT")]
const fn whole(number: f64) -> i64 {
    number as i64
}
