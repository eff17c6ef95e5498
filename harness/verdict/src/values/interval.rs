//! The stored form of confidence intervals (percentiles and mean) and one-sided bounds (high
//! percentiles) of a latency.
//!
//! [`kab_stats`] computes them. With too few independent samples they are absent, and a claim that
//! reads them is inconclusive.

use kab_stats::{Percentile, Statistic};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::value::Nanos;

/// The explanation of the method that reports print.
pub const METHOD: &str = "Intervals are at the 95 % level. They come from a block bootstrap over \
                          the samples in the order of their scheduled starts (circular moving \
                          blocks, 2,000 draws; block length from batch means). Order statistics \
                          convert the result to times. Operations that one stall delays together \
                          count as one. The intervals describe this run only; to see how much runs \
                          differ, repeat the run (`--repeat`). A claim that reads a `bound` uses \
                          a one-sided one, also at the 95 % level, from a binomial test of how many \
                          operations were slower. A claim that reads a plain percentile is about \
                          its run only.";

/// A 95 % confidence interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Range {
    /// Lower end.
    pub low: Nanos,
    /// Upper end.
    pub high: Nanos,
}

/// 95 % intervals by statistic; none where there are too few independent samples.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Intervals {
    /// Of the median.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p50: Option<Range>,
    /// Of the 90th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p90: Option<Range>,
    /// Of the 99th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Range>,
    /// Of the 99.9th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p999: Option<Range>,
    /// Of the mean.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mean: Option<Range>,
}

/// One-sided bounds of a percentile, each at the 95 % level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Bound {
    /// The true value is not below this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub low: Option<Nanos>,
    /// The true value is not above this. None with too few independent samples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub high: Option<Nanos>,
    /// Effective sample size for this percentile.
    pub effective_samples: u64,
}

/// One-sided bounds by percentile; none if samples are correlated over too long a time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Bounds {
    /// Of the 90th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p90: Option<Bound>,
    /// Of the 99th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99: Option<Bound>,
    /// Of the 99.9th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p999: Option<Bound>,
}

/// The percentiles that have one-sided bounds, by the name that claims use.
pub const BOUNDED: [(&str, Percentile); 3] =
    [("p90", Percentile::P90), ("p99", Percentile::P99), ("p999", Percentile::P999)];

impl Bounds {
    /// The bounds of the percentile called `name`.
    pub fn get(&self, name: &str) -> Option<Bound> {
        match name {
            "p90" => self.p90,
            "p99" => self.p99,
            "p999" => self.p999,
            _ => None,
        }
    }
}

/// The statistics that have intervals, by the name that claims use.
pub const STATISTICS: [(&str, Statistic); 5] = [
    ("p50", Statistic::Percentile(Percentile::P50)),
    ("p90", Statistic::Percentile(Percentile::P90)),
    ("p99", Statistic::Percentile(Percentile::P99)),
    ("p999", Statistic::Percentile(Percentile::P999)),
    ("mean", Statistic::Mean),
];

impl Intervals {
    /// The interval of the statistic called `name`.
    pub fn get(&self, name: &str) -> Option<Range> {
        match name {
            "p50" => self.p50,
            "p90" => self.p90,
            "p99" => self.p99,
            "p999" => self.p999,
            "mean" => self.mean,
            _ => None,
        }
    }
}

/// Rounds `value` to whole nanoseconds.
#[allow(clippy::cast_possible_truncation)] // Saturates.
pub(crate) fn nanos(value: f64) -> Nanos {
    Nanos(value.round() as i64)
}
