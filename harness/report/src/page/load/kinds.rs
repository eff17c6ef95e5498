//! The table of latencies by kind of operation (create, list, ...), for loads that mix several kinds.

use kab_verdict::StepMeasurements;
use kab_verdict::kinds::KindMeasurements;

use super::numbers::{LATENCY_COLUMNS, cells_of_all, latency_cells};
use crate::display::numbers::nonzero_counts;
use crate::display::table::Table;

/// Returns the table, or `None` if `step` sends only one kind.
pub(super) fn table(step: &StepMeasurements) -> Option<Table> {
    if step.kinds.is_empty() {
        return None;
    }
    let mut head = LATENCY_COLUMNS.to_vec();
    head.insert(1, "how they ended");
    let mut table = Table::new("By kind of operation, each with its 95 % interval", &head);
    for kind in &step.kinds {
        let mut row = |what: &str, ended: String, times: Vec<String>| {
            let cells = std::iter::once(ended).chain(times).collect();
            table.row(format!("{}: {what}", kind.kind.name()), cells);
        };
        row("response time", ended(kind), cells_of_all(&kind.response));
        if kind.ops.ok != kind.response.all.count {
            row(
                "response time, acknowledged only",
                String::new(),
                latency_cells(&kind.response.ok),
            );
        }
        row("service time", String::new(), cells_of_all(&kind.service));
    }
    Some(table)
}

/// Lists the non-zero outcome counts: `90 acknowledged, 1 failed`.
fn ended(kind: &KindMeasurements) -> String {
    let ops = &kind.ops;
    nonzero_counts(&[
        (ops.ok, "acknowledged"),
        (ops.failed, "failed"),
        (ops.indeterminate, "unknown outcome"),
        (ops.dropped, "dropped"),
    ])
}
