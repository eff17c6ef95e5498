//! What errors hide in the measurements of a `request` step.

use kab_evidence::attempt::Class;

use super::{BlindSpot, Gap, Reading, UNKNOWN_TIME, Withdraws};
use crate::measure::requests::RequestSummary;
use crate::values::value::{Value, grouped};

/// An error has these fields, like the object that was requested. A step that finds any other, such as `message`, reads
/// the error on purpose.
const COMMON_FIELDS: [&str; 5] = ["", "apiVersion", "kind", "metadata", "status"];

pub(super) fn of(requests: &RequestSummary, reading: &Reading<'_>) -> Option<BlindSpot> {
    match reading.name {
        "found" | "value" | "number" | "count" | "bytes" => of_last_response(requests, reading),
        "outcomes.applied" => {
            let unknown = requests.without_result();
            let classes = [Class::Unavailable, Class::Indeterminate];
            let mut gap = outcomes(requests, &classes, reading);
            if requests.answered == 0 {
                gap = gap.and(reading.gap(&["answered"]));
            }
            Some(BlindSpot {
                worst: Some(reading.raised(unknown)?),
                why: format!("{} of the requests got no result", grouped(unknown)),
                gap,
                withdraws: Withdraws::GoodNewsFromOneStep,
            })
        }
        name if is_time(name) => of_time(requests, reading),
        _ => None,
    }
}

fn of_time(requests: &RequestSummary, reading: &Reading<'_>) -> Option<BlindSpot> {
    let succeeded = requests.succeeded();
    let is_of_success = reading.name == "took" && requests.class == Some(Class::Applied);
    if !matches!(reading.value, Value::Duration(_))
        || succeeded == requests.attempts
        || is_of_success
    {
        return None;
    }
    if succeeded == 0 {
        return Some(BlindSpot {
            worst: Some(Value::Duration(UNKNOWN_TIME)),
            why: "no request succeeded".to_owned(),
            gap: last_error(requests, reading),
            withdraws: Withdraws::GoodNews,
        });
    }
    let errors: Vec<_> = Class::ALL.into_iter().filter(|class| *class != Class::Applied).collect();
    let gap = if reading.name == "took" {
        last_error(requests, reading)
    } else {
        outcomes(requests, &errors, reading)
    };
    Some(BlindSpot {
        worst: requests.response.max.map(Value::Duration),
        why: format!("{} of {} requests succeeded", grouped(succeeded), grouped(requests.attempts)),
        gap,
        withdraws: Withdraws::GoodNews,
    })
}

fn of_last_response(requests: &RequestSummary, reading: &Reading<'_>) -> Option<BlindSpot> {
    let why = match requests.status {
        Some(status @ 400..) => format!("the server responded with status {status}"),
        None if requests.attempts > 0 => "the request got no complete response".to_owned(),
        _ => return None,
    };
    let is_found = reading.paths.get(&reading.path("found")) == Some(Value::Flag(true));
    let field =
        requests.pointer_in_error.as_ref().map(|pointer| pointer.split('/').nth(1).unwrap_or(""));
    // Older runs have no pointer.
    if is_found && field.is_none_or(|field| !COMMON_FIELDS.contains(&field)) {
        return None;
    }
    let (worst, withdraws) = match reading.name {
        // Only 404 says that the object does not exist.
        "found" if !is_found && requests.status == Some(404) => return None,
        "found" => (Some(Value::Flag(!is_found)), Withdraws::AnyVerdict),
        _ => (None, Withdraws::AnyPass),
    };
    let mut gap = last_error(requests, reading);
    // As in `value == "Failure"`.
    if field != Some("apiVersion") {
        gap = gap.and(reading.gap(&["value", "number"]));
    }
    Some(BlindSpot { worst, why, gap, withdraws })
}

/// The time until kab gave up says nothing about when the awaited response would have come.
pub(super) fn of_giving_up(requests: &RequestSummary, reading: &Reading<'_>) -> Option<BlindSpot> {
    let is_time = is_time(reading.name) && matches!(reading.value, Value::Duration(_));
    (is_time && requests.gave_up > 0).then(|| BlindSpot {
        worst: Some(Value::Duration(UNKNOWN_TIME)),
        why: "kab gave up waiting for the `until` of the step".to_owned(),
        gap: reading.gap(&["gaveUp"]),
        withdraws: Withdraws::AnyPass,
    })
}

fn is_time(name: &str) -> bool {
    name == "took" || name.starts_with("response.")
}

/// Returns the gap of a last request that has failed.
fn last_error(requests: &RequestSummary, reading: &Reading<'_>) -> Gap {
    let names: &[&str] = if requests.status.is_some() { &["status", "class"] } else { &["class"] };
    let gap = reading.gap(names).and(outcomes(requests, requests.class.as_slice(), reading));
    if requests.succeeded() == 0 { gap.and(reading.gap(&["outcomes.applied"])) } else { gap }
}

/// Returns the gap of the requests in those `classes` that have occurred.
fn outcomes(requests: &RequestSummary, classes: &[Class], reading: &Reading<'_>) -> Gap {
    let part = |class: &Class| {
        let errors = format!("outcomes.{}", class.name());
        let lacks_response = requests.answered < requests.attempts
            && matches!(class, Class::Unavailable | Class::Indeterminate);
        let size = requests.count(*class);
        match lacks_response {
            true => reading.part(size, &errors, &["outcomes.applied", "answered"], &["attempts"]),
            false => reading.part(size, &errors, &["outcomes.applied"], &["attempts", "answered"]),
        }
    };
    let parts = Vec::from_iter(classes.iter().map(part).filter(|part| part.size > 0));
    Gap::shown_by(parts.iter().map(|part| part.errors.clone())).counted_in(parts)
}
