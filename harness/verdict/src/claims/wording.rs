//! Describes measurements in English for the reason of a verdict: `1 of 800 notifications was
//! lost`.

use std::collections::BTreeSet;

use kab_evidence::results::Answer;
use kab_scenario::renamed::current_path;

use crate::measure::loss::{Loss, MAX_EXAMPLES, listed};
use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::watch::{EventCounts, Watch, WatchedGroup};
use crate::values::value::{Value, counted, grouped};

/// A longer condition would hide the numbers of its sentence. `record.json` has all of it.
const MAX_CONDITION_BYTES: usize = 80;

/// Like [`phrase`], and names the step if the same measurement of another step is among `all`.
pub(crate) fn phrase_among(
    cell: &CellMeasurements,
    path: &str,
    all: &BTreeSet<String>,
) -> Option<String> {
    let (step, name) = path.split_once('.')?;
    let text = phrase(cell, path)?;
    let is_twin = |other: &String| {
        other.split_once('.').is_some_and(|(other, same)| other != step && same == name)
    };
    let needs_step = cell.step(step).is_some() && all.iter().any(is_twin);
    Some(if needs_step { format!("in step {step}, {text}") } else { text })
}

/// Describes the measurement at `path` as part of a sentence. Returns `None` if it has no value or
/// no wording.
fn phrase(cell: &CellMeasurements, path: &str) -> Option<String> {
    let (step, name) = path.split_once('.')?;
    if step == "watch" {
        return watch(cell.watch.as_ref()?, name);
    }
    if let Some(measured) = &cell.watch {
        if let Some(group) = measured.groups.iter().find(|group| group.step == step) {
            let text = events(&group.account, std::slice::from_ref(group), name)?;
            return Some(format!("for the watchers of step {step}, {text}"));
        }
        if name == "watched.received" {
            return measured.rollback.as_ref().map(ToString::to_string);
        }
    }
    let step = cell.step(step)?;
    ops(step, name)
        .or_else(|| delivery(step, name))
        .or_else(|| deletes(step, name))
        .or_else(|| stored(step, name))
        .or_else(|| latency(step, name))
        .or_else(|| of_kind(step, name))
        .or_else(|| open_prediction(step, name))
}

/// Says how to decide what the cost model cannot.
fn open_prediction(step: &StepMeasurements, name: &str) -> Option<String> {
    let predicted = step.predicted?;
    match name {
        "predicted.fits" if predicted.fits? == Answer::Unknown => Some(format!(
            "the model predicts {} after ten minutes of writes, which is too close to the limit; to measure that peak, \
             add `--set duration=11m`",
            Value::Bytes(predicted.memory.cast_signed())
        )),
        "predicted.recovers" if predicted.recovers? == Answer::Unknown => Some(format!(
            "for a crash after ten minutes of writes, the model predicts {}, and cannot promise a recovery; the \
             calculator has the reason, and a command that tests it",
            Value::Bytes(predicted.memory_after_crash.cast_signed())
        )),
        _ => None,
    }
}

fn ops(step: &StepMeasurements, name: &str) -> Option<String> {
    let ops = step.ops.as_ref().filter(|ops| ops.recorded > 0)?;
    let (count, what) = match current_path(name).as_str() {
        "ops.ok" => (ops.ok, "acknowledged"),
        "ops.failed" if ops.failed == 0 => {
            return Some(format!("none of {} failed", counted(ops.recorded, "operation")));
        }
        "ops.failed" => (ops.failed, "not applied"),
        "ops.indeterminate" => (ops.indeterminate, "left with an unknown outcome"),
        "ops.dropped" => (ops.dropped, "dropped by the load generator"),
        _ => return None,
    };
    Some(format!("{} {what}", count_of(count, ops.recorded, "operation")))
}

fn watch(measured: &Watch, name: &str) -> Option<String> {
    if name != "violations" {
        return events(&measured.account, &measured.groups, name);
    }
    if let Some(rollback) = &measured.rollback {
        return Some(format!("the watch guarantees cannot be checked: {rollback}"));
    }
    let named: Vec<_> = measured
        .broken()
        .map(|result| {
            format!("{} (broken {} times)", result.guarantee.name(), grouped(result.broken))
        })
        .collect();
    if !named.is_empty() {
        return Some(format!("broken watch guarantees: {}", named.join(", ")));
    }
    let arrived = counted(measured.account.delivered, "event");
    (measured.account.delivered > 0)
        .then(|| format!("the {arrived} that arrived kept all watch guarantees"))
}

/// Describes the count `name` in `account`, with examples from `groups`.
fn events(account: &EventCounts, groups: &[WatchedGroup], name: &str) -> Option<String> {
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
    first.truncate(MAX_EXAMPLES);
    let text = format!("{} {what}{}", count_of(count, account.expected, "event"), listed(&first));
    Some(match (name, account.describe_unchecked()) {
        ("lost", Some(unchecked)) if count == 0 => format!("{text}, but {unchecked}"),
        ("lost", Some(unchecked)) => format!("{text}, and another {unchecked}"),
        _ => text,
    })
}

