//! What a reader must know of a run before its numbers, whatever the claims say.

use kab_evidence::record::RunRecord;

use crate::measurements::CellMeasurements;
use crate::outcome::is_closed;
use crate::value::grouped;

/// Sentences on the cells of `record`, as measured.
pub(crate) fn remarks(record: &RunRecord, cells: &[CellMeasurements]) -> Vec<String> {
    let mut remarks = Vec::new();
    for (cell, measured) in record.cells.iter().zip(cells) {
        if let Some(rollback) = measured.watch.as_ref().and_then(|watch| watch.rollback.as_ref()) {
            remarks.push(format!(
                "The watch guarantees cannot be checked in {}: {rollback}.",
                cell.id
            ));
        }
        for result in measured.watch.iter().flat_map(|watch| &watch.guarantees) {
            if result.broken > 0 {
                remarks.push(format!(
                    "Watch guarantee {} was broken {} times in {}: the watch streams do not match \
                     the writes.",
                    result.guarantee.name(),
                    grouped(result.broken),
                    cell.id
                ));
            }
        }
        for step in &cell.steps {
            if is_closed(step) {
                remarks.push(format!(
                    "Step {} of {} used a closed loop, so a slow server received fewer requests. \
                     Its rate is a result. Its percentiles omit the requests that were not sent \
                     because of that (coordinated omission).",
                    step.name, cell.id
                ));
            }
            if let Some(waited) = step.results.get("waitedForConnection") {
                remarks.push(format!(
                    "In step {} of {}, operations waited for a free connection of kab ({waited}), \
                     which adds to their service time. Increase `connections` of the load.",
                    step.name, cell.id
                ));
            }
        }
    }
    remarks
}
