//! Tells whether the machine was busy with other work, and which claims that can affect.

use kab_evidence::record::{Pressure, RunRecord};
use kab_scenario::model::Claim;

use crate::measure::query::expression::Expression;
use crate::measure::step_setup::declared;
use crate::values::value::percent;

/// This much background CPU use, in cores, can slow a run. Latency claims allow the same amount.
pub(crate) const MIN_BACKGROUND_CORES: f64 = 0.3;
/// This much steal time, as a share, can slow a run.
pub(crate) const MIN_STEAL: f64 = 0.1;

/// Returns true if a slower machine alone can change the verdict of `claim`.
pub(crate) fn depends_on_speed(claim: &Claim, record: &RunRecord) -> bool {
    let declared = declared(record);
    let reads_speed = |text: &str| {
        Expression::compile(text)
            .is_ok_and(|rule| rule.reads().iter().any(|path| declared.depends_on_speed(path)))
    };
    claim.capacity || reads_speed(&claim.confirmed) || reads_speed(&claim.refuted)
}

/// Says who else used the machine during `cell`, if that could slow it down.
pub fn busy_machine(record: &RunRecord, cell: &str) -> Option<String> {
    let pressure = pressure_in(record, cell)?;
    if pressure.competing_cores() >= MIN_BACKGROUND_CORES {
        Some(format!(
            "The machine was busy: other programs used {:.1} of its {} CPU cores, which makes requests and events slower.",
            pressure.background_cores(),
            pressure.cores.unwrap_or(record.conditions.host.cores)
        ))
    } else if pressure.steal >= MIN_STEAL {
        Some(format!(
            "The machine was busy: the hypervisor took {} of its CPU time, which makes requests and events slower.",
            percent(pressure.steal)
        ))
    } else {
        None
    }
}

pub(crate) fn was_busy(record: &RunRecord) -> bool {
    record.cells.iter().any(|cell| was_busy_in(record, &cell.id))
}

pub(crate) fn was_busy_in(record: &RunRecord, cell: &str) -> bool {
    busy_machine(record, cell).is_some()
}

pub(crate) fn pressure_in<'a>(record: &'a RunRecord, cell: &str) -> Option<&'a Pressure> {
    record.cells.iter().find(|known| known.id == cell)?.pressure.as_ref()
}
