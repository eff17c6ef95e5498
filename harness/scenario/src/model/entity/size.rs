//! What the objects of a `seed` step look like, before any of them exists.

use serde_json::Value;

use super::placeholder::{Form, form};
use super::{Entity, Outline};
use crate::model::{Seed, Size};

impl Entity {
    /// Returns the smallest object that `step` can create, without its name and its `{text}`.
    pub fn smallest_object(&self, step: &Seed) -> Value {
        self.seeded(step).example("", "")
    }

    /// Returns true if copies of one object would not be like the objects of `step`.
    pub(crate) fn varies_in_size(&self, step: &Seed) -> bool {
        matches!(step.payload.size, Size::Drawn(_))
            || self.seeded(step).template.values().any(varies_in_size)
    }

    fn seeded(&self, step: &Seed) -> Outline {
        let mut outline = self.outline();
        if step.with_status && self.status.is_some() {
            outline.template = outline.with_status();
        }
        outline
    }
}

fn varies_in_size(template: &Value) -> bool {
    match template {
        Value::Array(items) => items.iter().any(varies_in_size),
        Value::Object(fields) => match form(fields) {
            Form::Repeat(range, item) => range.low < range.high || varies_in_size(item),
            Form::OneOf(values) => values.iter().any(|value| value.is_array() || value.is_object()),
            Form::Fields(fields) => fields.values().any(varies_in_size),
        },
        _ => false,
    }
}
