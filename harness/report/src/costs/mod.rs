//! Formats the cost model of `kab_verdict::cost` as tables: costs per unit, errors of the fit, and predictions
//! beside measurements.

mod objects;
mod requests;
mod workload;

use kab_verdict::Evaluation;
use kab_verdict::cost::{CostModel, ObjectCosts, RequestCosts, Shape, WorkloadCheck};
use kab_verdict::value::{bytes, grouped};

use crate::display::table::Table;

/// The text below the tables of the front page.
pub(crate) const LIMITS: &str = "Plan memory by the peak (RSS), for each API server. The totals leave out etcd's own \
    memory, the controller manager, whose garbage collector caches the metadata of every object, your informers, and \
    the rest of the cluster. Writes and restarts raise the peak further; the calculator adds both. The CPU time per write holds only near its \
    measured rate: at hundreds of creates per second, a write costs about half of it.";

/// Returns the tables for the front page: example objects, then costs per unit, then errors.
pub fn tables(model: &CostModel) -> Vec<Table> {
    let mut units = unit_table();
    objects::units(&model.objects, &mut units);
    if let Some(heap) = model.heap_per_crd {
        units.row("Live heap per CRD, as in crd-count-cost", vec![size(heap)]);
    }
    requests::units(&model.requests, &model.machine, &mut units);
    let mut tables = vec![objects::summary(&model.objects), units];
    tables.extend(objects::errors(&model.objects));
    tables.push(requests::errors(&model.requests));
    tables
}

/// Returns the tables for a run that fits or checks the model. Other runs have none.
pub(crate) fn of_run(evaluation: &Evaluation) -> Vec<Table> {
    let Evaluation { record, cells, .. } = evaluation;
    let mut units = unit_table();
    if let Some(costs) = ObjectCosts::fit(record, cells) {
        objects::units(&costs, &mut units);
        return [objects::summary(&costs), units]
            .into_iter()
            .chain(objects::errors(&costs))
            .collect();
    }
    if let Some(costs) = RequestCosts::fit(record, cells) {
        requests::units(&costs, &CostModel::machine_of(record), &mut units);
        return vec![units, requests::errors(&costs)];
    }
    let model = CostModel::published();
    let checks = WorkloadCheck::all(&model, record, cells);
    checks.iter().map(|check| workload::table(check, &model.machine)).collect()
}

fn unit_table() -> Table {
    Table::new("Fitted costs per unit", &["Unit", "Cost"])
}

/// Names an object shape: `order (2.50 KiB, 108 fields)`.
pub(crate) fn shape_label(name: &str, shape: &Shape) -> String {
    format!("{name} ({}, {} fields)", size(shape.bytes), count(shape.fields))
}

fn role_in_fit(held_out: bool) -> String {
    if held_out { "held out" } else { "fitted" }.to_owned()
}

/// `+12 %` for a prediction that is too high.
fn error(predicted: f64, measured: f64) -> String {
    match rounded((predicted / measured - 1.0) * 100.0) {
        _ if measured <= 0.0 => "–".to_owned(),
        0 => "0 %".to_owned(),
        percent => format!("{percent:+} %"),
    }
}

/// The measurement, with the error of the prediction in brackets.
fn with_error(predicted: f64, measured: f64, text: fn(f64) -> String) -> String {
    format!("{} ({})", text(measured), error(predicted, measured))
}

/// Formats a number of bytes: `2.50 KiB`.
pub(crate) fn size(number: f64) -> String {
    bytes(rounded(number))
}

fn count(number: f64) -> String {
    grouped(rounded(number).unsigned_abs())
}

#[allow(clippy::cast_possible_truncation)]
fn rounded(number: f64) -> i64 {
    number.round() as i64
}
