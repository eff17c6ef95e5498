//! Says that the stored objects are much smaller than the sample that the user gave to `kab init`.

use kab_evidence::record::RunRecord;
use kab_evidence::results::{SampleCopy, SeedResults};

use crate::measure::measurements::CellMeasurements;
use crate::values::value::bytes;

pub fn too_small_in(cell: &CellMeasurements) -> Option<SampleCopy> {
    cell.steps.iter().filter_map(|step| step.sample).find(|copy| copy.is_too_small())
}

/// Returns both sizes, as a clause.
pub fn shortfall(copy: SampleCopy) -> String {
    let [stored, original] =
        [copy.stored, copy.original].map(|size| bytes(i64::try_from(size).unwrap_or(i64::MAX)));
    format!("the stored objects have only {stored} of the sample's {original}")
}

/// Returns the warning with which the pages of `record` begin, if it needs one.
pub fn warning(record: &RunRecord) -> Option<String> {
    let steps = record.cells.iter().flat_map(|cell| &cell.steps);
    let mut copies = steps.filter_map(|step| step.results_of::<SeedResults>()?.sample);
    let copy = copies.find(|copy| copy.is_too_small())?;
    Some(format!(
        "The tested objects are too small: {}. So no claim about a size, a time or memory passes. Check that the CRD \
         defines all fields of the sample, and that the scenario has them. To test smaller objects on purpose, remove \
         `entity.sampleSize`.",
        shortfall(copy)
    ))
}
