//! Finds the measurements that may look better than they are, because a step saw only a part of what happened. For example,
//! a review of permissions finds no leak in a request that got no response.
//!
//! A verdict counts only if it stays the same with the worst value that such a measurement can have.

use kab_evidence::results::{
    AccessResults, BoundaryResults, ContendResults, DisturbResults, SqlResults,
};

use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::query::path::Paths;
use crate::measure::requests::RequestSummary;
use crate::measure::step_results::RecordedResults;
use crate::measure::watch::EventCounts;
use crate::values::value::{Nanos, Value, grouped};

/// Stands for an amount of which nothing is known. It is far above any limit, and still leaves room for arithmetic.
const UNKNOWN: u32 = u32::MAX;
const UNKNOWN_TIME: Nanos = Nanos(86_400_000_000_000);

pub(super) struct BlindSpot {
    pub worst: Value,
    /// What the step could not see, as a clause.
    pub why: String,
    /// A claim that reads one of these measurements of the step has considered the gap itself.
    pub shown_by: &'static [&'static str],
    pub withdraws: Withdraws,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Withdraws {
    AnyVerdict,
    /// The failed requests can be what the scenario tests, so they must only not turn into "no problem".
    GoodNews,
    /// A claim that also reads another step, such as the retries, accounts for the failed requests through that step.
    GoodNewsFromOneStep,
}

impl BlindSpot {
    pub fn at(path: &str, cell: &CellMeasurements, paths: &Paths) -> Option<Self> {
        let (step, name) = path.split_once('.')?;
        let value = paths.get(path)?;
        if let Some(events) = cell.watch.as_ref().and_then(|watch| watch.account_of(step)) {
            return of_watchers(events, name, &value);
        }
        if let Some(load) = cell.step(step) {
            return of_load(load, name, &value, paths);
        }
        if let Some(requests) = cell.attempts.iter().find(|requests| requests.step == step) {
            return of_requests(requests, name, &value);
        }
        let recorded = cell.found.iter().find(|recorded| recorded.step == step)?;
        let verbs = [of_access, of_boundary, of_contend, of_disturb, of_sql];
        verbs.into_iter().find_map(|of_verb| of_verb(recorded, name, &value))
    }

    /// Returns true if `path` is one of [`Self::shown_by`] in `step`, or lies below one.
    pub fn is_shown_by(&self, step: &str, path: &str) -> bool {
        let is_part = |name: &&str| format!("{path}.").contains(&format!(".{name}."));
        path.split('.').next() == Some(step) && self.shown_by.iter().any(is_part)
    }
}

/// Returns `value` as it would be if each of the `unseen` cases had counted, or `None` without such cases.
fn raised(value: &Value, unseen: u64) -> Option<Value> {
    match value {
        _ if unseen == 0 => None,
        Value::Count(count) => Some(Value::Count(count.saturating_add(unseen))),
        Value::Bytes(size) => Some(Value::Bytes(size.saturating_add_unsigned(unseen))),
        Value::Duration(_) => Some(Value::Duration(UNKNOWN_TIME)),
        Value::Flag(false) => Some(Value::Flag(true)),
        _ => None,
    }
}

