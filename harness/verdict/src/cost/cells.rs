//! Gives the cost model access to the valid matrix cells of its calibration scenarios.
//!
//! These scenarios measure the storage, memory and CPU time that objects and requests use. A
//! *shape* is an object's size, number of fields and nesting.

use kab_evidence::record::{CellRecord, RunRecord};
use kab_evidence::results::{CopyResults, SeedResults};
use serde::Deserialize;

use super::Shape;
use crate::CellMeasurements;
use crate::measure::query::path::Paths;

/// Prefix of the shapes that only test the fit, and are not used for fitting.
const HELD_OUT: &str = "held out - ";

/// A valid cell with its measurements.
pub(super) struct Cell<'a> {
    /// Its entry in `record.json`: parameters, steps and their results.
    pub record: &'a CellRecord,
    measured: &'a CellMeasurements,
    paths: Paths,
}

/// The cells with valid measurements, if `run` is a run of `scenario`.
pub(super) fn valid<'a>(
    scenario: &str,
    run: &'a RunRecord,
    cells: &'a [CellMeasurements],
) -> Vec<Cell<'a>> {
    let usable = run.scenario.name == scenario && run.validity.is_valid();
    let valid = run.cells.iter().zip(cells).filter(|(cell, _)| usable && cell.validity.is_valid());
    valid.map(|(record, cell)| Cell { record, measured: cell, paths: Paths::of(cell) }).collect()
}

impl Cell<'_> {
    /// A measurement, by the name that claims use. Durations are in seconds.
    pub fn number(&self, path: &str) -> Option<f64> {
        self.paths.get(path)?.number()
    }

    /// Like [`Self::number`], but only if it is positive, and so safe to divide by.
    pub fn positive(&self, path: &str) -> Option<f64> {
        self.number(path).filter(|number| *number > 0.0)
    }

    /// The lowest live heap that `step` read: a concurrent scrape of the metrics adds several MB.
    pub fn heap(&self, step: &str) -> Option<f64> {
        let lowest = self.measured.attempts.iter().find(|of| of.step == step)?.lowest;
        lowest.or_else(|| self.number(&format!("{step}.number")))
    }

    /// The shape of the object that a step copied.
    pub fn shape(&self) -> Option<Shape> {
        let shape = self.record.steps.iter().find_map(|step| {
            let seeded = step.results_of::<SeedResults>().and_then(|seed| seed.shape);
            seeded.or_else(|| step.results_of::<CopyResults>()?.shape)
        })?;
        Shape::deserialize(shape).ok()
    }

    /// The name on the axis `shape`, and whether the shape is held out.
    pub fn shape_name(&self) -> Option<(String, bool)> {
        let name = self.record.axes.get("shape")?.as_str()?;
        Some((name.trim_start_matches(HELD_OUT).to_owned(), name.starts_with(HELD_OUT)))
    }
}
