//! Says how claims read a field, where its type does not show it.
//!
//! Each field of a step's results, or of the measurements in `kab-verdict`, is a measurement under its
//! JSON name, unless it is a list. An integer is a count, unless [`Measure`] gives it a unit:
//!
//! ```text
//! /// Total size of the copies.
//! #[schemars(transform = Measure::Bytes)]
//! pub bytes: usize,
//! ```
//!
//! `just regenerate` then adds the name to the table against which
//! scenarios are checked, and to `docs/measurements.md`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::transform::Transform;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A note on a field, which becomes a keyword of its JSON schema. A unit or a direction on a struct or a map applies
/// to all numbers in it.
#[derive(Debug, Clone, Copy)]
pub enum Measure<'a> {
    /// Claims cannot read the field.
    Hidden,
    Bytes,
    /// Nanoseconds. A shorter time is always better.
    Duration,
    /// A fraction of 1.
    Share,
    /// Operations per second.
    Rate,
    /// CPU cores.
    Cores,
    /// A number of samples, for which 0 means "no data".
    Samples,
    /// Less is better, as for a failure or a cost. Leave the direction out if it depends on the test: an accepted request
    /// is good in a test of availability, and bad in a test of permissions.
    Lower,
    /// Less is better for these keys of a map.
    LowerFor(&'a [&'a str]),
    /// More is better, as for a throughput.
    Higher,
    /// What other counts are a part of. In arithmetic, it leaves the direction to the other operand.
    Total,
    /// It counts data that are lost, or that contradict each other; a flag is true then. Less is better, and nothing
    /// excuses more.
    Loss,
    /// The same for a flag that is false then.
    LossIfFalse,
    /// Like [`Self::Loss`], but what it counts may only be late.
    LossOrDelay,
    /// It counts what arrived twice. Nothing excuses more, but a few can be noise.
    Duplicates,
    /// A time in which a process worked, and did not wait.
    CpuTime,
    /// All keys that a map can have, so that a typo in a claim is an error.
    Keys(&'a [&'a str]),
    /// Fields of the type that never have a value in this place.
    Without(&'a [&'a str]),
}

impl Transform for Measure<'_> {
    fn transform(&mut self, schema: &mut Schema) {
        let (keyword, value) = match *self {
            Self::Hidden => ("x-claims", json!(false)),
            Self::Bytes => ("x-unit", json!("bytes")),
            Self::Duration => ("x-unit", json!("nanoseconds")),
            Self::Share => ("x-unit", json!("share")),
            Self::Rate => ("x-unit", json!("perSecond")),
            Self::Cores => ("x-unit", json!("cores")),
            Self::Samples => ("x-unit", json!("samples")),
            Self::Lower => ("x-better", json!("lower")),
            Self::LowerFor(keys) => ("x-lower-keys", json!(keys)),
            Self::Higher => ("x-better", json!("higher")),
            Self::Total => ("x-better", json!("neither")),
            Self::Loss => ("x-counts", json!("loss")),
            Self::LossIfFalse => ("x-counts", json!("lossIfFalse")),
            Self::LossOrDelay => ("x-counts", json!("lossOrDelay")),
            Self::Duplicates => ("x-counts", json!("duplicates")),
            Self::CpuTime => ("x-counts", json!("cpuTime")),
            Self::Keys(keys) => ("x-keys", json!(keys)),
            Self::Without(fields) => ("x-without", json!(fields)),
        };
        schema.insert(keyword.to_owned(), value);
    }
}

/// A map with one measurement for each variant of the enum `K`. The schema of a plain map would not
/// name the variants.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ByVariant<K: Ord, V>(pub BTreeMap<K, V>);

impl<K: Ord, V> Default for ByVariant<K, V> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord + JsonSchema, V: JsonSchema> JsonSchema for ByVariant<K, V> {
    fn schema_name() -> Cow<'static, str> {
        format!("{}_by_{}", V::schema_name(), K::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "propertyNames": generator.subschema_for::<K>(),
            "additionalProperties": generator.subschema_for::<V>(),
        })
    }
}