/// Once some events have arrived, `lost` keeps its meaning, and its wording names the others.
fn of_watchers(events: &EventCounts, name: &str, value: &Value) -> Option<BlindSpot> {
    let needs_events = matches!(name, "lost" | "violations" | "duplicated" | "coalesced");
    if !needs_events || events.unchecked() < events.expected {
        return None;
    }
    Some(BlindSpot {
        worst: raised(value, events.expected)?,
        why: format!("no event could be checked, because {}", events.describe_unchecked()?),
        shown_by: &[],
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_load(step: &StepMeasurements, name: &str, value: &Value, paths: &Paths) -> Option<BlindSpot> {
    let of_kind = step.kinds.iter().find_map(|measured| {
        let prefix = format!("kinds.{}.", measured.kind.name());
        Some((&measured.ops, name.strip_prefix(&prefix)?, prefix))
    });
    let (ops, name, prefix) =
        of_kind.or_else(|| Some((step.ops.as_ref()?, name, String::new())))?;
    match name.split_once('.')? {
        ("ops", "failed") => Some(BlindSpot {
            worst: raised(value, ops.indeterminate)?,
            why: format!(
                "the outcome of {} of the requests is unknown",
                grouped(ops.indeterminate)
            ),
            shown_by: &["ops.indeterminate", "ops.ok"],
            withdraws: Withdraws::GoodNews,
        }),
        ("stored", "missing") | ("delivery", "lost") if ops.ok == 0 => Some(BlindSpot {
            worst: raised(value, ops.recorded)?,
            why: "no write was acknowledged".to_owned(),
            shown_by: &["ops.ok", "ops.failed", "stored.expected", "delivery.expected"],
            withdraws: Withdraws::GoodNews,
        }),
        ("delivery", "duplicated") if step.delivery.as_ref()?.delivered == 0 => Some(BlindSpot {
            worst: raised(value, UNKNOWN.into())?,
            why: "no notification arrived".to_owned(),
            shown_by: &["delivery.lost", "delivery.delivered"],
            withdraws: Withdraws::GoodNews,
        }),
        // A request that fails at once lowers the percentiles.
        (time @ ("response" | "service"), statistic)
            if ops.failed + ops.indeterminate > 0
                && matches!(value, Value::Duration(_))
                && !statistic.starts_with("ok.") =>
        {
            let of_successes = |name| paths.get(&format!("{}.{prefix}{time}.ok.{name}", step.name));
            let worst = of_successes(statistic).or_else(|| of_successes("max"));
            Some(BlindSpot {
                worst: worst.unwrap_or(Value::Duration(UNKNOWN_TIME)),
                why: format!("{} of {} requests succeeded", grouped(ops.ok), grouped(ops.recorded)),
                shown_by: &["ops.ok", "ops.failed", "classes"],
                withdraws: Withdraws::GoodNews,
            })
        }
        _ => None,
    }
}

fn of_requests(requests: &RequestSummary, name: &str, value: &Value) -> Option<BlindSpot> {
    let is_time =
        matches!(value, Value::Duration(_)) && (name == "took" || name.starts_with("response."));
    match name {
        // An error has none of the object's fields. Only 404 says that the object does not exist.
        "found" => {
            let status = requests.status.filter(|status| *status >= 400 && *status != 404)?;
            Some(BlindSpot {
                worst: raised(value, 1)?,
                why: format!("the server responded with status {status}"),
                shown_by: &["status", "class"],
                withdraws: Withdraws::AnyVerdict,
            })
        }
        "outcomes.applied" => Some(BlindSpot {
            worst: raised(value, requests.without_result())?,
            why: format!("{} of the requests got no result", grouped(requests.without_result())),
            shown_by: &["answered", "outcomes.unavailable", "outcomes.indeterminate"],
            withdraws: Withdraws::GoodNewsFromOneStep,
        }),
        _ if is_time && requests.succeeded() == 0 => Some(BlindSpot {
            worst: raised(value, requests.attempts)?,
            why: "no request succeeded".to_owned(),
            shown_by: &["status", "class", "outcomes"],
            withdraws: Withdraws::GoodNews,
        }),
        _ => None,
    }
}

fn of_access(step: &RecordedResults, name: &str, value: &Value) -> Option<BlindSpot> {
    let undecided = step.parsed::<AccessResults>()?.undecided as u64;
    if matches!(
        name,
        "requests" | "undecided" | "unavailable" | "reviews" | "planted.expected" | "planted.found"
    ) {
        return None;
    }
    Some(BlindSpot {
        worst: raised(value, undecided)?,
        why: format!("{} of the requests got no decision of the authorizer", grouped(undecided)),
        shown_by: &["undecided"],
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_boundary(step: &RecordedResults, _name: &str, value: &Value) -> Option<BlindSpot> {
    let rejected = step.parsed::<BoundaryResults>()?.refused?;
    if !matches!(value, Value::Bytes(_)) || !rejected.may_have_other_cause() {
        return None;
    }
    Some(BlindSpot {
        worst: raised(value, UNKNOWN.into())?,
        why: "the first failure does not show that the request was too large".to_owned(),
        shown_by: &["refused.status", "refused.by", "refused.class", "refused.says"],
        withdraws: Withdraws::GoodNews,
    })
}

fn of_contend(step: &RecordedResults, name: &str, value: &Value) -> Option<BlindSpot> {
    let needs_updates = matches!(name.rsplit('.').next()?, "lost" | "conflicts");
    if !needs_updates || step.parsed::<ContendResults>()?.acknowledged > 0 {
        return None;
    }
    Some(BlindSpot {
        worst: raised(value, UNKNOWN.into())?,
        why: "no update was acknowledged".to_owned(),
        shown_by: &["acknowledged", "refused"],
        withdraws: Withdraws::GoodNews,
    })
}

fn of_disturb(step: &RecordedResults, name: &str, value: &Value) -> Option<BlindSpot> {
    let undecided = step.parsed::<DisturbResults>()?.undecided as u64;
    if !matches!(name, "failed" | "unrepaired") {
        return None;
    }
    Some(BlindSpot {
        worst: raised(value, undecided)?,
        why: format!("{} of the cases ran without a result", grouped(undecided)),
        shown_by: &["undecided"],
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_sql(step: &RecordedResults, name: &str, value: &Value) -> Option<BlindSpot> {
    let results = step.parsed::<SqlResults>()?;
    match name {
        "rows" | "took" if !results.ok => Some(BlindSpot {
            worst: raised(value, UNKNOWN.into())?,
            why: "the statement failed".to_owned(),
            shown_by: &["ok", "state"],
            withdraws: Withdraws::AnyVerdict,
        }),
        "ok" if !results.has_response() => Some(BlindSpot {
            worst: Value::Flag(true),
            why: "PostgreSQL did not respond".to_owned(),
            shown_by: &["state"],
            withdraws: Withdraws::GoodNews,
        }),
        _ => None,
    }
}
