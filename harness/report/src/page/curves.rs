//! Charts the measurements that a scenario lists under `curves`, each over an axis of the matrix.

use std::cmp::Ordering::Equal;

use kab_evidence::record::CellRecord;
use kab_scenario::model::Curve;
use kab_verdict::axes::{amount, plain, spaced};
use kab_verdict::path::Paths;
use kab_verdict::value::Value;
use kab_verdict::{CellMeasurements, Evaluation};
use serde_json::Value as Json;

use super::Figure;
use crate::display::labels;
use crate::display::numbers::or_no_data;
use crate::display::table::Table;
use crate::ordered;
use crate::plot::{self, CurveLine, MAX_LINES, Point};

/// Returns a chart and a table for each listed measurement.
pub(super) fn curves(evaluation: &Evaluation) -> Vec<(Figure, Table)> {
    let cells = evaluation.record.cells.iter().zip(&evaluation.cells);
    let measured: Vec<MeasuredCell<'_>> = cells.map(MeasuredCell::of).collect();
    let shown = |curve: &'_ Curve| -> Vec<(Figure, Table)> {
        curve.show.iter().filter_map(|path| figure(curve, path, &measured)).collect()
    };
    evaluation.curves.iter().flat_map(shown).collect()
}

struct MeasuredCell<'a> {
    record: &'a CellRecord,
    paths: Paths,
}

impl<'a> MeasuredCell<'a> {
    fn of((record, measured): (&'a CellRecord, &CellMeasurements)) -> Self {
        Self { record, paths: Paths::of(measured) }
    }

    /// Names the line that this cell belongs to: its system, and the values of all axes except `over`.
    fn line(&self, over: &str) -> String {
        labels::system_with_axes(&self.record.system, &self.record.axes, over)
    }
}

/// Charts the measurement `path`. Returns `None` if no cell has a number for it.
fn figure(curve: &Curve, path: &str, cells: &[MeasuredCell<'_>]) -> Option<(Figure, Table)> {
    let over = curve.over.as_str();
    let on_axis = || cells.iter().filter_map(|cell| Some((cell, cell.record.axes.get(over)?)));
    let mut values = ordered::unique(on_axis().map(|(_, value)| value));
    let names = ordered::unique(on_axis().map(|(cell, _)| cell.line(over)));
    // A search does not test its values in ascending order.
    if values.iter().all(|value| amount(value).is_some()) {
        values.sort_by(|one, other| amount(one).partial_cmp(&amount(other)).unwrap_or(Equal));
    }
    let value_at = |name: &str, value: &Json| {
        let matches = |cell: &&MeasuredCell<'_>| {
            cell.record.axes.get(over) == Some(value) && cell.line(over) == name
        };
        cells.iter().find(matches).and_then(|cell| cell.paths.get(path))
    };
    let lines: Vec<Vec<Option<Value>>> = names
        .iter()
        .map(|name| values.iter().map(|value| value_at(name, value)).collect())
        .collect();
    let first = lines.iter().flatten().flatten().find(|value| value.number().is_some())?;
    let labels: Vec<String> = values.iter().map(|value| plain(value)).collect();
    let name = spaced(over);

    let mut table = Table::new(format!("{path} by {name}"), &[&name]);
    table.head.extend(names.iter().cloned());
    for (at, label) in labels.iter().enumerate() {
        table.row(label, lines.iter().map(|line| or_no_data(line[at].clone())).collect());
    }
    let undrawn = match names.len().saturating_sub(MAX_LINES) {
        0 => String::new(),
        more => format!(" {more} more are in the table only."),
    };
    let line = |(name, values): (&String, &Vec<Option<Value>>)| {
        let points = (0..).map(f64::from).zip(values);
        let points =
            points.map(|(at, value)| Point::new(at, value.as_ref().and_then(Value::number)));
        CurveLine { name: name.clone(), tone: None, result: None, points: points.collect() }
    };
    let drawn = plot::Curve {
        over: name.clone(),
        names: labels,
        what: path.to_owned(),
        unit: first.unit(),
        limit: None,
        lines: names.iter().zip(&lines).take(MAX_LINES).map(line).collect(),
    };
    let figure = Figure {
        title: table.caption.clone(),
        description: format!("{path} for each value of {name}; the table below has the numbers."),
        caption: format!(
            "Each dot is a matrix cell of its own, with a new control plane. The values of {name} stand at \
             equal distances.{undrawn}"
        ),
        legend: Vec::new(),
        plot: drawn.plot(),
    };
    Some((figure, table))
}
