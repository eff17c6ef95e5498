//! Withdraws the failure of a test of capacity if the machine was too small for the load, because it then says
//! nothing about the system.

use kab_evidence::record::{RunRecord, Verdict};
use kab_scenario::model::Spec;

use crate::findings::tone::Tone;
use crate::measure::measurements::CellMeasurements;

/// Above this share of busy CPU cores, requests wait for the machine.
const MAX_BUSY_SHARE: f64 = 0.75;

pub(crate) fn withdraw_failures(record: &mut RunRecord, spec: &Spec, cells: &[CellMeasurements]) {
    if spec.searched().is_some() {
        return;
    }
    let mut verdicts = std::mem::take(&mut record.verdicts);
    for verdict in &mut verdicts {
        let claim = spec.claims.iter().find(|claim| claim.id == verdict.claim && claim.capacity);
        let has_failed =
            claim.is_some_and(|claim| Tone::as_assertion(claim, verdict.verdict) == Tone::Bad);
        let cell = record.cells.iter().zip(cells).find(|(cell, _)| cell.id == verdict.cell);
        let Some((cell, measured)) = cell.filter(|_| has_failed) else { continue };
        let cores = record.conditions_of(cell.part).unwrap_or(&record.conditions).host.cores;
        // Long idle steps lower the mean of the cell, so the steps that the claim reads count, too.
        let steps =
            verdict.measurements.keys().filter_map(|path| measured.step(path.split('.').next()?));
        let of_steps = steps.filter_map(|step| step.cost.as_ref()?.cores);
        let busy = of_steps
            .chain(measured.pressure.iter().map(|load| load.busy_cores))
            .fold(0.0, f64::max);
        if busy > MAX_BUSY_SHARE * f64::from(cores) {
            let cause = format!(
                "The machine was too small: {busy:.1} of its {cores} CPU cores were busy, and a failure counts only \
                 below three quarters. Repeat the run with more cores."
            );
            verdict.summary = Some(format!("{cause} {}", verdict.short_reason()));
            verdict.reason = format!("{cause} {}", verdict.reason);
            verdict.on_saturated_machine =
                Some(std::mem::replace(&mut verdict.verdict, Verdict::Inconclusive));
        }
    }
    record.verdicts = verdicts;
}
