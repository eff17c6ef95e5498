//! Checks completeness: each scheduled operation is in the operation log with the right time, and
//! each sent request reached the server exactly once.

use std::collections::HashMap;

use kab_evidence::calibration::Finding;
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_verdict::value::grouped;

use super::{Check, LoadPlan};
use crate::observed::Observed;

/// Compares the schedule, the operation log and the server's log.
pub fn complete(plan: &LoadPlan, observed: &Observed) -> Finding {
    let Observed { oplog, requests, measured, .. } = observed;
    let expected = plan.due.len() as u64;
    let mut check = Check {
        truth: format!(
            "{} requests, each once in the operation log and once at the server",
            grouped(expected)
        ),
        observed: format!(
            "{} in the operation log, {} received by the server",
            grouped(oplog.len() as u64),
            grouped(requests.len() as u64)
        ),
        tolerance: "none".to_owned(),
        ..Check::default()
    };
    let recorded = measured.ops.as_ref().map_or(0, |ops| ops.recorded);
    check.fail_if(recorded != expected || expected == 0, || {
        format!("the report counts {} operations", grouped(recorded))
    });
    check.fail_if(oplog.len() as u64 != expected, || {
        format!("the operation log has {} lines", grouped(oplog.len() as u64))
    });
    let moved = moved(plan, oplog);
    check.fail_if(moved > 0, || format!("{} were scheduled at a wrong time", grouped(moved)));

    let mut lines: HashMap<OpId, (&OpRecord, u64)> = HashMap::new();
    let mut duplicates = 0_u64;
    for record in oplog {
        duplicates += u64::from(lines.insert(record.op, (record, 0)).is_some());
    }
    check.fail_if(duplicates > 0, || {
        format!("{} are in the operation log twice", grouped(duplicates))
    });
    let mut unknown = 0_u64;
    for request in requests {
        match request.op.and_then(|op| lines.get_mut(&op)) {
            Some((_, times)) => *times += 1,
            None => unknown += 1,
        }
    }
    check.fail_if(unknown > 0, || {
        format!("the server received {} that are missing in the operation log", grouped(unknown))
    });
    let count = |predicate: &dyn Fn(&OpRecord, u64) -> bool| {
        lines.values().filter(|(record, times)| predicate(record, *times)).count() as u64
    };
    let repeated = count(&|_, times| times > 1);
    check.fail_if(repeated > 0, || {
        format!("the server received {} more than once", grouped(repeated))
    });
    let unseen = count(&|record, times| times == 0 && must_be_seen(record));
    check.fail_if(unseen > 0, || {
        format!(
            "the server never received {} that count as acknowledged or unknown",
            grouped(unseen)
        )
    });
    let unsent = count(&|record, times| times > 0 && record.sent.is_none());
    check.fail_if(unsent > 0, || {
        format!("the server received {} that count as dropped", grouped(unsent))
    });
    check.finish("completeness", &plan.description, &observed.machine)
}

/// Counts logged start times that differ from the schedule by more than 1 ns of rounding.
fn moved(plan: &LoadPlan, oplog: &[OpRecord]) -> u64 {
    let mut intended: Vec<Mono> = oplog.iter().map(|record| record.intended).collect();
    intended.sort_unstable();
    let pairs = intended.iter().zip(&plan.due);
    pairs.filter(|(logged, due)| logged.nanos().abs_diff(due.nanos()) > 1).count() as u64
}

/// The null server responds to or resets each request that it reads, so both outcomes imply
/// receipt.
fn must_be_seen(record: &OpRecord) -> bool {
    matches!(record.outcome, Outcome::Ok | Outcome::Indeterminate)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;

    fn status(trial: &FakeTrial) -> Status {
        complete(&trial.plan(), &trial.observed()).status
    }

    #[test]
    fn a_complete_log_passes() {
        assert_eq!(status(&FakeTrial::flawless()), Status::Pass);
    }

    #[test]
    fn a_thinned_schedule_fails() {
        let mut trial = FakeTrial::flawless();
        // Simulates a generator that skips operations when it is late.
        trial.oplog.truncate(700);
        trial.requests.truncate(700);
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn a_lost_line_fails() {
        let mut trial = FakeTrial::flawless();
        trial.oplog.remove(17);
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn a_moved_schedule_fails() {
        let mut trial = FakeTrial::flawless();
        trial.oplog[500].intended = trial.oplog[500].intended.plus(ms(1));
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn a_hidden_retry_fails() {
        let mut trial = FakeTrial::flawless();
        let repeated = trial.requests[3].clone();
        trial.requests.push(repeated);
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn an_acknowledgement_that_the_server_never_gave_fails() {
        let mut trial = FakeTrial::flawless();
        trial.requests.remove(3);
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn a_doubled_line_fails() {
        let mut trial = FakeTrial::flawless();
        trial.oplog[9] = trial.oplog[8].clone();
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn an_empty_log_fails() {
        let mut trial = FakeTrial::flawless();
        trial.oplog.clear();
        trial.requests.clear();
        trial.due.clear();
        assert_eq!(status(&trial), Status::Fail);
    }
}
