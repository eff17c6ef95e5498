//! Measurements in words, for the reason of a verdict.

use crate::loss::{Loss, NAMED, listed};
use crate::measurements::{CellMeasurements, StepMeasurements};
use crate::value::grouped;
use crate::watch::{Account, Watch, WatchedGroup};

/// What `path` measured, as part of a sentence; none for a path that has no
/// phrase of its own, or no value.
pub(crate) fn phrase(cell: &CellMeasurements, path: &str) -> Option<String> {
    let (step, name) = path.split_once('.')?;
    if step == "watch" {
        return watch(cell.watch.as_ref()?, name);
    }
    if let Some(found) = &cell.watch {
        if let Some(group) = found.groups.iter().find(|group| group.step == step) {
            let text = events(&group.account, std::slice::from_ref(group), name)?;
            return Some(format!("for the watchers of step {step}, {text}"));
        }
        if name == "watched.received" {
            return found.rollback.as_ref().map(ToString::to_string);
        }
    }
    let step = cell.step(step)?;
    ops(step, name)
        .or_else(|| delivery(step, name))
        .or_else(|| deletes(step, name))
        .or_else(|| stored(step, name))
        .or_else(|| latency(step, name))
        .or_else(|| of_kind(step, name))
}

fn ops(step: &StepMeasurements, name: &str) -> Option<String> {
    let ops = step.ops.as_ref().filter(|ops| ops.recorded > 0)?;
    let (count, what) = match name {
        "ops.ok" => (ops.ok, "acknowledged"),
        "ops.failed" => (ops.failed, "not applied"),
        "ops.indeterminate" => (ops.indeterminate, "left with an unknown outcome"),
        "ops.dropped" | "ops.missed" => (ops.missed, "dropped by the load generator"),
        _ => return None,
    };
    Some(format!("{} {what}", of(count, ops.recorded, "operation")))
}

fn watch(found: &Watch, name: &str) -> Option<String> {
    if name != "violations" {
        return events(&found.account, &found.groups, name);
    }
    if let Some(rollback) = &found.rollback {
        return Some(format!("the watch guarantees cannot be checked: {rollback}"));
    }
    let named: Vec<_> = found
        .broken()
        .map(|result| {
            format!("{} (broken {} times)", result.guarantee.name(), grouped(result.broken))
        })
        .collect();
    if !named.is_empty() {
        return Some(format!("broken watch guarantees: {}", named.join(", ")));
    }
    let arrived = several(found.account.delivered, "event");
    (found.account.delivered > 0)
        .then(|| format!("the {arrived} that arrived kept all watch guarantees"))
}

/// What became of the events of `groups`, which `account` counts.
fn events(account: &Account, groups: &[WatchedGroup], name: &str) -> Option<String> {
    if account.expected == 0 {
        return None;
    }
    let (count, what) = match name {
        "delivered" => (account.delivered, "received"),
        "relisted" => (account.relisted, "received in a list only"),
        "coalesced" => (account.coalesced, "skipped by a list"),
        "cutOff" => (account.cut_off, "made while the watcher was disconnected"),
        "pending" => (account.pending, "still pending at the end"),
        "silent" if account.silent == 0 => return Some("every watcher received events".to_owned()),
        "silent" => (account.silent, "meant for watchers that never received anything"),
        "lost" => (account.lost, "lost"),
        _ => return None,
    };
    let named = groups.iter().flat_map(|group| match name {
        "lost" => group.first_lost.as_slice(),
        "coalesced" => group.first_coalesced.as_slice(),
        _ => &[],
    });
    let mut first: Vec<Loss> = named.cloned().collect();
    first.sort_by_key(|loss| loss.revision);
    first.dedup();
    first.truncate(NAMED);
    Some(format!("{} {what}{}", of(count, account.expected, "event"), listed(&first)))
}

fn delivery(step: &StepMeasurements, name: &str) -> Option<String> {
    let found = step.delivery.as_ref()?;
    let (writes, ears) = (found.acknowledged, found.subscribers);
    let due =
        format!("{} x {}", several(writes, "acknowledged write"), several(ears, "subscriber"));
    let first = listed(&found.first_lost);
    if let Some(condition) = &found.condition {
        return (name == "delivery.lost").then(|| match found.lost {
            0 => {
                format!("`{condition}` was true after each of {}", several(found.expected, "write"))
            }
            lost => format!(
                "{} not followed by `{condition}`{first}",
                of(lost, found.expected, "write")
            ),
        });
    }
    Some(match name {
        "delivery.lost" => {
            let detail = if first.is_empty() { format!(" ({due})") } else { first };
            format!("{} lost{detail}", of(found.lost, found.expected, "notification"))
        }
        "delivery.delivered" => {
            format!("{} delivered ({due})", of(found.delivered, found.expected, "notification"))
        }
        "delivery.duplicated" => {
            format!("{} received more than once", none_of(found.duplicated, "notification"))
        }
        "delivery.unacknowledged" => format!(
            "{} received for a write that was never acknowledged",
            none_of(found.unacknowledged, "notification")
        ),
        _ => return None,
    })
}

