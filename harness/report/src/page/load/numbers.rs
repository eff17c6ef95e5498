//! The numbers of a load step: tiles with the key results, and the table of latency percentiles.

use kab_verdict::StepMeasurements;
use kab_verdict::distribution::Summary;
use kab_verdict::outcome::Latency;
use kab_verdict::value::{grouped, percent, significant};
use kab_verdict::waterfall::Segment;

use crate::display::numbers::{
    NO_DATA, NO_SUCCESS, counted, has_only_errors, nonzero_counts, or_no_data, percentile,
};
use crate::display::table::Table;
use crate::page::Tile;

/// Returns the key results: acknowledged operations, rate, p99 latencies, losses and duplicates.
pub(super) fn tiles(step: &StepMeasurements) -> Vec<Tile> {
    let mut tiles = Vec::new();
    match step.ops.as_ref().filter(|ops| ops.recorded > 0) {
        Some(ops) => {
            let rest = [
                (ops.failed, "failed"),
                (ops.indeterminate, "unknown outcome"),
                (ops.dropped, "dropped"),
                (ops.unrecorded, "unrecorded"),
            ];
            let rest = nonzero_counts(&rest);
            let bad = !rest.is_empty();
            let note = if bad { rest } else { "none failed, no unknown outcome".to_owned() };
            let scheduled = ops.scheduled.unwrap_or(ops.recorded);
            let value = format!("{} of {}", grouped(ops.ok), grouped(scheduled));
            tiles.push(Tile::new("operations acknowledged", value, note).bad_if(bad));
        }
        None => tiles.push(
            Tile::new("operations acknowledged", NO_DATA, "the operation log is empty")
                .bad_if(true),
        ),
    }
    let achieved = step.rate.map(|rate| format!("{}/s", significant(rate.achieved)));
    let intended = step.rate.map(|rate| match rate.closed {
        true => "a closed loop: the rate is a result".to_owned(),
        false => format!("intended {}/s", significant(rate.intended)),
    });
    tiles.push(Tile::new("rate achieved", or_no_data(achieved), intended.unwrap_or_default()));
    tiles.push(match has_only_errors(&step.response) {
        true => Tile::new("response time, p99", NO_SUCCESS, "only errors have a time"),
        false => p99_tile("response time, p99", &step.response.all),
    });
    match &step.delivery {
        Some(found) => {
            tiles.push(p99_tile("delivery latency, p99", &found.lag));
            let total = format!("of {}", counted(found.expected, "notification"));
            tiles.push(
                Tile::new("lost notifications", grouped(found.lost), total).bad_if(found.lost > 0),
            );
            let note = "beyond the first of each".to_owned();
            tiles.push(
                Tile::new("duplicate notifications", grouped(found.duplicated), note)
                    .bad_if(found.duplicated > 0),
            );
        }
        None => {
            let why =
                "the application had no subscribers, or no writes were acknowledged".to_owned();
            tiles.push(Tile::new("lost or duplicate notifications", "not measured", why));
        }
    }
    if let Some(stored) = &step.stored {
        let note = format!("of {}", counted(stored.expected, "acknowledged write"));
        let bad = stored.missing > 0;
        tiles.push(
            Tile::new("acknowledged writes missing in the store", grouped(stored.missing), note)
                .bad_if(bad),
        );
    }
    tiles
}

/// Shows the p99, with its confidence interval and the median as the note.
fn p99_tile(label: &'static str, latency: &Summary) -> Tile {
    let median = format!("half within {}", percentile(latency.p50, latency, 2));
    let note = match latency.range("p99") {
        Some(range) => format!("95 % interval {} to {}; {median}", range.low, range.high),
        None if latency.p99.is_some_and(|p99| latency.beyond_deadline(p99).is_none()) => {
            format!("no interval: too few independent samples; {median}")
        }
        None => median,
    };
    Tile::new(label, percentile(latency.p99, latency, 100), note)
}

/// The column headers for [`latency_cells`].
pub(super) const LATENCY_COLUMNS: [&str; 9] =
    ["", "samples", "independent", "p50", "p90", "p99", "p99.9", "max", "mean"];

