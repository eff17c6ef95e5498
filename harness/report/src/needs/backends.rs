//! The table that compares the original design, the hardened one, and PostgreSQL with NATS. `needs.yaml` has its texts.

use kab_verdict::results::RunResults;

use super::capacity::NOT_TESTED;
use super::catalogue::{CATALOGUE, MeasuredRow, Test};
use super::evidence::Evidence;
use crate::display::labels;
use crate::display::markdown::escape;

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
            if evidence.is_met(&test)? { evidence.fill_from(&test, &self.says) } else { None }
        });
        if cells.iter().flatten().count() < 2 {
            return None;
        }
        let cells = cells.map(|cell| cell.unwrap_or_else(|| NOT_TESTED.to_owned()));
        Some(BackendsRow { what: &self.what, run: Some(&self.run), cells })
    }
}