fn deletes(step: &StepMeasurements, name: &str) -> Option<String> {
    let found = step.deletes.as_ref().filter(|_| name == "deletes.announced")?;
    let lost = found.expected.saturating_sub(found.announced);
    let lost = of(lost, found.expected, "delete notification");
    Some(format!("{lost} lost{}", listed(&found.first_lost)))
}

fn stored(step: &StepMeasurements, name: &str) -> Option<String> {
    let found = step.stored.as_ref()?;
    Some(match name {
        "stored.missing" => {
            format!(
                "{} missing from the store{}",
                of(found.missing, found.expected, "acknowledged write"),
                listed(&found.first_missing)
            )
        }
        "stored.present" => {
            format!("{} in the store", of(found.present, found.expected, "acknowledged write"))
        }
        "stored.failedPresent" => {
            format!("{} stored nevertheless", none_of(found.failed_present, "rejected write"))
        }
        "stored.indeterminatePresent" => {
            format!(
                "{} in the store",
                none_of(found.indeterminate_present, "write with an unknown outcome")
            )
        }
        _ => return None,
    })
}

/// `of the gets, ...`: what is said of a single kind is said as of the step.
fn of_kind(step: &StepMeasurements, name: &str) -> Option<String> {
    let (kind, name) = name.strip_prefix("kinds.")?.split_once('.')?;
    let found = step.kinds.iter().find(|one| one.kind.name() == kind)?;
    let alone = StepMeasurements {
        ops: Some(found.ops.clone()),
        response: found.response.clone(),
        service: found.service.clone(),
        ..StepMeasurements::default()
    };
    let said = ops(&alone, name).or_else(|| latency(&alone, name))?;
    Some(format!("of kind `{kind}`, {said}"))
}

fn latency(step: &StepMeasurements, name: &str) -> Option<String> {
    // Of an end of an interval, the statistic is what a sentence is about.
    let ends = [".interval.", ".bound."].into_iter().find(|ends| name.contains(ends));
    let (group, leaf) = match ends.and_then(|ends| name.split_once(ends)) {
        Some((group, end)) => (group, end.split_once('.')?.0),
        None => name.rsplit_once('.')?,
    };
    let lag = step.delivery.as_ref().map(|delivery| &delivery.lag);
    let conditional = step.delivery.as_ref().is_some_and(|found| found.condition.is_some());
    let (of, unit, done) = match group {
        "response" => (&step.response.all, "operation", "ended within"),
        "response.ok" => (&step.response.ok, "acknowledged operation", "ended within"),
        "service" => (&step.service.all, "operation", "received a response within"),
        "service.ok" => (&step.service.ok, "acknowledged operation", "received a response within"),
        "lateness" => (&step.lateness, "operation", "was sent within"),
        "delivery.lag" if conditional => (lag?, "object", "met the condition within"),
        "delivery.lag" => (lag?, "delivered notification", "arrived within"),
        _ => return None,
    };
    let since = match group {
        "service" | "service.ok" => "its sending",
        "delivery.lag" => "the scheduled start of its write",
        _ => "its scheduled start",
    };
    let (share, length) = match leaf {
        "p50" => ("half", of.p50),
        "p90" => ("90 %", of.p90),
        "p99" => ("99 %", of.p99),
        "p999" => ("99.9 %", of.p999),
        "max" => ("each", of.max),
        _ => return None,
    };
    let text = format!("{share} of the {} {done} {} of {since}", several(of.count, unit), length?);
    let range = of.interval.as_ref().and_then(|found| found.get(leaf));
    let bound = of.bound.as_ref().and_then(|found| found.get(leaf));
    let high = bound.and_then(|bound| bound.high);
    let text = match (ends, range, high) {
        (Some(".interval."), Some(range), _) => {
            format!("{text} (95 % interval {} to {})", range.low, range.high)
        }
        (Some(".bound."), _, Some(high)) => format!("{text} (at 95 % confidence, within {high})"),
        _ => text,
    };
    let one = leaf == "max";
    Some(if one { text } else { text.replace(" was ", " were ").replace(" its ", " their ") })
}

/// `none of 800 operations was`, `1 of 800 operations was`.
fn of(count: u64, whole: u64, what: &str) -> String {
    let whole = several(whole, what);
    match count {
        0 => format!("none of {whole} was"),
        1 => format!("1 of {whole} was"),
        _ => format!("{} of {whole} were", grouped(count)),
    }
}

/// `no operation was`, `1 operation was`, `2 operations were`.
fn none_of(count: u64, what: &str) -> String {
    match count {
        0 => format!("no {what} was"),
        1 => format!("1 {what} was"),
        _ => format!("{} were", several(count, what)),
    }
}

/// `1 write`, `2 writes`.
fn several(count: u64, what: &str) -> String {
    if count == 1 {
        return format!("1 {what}");
    }
    // The noun comes first in `write with an unknown outcome`, and last in `acknowledged write`.
    let what = match what.split_once(" with") {
        Some((noun, rest)) => format!("{noun}s with{rest}"),
        None => format!("{what}s"),
    };
    format!("{} {what}", grouped(count))
}
