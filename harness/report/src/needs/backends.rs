//! The table that compares the original design, the hardened one, and PostgreSQL and NATS. `needs.yaml` has its texts.

use std::array;
use std::collections::BTreeMap;

use kab_evidence::record::Verdict;
use kab_verdict::number::Number;
use kab_verdict::ratio::Ratio;
use kab_verdict::results::RunResults;

use super::capacity::NOT_TESTED;
use super::catalogue::{CATALOGUE, MeasuredRow, SpeedRow, SpeedRows, Test};
use super::evidence::Evidence;
use crate::display::labels;
use crate::display::markdown::escape;
use crate::display::numbers::{ratio_with_range, with_extremes};
use crate::display::table::Table;

const FAILED_CHECK: &str = "failed a check";

/// A few rounds do not show the whole range, so two ranges must be this share apart. The caption names it.
const MIN_GAP: f64 = 0.05;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backends {
    pub names: [&'static str; 3],
    /// The head of the last column.
    pub ratio: &'static str,
    pub rows: Vec<BackendsRow>,
    pub caption: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackendsRow {
    pub what: &'static str,
    /// The one run that all cells come from, if they are measured.
    pub run: Option<&'static str>,
    pub cells: [String; 3],
    /// Empty unless the row has a speed of PostgreSQL and of the hardened backend.
    pub ratio: String,
}

impl Backends {
    /// Returns `None` if no run compares two of the backends.
    pub(crate) fn of(runs: &[&RunResults]) -> Option<Self> {
        let table = &CATALOGUE.backends;
        let speed = &table.speed;
        let mut rows: Vec<_> = speed.rows.iter().filter_map(|row| speed.read(row, runs)).collect();
        let caption = match runs.iter().find(|run| run.name == speed.run) {
            Some(run) if !rows.is_empty() => {
                let version = postgres_version(run).map(|version| format!(" {version}"));
                let caption = table.caption.replace(" {version}", &version.unwrap_or_default());
                format!("{} {caption}", speed.method(run))
            }
            _ => String::new(),
        };
        rows.extend(table.outage.read(runs));
        if rows.is_empty() {
            return None;
        }
        rows.push(BackendsRow {
            what: &table.servers.what,
            run: None,
            cells: table.servers.cells.clone(),
            ratio: String::new(),
        });
        let names = table.systems.each_ref().map(|system| labels::system(system));
        Some(Self { names, ratio: &table.ratio, rows, caption })
    }

    /// Returns the rows that come from `run`, so that its report shows the figures that link to it. The benchmark's
    /// own picture has them already.
    pub(crate) fn table_of(&self, run: &str) -> Option<Table> {
        let [first, second, third] = self.names;
        let mut table = Table::new("Three backends compared", &["", first, second, third]);
        for row in self.rows.iter().filter(|row| row.run == Some(run)) {
            table.row(row.what, row.cells.to_vec());
        }
        (!table.rows.is_empty() && run != CATALOGUE.backends.speed.run).then_some(table)
    }

    pub(crate) fn markdown(&self) -> String {
        let rows = self.rows.iter().map(|BackendsRow { what, run, cells, ratio }| {
            let cells = cells.iter().chain([ratio]).map(|cell| escape(cell).replace(" (", "<br>("));
            let cells = cells.collect::<Vec<_>>().join(" | ");
            match run {
                Some(run) => format!("| [{what}]({run}/report.md) | {cells} |\n"),
                None => format!("| {what} | {cells} |\n"),
            }
        });
        let rows: String = rows.collect();
        let names = self.names.join(" | ");
        format!("| | {names} | {} |\n|---|---|---|---|---|\n{rows}\n{}\n", self.ratio, self.caption)
    }
}

/// Returns the version without the name of its package, such as `15.18`.
pub(crate) fn postgres_version(run: &RunResults) -> Option<&str> {
    run.record.conditions.versions.get("postgres")?.split_whitespace().next()
}

/// Calls `read` with the column and the test of each backend whose claims have the verdicts in `valid_if`. The others get
/// the reason. Returns `None` unless two backends have a result.
fn read_each<T>(
    evidence: Evidence<'_>,
    valid_if: &BTreeMap<String, Verdict>,
    read: impl Fn(usize, &Test) -> Option<T>,
) -> Option<[Result<T, &'static str>; 3]> {
    let cells = array::from_fn(|column| {
        let test = Test {
            run: None,
            cell: CATALOGUE.backends.systems[column].clone(),
            changed_steps: Vec::new(),
            met_if: valid_if.clone(),
        };
        match evidence.is_met(&test) {
            Some(true) => read(column, &test).ok_or(NOT_TESTED),
            Some(false) => Err(FAILED_CHECK),
            None => Err(NOT_TESTED),
        }
    });
    (cells.iter().flatten().count() >= 2).then_some(cells)
}

impl MeasuredRow {
    fn read(&'static self, runs: &[&RunResults]) -> Option<BackendsRow> {
        let evidence = Evidence { runs, default: &self.run };
        let cells = read_each(evidence, &self.valid_if, |column, test| {
            evidence.fill_from(test, &self.says[column])
        })?;
        let cells = cells.map(|cell| cell.unwrap_or_else(str::to_owned));
        Some(BackendsRow { what: &self.what, run: Some(&self.run), cells, ratio: String::new() })
    }
}

impl SpeedRows {
    fn read(&'static self, row: &'static SpeedRow, runs: &[&RunResults]) -> Option<BackendsRow> {
        let evidence = Evidence { runs, default: &self.run };
        let numbers =
            read_each(evidence, &self.valid_if, |_, test| evidence.number(test, Some(&row.value)))?;
        let cells = numbers.each_ref().map(|number| match number {
            // Each number is close to itself.
            Ok(number)
                if numbers.iter().flatten().filter(|other| are_close(number, other)).count()
                    > 1 =>
            {
                format!("† {}", with_extremes(number))
            }
            Ok(number) => with_extremes(number),
            Err(reason) => (*reason).to_owned(),
        });
        let ratio = match &numbers {
            [_, Ok(hardened), Ok(conventional)] if !row.no_ratio => {
                Ratio::of(conventional, hardened)
            }
            _ => None,
        };
        let ratio = ratio.as_ref().map(ratio_with_range).unwrap_or_default();
        Some(BackendsRow { what: &row.what, run: Some(&self.run), cells, ratio })
    }

    fn method(&self, run: &RunResults) -> String {
        match run.record.rounds.len() {
            0 => self.once.clone(),
            rounds => self.repeated.replace("{rounds}", &rounds.to_string()),
        }
    }
}

/// Returns true if both numbers have rounds, and their ranges overlap or nearly touch.
fn are_close(a: &Number, b: &Number) -> bool {
    let range = |number: &Number| {
        let (lowest, highest) = number.extremes()?;
        Some(lowest.value?..=highest.value? * (1.0 + MIN_GAP))
    };
    range(a).zip(range(b)).is_some_and(|(a, b)| a.start() <= b.end() && b.start() <= a.end())
}