fn delivery(step: &StepMeasurements, name: &str) -> Option<String> {
    let measured = step.delivery.as_ref()?;
    let (writes, subscribers) = (measured.acknowledged, measured.subscribers);
    let expected = format!(
        "{} x {}",
        counted(writes, "acknowledged write"),
        counted(subscribers, "subscriber")
    );
    let first = listed(&measured.first_lost);
    if let Some(condition) = &measured.condition {
        let condition = match condition.len() > MAX_CONDITION_BYTES {
            true => "the awaited condition".to_owned(),
            false => format!("`{condition}`"),
        };
        return (name == "delivery.lost").then(|| match measured.lost {
            0 => {
                format!(
                    "{condition} was true after each of {}",
                    counted(measured.expected, "write")
                )
            }
            lost => format!(
                "{} not followed by {condition}{first}",
                count_of(lost, measured.expected, "write")
            ),
        });
    }
    Some(match name {
        "delivery.lost" => {
            let detail = if first.is_empty() { format!(" ({expected})") } else { first };
            format!("{} lost{detail}", count_of(measured.lost, measured.expected, "notification"))
        }
        "delivery.delivered" => {
            format!(
                "{} delivered ({expected})",
                count_of(measured.delivered, measured.expected, "notification")
            )
        }
        "delivery.duplicated" => {
            format!("{} received more than once", count_was(measured.duplicated, "notification"))
        }
        "delivery.unacknowledged" => format!(
            "{} received for a write that was never acknowledged",
            count_was(measured.unacknowledged, "notification")
        ),
        _ => return None,
    })
}

fn deletes(step: &StepMeasurements, name: &str) -> Option<String> {
    let measured = step.deletes.as_ref().filter(|_| name == "deletes.announced")?;
    let lost = measured.expected.saturating_sub(measured.announced);
    let lost = count_of(lost, measured.expected, "delete notification");
    Some(format!("{lost} lost{}", listed(&measured.first_lost)))
}

fn stored(step: &StepMeasurements, name: &str) -> Option<String> {
    let measured = step.stored.as_ref()?;
    Some(match name {
        "stored.missing" => {
            format!(
                "{} missing from the store{}",
                count_of(measured.missing, measured.expected, "acknowledged write"),
                listed(&measured.first_missing)
            )
        }
        "stored.present" => {
            format!(
                "{} in the store",
                count_of(measured.present, measured.expected, "acknowledged write")
            )
        }
        "stored.failedPresent" => {
            format!("{} stored nevertheless", count_was(measured.failed_present, "rejected write"))
        }
        "stored.indeterminatePresent" => {
            format!(
                "{} in the store",
                count_was(measured.indeterminate_present, "write with an unknown outcome")
            )
        }
        _ => return None,
    })
}

/// Describes a measurement of one kind of operation, with the same wording as for a whole step.
fn of_kind(step: &StepMeasurements, name: &str) -> Option<String> {
    let (kind, name) = name.strip_prefix("kinds.")?.split_once('.')?;
    let measured = step.kinds.iter().find(|one| one.kind.name() == kind)?;
    let alone = StepMeasurements {
        ops: Some(measured.ops.clone()),
        response: measured.response.clone(),
        service: measured.service.clone(),
        ..StepMeasurements::default()
    };
    let text = ops(&alone, name).or_else(|| latency(&alone, name))?;
    Some(format!("of kind `{kind}`, {text}"))
}

fn latency(step: &StepMeasurements, name: &str) -> Option<String> {
    // For an end of an interval, describe the statistic itself.
    let ends = [".interval.", ".bound."].into_iter().find(|ends| name.contains(ends));
    let (group, leaf) = match ends.and_then(|ends| name.split_once(ends)) {
        Some((group, end)) => (group, end.split_once('.')?.0),
        None => name.rsplit_once('.')?,
    };
    let lag = step.delivery.as_ref().map(|delivery| &delivery.lag);
    let conditional = step.delivery.as_ref().is_some_and(|measured| measured.condition.is_some());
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
    if let Some(time) = of.beyond_deadline(length?) {
        return Some(format!(
            "the {leaf} of the {} was {time}, the client's deadline",
            counted(of.count, unit)
        ));
    }
    if step.response.ok.count == 0 && ["response", "service"].contains(&group) {
        return Some(format!("none of {} succeeded", counted(of.count, unit)));
    }
    let text = format!("{share} of the {} {done} {} of {since}", counted(of.count, unit), length?);
    let range = of.interval.as_ref().and_then(|measured| measured.get(leaf));
    let bound = of.bound.as_ref().and_then(|measured| measured.get(leaf));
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

/// Formats `none of 800 operations was` or `2 of 800 operations were`.
fn count_of(count: u64, total: u64, what: &str) -> String {
    let total = counted(total, what);
    match count {
        0 => format!("none of {total} was"),
        1 => format!("1 of {total} was"),
        _ => format!("{} of {total} were", grouped(count)),
    }
}

/// Formats `no operation was`, `1 operation was` or `2 operations were`.
fn count_was(count: u64, what: &str) -> String {
    match count {
        0 => format!("no {what} was"),
        1 => format!("1 {what} was"),
        _ => format!("{} were", counted(count, what)),
    }
}
