//! Tables for steps other than loads: the values that a step reports itself, and the responses to `request` steps.

use kab_evidence::record::CellRecord;
use kab_verdict::value::grouped;

use super::CellPair;
use crate::display::labels::cell_name;
use crate::display::numbers::{NO_SUCCESS, or_no_data, percentile};
use crate::display::table::Table;

/// Returns both tables for each cell, except empty ones.
pub(super) fn tables<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Vec<Table> {
    let both = cells.flat_map(|(cell, measured)| {
        let mut found = Table::new(
            format!("What the steps measured: {}", cell_name(cell)),
            &["step", "measurement", "value"],
        );
        for step in measured.found.iter().filter(|step| !step.is_sleep()) {
            for (name, value) in step.formatted() {
                found.row(step.step.clone(), vec![name, value]);
            }
        }
        [found, requests((cell, measured))]
    });
    both.filter(|table| !table.rows.is_empty()).collect()
}

fn requests((cell, measured): (&CellRecord, &kab_verdict::CellMeasurements)) -> Table {
    let head = ["step", "last request", "last response", "requests", "p50", "p99", "longest"];
    let mut table = Table::new(format!("Single requests: {}", cell_name(cell)), &head);
    for request in &measured.attempts {
        let path: String = request.path.chars().take(90).collect();
        let mut response = or_no_data(request.class.map(|class| class.with_status(request.status)));
        if request.gave_up > 0 {
            response += ", and kab gave up waiting";
        }
        let mut cells =
            vec![format!("{} {path}", request.method), response, grouped(request.attempts)];
        cells.extend(match request.all_failed() {
            true => [NO_SUCCESS; 3].map(str::to_owned),
            false => [
                percentile(request.response.p50, &request.response, 2),
                percentile(request.response.p99, &request.response, 100),
                or_no_data(request.response.max),
            ],
        });
        table.row(request.step.clone(), cells);
    }
    table
}
