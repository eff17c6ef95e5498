//! Renders the results as Markdown: medians with their range, and CPU cost relative to kab.

use std::fmt::Write;

use serde::Serialize;

use crate::measure::Measurement;
use crate::task::Task;
use crate::tool::Tool;

/// All runs of one tool at one task.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Row {
    pub tool: String,
    pub task: String,
    pub runs: Vec<Measurement>,
    /// Number of operations in the task.
    pub operations: u64,
    #[serde(skip)]
    kind: Tool,
    #[serde(skip)]
    server_counts: bool,
}

/// Median, lowest and highest.
struct Range(f64, f64, f64);

impl Row {
    /// Creates a row without runs.
    pub fn new(tool: Tool, task: Task) -> Self {
        let (name, title) = (tool.name().to_owned(), task.title());
        let (operations, server_counts) = (task.operations(), task.creates());
        Self { tool: name, task: title, runs: Vec::new(), operations, kind: tool, server_counts }
    }

    fn range(&self, metric: impl Fn(&Measurement) -> f64) -> Option<Range> {
        let mut values: Vec<f64> = self.runs.iter().map(metric).filter(|x| x.is_finite()).collect();
        values.sort_by(f64::total_cmp);
        Some(Range(values.get(values.len() / 2).copied()?, *values.first()?, *values.last()?))
    }

    /// Returns the completed operations of a run, preferably as the server counted them.
    fn done(&self, run: &Measurement) -> f64 {
        let done =
            if self.server_counts { run.created } else { run.done.unwrap_or(self.operations) };
        // The counts are far below 2^53.
        #[allow(clippy::cast_precision_loss)]
        let done = done as f64;
        done
    }

    fn rate(&self, run: &Measurement) -> f64 {
        self.done(run) / run.wall_seconds
    }

    /// Returns the tool's CPU time per operation, in microseconds.
    fn cost(&self, run: &Measurement) -> f64 {
        run.tool_cpu_seconds / self.done(run) * 1e6
    }
}

/// Renders the rows of one task as a Markdown table.
pub fn render(rows: &[Row]) -> String {
    let mut text = String::new();
    let Some(first) = rows.first() else { return text };
    let kab = rows.iter().filter(|row| matches!(row.kind, Tool::Kab | Tool::KabHttp1));
    let costs = kab.filter_map(|row| row.range(|run| row.cost(run))).map(|range| range.0);
    let best = costs.fold(f64::INFINITY, f64::min);
    let _ = writeln!(text, "\n### {}\n", first.task);
    let _ = writeln!(
        text,
        "| tool | n | done/s | tool CPU us/op | of kab's best | server CPU s | other CPU s | failed |"
    );
    let _ = writeln!(text, "|---|---|---|---|---|---|---|---|");
    for row in rows {
        let show = |range: Option<Range>, digits: usize| {
            range.map_or("-".to_owned(), |Range(mid, low, high)| {
                format!("{mid:.digits$} [{low:.digits$}..{high:.digits$}]")
            })
        };
        let cost = row.range(|run| row.cost(run));
        let ratio = cost.as_ref().map_or("-".to_owned(), |cost| format!("{:.2}", cost.0 / best));
        let failed = row.runs.iter().filter(|run| run.failed.is_some()).count();
        let _ = writeln!(
            text,
            "| {} | {} | {} | {} | {ratio} | {} | {} | {failed} |",
            row.tool,
            row.runs.len(),
            show(row.range(|run| row.rate(run)), 0),
            show(cost, 0),
            show(row.range(|run| run.server_cpu_seconds), 1),
            show(row.range(|run| run.other_cpu_seconds), 1),
        );
    }
    text
}
