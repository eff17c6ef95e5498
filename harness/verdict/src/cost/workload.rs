//! Checks the cost model: pairs its predictions with the measurements of the `workload` scenario.

use kab_evidence::record::{CellRecord, RunRecord};
use kab_evidence::results::SeedResults;

use super::cells::{self, Cell};
use super::retention::{ETCD_SECONDS, MAX_CACHED, cached_versions};
use super::{CostModel, Prediction, Shape, Workload};
use crate::CellMeasurements;

/// Predicted and measured use in one matrix cell with an API server. Sizes are in bytes.
#[derive(Debug, Clone, PartialEq)]
pub struct WorkloadCheck<'a> {
    pub cell: &'a CellRecord,
    /// The load that the system acknowledged.
    pub workload: Workload,
    /// The prediction for the number of old versions that this run wrote.
    pub predicted: Prediction,
    /// The prediction if the load continued indefinitely.
    pub lasting: Prediction,
    /// Measured pages in use in etcd.
    pub etcd: Option<f64>,
    /// Measured live heap of the API server.
    pub heap: Option<f64>,
    /// Its measured peak memory (RSS) during the load.
    pub resident: Option<f64>,
    /// Measured CPU cores of the API server and etcd.
    pub cores: Option<f64>,
}

impl<'a> WorkloadCheck<'a> {
    /// Returns one check per valid cell. Empty unless `run` is a run of `workload`.
    pub fn all(model: &CostModel, run: &'a RunRecord, cells: &'a [CellMeasurements]) -> Vec<Self> {
        cells::valid("workload", run, cells)
            .iter()
            .filter_map(|cell| Self::of(model, cell))
            .collect()
    }

    fn of(model: &CostModel, cell: &Cell<'a>) -> Option<Self> {
        let count = |path: &str| cell.number(path).unwrap_or(0.0);
        let Shape { bytes, fields, structure } = cell.shape()?;
        let (written, created) = (cell.number("write.ops.ok")?, count("write.kinds.create.ops.ok"));
        let writes =
            cell.number("write.rate.intended")? * written / cell.positive("write.ops.scheduled")?;
        let fill = cell.record.steps.iter().find(|step| step.name == "fill")?;
        let in_bulk =
            fill.results_of::<SeedResults>().and_then(|seed| seed.objects).map(|n| n as f64);
        let workload = Workload {
            objects: in_bulk.unwrap_or_else(|| count("fill.ops.ok")) + created,
            bytes,
            fields,
            writes,
            subscribers: count("watch.watchers"),
            structure: Some(structure),
            ..Workload::default()
        };
        let in_etcd = (written - created).min(writes * ETCD_SECONDS);
        // Filling the database has enlarged the ring of the watch cache.
        let ring = cached_versions(writes).max(workload.objects).min(MAX_CACHED);
        let cores = |server: &str| cell.number(&format!("write.server.{server}.cores"));
        Some(Self {
            cell: cell.record,
            workload,
            predicted: model.predict_with(&workload, in_etcd, in_etcd.min(ring)),
            lasting: model.predict(&workload),
            etcd: cell.number("write.server.db.inUse"),
            heap: cell.heap("heap"),
            resident: cell.number("write.server.apiserver.residentPeak"),
            cores: cores("apiserver").zip(cores("etcd")).map(|(api, etcd)| api + etcd),
        })
    }
}
