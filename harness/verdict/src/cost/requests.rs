//! CPU time per request and memory per watcher, fitted to a run of `cost-of-requests`.
//!
//! A *shape* is an object's size, number of fields and nesting.

use kab_evidence::record::RunRecord;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Shape;
use super::cells::{self, Cell};
use super::least_squares::{fit, rounded, total, typical};
use crate::CellMeasurements;

/// What requests use. CPU time is in seconds, of the API server and etcd together, above their idle use.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequestCosts {
    /// CPU cores used without requests.
    pub idle_cores: f64,
    /// CPU time per update.
    pub write: UnitCost,
    /// CPU time per event and watcher.
    pub event: UnitCost,
    /// CPU time per object in a LIST.
    pub listed: UnitCost,
    /// Bytes of live heap per watcher.
    pub watcher: UnitCost,
    /// The measurements, which give the errors of the model.
    pub samples: Vec<RequestSample>,
}

/// A cost that grows with the object.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct UnitCost {
    /// For an empty object.
    pub base: f64,
    /// Per byte of data.
    pub byte: f64,
    /// Per field.
    pub field: f64,
}

/// The measurements of one shape.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequestSample {
    /// Its name in the scenario.
    pub name: String,
    /// Whether the fit ignores it.
    pub held_out: bool,
    /// The shape.
    pub shape: Shape,
    /// Writes per second.
    pub writes: f64,
    /// Number of watchers.
    pub subscribers: f64,
    /// CPU cores used without requests.
    pub idle_cores: f64,
    /// CPU time per update.
    pub write: f64,
    /// CPU time per event and watcher.
    pub event: f64,
    /// CPU time per object in a LIST.
    pub listed: f64,
    /// Bytes of live heap per watcher.
    pub watcher: f64,
}

impl UnitCost {
    /// Predicts the cost for an object of `shape`.
    pub fn of(&self, shape: &Shape) -> f64 {
        total(units(shape), [self.base, self.byte, self.field])
    }
}

impl RequestCosts {
    /// Fits the costs. Returns `None` unless `run` is a run of `cost-of-requests` with enough valid
    /// cells.
    pub fn fit(run: &RunRecord, cells: &[CellMeasurements]) -> Option<Self> {
        let cells = cells::valid("cost-of-requests", run, cells);
        let samples: Vec<_> = cells.iter().filter_map(sample).collect();
        let fitted = || samples.iter().filter(|sample| !sample.held_out);
        let cost = |measured: fn(&RequestSample) -> f64| {
            let [base, byte, field] = fit(fitted().map(|of| (units(&of.shape), measured(of))))?;
            Some(UnitCost { base, byte, field })
        };
        Some(Self {
            idle_cores: typical(fitted().map(|of| of.idle_cores))?,
            write: cost(|of| of.write)?,
            event: cost(|of| of.event)?,
            listed: cost(|of| of.listed)?,
            watcher: cost(|of| of.watcher)?,
            samples,
        })
    }
}

fn units(shape: &Shape) -> [f64; 3] {
    [1.0, shape.bytes, shape.fields]
}

fn sample(cell: &Cell<'_>) -> Option<RequestSample> {
    let idle_cores = cell.number("write.cost.restCores")?;
    let per_request = |step: &str| {
        let busy = 1.0 - idle_cores / cell.positive(&format!("{step}.cost.cores"))?;
        Some(busy * cell.number(&format!("{step}.cost.cpuPerOp"))?)
    };
    let (name, held_out) = cell.shape_name()?;
    let (write, subscribers) = (per_request("write")?, cell.positive("watch.watchers")?);
    // Both loads leave the same number of old versions in the watch cache.
    let between = cell.heap("heapOfVersions")?;
    let versions = between - cell.heap("heapAtFirst")?;
    let watchers = cell.heap("heapOfWatchers")? - between - versions;
    Some(RequestSample {
        name,
        held_out,
        shape: cell.shape()?,
        writes: cell.number("write.rate.intended")?.round(),
        subscribers,
        idle_cores: rounded(idle_cores),
        write: rounded(write),
        event: rounded((per_request("watchedWrite")? - write) / subscribers),
        listed: rounded(per_request("list")? / cell.positive("list.count")?),
        watcher: rounded(watchers / subscribers),
    })
}
