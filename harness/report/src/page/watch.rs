//! Tables about watches: whether etcd's watch guarantees held, and what happened to each event and stream.

use kab_evidence::record::CellRecord;
use kab_verdict::CellMeasurements;
use kab_verdict::value::grouped;
use kab_verdict::watch::{GuaranteeResult, Standing, Violation, Watch, WatchedGroup};

use crate::display::labels::cell_name;
use crate::display::table::Table;

/// Returns four tables: guarantees, first violations, event counts and stream counts.
pub(super) fn tables(cells: &[CellRecord], measured: &[CellMeasurements]) -> [Table; 4] {
    let watched = || {
        let cells = cells.iter().zip(measured);
        cells.filter_map(|(cell, values)| Some((cell_name(cell), values.watch.as_ref()?)))
    };
    let mut guarantees = Table::new(
        "Watch guarantees, as etcd names them",
        &["guarantee", "cell", "", "tested", "violations"],
    );
    let mut violations = Table::new(
        "The first violations of watch guarantees",
        &["guarantee", "cell", "watcher", "revision", "operation", "what", "proof"],
    );
    let mut account = Table::new(
        "What became of each event that a watcher should receive",
        &[
            "watchers",
            "cell",
            "expected",
            "delivered",
            "received in a list",
            "skipped by a list",
            "disconnected",
            "pending at the end",
            "to silent watchers",
            "lost",
            "duplicates",
        ],
    );
    let mut streams = Table::new(
        "What happened to watch streams",
        &[
            "watchers",
            "cell",
            "watchers started",
            "of these silent",
            "streams opened",
            "reconnects",
            "relists",
            "410 responses",
            "bookmarks",
            "closed by the server",
            "ends",
        ],
    );
    for (cell, watch) in watched() {
        for result in &watch.guarantees {
            guarantees.row(result.guarantee.name(), standing(&cell, result));
            for one in &result.first {
                violations.row(result.guarantee.name(), violation_cells(&cell, one));
            }
        }
        for group in &watch.groups {
            let mut counts = event_cells(&cell, group);
            if watch.rollback.is_some() {
                counts[1..].fill("unknown".to_owned());
            }
            account.row(&group.step, counts);
            streams.row(&group.step, stream_cells(&cell, group, watch));
        }
        add_unplaced_writes(&mut account, &cell, watch);
    }
    [guarantees, violations, account, streams]
}

fn standing(cell: &str, result: &GuaranteeResult) -> Vec<String> {
    let standing = match result.standing {
        Standing::Held => "held".to_owned(),
        Standing::Broken => "VIOLATED".to_owned(),
        Standing::NotCheckable => {
            format!("cannot be checked: {}", result.why.as_deref().unwrap_or_default())
        }
    };
    vec![cell.to_owned(), standing, grouped(result.checked), grouped(result.broken)]
}

fn violation_cells(cell: &str, violation: &Violation) -> Vec<String> {
    let name = violation.name.as_ref().map(|name| format!(" ({name})")).unwrap_or_default();
    let op = violation.op.map_or_else(|| "unknown".to_owned(), |op| op.to_string());
    vec![
        cell.to_owned(),
        format!("{} {}, stream {}", violation.step, violation.watcher, violation.stream),
        format!("{}{name}", violation.rv),
        op,
        violation.what.clone(),
        format!("watch/{}.jsonl:{}", violation.step, violation.line),
    ]
}

fn event_cells(cell: &str, group: &WatchedGroup) -> Vec<String> {
    let a = &group.account;
    let counts = [
        a.expected,
        a.delivered,
        a.relisted,
        a.coalesced,
        a.cut_off,
        a.pending,
        a.silent,
        a.lost,
        a.duplicated,
    ];
    std::iter::once(cell.to_owned()).chain(counts.map(grouped)).collect()
}

fn stream_cells(cell: &str, group: &WatchedGroup, watch: &Watch) -> Vec<String> {
    let s = &group.streams;
    let counts = [s.opened, s.reconnects, s.relists, s.expired, s.bookmarks, s.ended_early];
    let started = format!("{} of {}", grouped(s.opened_watchers), grouped(s.watchers));
    let ends: Vec<_> = s.ends.iter().map(|(how, n)| format!("{how} {}", grouped(*n))).collect();
    let silent =
        if watch.rollback.is_some() { "unknown".to_owned() } else { grouped(s.silent_watchers) };
    let mut cells = vec![cell.to_owned(), started, silent];
    cells.extend(counts.map(grouped));
    cells.push(ends.join(", "));
    cells
}

/// Adds a row for writes whose revision is unknown, so that their delivery cannot be checked.
fn add_unplaced_writes(account: &mut Table, cell: &str, watch: &Watch) {
    if watch.unplaced > 0 {
        let mut cells = vec![cell.to_owned(), grouped(watch.unplaced)];
        cells.resize(account.head.len() - 1, String::new());
        account.row("acknowledged writes of unknown revision, on no stream", cells);
    }
}
