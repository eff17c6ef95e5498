//! The table "Loads that we tested". `needs.yaml` has its texts.

use kab_verdict::results::RunResults;

use super::catalogue::{CATALOGUE, LoadTest};
use super::evidence::Evidence;
use crate::display::markdown::escape;

pub(crate) const NOT_TESTED: &str = "not tested";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Capacity {
    /// The titles of the columns, starting with the one above the setups.
    pub heads: &'static [String; 3],
    pub rows: Vec<CapacityRow>,
    pub caption: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CapacityRow {
    pub setup: &'static str,
    /// On a calm day, and through a restart; `None` where no run decided it.
    pub loads: [Option<Load>; 2],
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Load {
    pub run: &'static str,
    /// The rate and the watchers, marked if the setup failed at them.
    pub size: String,
    /// How well it was carried, or how it failed.
    pub result: String,
}

impl Capacity {
    /// Returns `None` if `runs` decide no cell of the table.
    pub(crate) fn of(runs: &[&RunResults]) -> Option<Self> {
        let evidence = Evidence { runs, default: "" };
        let table = &CATALOGUE.capacity;
        let rows = table.rows.iter().map(|row| CapacityRow {
            setup: &row.setup,
            loads: [&row.calm, &row.restart].map(|test| test.as_ref()?.load(evidence)),
        });
        let rows: Vec<_> = rows.collect();
        let is_tested = rows.iter().flat_map(|row| &row.loads).any(Option::is_some);
        is_tested.then_some(Self { heads: &table.heads, rows, caption: &table.caption })
    }

    /// Renders the table as Markdown.
    pub(crate) fn markdown(&self) -> String {
        let cell = |load: &Option<Load>| match load {
            Some(Load { run, size, result }) => {
                format!("[**{}**]({run}/report.md)<br>{}", escape(size), escape(result))
            }
            None => NOT_TESTED.to_owned(),
        };
        let rows = self.rows.iter().map(|row| {
            format!("| {} | {} |\n", row.setup, row.loads.each_ref().map(cell).join(" | "))
        });
        let (heads, rows) = (self.heads.join(" | "), rows.collect::<String>());
        format!("| {heads} |\n|---|---|---|\n{rows}\n{}\n", self.caption)
    }

    /// Returns the tested cells and the caption as plain text, for `provenSize` in `matrix.json`.
    pub(crate) fn text(&self) -> String {
        let mut parts = vec![format!("{}.", self.heads[0])];
        for row in &self.rows {
            for (head, load) in self.heads[1..].iter().zip(&row.loads) {
                parts.extend(load.iter().map(|Load { size, result, .. }| {
                    format!("{}. {head}: {size}; {result}.", row.setup)
                }));
            }
        }
        parts.push(self.caption.to_owned());
        parts.join(" ")
    }
}

impl LoadTest {
    fn load(&'static self, evidence: Evidence<'_>) -> Option<Load> {
        let size = evidence.fill_from(&self.test, &self.size)?;
        let (size, result) = match evidence.is_met(&self.test) {
            Some(true) => (size, &self.yes),
            Some(false) => (format!("Failed: {size}"), &self.no),
            None if evidence.is_valid(&self.test) => {
                (format!("Not decided: {size}"), self.undecided.as_ref()?)
            }
            None => return None,
        };
        let result = evidence.fill_from(&self.test, result)?;
        Some(Load { run: self.test.run.as_deref()?, size, result })
    }
}