/// Formats the statistics of a latency, each with its confidence interval on a second line.
pub(super) fn latency_cells(latency: &Summary) -> Vec<String> {
    let with_interval = |text: String, statistic: &str| {
        let range = latency.range(statistic);
        range.map_or(text.clone(), |range| format!("{text}\n{} to {}", range.low, range.high))
    };
    vec![
        grouped(latency.count),
        latency.effective_samples.map_or_else(|| "–".to_owned(), grouped),
        with_interval(percentile(latency.p50, latency, 2), "p50"),
        with_interval(percentile(latency.p90, latency, 10), "p90"),
        with_interval(percentile(latency.p99, latency, 100), "p99"),
        with_interval(percentile(latency.p999, latency, 1_000), "p999"),
        percentile(latency.max, latency, 1),
        with_interval(or_no_data(latency.mean), "mean"),
    ]
}

/// Like [`latency_cells`] for all operations, but without times if none has succeeded.
pub(super) fn cells_of_all(latency: &Latency) -> Vec<String> {
    let mut cells = latency_cells(&latency.all);
    if has_only_errors(latency) {
        cells[2..].fill(NO_SUCCESS.to_owned());
    }
    cells
}

/// Returns the table of response time, service time, send delay and delivery latency.
pub(super) fn latencies(step: &StepMeasurements) -> Table {
    let mut table = Table::new("Latencies, each with its 95 % interval", &LATENCY_COLUMNS);
    table.row("response time (scheduled → end)", cells_of_all(&step.response));
    table.row("response time, acknowledged only", latency_cells(&step.response.ok));
    table.row("service time (sent → end)", cells_of_all(&step.service));
    let mut row = |name: &str, latency: &Summary| table.row(name, latency_cells(latency));
    row("service time, acknowledged only", &step.service.ok);
    row("send delay of the load generator", &step.lateness);
    if let Some(found) = &step.delivery {
        row("delivery latency (scheduled → first receipt)", &found.lag);
    }
    for phase in &step.phases {
        row(&format!("until {} (scheduled → condition)", phase.name), &phase.lag);
    }
    table
}

/// Explains which operations the percentiles include, so that failures and losses cannot go unnoticed.
pub(super) fn composition(step: &StepMeasurements) -> String {
    let Some(ops) = step.ops.as_ref().filter(|ops| ops.recorded > 0) else {
        return "The operation log has no operations.".to_owned();
    };
    let ended = step.response.all.count;
    let mut text = format!(
        "Response and service times are over all {} whose end is known: {} acknowledged, {} failed, {} with an unknown outcome.",
        counted(ended, "operation"),
        grouped(ops.ok),
        grouped(ops.failed),
        grouped(ops.indeterminate)
    );
    if !step.kinds.is_empty() {
        text.push_str(
            " They mix several kinds of operations; each kind has rows of its own below.",
        );
    }
    if ops.indeterminate > 0 {
        text.push_str(" One that reached its deadline counts with the time waited, which is less than it would have taken.");
    }
    if ops.dropped > 0 {
        text.push_str(&format!(" {} dropped, and in no percentile.", operations_were(ops.dropped)));
    }
    if let Some(found) = step.delivery.as_ref().filter(|found| found.lost > 0) {
        text.push_str(&format!(
            " {} never received, and in no percentile of the delivery latency.",
            counted(found.lost, "notification") + if found.lost == 1 { " was" } else { " were" }
        ));
    }
    text
}

fn operations_were(count: u64) -> String {
    counted(count, "operation") + if count == 1 { " was" } else { " were" }
}

/// Formats the p50, p99 and mean of a trace segment, and its share of the `total` mean.
pub(super) fn segment_cells(segment: &Segment, total: &Segment) -> Vec<String> {
    let [mean, total] = [segment, total].map(|part| part.mean.unwrap_or_default().0 as f64);
    let share = (total > 0.0).then(|| percent((mean / total * 1e3).round() / 1e3));
    let p99 = segment.p99.map_or_else(|| "n < 100".to_owned(), |p99| p99.to_string());
    vec![or_no_data(segment.p50), p99, or_no_data(segment.mean), or_no_data(share)]
}
