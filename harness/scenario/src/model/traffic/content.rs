//! The format of a load's `keys` and `payload`: which objects it selects, and how large its writes
//! are.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::union::{one_key, text_or};
use crate::model::defaults::is_zero;
use crate::model::unit::Bytes;

/// Existing objects for requests.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Keys {
    /// The seed step that creates them.
    pub of: String,
    /// How kab selects an object.
    #[serde(default)]
    pub pick: Pick,
    /// Adds the objects that this load creates to those of the seed step, and deletes the oldest first. The other
    /// requests pick from the newer ones.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rolling: bool,
}

/// How an entity is chosen: `uniform`, `sequential`, `{zipf: {exponent: 0.99}}`
/// or `{hot: {keys: 10, share: 0.9}}`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = one_key)]
#[schemars(
    description = "either `uniform`, `sequential`, {zipf: {exponent: 0.99}} or {hot: {keys: 10, share: 0.9}}"
)]
pub enum Pick {
    /// Each is equally likely.
    #[default]
    Uniform,
    /// One after the other, and again from the first.
    Sequential,
    /// Zipf distribution: object k has a probability proportional to k^-exponent.
    Zipf(ZipfKeys),
    /// A few objects get most requests.
    Hot(HotKeys),
}

/// Zipf distribution.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ZipfKeys {
    /// Exponent; 0.99 is usual. With a larger one, fewer objects get most requests.
    #[schemars(range(min = 0.01, max = 10.0))]
    pub exponent: f64,
}

/// A few objects that get most requests.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct HotKeys {
    /// Number of these objects.
    #[schemars(range(min = 1))]
    pub keys: u64,
    /// Their share of all requests, from 0 to 1.
    #[schemars(range(min = 0.0, max = 1.0))]
    pub share: f64,
}

/// Content of an object.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Payload {
    /// Size of the message of each object.
    #[serde(default = "small")]
    pub size: Size,
    /// Uses words instead of random characters, which gzip compresses to a half or a quarter.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub compressible: bool,
    /// Adds a list of this many records to each Todo. A record has three fields and 41 bytes.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schemars(range(max = 20_000))]
    pub records: u32,
}

const RECORD_BYTES: u64 = 41;

impl Payload {
    /// Returns the size with the records. With those, a distribution becomes its mean.
    pub fn total(&self) -> Size {
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // an estimate
        let message = self.size.mean() as u64;
        match u64::from(self.records) {
            0 => self.size.clone(),
            records => Bytes::from(message.saturating_add(records * RECORD_BYTES)).into(),
        }
    }
}

impl Default for Payload {
    fn default() -> Self {
        Self { size: small(), compressible: false, records: 0 }
    }
}

fn small() -> Size {
    Size::Fixed(Bytes::from(256))
}

/// A payload size.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Size {
    Fixed(Bytes),
    /// Drawn from a distribution for each request.
    Drawn(Sizes),
}

impl From<Bytes> for Size {
    fn from(size: Bytes) -> Self {
        Self::Fixed(size)
    }
}

impl JsonSchema for Size {
    fn schema_name() -> Cow<'static, str> {
        "Size".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let wanted = "a size such as 256B, 20kB (1000) or 64MiB (1024); or {uniform: {from: 1kB, to: \
                      4kB}}, {lognormal: {median: 1kB, sigma: 1, most: 1MB}} or {choice: [{size: 1kB, \
                      weight: 9}, {size: 64kB, weight: 1}]}";
        text_or::<Bytes, Sizes>(generator, wanted)
    }
}

/// A distribution of sizes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Sizes {
    /// Equally distributed sizes.
    Uniform(UniformSize),
    /// Many small and few large sizes.
    Lognormal(LognormalSize),
    /// Several sizes with weights.
    Choice(Vec<SizeChoice>),
}

/// Equally distributed sizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UniformSize {
    /// Smallest size.
    pub from: Bytes,
    /// Largest size.
    pub to: Bytes,
}

/// Lognormally distributed sizes.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LognormalSize {
    /// Median size.
    pub median: Bytes,
    /// Standard deviation of the logarithm. With 1, one of six values is more than 2.7 times the
    /// median.
    #[schemars(range(min = 0.0, max = 5.0))]
    pub sigma: f64,
    /// Maximum size.
    pub most: Bytes,
}

/// One of several sizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SizeChoice {
    /// The size.
    pub size: Bytes,
    /// Weight relative to the other sizes.
    pub weight: u32,
}

impl Size {
    /// Returns the mean in bytes. For lognormal sizes, it is the uncapped mean, limited to `most`.
    #[allow(clippy::cast_precision_loss)] // an estimate
    pub fn mean(&self) -> f64 {
        let bytes = |size: Bytes| size.get() as f64;
        match self {
            Self::Fixed(size) => bytes(*size),
            Self::Drawn(Sizes::Uniform(range)) => (bytes(range.from) + bytes(range.to)) / 2.0,
            Self::Drawn(Sizes::Lognormal(LognormalSize { median, sigma, most })) => {
                (bytes(*median) * (sigma * sigma / 2.0).exp()).min(bytes(*most))
            }
            Self::Drawn(Sizes::Choice(choices)) => {
                let weights: f64 = choices.iter().map(|c| f64::from(c.weight)).sum();
                let sum: f64 = choices.iter().map(|c| bytes(c.size) * f64::from(c.weight)).sum();
                if weights > 0.0 { sum / weights } else { 0.0 }
            }
        }
    }
}

impl std::fmt::Display for Size {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Fixed(size) => size.fmt(f),
            Self::Drawn(Sizes::Uniform(range)) => write!(f, "{} to {}", range.from, range.to),
            Self::Drawn(Sizes::Lognormal(sizes)) => {
                write!(f, "about {} (at most {})", sizes.median, sizes.most)
            }
            Self::Drawn(Sizes::Choice(choices)) => {
                let sizes: Vec<_> = choices.iter().map(|choice| choice.size.to_string()).collect();
                f.write_str(&sizes.join(" or "))
            }
        }
    }
}
