//! What missing and unmatched events hide in the measurements of watchers.

use super::{BlindSpot, Gap, Reading, UNKNOWN_TIME, Withdraws, loads};
use crate::measure::measurements::CellMeasurements;
use crate::measure::watch::{EventCounts, Watch};
use crate::values::distribution::Summary;
use crate::values::value::{Nanos, Value, counted};

pub(super) fn of(step: &str, cell: &CellMeasurements, reading: &Reading<'_>) -> Vec<BlindSpot> {
    let Some(watch) = &cell.watch else { return Vec::new() };
    let of_count = watch.account_of(step).and_then(|events| of_count(events, reading));
    of_count.into_iter().chain(of_delay(step, watch, cell, reading)).collect()
}

/// Once some events have arrived, `lost` keeps its meaning, and its wording names the others.
fn of_count(events: &EventCounts, reading: &Reading<'_>) -> Option<BlindSpot> {
    let needs_events = matches!(reading.name, "lost" | "violations" | "duplicated" | "coalesced");
    if !needs_events || events.unchecked() < events.expected {
        return None;
    }
    Some(BlindSpot {
        worst: Some(reading.raised(events.expected)?),
        why: format!("no event could be checked, because {}", events.describe_unchecked()?),
        gap: Gap::default(),
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_delay(
    step: &str,
    watch: &Watch,
    cell: &CellMeasurements,
    reading: &Reading<'_>,
) -> Option<BlindSpot> {
    let (times, statistic) = reading.name.rsplit_once('.')?;
    let mut gap = Gap::shown_by(["watch.unmatched".to_owned()]);
    let (lag, unmatched) = match times {
        "lag" if step == "watch" => (&watch.lag, watch.unmatched?),
        "lag" => {
            let group = watch.groups.iter().find(|group| group.step == step)?;
            gap = gap.and(reading.gap(&["unmatched"]));
            (&group.lag, group.unmatched?)
        }
        // Only the response links a delete or a write of a status with its event.
        "watched.lag" => {
            let load = cell.step(step)?;
            let possible = load.ops.as_ref()?.indeterminate * watch.streams.watchers;
            if let Some(unknown) = loads::unknown_outcomes(load, reading.prefix) {
                gap = gap.and(unknown);
            }
            (&load.watched.as_ref()?.lag, possible.min(watch.unmatched?))
        }
        _ => return None,
    };
    if unmatched == 0 || statistic == "count" {
        return None;
    }
    Some(BlindSpot {
        worst: Some(Value::Duration(
            upper_bound(lag, statistic, unmatched).unwrap_or(UNKNOWN_TIME),
        )),
        why: format!(
            "kab could not match {} with a write of a load, so their delay is unknown",
            counted(unmatched, "event")
        ),
        gap,
        withdraws: Withdraws::AnyPass,
    })
}

/// Returns the most that a percentile can be if the `unmatched` events were the latest of all.
fn upper_bound(lag: &Summary, statistic: &str, unmatched: u64) -> Option<Nanos> {
    let by_thousandths = [
        ("p50", 500, lag.p50),
        ("p90", 900, lag.p90),
        ("p99", 990, lag.p99),
        ("p999", 999, lag.p999),
        ("max", 1_000, lag.max),
    ];
    let (_, share, _) = by_thousandths.iter().find(|(name, ..)| *name == statistic)?;
    let rank = share * (lag.count + unmatched);
    let mut at_or_above = by_thousandths.iter().filter(|(_, share, _)| share * lag.count >= rank);
    at_or_above.find_map(|(.., time)| *time)
}
