//! The table that compares the cost model's prediction for a workload with a run of that workload.

use kab_verdict::cost::WorkloadCheck;
use kab_verdict::value::significant;

use super::{count, error, size};
use crate::display::labels::cell_name;
use crate::display::numbers::NO_DATA;
use crate::display::table::Table;

/// Builds the table. `machine` describes the hardware on which the model was fitted.
pub(super) fn table(check: &WorkloadCheck<'_>, machine: &str) -> Table {
    let WorkloadCheck { workload, predicted, lasting, .. } = check;
    let mut caption = format!(
        "{}: predicted and measured costs of {} objects ({}, {} fields), {} writes/s and {} watchers. The CPU prediction is for {machine}, without reads and webhook calls",
        cell_name(check.cell),
        count(workload.objects),
        size(workload.bytes),
        count(workload.fields),
        significant(workload.writes),
        count(workload.subscribers),
    );
    if !predicted.extrapolated.is_empty() {
        caption += &format!(". Extrapolated: {}", predicted.extrapolated.join(", "));
    }
    let head = ["Cost", "Predicted", "Measured", "Error", "Predicted after 10 min of updates"];
    let mut table = Table::new(caption, &head);
    let mut row =
        |name: &str, now: f64, measured: Option<f64>, later: f64, text: fn(f64) -> String| {
            let error = measured.map_or_else(|| "–".to_owned(), |measured| error(now, measured));
            let measured = measured.map_or_else(|| NO_DATA.to_owned(), text);
            table.row(name, vec![text(now), measured, error, text(later)]);
        };
    row("etcd's size in use", predicted.etcd, check.etcd, lasting.etcd, size);
    row("API server live heap", predicted.heap, check.heap, lasting.heap, size);
    row("API server peak memory (RSS)", predicted.resident, check.resident, lasting.resident, size);
    row(
        "CPU cores of API server and etcd",
        predicted.cores,
        check.cores,
        lasting.cores,
        significant,
    );
    table
}
