//! Tables of the CPU time per request and the memory per watcher, and of how well the model predicts them.

use kab_verdict::cost::{RequestCosts, UnitCost};

use super::{count, role_in_fit, shape_label, size, with_error};
use crate::display::numbers::rough_time as time;
use crate::display::table::Table;

/// Appends the fitted costs per unit to `table`.
pub(super) fn units(costs: &RequestCosts, machine: &str, table: &mut Table) {
    let rate = costs.samples.iter().map(|sample| sample.writes).fold(0.0, f64::max);
    let write = format!("CPU time per write, at {} updates/s", count(rate));
    let rows = [
        ("Live heap per watcher", formula(costs.watcher, size)),
        ("Machine for CPU times of API server and etcd", machine.to_owned()),
        ("CPU cores used when idle", format!("{:.3}", costs.idle_cores)),
        (write.as_str(), formula(costs.write, time)),
        ("CPU time per event and watcher", formula(costs.event, time)),
        ("CPU time per listed object", formula(costs.listed, time)),
    ];
    rows.into_iter().for_each(|(name, cost)| table.row(name, vec![cost]));
}

/// Compares the predictions with the measurements of each object shape.
pub(super) fn errors(costs: &RequestCosts) -> Table {
    let mut table = Table::new(
        "Measured costs above the idle use, and in brackets the error of the prediction. Only a held-out shape tests the fit",
        &[
            "Object",
            "Shape",
            "CPU per write",
            "CPU per event",
            "CPU per listed object",
            "Heap per watcher",
        ],
    );
    for sample in &costs.samples {
        let cells = vec![
            role_in_fit(sample.held_out),
            with_error(costs.write.of(&sample.shape), sample.write, time),
            with_error(costs.event.of(&sample.shape), sample.event, time),
            with_error(costs.listed.of(&sample.shape), sample.listed, time),
            with_error(costs.watcher.of(&sample.shape), sample.watcher, size),
        ];
        table.row(shape_label(&sample.name, &sample.shape), cells);
    }
    table
}

fn formula(cost: UnitCost, text: fn(f64) -> String) -> String {
    let terms = [(cost.base, ""), (cost.byte * 1024.0, " per KiB"), (cost.field, " per field")];
    let terms = terms.into_iter().filter(|(cost, _)| *cost > 0.0);
    terms.map(|(cost, unit)| text(cost) + unit).collect::<Vec<_>>().join(" + ")
}
