//! The format of `series.jsonl`: sampled metrics, on the same clock as the traces.
//!
//! Kernel statistics of processes and the host are written at every sample. Metrics scraped from a
//! server are written only when they change. A missing line means an unchanged value, as long as
//! [`UP`] shows a successful scrape.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Mono;

/// The metric that records whether a scrape succeeded (1) or failed (0), as in Prometheus.
pub const UP: &str = "up";

/// The metric for the duration of a scrape, which ends at the sample's timestamp. The scraped
/// values may miss events during this time.
pub const WAIT: &str = "scrape_wait_seconds";

/// One line of `series.jsonl`: one sample of one metric of one process.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Sample {
    pub at: Mono,
    /// Which process: `etcd`, `kube-apiserver`, `gateway`, `kab`, ..., or `host`.
    pub of: String,
    /// The metric name, with its unit as in Prometheus: `cpu_seconds_total`, `resident_bytes`.
    pub metric: String,
    /// The labels that kab keeps. Values are summed over all other labels.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// For a histogram, the number of observations so far.
    pub value: f64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub histogram: Option<Buckets>,
}

impl Sample {
    /// A sample without labels.
    pub fn new(at: Mono, of: &str, metric: &str, value: f64) -> Self {
        let (of, metric) = (of.to_owned(), metric.to_owned());
        Self { at, of, metric, labels: BTreeMap::new(), value, histogram: None }
    }
}

/// A cumulative histogram of all observations since the process started.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Buckets {
    /// Sum of all observations, in the metric's unit.
    pub sum: f64,
    /// Ascending upper bounds with their cumulative counts. Omits the infinite bound, and bounds
    /// between two empty buckets.
    pub at_most: Vec<(f64, u64)>,
}

impl Buckets {
    /// Compacts `all` (upper bound, cumulative count) pairs, given in any order.
    pub fn new(sum: f64, mut all: Vec<(f64, u64)>, count: u64) -> Self {
        all.retain(|(bound, _)| bound.is_finite());
        all.sort_by(|a, b| a.0.total_cmp(&b.0));
        let below = |i: usize| if i == 0 { 0 } else { all[i - 1].1 };
        let above = |i: usize| all.get(i + 1).map_or(count, |next| next.1);
        let edge = |i: &usize| all[*i].1 > below(*i) || above(*i) > all[*i].1;
        let at_most = (0..all.len()).filter(edge).map(|i| all[i]).collect();
        Self { sum, at_most }
    }

    /// Returns the cumulative count at `bound`, which must be a bound of the original histogram.
    pub fn at_or_below(&self, bound: f64) -> u64 {
        let listed = self.at_most.iter().take_while(|(at, _)| *at <= bound);
        listed.last().map_or(0, |(_, count)| *count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn omits_empty_buckets_without_loss() {
        let all = vec![(1.0, 0), (2.0, 0), (4.0, 7), (8.0, 7), (16.0, 7), (f64::INFINITY, 9)];
        let buckets = Buckets::new(3.5, all.clone(), 9);
        assert_eq!(buckets.at_most, [(2.0, 0), (4.0, 7), (16.0, 7)]);
        for (bound, count) in all.into_iter().filter(|(bound, _)| bound.is_finite()) {
            assert_eq!(buckets.at_or_below(bound), count, "{bound}");
        }
        assert_eq!(Buckets::new(0.0, vec![(1.0, 0)], 0).at_most, []);
    }

    #[test]
    fn older_sample_round_trips() {
        let old = r#"{"at":5,"of":"etcd","metric":"open_files","value":3.0}"#;
        let sample: Sample = serde_json::from_str(old).unwrap();
        assert_eq!(sample, Sample::new(Mono::from_nanos(5), "etcd", "open_files", 3.0));
        assert_eq!(serde_json::to_string(&sample).unwrap(), old);
    }
}
