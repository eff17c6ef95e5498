//! Checks the outcomes during a server outage: a request that cannot connect must count as failed,
//! not as an unknown outcome.

use kab_evidence::calibration::Finding;
use kab_evidence::oplog::Outcome;
use kab_verdict::value::grouped;

use super::envelope::SLACK;
use super::{Check, LoadPlan, format_duration};
use crate::observed::Observed;
use crate::server::evidence::Outage;

/// Checks a trial with one outage. Uses the times in the server's log, because on a busy machine
/// they are later than scripted.
pub fn outage(plan: &LoadPlan, observed: &Observed) -> Finding {
    let mut check = Check {
        tolerance: format!(
            "requests in flight at the start of the outage, or sent within {} after its end, can \
             succeed or fail",
            format_duration(SLACK)
        ),
        ..Check::default()
    };
    match observed.outages.as_slice() {
        [outage] => check_outcomes(&mut check, observed, *outage),
        others => {
            check.fail_if(true, || {
                format!("the server had {} outages instead of one", others.len())
            });
        }
    }
    let ops = observed.measured.ops.clone().unwrap_or_default();
    check.observed = format!(
        "{} failed, {} with an unknown outcome, {} dropped",
        grouped(ops.failed),
        grouped(ops.indeterminate),
        grouped(ops.dropped)
    );
    check.finish("rejected connections", &plan.description, &observed.machine)
}

fn check_outcomes(check: &mut Check, observed: &Observed, outage: Outage) {
    let Outage { left, closed, back } = outage;
    let (mut during, mut outside, mut unsent, mut either) = (0_u64, 0_u64, 0_u64, 0_u64);
    let (mut not_failed, mut not_ok) = (0_u64, 0_u64);
    for record in &observed.oplog {
        let Some(sent) = record.sent else {
            unsent += 1;
            continue;
        };
        if sent >= closed && sent < back {
            // A request can still be connecting when the server returns.
            let outlasted = record.done.is_none_or(|done| done >= back);
            during += u64::from(!outlasted);
            either += u64::from(outlasted);
            not_failed += u64::from(!outlasted && record.outcome != Outcome::Failed);
        } else if record.done.is_some_and(|done| done < left) || sent >= back.plus(SLACK) {
            outside += 1;
            not_ok += u64::from(record.outcome != Outcome::Ok);
        } else {
            either += 1;
        }
    }
    check.truth = format!(
        "{} failed, certainly not applied; {} ok; {either} either",
        grouped(during),
        grouped(outside)
    );
    check.fail_if(during == 0 || outside == 0, || {
        "no request was sent during the outage, or none outside of it".to_owned()
    });
    check.fail_if(unsent > 0, || format!("{} were dropped", grouped(unsent)));
    check.fail_if(not_failed > 0, || {
        format!("{} did not fail during the outage", grouped(not_failed))
    });
    check.fail_if(not_ok > 0, || format!("{} failed outside of the outage", grouped(not_ok)));
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;

    /// Returns a trial with an outage from operation 400 to 600.
    fn trial(outcome: Outcome) -> FakeTrial {
        let mut trial = FakeTrial::flawless();
        for record in &mut trial.oplog[400..600] {
            record.outcome = outcome;
        }
        let at = |n| trial.start.plus(ms(n));
        trial.outages = vec![Outage { left: at(399), closed: at(400), back: at(600) }];
        trial
    }

    fn status(trial: &FakeTrial) -> Status {
        outage(&trial.plan(), &trial.observed()).status
    }

    #[test]
    fn requests_in_the_outage_must_count_as_failed() {
        assert_eq!(status(&trial(Outcome::Failed)), Status::Pass);
        assert_eq!(status(&trial(Outcome::Indeterminate)), Status::Fail);
        assert_eq!(status(&trial(Outcome::Ok)), Status::Fail);
        let mut dropped = trial(Outcome::Dropped);
        for record in &mut dropped.oplog[400..600] {
            (record.sent, record.done) = (None, None);
        }
        assert_eq!(status(&dropped), Status::Fail);
    }

    #[test]
    fn failures_outside_the_outage_fail() {
        for elsewhere in [100, 700] {
            let mut trial = trial(Outcome::Failed);
            trial.oplog[elsewhere].outcome = Outcome::Failed;
            assert_eq!(status(&trial), Status::Fail);
        }
    }

    #[test]
    fn a_request_in_flight_can_have_an_unknown_outcome() {
        let mut trial = trial(Outcome::Failed);
        trial.oplog[399].outcome = Outcome::Indeterminate;
        assert_eq!(status(&trial), Status::Pass);
    }

    #[test]
    fn a_missing_outage_fails() {
        let mut trial = trial(Outcome::Failed);
        trial.outages.clear();
        assert_eq!(status(&trial), Status::Fail);
    }
}
