//! Compares the latencies of two cells: of two runs, or of two systems of one run.

use std::collections::BTreeMap;

use kab_evidence::folder::RunFolder;
use kab_evidence::join::{Joined, Trace};
use kab_evidence::jsonl::JsonlError;
use kab_evidence::record::CellRecord;
use kab_stats::{Difference, Series};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::measurements::CellMeasurements;
use crate::measure::operations::delivery;
use crate::measure::operations::outcome;
use crate::measure::step_setup::subscribers_before;
use crate::values::distribution::SEED;
use crate::values::interval::{Range, STATISTICS, nanos};
use crate::values::value::{Nanos, Nanoseconds};

/// One statistic of one latency in both runs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LatencyComparison {
    /// Which latency: `response`, `service` or `delivery.lag`.
    pub latency: String,
    /// Which statistic: `p50`, `p90`, `p99`, `p999` or `mean`.
    pub statistic: String,
    /// In A.
    pub a: Nanos,
    /// In B.
    pub b: Nanos,
    /// B minus A.
    pub difference: Nanos,
    /// Whether the difference is significant; none with too few independent samples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub found: Option<Significance>,
}

/// The statistical test of a difference.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Found")]
pub struct Significance {
    /// Which way the difference goes.
    pub direction: Direction,
    /// Its 95 % interval.
    pub interval: Range,
    /// B divided by A; none if A may be 0 or less.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ratio: Option<f64>,
    /// Its 95 % interval, lower and upper end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ratio_interval: Option<(f64, f64)>,
    /// The minimum detectable difference, with 80 % power at the 5 % level.
    pub detectable: Nanos,
}

/// Which way a difference goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Direction {
    /// B takes longer.
    Slower,
    /// B takes less time.
    Faster,
    /// The difference is not significant. There may still be one.
    NoneShown,
}

/// The raw latencies of a cell. Comparisons need them, but measurements keep only summaries.
pub(crate) struct Samples {
    joined: Joined,
    subscribers: BTreeMap<String, u32>,
}

/// Name and samples of each latency, ordered by scheduled start.
pub(crate) type ByLatency = Vec<(&'static str, Vec<i64>)>;

impl Samples {
    /// Reads the evidence of `cell` again. Without a `record`, it assumes no subscribers.
    pub fn read(
        folder: &RunFolder,
        record: Option<&CellRecord>,
        cell: &CellMeasurements,
    ) -> Result<Self, JsonlError> {
        let joined = Joined::read(&folder.cell(&cell.cell))?;
        // The statistical test does not know the error of clocks, so it gets no delivery latencies then.
        let record = record.filter(|record| record.clock_error().is_none());
        let listening = |name: &str| record.map_or(0, |r| subscribers_before(r, name));
        let names = cell.steps.iter().map(|step| step.name.clone());
        let subscribers = names.map(|name| (name.clone(), listening(&name))).collect();
        Ok(Self { joined, subscribers })
    }

    /// Returns the response times, service times and delivery latencies of `step`.
    pub fn of(&self, step: &str) -> ByLatency {
        let index = self.joined.steps.iter().position(|known| known == step);
        let own = |trace: &&Trace| Some(usize::from(trace.step)) == index;
        let mut traces: Vec<&Trace> = self.joined.traces.iter().filter(own).collect();
        traces.sort_by_key(|trace| trace.intended);
        let samples = |of: fn(&Trace) -> Nanoseconds| -> Vec<i64> {
            traces.iter().filter_map(|trace| of(trace)).collect()
        };
        let subscribers = self.subscribers.get(step).copied().unwrap_or(0);
        vec![
            ("response", samples(outcome::response)),
            ("service", samples(outcome::service)),
            ("delivery.lag", delivery::tally(traces.iter().copied(), subscribers).1),
        ]
    }
}

/// Compares the named `statistics` of each latency that both `a` and `b` have.
pub(crate) fn latencies(
    a: &ByLatency,
    b: &ByLatency,
    statistics: &[&str],
) -> Vec<LatencyComparison> {
    let mut all = Vec::new();
    for ((latency, a), (_, b)) in a.iter().zip(b) {
        let (a, b) = (Series::new(a), Series::new(b));
        for (name, statistic) in
            STATISTICS.into_iter().filter(|(name, _)| statistics.contains(name))
        {
            let estimates = a.estimate(statistic, SEED).zip(b.estimate(statistic, SEED));
            all.extend(estimates.map(|(a, b)| LatencyComparison {
                latency: (*latency).to_owned(),
                statistic: name.to_owned(),
                a: nanos(a.value),
                b: nanos(b.value),
                difference: nanos(b.value - a.value),
                found: Difference::of(&a, &b).as_ref().map(significance),
            }));
        }
    }
    all
}

fn significance(difference: &Difference) -> Significance {
    Significance {
        direction: match difference {
            d if !d.is_significant() => Direction::NoneShown,
            d if d.interval.low > 0.0 => Direction::Slower,
            _ => Direction::Faster,
        },
        interval: Range {
            low: nanos(difference.interval.low),
            high: nanos(difference.interval.high),
        },
        ratio: difference.ratio,
        ratio_interval: difference.ratio_interval.map(|r| (r.low, r.high)),
        detectable: nanos(difference.detectable),
    }
}
