//! How large the objects of a step are, before any of them exists.

use serde_json::Value;

use super::content::content_size;
use super::placeholder::{Form, form};
use super::{Entity, Outline};
use crate::model::cost::Cost;
use crate::model::{OpKind, Resource, Seed, Size, Step, Traffic, Verb};

impl Entity {
    /// Returns the smallest object that `step` can create, without its name and its `{text}`.
    pub fn smallest_object(&self, step: &Seed) -> Value {
        self.seeded(step).example("", "")
    }

    /// Returns how much of `sampleSize` the objects of `step` should have. Without `withStatus`, they lack the status on purpose.
    pub fn expected_size(&self, step: &Seed) -> Option<u64> {
        let sample = self.sample_size?.get();
        let with_status = self.smallest_object(&Seed { with_status: true, ..step.clone() });
        let left_out =
            content_size(&with_status).saturating_sub(content_size(&self.smallest_object(step)));
        Some(sample.saturating_sub(left_out))
    }

    /// Returns what the templates add to the cost of `step`, which counts only their `{text}`.
    pub(crate) fn cost_of_templates(&self, step: &Step) -> Cost {
        let writes = step.verb.cost().writes;
        let bytes = match &step.verb {
            Verb::Seed(seed) if seed.resource.is_entity() => {
                let bytes = writes.saturating_mul(content_size(&self.smallest_object(seed)));
                let time = Seed::time_for(bytes);
                return Cost { bytes, ..Cost::between(time, time) };
            }
            Verb::Load(load) => self.mean_write(&load.traffic),
            Verb::Search(_) => content_size(&self.outline().example("", "")),
            _ => 0,
        };
        Cost { bytes: writes.saturating_mul(bytes), ..Cost::default() }
    }

    /// Returns the bytes of the templates that a write of `traffic` sends on average.
    fn mean_write(&self, traffic: &Traffic) -> u64 {
        let whole = match traffic.resource {
            Resource::Entity => self.outline(),
            Resource::Status => self.outline().of_status(),
            _ => return 0,
        };
        let patch = Outline { template: whole.patch.clone(), ..Outline::default() };
        let [whole, patch] = [whole, patch].map(|outline| content_size(&outline.example("", "")));
        let (mut bytes, mut weights) = (0, 0);
        for (kind, weight) in traffic.mix.iter().filter(|(kind, _)| kind.is_write()) {
            let size = match kind {
                OpKind::Delete => 0,
                OpKind::Patch => patch,
                _ => whole,
            };
            bytes += size * u64::from(*weight);
            weights += u64::from(*weight);
        }
        bytes / weights.max(1)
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
