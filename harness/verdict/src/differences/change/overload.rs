//! Finds the cells of a matrix whose load was already too high for the machine in the earlier run. A machine that is a
//! little slower multiplies their queues, so the lighter cells have to show a regression.

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::CellRecord;
use kab_scenario::model::remedy_of;

use super::candidates::is_closed_loop;
use crate::claims::saturation::MAX_BUSY_SHARE;
use crate::findings::results::RunResults;
use crate::measure::measurements::CellMeasurements;

/// Returns true if `cell` saturated the CPU at fixed rates, and `run` has a valid cell of the same setup that did not.
pub(super) fn is_overloaded(run: &RunResults, cell: &CellMeasurements) -> bool {
    let Some(own) = run.record.cells.iter().find(|record| record.id == cell.cell) else {
        return false;
    };
    let busy_share = |record: &CellRecord| {
        let pressure = record.pressure.as_ref()?;
        let cores = pressure.cores.unwrap_or(run.record.conditions.host.cores);
        Some(pressure.busy_cores / f64::from(cores))
    };
    let is_lighter = |other: &CellRecord| {
        other.system == own.system
            && remedy_of(&other.axes) == remedy_of(&own.axes)
            && run.is_valid(&other.id)
            && busy_share(other).is_some_and(|share| share <= MAX_BUSY_SHARE)
    };
    // These are meant to saturate the machine, and build no queue.
    let adapts_its_rate =
        cell.steps.iter().any(|step| step.verb == StepVerb::Search || is_closed_loop(step));
    !adapts_its_rate
        && busy_share(own).is_some_and(|share| share > MAX_BUSY_SHARE)
        && run.record.cells.iter().any(is_lighter)
}
