//! Tables that account for every operation: how it ended, and whether its spans and notifications were found.

use kab_verdict::value::{grouped, percent};

use super::{CellPair, search};
use crate::display::labels::cell_name;
use crate::display::numbers::{NO_DATA, or_no_data};
use crate::display::table::Table;

/// Returns the row label `CELL / STEP`.
fn step_name((cell, _): CellPair<'_>, step: &str) -> String {
    format!("{} / {step}", cell_name(cell))
}

/// Counts the operations of each step by outcome.
pub(super) fn outcomes<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Table {
    let head = [
        "step",
        "scheduled",
        "recorded",
        "sent",
        "acknowledged",
        "failed",
        "unknown outcome",
        "dropped",
    ];
    let mut table = Table::new("Operations by outcome", &head);
    for pair in cells {
        for step in pair.1.steps.iter().filter(|step| !search::is_search_or_probe(step)) {
            let name = step_name(pair, &step.name);
            let Some(ops) = &step.ops else {
                table.row(name, vec![NO_DATA.to_owned(); 7]);
                continue;
            };
            let counts =
                [ops.recorded, ops.sent, ops.ok, ops.failed, ops.indeterminate, ops.dropped];
            let scheduled = or_no_data(ops.scheduled.map(grouped));
            table.row(name, std::iter::once(scheduled).chain(counts.map(grouped)).collect());
        }
    }
    table
}

/// Counts the operations of each step by result class.
pub(super) fn classes<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Table {
    let mut table = Table::new("Operations by class", &["step", "class", "operations"]);
    for pair in cells {
        for step in pair.1.steps.iter().filter(|step| !search::is_search_or_probe(step)) {
            for (class, count) in &step.classes {
                table.row(step_name(pair, &step.name), vec![class.clone(), grouped(*count)]);
            }
        }
    }
    table
}

/// Counts the responses of each step by encoding.
pub(super) fn media<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Table {
    let head = ["step", "JSON", "CBOR", "protobuf", "other or unknown"];
    let mut table = Table::new("Responses by encoding", &head);
    for pair in cells {
        for step in &pair.1.steps {
            let Some(encodings) = step.media else { continue };
            let counts =
                [encodings.json, encodings.cbor, encodings.protobuf, encodings.other].map(grouped);
            table.row(step_name(pair, &step.name), counts.to_vec());
        }
    }
    table
}

/// Shows the share of acknowledged writes for which each component recorded a span.
pub(super) fn coverage<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Table {
    let head = ["step", "gateway", "webhook", "informer", "delivery", "all of them"];
    let mut table = Table::new("Acknowledged writes with a trace span of", &head);
    for pair in cells {
        for step in pair.1.steps.iter().filter(|step| !search::is_search_or_probe(step)) {
            let Some(coverage) = &step.coverage else { continue };
            let shares = [
                (coverage.gateway, "not used"),
                (coverage.webhook, "has none"),
                (coverage.informer, "no subscribers"),
                (coverage.delivery, "no subscribers"),
                (Some(coverage.complete), ""),
            ];
            let cells = shares.map(|(share, none)| share.map_or_else(|| none.into(), percent));
            table.row(step_name(pair, &step.name), cells.to_vec());
        }
    }
    table
}

/// Counts the evidence that could not be matched with an operation.
pub(super) fn unmatched<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Table {
    let mut table = Table::new("What could not be matched", &["", "cell", "count"]);
    for (cell, measured) in cells {
        let join = &measured.join;
        let delivery = |select: fn(&kab_verdict::delivery::Delivery) -> u64| {
            measured.steps.iter().filter_map(|step| step.delivery.as_ref()).map(select).sum()
        };
        for (what, count) in [
            ("notifications of writes never acknowledged", delivery(|d| d.unacknowledged)),
            ("notifications of a later change of the entity", join.other_revisions),
            ("notifications of writes from before the subscription", join.replayed),
            ("notifications that no operation explains", join.unexplained_deliveries),
            ("requests that are not in the operation log", join.unfinished),
            ("evidence files that end in the middle of a line", join.truncated.len() as u64),
        ] {
            table.row(what, vec![cell_name(cell), grouped(count)]);
        }
    }
    table
}
