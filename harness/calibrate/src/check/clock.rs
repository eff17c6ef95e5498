//! Checks that the load generator and the server use the same clock. kab relies on this to compare
//! timestamps across processes.

use std::collections::HashMap;

use kab_evidence::calibration::Finding;
use kab_evidence::id::OpId;
use kab_verdict::value::grouped;

use super::{Check, LoadPlan};
use crate::observed::Observed;
use crate::server::evidence::ReceivedRequest;

/// Checks for each operation that the server's timestamps lie between those of the generator.
pub fn one_clock(plan: &LoadPlan, observed: &Observed) -> Finding {
    let by_op: HashMap<OpId, &ReceivedRequest> =
        observed.requests.iter().filter_map(|request| Some((request.op?, request))).collect();
    let (mut compared, mut contradicted) = (0_u64, 0_u64);
    for record in &observed.oplog {
        let (Some(sent), Some(done), Some(request)) =
            (record.sent, record.done, by_op.get(&record.op))
        else {
            continue;
        };
        compared += 1;
        let answered = request.answered.unwrap_or(request.received);
        let in_order = sent <= request.received && request.received <= answered && answered <= done;
        contradicted += u64::from(!in_order);
    }
    let mut check = Check {
        truth: "request sent <= request received <= response sent <= response received, for each \
                operation"
            .to_owned(),
        observed: format!("{} of {} contradict it", grouped(contradicted), grouped(compared)),
        tolerance: "none: both processes read CLOCK_MONOTONIC".to_owned(),
        ..Check::default()
    };
    check.fail_if(compared == 0, || "no request is in the logs of both processes".to_owned());
    check.fail_if(contradicted > 0, || format!("{} are not in this order", grouped(contradicted)));
    check.finish("one clock", &plan.description, &observed.machine)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;
    use kab_evidence::clock::Mono;

    use super::super::synthetic::FakeTrial;
    use super::*;

    fn status(trial: &FakeTrial) -> Status {
        one_clock(&trial.plan(), &trial.observed()).status
    }

    #[test]
    fn instants_in_order_pass() {
        assert_eq!(status(&FakeTrial::flawless()), Status::Pass);
    }

    #[test]
    fn a_clock_that_differs_fails() {
        let mut trial = FakeTrial::flawless();
        // Simulates a generator whose clock is one second ahead.
        for record in &mut trial.oplog {
            let ahead = |at: Mono| Mono::from_nanos(at.nanos() + 1_000_000_000);
            record.sent = record.sent.map(ahead);
            record.done = record.done.map(ahead);
        }
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn one_receipt_before_the_sending_fails() {
        let mut trial = FakeTrial::flawless();
        trial.requests[4].received = Mono::from_nanos(trial.oplog[4].intended.nanos() - 1);
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn nothing_in_common_fails() {
        let mut trial = FakeTrial::flawless();
        trial.requests.clear();
        assert_eq!(status(&trial), Status::Fail);
    }
}
