//! Breaks down a write's time inside the API server, from the server's own trace spans.

use kab_evidence::record::CellRecord;
use kab_verdict::value::{grouped, percent};
use kab_verdict::{Nanos, StepMeasurements};

use super::numbers::segment_cells;
use crate::display::numbers::counted;
use crate::display::table::Table;

/// Returns an explanation and a table, or `None` if API server tracing was off.
pub(super) fn breakdown(step: &StepMeasurements, cell: &CellRecord) -> Option<(String, Table)> {
    let traced = step.apiserver.as_ref()?;
    let mut text = format!(
        "Inside the API server, by its own spans: of {} ({} of all). Each moment belongs to the \
         innermost span, so that the means add up. Tracing every request costs the API server CPU \
         time, which is in all numbers of this run.",
        counted(traced.count, "acknowledged write"),
        percent((traced.coverage * 1e4).floor() / 1e4),
    );
    if let Some(record) = &cell.tracing {
        let clock = |nanos: u64| Nanos(i64::try_from(nanos).unwrap_or(i64::MAX)).to_string();
        text.push_str(&format!(
            " The API server sent {} in {}; its calendar times were converted to this run's clock with an \
             error of at most {}.",
            counted(record.spans, "span"),
            counted(record.exports, "message"),
            clock(record.clock_error),
        ));
        if record.refused > 0 {
            text.push_str(&format!(" {} could not be read.", counted(record.refused, "message")));
        }
        if !record.complete {
            text.push_str(" Its last spans are missing.");
        }
    }
    if traced.outside > 0 {
        text.push_str(&format!(
            " {} of the requests began before their write was sent, or after it was acknowledged: \
             the clocks contradict each other there.",
            grouped(traced.outside)
        ));
    }
    let head = ["", "p50", "p99", "mean", "share"];
    let mut table = Table::new("Inside the API server, by part", &head);
    if traced.count > 0 {
        let cells = |segment| segment_cells(segment, &traced.whole);
        traced.segments.iter().for_each(|part| table.row(segment_label(&part.name), cells(part)));
        table.row("whole request", cells(&traced.whole));
    }
    Some((text, table))
}

fn segment_label(part: &str) -> &str {
    match part {
        "entrance" => "authentication, authorization, API Priority and Fairness",
        "handler" => {
            "handler: reading, decoding, admission without webhooks (with a quota, also a write of its status)"
        }
        "webhook" => "calls of admission webhooks",
        "storage" => "storage layer: encoding, preconditions",
        "etcd" => "calls to etcd",
        "answer" => "writing the response",
        "other" => "anything else",
        unknown => unknown,
    }
}
