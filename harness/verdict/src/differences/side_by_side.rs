//! Compares the systems of one run step by step, in cells that differ only in the system.
//!
//! The cells ran in sequence on the same machine with the same schedule. Their samples are
//! independent, so they are compared like two runs. The intervals do not include the variation
//! between repeated runs.
//!
//! A difference counts only if its interval excludes 0, both cells are valid, and the background
//! load was equal: on a shared machine, the medians of two identical cells differed by two thirds.

use std::collections::BTreeMap;

use kab_evidence::folder::RunFolder;
use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{CellRecord, RunRecord};
use kab_scenario::renamed::recorded_path;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::differences::conditions::{DifferingCondition, machine};
use crate::differences::latencies::{ByLatency, LatencyComparison, Samples, latencies};
use crate::measure::measurements::CellMeasurements;
use crate::measure::query::path::Paths;
use crate::values::value::Value;

const COMPARED_VERBS: [StepVerb; 2] = [StepVerb::Load, StepVerb::Search];

/// The latencies and statistics that are tested for differences.
const LATENCIES: [&str; 2] = ["response", "delivery.lag"];
const STATISTICS: [&str; 2] = ["p50", "p99"];

/// The measurements listed for each system.
const NUMBERS: [&str; 27] = [
    "rate.intended",
    "rate.achieved",
    "ops.scheduled",
    "ops.ok",
    "ops.failed",
    "ops.indeterminate",
    "ops.dropped",
    "response.p50",
    "response.interval.p50.low",
    "response.interval.p50.high",
    "response.p99",
    "response.interval.p99.low",
    "response.interval.p99.high",
    "delivery.lag.p50",
    "delivery.lag.interval.p50.low",
    "delivery.lag.interval.p50.high",
    "delivery.lag.p99",
    "delivery.lag.interval.p99.low",
    "delivery.lag.interval.p99.high",
    "delivery.lost",
    "delivery.duplicated",
    "stored.missing",
    "cost.cpuPerOp",
    "cost.restCores",
    "cost.bytesPerOp",
    "capacity.passed",
    "capacity.failed",
];

/// One step of several systems.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SideBySide {
    /// The step.
    pub step: String,
    /// Value of each axis of the matrix, the same for all.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub axes: BTreeMap<String, serde_json::Value>,
    /// The systems, in the order in which they were run.
    pub columns: Vec<Column>,
    /// Each pair of systems with valid measurements.
    pub pairs: Vec<Pair>,
}

/// The measurements of one system.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Column {
    /// The system under test.
    pub system: String,
    /// Its cell.
    pub cell: String,
    /// Whether its measurements are valid.
    pub valid: bool,
    /// Measurements by name: durations in nanoseconds, sizes in bytes.
    pub numbers: BTreeMap<String, f64>,
}

/// Two systems, the second compared with the first.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Pair {
    /// The system with which the other is compared.
    pub a: String,
    /// The other.
    pub b: String,
    /// Differences in background load. Any of them may have caused a difference in latency.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<DifferingCondition>,
    /// Latencies that both have.
    pub latencies: Vec<LatencyComparison>,
}

/// Compares the systems of the run in `folder`; empty with only one system. `cells` are in the
/// order of `record.cells`, whose validity must already be set.
pub(crate) fn side_by_side(
    folder: &RunFolder,
    record: &RunRecord,
    cells: &[CellMeasurements],
) -> Vec<SideBySide> {
    let mut groups: Vec<Vec<(&CellRecord, &CellMeasurements)>> = Vec::new();
    for pair in record.cells.iter().zip(cells) {
        match groups.iter_mut().find(|group| group[0].0.axes == pair.0.axes) {
            Some(group) => group.push(pair),
            None => groups.push(vec![pair]),
        }
    }
    groups.retain(|group| group.iter().any(|(cell, _)| cell.system != group[0].0.system));
    groups.iter().flat_map(|group| steps(folder, record, group)).collect()
}

/// Compares each step that at least two cells of `group` have.
fn steps(
    folder: &RunFolder,
    record: &RunRecord,
    group: &[(&CellRecord, &CellMeasurements)],
) -> Vec<SideBySide> {
    let mut names: Vec<&str> = Vec::new();
    for step in group.iter().flat_map(|(_, measured)| &measured.steps) {
        if COMPARED_VERBS.contains(&step.verb) && !names.contains(&step.name.as_str()) {
            names.push(&step.name);
        }
    }
    let valid = |cell: &CellRecord| record.validity.is_valid() && cell.validity.is_valid();
    // Evidence that cannot be read has made its cell invalid already.
    let samples: Vec<Option<Samples>> = group
        .iter()
        .map(|(cell, measured)| {
            let needed = valid(cell) && !names.is_empty();
            needed.then(|| Samples::read(folder, Some(cell), measured).ok()).flatten()
        })
        .collect();
    let mut all = Vec::new();
    for name in names {
        let with_step = group.iter().zip(&samples).filter(|((_, m), _)| m.step(name).is_some());
        let with_step: Vec<_> = with_step.collect();
        if with_step.len() < 2 {
            continue;
        }
        let columns = with_step.iter().map(|((cell, measured), _)| Column {
            system: cell.system.clone(),
            cell: cell.id.clone(),
            valid: valid(cell),
            numbers: numbers(measured, name),
        });
        let sampled: Vec<Sampled<'_>> = with_step
            .iter()
            .filter_map(|((cell, _), samples)| {
                let mut of = samples.as_ref()?.of(name);
                of.retain(|(latency, _)| LATENCIES.contains(latency));
                Some((*cell, of))
            })
            .collect();
        all.push(SideBySide {
            step: name.to_owned(),
            axes: group[0].0.axes.clone(),
            columns: columns.collect(),
            pairs: pairs(&sampled),
        });
    }
    all
}

/// A cell, and the samples of one of its steps.
type Sampled<'a> = (&'a CellRecord, ByLatency);

fn pairs(sampled: &[Sampled<'_>]) -> Vec<Pair> {
    let mut pairs = Vec::new();
    for (index, (a, of_a)) in sampled.iter().enumerate() {
        for (b, of_b) in &sampled[index + 1..] {
            let latencies = latencies(of_a, of_b, &STATISTICS);
            if !latencies.is_empty() {
                pairs.push(Pair {
                    a: a.system.clone(),
                    b: b.system.clone(),
                    conditions: machine(a.pressure.as_ref(), b.pressure.as_ref(), ""),
                    latencies,
                });
            }
        }
    }
    pairs
}

fn numbers(measured: &CellMeasurements, step: &str) -> BTreeMap<String, f64> {
    let paths = Paths::of(measured);
    let value = |name: &str| {
        Some(match paths.get(&format!("{step}.{name}"))? {
            Value::Count(n) => n as f64,
            Value::Bytes(n) => n as f64,
            Value::Duration(length) => length.0 as f64,
            Value::Ratio(x) | Value::PerSecond(x) | Value::Cores(x) => x,
            Value::Flag(_) | Value::Number(_) | Value::Text(_) => return None,
        })
    };
    // If no rate failed, `capacity.failed` is infinite, which JSON cannot represent.
    let finite =
        |(name, value): (&str, f64)| value.is_finite().then(|| (recorded_path(name), value));
    NUMBERS.into_iter().filter_map(|name| Some((name, value(name)?))).filter_map(finite).collect()
}
