//! Finds out how much slower the machine has become, from another matrix cell of the same run: the *control*. A
//! number that rose much more than in the control is worse on any machine.

use kab_scenario::model::System;

use crate::findings::results::RunResults;
use crate::measure::measurements::CellMeasurements;
use crate::measure::query::number::{Number, Unit, search_of};
use crate::measure::query::path::Paths;

/// The end of the path of the CPU time per acknowledged request.
pub(super) const CPU_PER_REQUEST: &str = "cost.cpuPerOp";

/// Between a Xeon and an EPYC that is almost twice as fast, the ratios of unchanged runs to their controls differed by
/// up to 1.6 for the CPU time per request, and by up to 2.5 for other times.
const CPU_TIME_MARGIN: f64 = 1.7;
const OTHER_MARGIN: f64 = 3.0;

/// Returns the factor by which the number at `path` must change more than in the control.
pub(super) fn margin(path: &str) -> f64 {
    if path.ends_with(CPU_PER_REQUEST) { CPU_TIME_MARGIN } else { OTHER_MARGIN }
}

/// One matrix cell, in A and in B.
pub(super) struct Control<'a>([(&'a CellMeasurements, Paths); 2]);

impl<'a> Control<'a> {
    /// Chooses among the other cells that are valid in both runs. Prefers PostgreSQL, and then the same parameters.
    pub fn of(cell: &str, a: &'a RunResults, b: &'a RunResults) -> Option<Self> {
        let own = b.record.cells.iter().find(|own| own.id == cell)?;
        let others = b.record.cells.iter().filter(|other| other.id != cell);
        let valid = others.filter(|other| a.is_valid(&other.id) && b.is_valid(&other.id));
        let control = valid.min_by_key(|other| {
            let different =
                own.axes.iter().filter(|(axis, value)| other.axes.get(*axis) != Some(value));
            (other.system != System::Conventional.to_string(), different.count())
        })?;
        let cells = [a.cell(&control.id)?.1, b.cell(&control.id)?.1];
        Some(Self(cells.map(|cell| (cell, Paths::of(cell)))))
    }

    /// Returns the factor by which the machine has changed the time or capacity at `path`.
    pub fn ratio(&self, path: &str) -> Option<f64> {
        let [a, b] = self.numbers(path)?;
        let ratio = divided([&a, &b])?;
        if search_of(path).is_some() {
            return (!a.is_end_of_search && !b.is_end_of_search).then_some(ratio);
        }
        // A faster disk can hide a slower CPU from the control's latencies, so the higher ratio counts.
        let cpu = self.numbers(&format!("{}.{CPU_PER_REQUEST}", path.split('.').next()?));
        let cpu = cpu.and_then(|[a, b]| divided([&a, &b]));
        (b.unit == Unit::Seconds).then(|| ratio.max(cpu.unwrap_or(ratio)))
    }

    fn numbers(&self, path: &str) -> Option<[Number; 2]> {
        let [a, b] = self.0.each_ref().map(|(cell, paths)| Number::in_paths(paths, path, cell));
        Some([a?, b?])
    }
}

fn divided([a, b]: [&Number; 2]) -> Option<f64> {
    Some(b.value? / a.value?).filter(|ratio| ratio.is_normal())
}
