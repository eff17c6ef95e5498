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
            let mut shown_by = outcomes(requests, &classes, reading);
            if requests.answered == 0 {
                shown_by.push(reading.path("answered"));
            }
            let mut gap = Gap::shown_by(shown_by);
            if requests.answered + unknown == requests.attempts {
                gap = gap.or_share(reading.path("answered"), vec![reading.path("attempts")]);
            }
            Some(BlindSpot {
                worst: Some(reading.raised(unknown)?),
                why: format!("{} of the requests got no result", grouped(unknown)),
                gap,
                withdraws: Withdraws::GoodNewsFromOneStep,
            })
        }
        name if name == "took" || name.starts_with("response.") => of_time(requests, reading),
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
            gap: Gap::shown_by(last_error(requests, reading)),
            withdraws: Withdraws::GoodNews,
        });
    }
    let errors: Vec<_> = Class::ALL.into_iter().filter(|class| *class != Class::Applied).collect();
    let shown_by = if reading.name == "took" {
        last_error(requests, reading)
    } else {
        outcomes(requests, &errors, reading)
    };
    Some(BlindSpot {
        worst: requests.response.max.map(Value::Duration),
        why: format!("{} of {} requests succeeded", grouped(succeeded), grouped(requests.attempts)),
        gap: Gap::shown_by(shown_by)
            .or_share(reading.path("outcomes.applied"), vec![reading.path("attempts")]),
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
    let mut shown_by = last_error(requests, reading);
    // As in `value == "Failure"`.
    if field != Some("apiVersion") {
        shown_by.extend([reading.path("value"), reading.path("number")]);
    }
    Some(BlindSpot { worst, why, gap: Gap::shown_by(shown_by), withdraws })
}

/// Returns the measurements that show that the last request has failed.
fn last_error(requests: &RequestSummary, reading: &Reading<'_>) -> Vec<String> {
    let mut paths = Vec::from_iter(requests.status.map(|_| reading.path("status")));
    paths.push(reading.path("class"));
    paths.extend(outcomes(requests, requests.class.as_slice(), reading));
    if requests.succeeded() == 0 {
        paths.push(reading.path("outcomes.applied"));
    }
    paths
}

/// Returns the counts of those `classes` that have occurred.
fn outcomes(requests: &RequestSummary, classes: &[Class], reading: &Reading<'_>) -> Vec<String> {
    let occurred = classes.iter().filter(|class| requests.count(**class) > 0);
    occurred.map(|class| reading.path(&format!("outcomes.{}", class.name()))).collect()
}
