//! Renders the results as Markdown: medians with their range, and CPU cost relative to kab.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::measure::Measurement;
use crate::task::Task;
use crate::tool::Tool;

/// `nightly/bench.sh` searches for this line.
const OWN_FAILURE: &str = "**kab's own worker failed.**";

/// All runs of one tool at one task.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Row {
    pub tool: String,
    pub task: String,
    pub runs: Vec<Measurement>,
    /// Number of operations in the task.
    pub operations: u64,
    /// Whether the server counted the completed operations, because they created objects.
    #[serde(default)]
    server_counts: bool,
}

/// The values of one metric in all rounds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Range {
    pub median: f64,
    pub low: f64,
    pub high: f64,
}

impl Range {
    /// Returns `None` if no value is finite.
    pub(crate) fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.filter(|value| value.is_finite()).collect();
        values.sort_by(f64::total_cmp);
        let median = *values.get(values.len() / 2)?;
        Some(Self { median, low: *values.first()?, high: *values.last()? })
    }

    /// Formats a table cell.
    pub(crate) fn show(range: Option<Self>, digits: usize) -> String {
        range.map_or("-".to_owned(), |Self { median, low, high }| {
            format!("{median:.digits$} [{low:.digits$}..{high:.digits$}]")
        })
    }
}

impl Row {
    /// Creates a row without runs.
    pub fn new(tool: Tool, task: Task) -> Self {
        let (name, title) = (tool.name().to_owned(), task.title());
        let (operations, server_counts) = (task.operations(), task.creates());
        Self { tool: name, task: title, runs: Vec::new(), operations, server_counts }
    }

    pub(crate) fn is_kab(&self) -> bool {
        [Tool::Kab, Tool::KabHttp1].iter().any(|kab| kab.name() == self.tool)
    }

    pub(crate) fn protocol(&self) -> Option<&str> {
        self.tool.split_once('(')?.1.strip_suffix(')')
    }

    fn range(&self, metric: impl Fn(&Measurement) -> Option<f64>) -> Option<Range> {
        Range::of(self.runs.iter().filter_map(metric))
    }

    /// Returns the completed operations of a run, preferably as the server counted them. `None` if
    /// the tool failed.
    fn done(&self, run: &Measurement) -> Option<f64> {
        let done =
            if self.server_counts { run.created } else { run.done.unwrap_or(self.operations) };
        // The counts are far below 2^53.
        #[allow(clippy::cast_precision_loss)]
        let done = done as f64;
        (run.failed.is_none() && done > 0.0).then_some(done)
    }

    fn rate(&self, run: &Measurement) -> Option<f64> {
        Some(self.done(run)? / run.wall_seconds)
    }

    /// Returns the tool's CPU time per operation, in microseconds.
    pub(crate) fn cost(&self, run: &Measurement) -> Option<f64> {
        Some(run.tool_cpu_seconds / self.done(run)? * 1e6)
    }
}

/// Renders the rows of one task as a Markdown table.
pub fn render(rows: &[Row]) -> String {
    let mut text = String::new();
    let Some(first) = rows.first() else { return text };
    let kab = rows.iter().filter(|row| row.is_kab());
    let costs = kab.filter_map(|row| row.range(|run| row.cost(run))).map(|range| range.median);
    let best = costs.fold(f64::INFINITY, f64::min);
    let _ = writeln!(text, "\n### {}\n", first.task);
    let _ = writeln!(
        text,
        "| tool | n | done/s | tool CPU us/op | of kab's best | server CPU s | other CPU s | failed |"
    );
    let _ = writeln!(text, "|---|---|---|---|---|---|---|---|");
    for row in rows {
        let show = Range::show;
        let cost = row.range(|run| row.cost(run));
        let ratio =
            cost.as_ref().map_or("-".to_owned(), |cost| format!("{:.2}", cost.median / best));
        let failed = row.runs.iter().filter(|run| row.done(run).is_none()).count();
        let _ = writeln!(
            text,
            "| {} | {} | {} | {} | {ratio} | {} | {} | {failed} |",
            row.tool,
            row.runs.len(),
            show(row.range(|run| row.rate(run)), 0),
            show(cost, 0),
            show(row.range(|run| Some(run.server_cpu_seconds)), 1),
            show(row.range(|run| Some(run.other_cpu_seconds)), 1),
        );
    }
    if rows.iter().any(|row| row.is_kab() && row.runs.iter().any(|run| row.done(run).is_none())) {
        let _ = writeln!(text, "\n{OWN_FAILURE}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nightly_script_finds_a_failure_of_kab_but_none_of_a_peer() {
        let table = |tool, failed: Option<&str>| {
            let mut row = Row::new(tool, Task::NullGet { count: 1_000, in_flight: 32 });
            row.runs
                .push(Measurement { failed: failed.map(str::to_owned), ..Measurement::default() });
            render(&[row]).contains(OWN_FAILURE)
        };
        assert!(table(Tool::Kab, Some("exit status 4")));
        assert!(!table(Tool::Kab, None) && !table(Tool::Hyper, Some("exit status 4")));
        assert!(include_str!("../../../nightly/bench.sh").contains(OWN_FAILURE));
    }
}
