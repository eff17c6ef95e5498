//! The blind spots of the steps that record their own results.

use kab_evidence::results::{
    AccessResults, AuditResults, BoundaryResults, ContendResults, DisturbResults, SqlResults,
};

use super::{BlindSpot, Reading, UNKNOWN, Withdraws};
use crate::measure::step_results::RecordedResults;
use crate::values::value::{Value, counted, grouped};

pub(super) fn of(step: &RecordedResults, reading: &Reading<'_>) -> Vec<BlindSpot> {
    let kinds =
        [of_access, of_untried_access, of_audit, of_boundary, of_contend, of_disturb, of_sql];
    kinds.into_iter().filter_map(|of_kind| of_kind(step, reading)).collect()
}

fn of_access(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let undecided = step.parsed::<AccessResults>()?.undecided as u64;
    let unaffected =
        ["requests", "undecided", "unavailable", "reviews", "planted.expected", "planted.found"];
    if unaffected.contains(&reading.name) {
        return None;
    }
    Some(BlindSpot {
        worst: Some(reading.raised(undecided)?),
        why: format!("{} of the requests got no decision of the authorizer", grouped(undecided)),
        gap: reading.gap(&["undecided"]).counted_in(vec![reading.part(
            undecided,
            "undecided",
            &["denied"],
            &["requests"],
        )]),
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_untried_access(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let results = step.parsed::<AccessResults>()?;
    if !matches!(reading.name, "leaks" | "leaking" | "surplus") {
        return None;
    }
    let untried = results.untried as u64;
    Some(BlindSpot {
        worst: Some(reading.raised(untried)?),
        why: format!(
            "kab has not tried {} beyond the intent ({})",
            counted(untried, "permission"),
            results.untried_names.unwrap_or_default()
        ),
        gap: reading.gap(&["untried"]),
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_audit(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let counts_requests = matches!(reading.value, Value::Count(_) | Value::Number(_))
        && !matches!(reading.name, "unusedPermissions" | "roleLacks");
    if !counts_requests || !step.parsed::<AuditResults>()?.interrupted {
        return None;
    }
    Some(BlindSpot {
        worst: reading.raised(UNKNOWN),
        why: "the control plane had a fault, and the audit log lacks the requests that did not reach it".to_owned(),
        gap: reading.gap(&["interrupted"]),
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_boundary(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let results = step.parsed::<BoundaryResults>()?;
    let is_size = matches!(reading.value, Value::Bytes(_)) || reading.name == "accepted.count";
    if !is_size || !results.may_have_other_cause() {
        return None;
    }
    // A large request can be what breaks a server, and that is a finding.
    let is_rejection = matches!(results.refused?.status, Some(400..500));
    Some(BlindSpot {
        worst: reading.raised(UNKNOWN),
        why: "the first failure does not show that the request was too large".to_owned(),
        gap: reading.gap(&["refused.by", "refused.status", "refused.class", "refused.says"]),
        withdraws: if is_rejection { Withdraws::AnyVerdict } else { Withdraws::GoodNews },
    })
}

fn of_contend(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let results = step.parsed::<ContendResults>()?;
    let needs_updates = matches!(reading.name.rsplit('.').next()?, "lost" | "conflicts");
    if !needs_updates || results.acknowledged > 0 {
        return None;
    }
    Some(BlindSpot {
        worst: Some(reading.raised(UNKNOWN)?),
        why: "no update was acknowledged".to_owned(),
        gap: match results.refused {
            0 => reading.gap(&["acknowledged"]),
            refused => reading.gap(&["acknowledged", "refused"]).counted_in(vec![reading.part(
                refused,
                "refused",
                &["acknowledged"],
                &[],
            )]),
        },
        withdraws: Withdraws::GoodNews,
    })
}

fn of_disturb(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let undecided = step.parsed::<DisturbResults>()?.undecided as u64;
    if !matches!(reading.name, "failed" | "unrepaired") {
        return None;
    }
    Some(BlindSpot {
        worst: Some(reading.raised(undecided)?),
        why: format!("{} of the cases ran without a result", grouped(undecided)),
        gap: reading.gap(&["undecided"]).counted_in(vec![reading.part(
            undecided,
            "undecided",
            &["cases"],
            &[],
        )]),
        withdraws: Withdraws::AnyVerdict,
    })
}

fn of_sql(step: &RecordedResults, reading: &Reading<'_>) -> Option<BlindSpot> {
    let results = step.parsed::<SqlResults>()?;
    match reading.name {
        "rows" | "took" if !results.ok => Some(BlindSpot {
            worst: reading.raised(UNKNOWN),
            why: "the statement failed".to_owned(),
            gap: reading.gap(&["ok", "state"]),
            withdraws: Withdraws::AnyVerdict,
        }),
        "ok" if !results.has_response() => Some(BlindSpot {
            worst: Some(Value::Flag(true)),
            why: "PostgreSQL did not respond".to_owned(),
            gap: reading.gap(&["state"]),
            withdraws: Withdraws::GoodNews,
        }),
        _ => None,
    }
}
