//! The report section of a `load` step: key numbers, latency tables and charts.

mod apiserver;
mod charts;
mod kinds;
mod numbers;

use kab_evidence::record::CellRecord;
use kab_verdict::StepMeasurements;

use super::{Figure, Tile};
use crate::display::labels::cell_name;
use crate::display::table::Table;
use crate::plot::FaultWindow;

/// The measurements of one load step in one matrix cell.
#[derive(Debug, Clone, PartialEq)]
pub struct LoadSection {
    /// The HTML anchor.
    pub id: String,
    pub title: String,
    /// The key numbers, shown as boxes at the top.
    pub tiles: Vec<Tile>,
    pub latencies: Table,
    /// Explains which operations the latencies include.
    pub composition: String,
    /// Latencies by kind of operation, if there are several.
    pub kinds: Option<Table>,
    /// Histogram and percentile curves.
    pub distribution: Vec<Figure>,
    /// Latency and outcomes over time.
    pub overtime: Vec<Figure>,
    /// A write's time per trace segment, as bar and table: until acknowledgement and delivery.
    pub chains: Vec<(Figure, Table)>,
    /// Time inside the API server, as explanation and table, if tracing was on.
    pub apiserver: Option<(String, Table)>,
}

impl LoadSection {
    /// Builds the section with this `number` on the page. Its charts mark the faults in `windows`.
    pub(super) fn new(
        number: usize,
        cell: &CellRecord,
        step: &StepMeasurements,
        windows: &[FaultWindow],
    ) -> Self {
        Self {
            id: format!("s{number}"),
            title: format!("{}, step {}", cell_name(cell), step.name),
            tiles: numbers::tiles(step),
            latencies: numbers::latencies(step),
            composition: numbers::composition(step),
            kinds: kinds::table(step),
            distribution: charts::distribution(step),
            overtime: charts::overtime(step, windows),
            chains: charts::chains(step, cell),
            apiserver: apiserver::breakdown(step, cell),
        }
    }
}
