//! The table that compares the original design, the hardened one, and PostgreSQL and NATS. `needs.yaml` has its texts.

use kab_verdict::results::RunResults;

use super::capacity::NOT_TESTED;
use super::catalogue::{CATALOGUE, MeasuredRow, Test};
use super::evidence::Evidence;
use crate::display::labels;
use crate::display::markdown::escape;
use crate::display::table::Table;

const FAILED_CHECK: &str = "failed a check";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backends {
    pub names: [&'static str; 3],
    pub rows: Vec<BackendsRow>,
    pub caption: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackendsRow {
    pub what: &'static str,
    /// The one run that all cells come from, if they are measured.
    pub run: Option<&'static str>,
    pub cells: [String; 3],
}

impl Backends {
    /// Returns `None` if no run compares two of the backends.
    pub(crate) fn of(runs: &[&RunResults]) -> Option<Self> {
        let table = &CATALOGUE.backends;
        let mut rows: Vec<_> = table.measured.iter().filter_map(|row| row.read(runs)).collect();
        if rows.is_empty() {
            return None;
        }
        rows.push(BackendsRow {
            what: &table.servers.what,
            run: None,
            cells: table.servers.cells.clone(),
        });
        let names = table.systems.each_ref().map(|system| labels::system(system));
        Some(Self { names, rows, caption: &table.caption })
    }

    /// Returns the rows that come from `run`, so that its report shows the figures that link to it.
    pub(crate) fn table_of(&self, run: &str) -> Option<Table> {
        let [first, second, third] = self.names;
        let mut table = Table::new("Three backends compared", &["", first, second, third]);
        for row in self.rows.iter().filter(|row| row.run == Some(run)) {
            table.row(row.what, row.cells.to_vec());
        }
        (!table.rows.is_empty()).then_some(table)
    }

    pub(crate) fn markdown(&self) -> String {
        let rows = self.rows.iter().map(|BackendsRow { what, run, cells }| {
            let cells = cells.each_ref().map(|cell| escape(cell)).join(" | ");
            match run {
                Some(run) => format!("| [{what}]({run}/report.md) | {cells} |\n"),
                None => format!("| {what} | {cells} |\n"),
            }
        });
        let rows: String = rows.collect();
        format!("| | {} |\n|---|---|---|---|\n{rows}\n{}\n", self.names.join(" | "), self.caption)
    }
}

impl MeasuredRow {
    fn read(&'static self, runs: &[&RunResults]) -> Option<BackendsRow> {
        let evidence = Evidence { runs, default: &self.run };
        let cells = CATALOGUE.backends.systems.each_ref().map(|system| {
            let test = Test {
                run: None,
                cell: system.clone(),
                changed_steps: Vec::new(),
                met_if: self.valid_if.clone(),
            };
            match evidence.is_met(&test) {
                Some(true) => evidence.fill_from(&test, &self.says).ok_or(NOT_TESTED),
                Some(false) => Err(FAILED_CHECK),
                None => Err(NOT_TESTED),
            }
        });
        if cells.iter().flatten().count() < 2 {
            return None;
        }
        let cells = cells.map(|cell| cell.unwrap_or_else(str::to_owned));
        Some(BackendsRow { what: &self.what, run: Some(&self.run), cells })
    }
}
