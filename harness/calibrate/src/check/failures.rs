//! Checks that rejected requests and reset connections are counted exactly, and that failures stay
//! in the percentiles.

use kab_evidence::calibration::Finding;
use kab_verdict::value::grouped;

use super::{Check, LoadPlan};
use crate::observed::Observed;

/// Checks a trial in which the server rejected every `nth` request with `status`.
pub fn rejections(plan: &LoadPlan, observed: &Observed, nth: u64, status: u16) -> Finding {
    let all = plan.due.len() as u64;
    let expected = all / nth;
    let class = format!("http-{status}");
    let counted = observed.measured.classes.get(&class).copied().unwrap_or(0);
    let at_server =
        observed.requests.iter().filter(|request| request.status == Some(status)).count() as u64;
    let response = &observed.measured.response;
    let mut check = Check {
        truth: format!("{} rejected, and all of them in the percentiles", grouped(expected)),
        observed: format!(
            "{} are {class}; the server gave {}; response times of {}, of {} ok",
            grouped(counted),
            grouped(at_server),
            grouped(response.all.count),
            grouped(response.ok.count)
        ),
        tolerance: "none".to_owned(),
        ..Check::default()
    };
    check.fail_if(at_server != expected, || "the test server did not follow its script".to_owned());
    check.fail_if(counted != expected, || format!("{} were counted", grouped(counted)));
    let (dropped, mistaken) = (response.all.count != all, response.ok.count != all - expected);
    check.fail_if(dropped, || "some are missing from the percentiles".to_owned());
    check.fail_if(mistaken, || "the percentiles of successful responses contain others".to_owned());
    let failed = observed.measured.ops.as_ref().map_or(0, |ops| ops.failed + ops.indeterminate);
    check.fail_if(failed != expected, || format!("{} count as failed", grouped(failed)));
    check.finish("refusals", &plan.description, &observed.machine)
}

/// Checks a trial in which the server read every `nth` request and then reset its connection. Those
/// requests must have an unknown outcome.
pub fn resets(plan: &LoadPlan, observed: &Observed, nth: u64) -> Finding {
    let expected = plan.due.len() as u64 / nth;
    let ops = observed.measured.ops.clone().unwrap_or_default();
    let at_server =
        observed.requests.iter().filter(|request| request.status.is_none()).count() as u64;
    let mut check = Check {
        truth: format!("{} with an unknown outcome, none failed", grouped(expected)),
        observed: format!(
            "{} with an unknown outcome, {} failed, {} dropped; the server reset {}",
            grouped(ops.indeterminate),
            grouped(ops.failed),
            grouped(ops.dropped),
            grouped(at_server)
        ),
        tolerance: "none".to_owned(),
        ..Check::default()
    };
    check.fail_if(at_server != expected, || "the test server did not follow its script".to_owned());
    check.fail_if(ops.indeterminate != expected, || {
        format!("{} have an unknown outcome", grouped(ops.indeterminate))
    });
    check.fail_if(ops.failed > 0, || {
        format!(
            "{} count as certainly not applied, although the server read them",
            grouped(ops.failed)
        )
    });
    check.finish("resets", &plan.description, &observed.machine)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;
    use kab_evidence::oplog::Outcome;

    use super::super::synthetic::FakeTrial;
    use super::*;

    /// Returns a trial in which every tenth request ends as given.
    fn trial(outcome: Outcome, class: &str, status: Option<u16>) -> FakeTrial {
        let mut trial = FakeTrial::flawless();
        for i in (9..1000).step_by(10) {
            trial.oplog[i].outcome = outcome;
            trial.oplog[i].class = class.to_owned();
            trial.requests[i].status = status;
        }
        trial
    }

    #[test]
    fn rejections_must_be_counted_exactly() {
        let status =
            |trial: &FakeTrial| rejections(&trial.plan(), &trial.observed(), 10, 429).status;
        let good = || trial(Outcome::Failed, "http-429", Some(429));
        assert_eq!(status(&good()), Status::Pass);
        let mut one_more = good();
        one_more.oplog[0].class = "http-429".into();
        assert_eq!(status(&one_more), Status::Fail);
        // Simulates a generator that omits failures.
        let mut dropped = good();
        dropped.oplog.retain(|record| record.outcome == Outcome::Ok);
        assert_eq!(status(&dropped), Status::Fail);
        // Simulates a client with hidden retries.
        let mut retried = good();
        for record in &mut retried.oplog {
            record.outcome = Outcome::Ok;
            record.class = "http-201".into();
        }
        assert_eq!(status(&retried), Status::Fail);
        assert_eq!(status(&FakeTrial::flawless()), Status::Fail, "the server did not refuse");
    }

    #[test]
    fn exact_resets_pass_and_others_fail() {
        let status = |trial: &FakeTrial| resets(&trial.plan(), &trial.observed(), 10).status;
        let good = || trial(Outcome::Indeterminate, "connection-lost", None);
        assert_eq!(status(&good()), Status::Pass);
        // Simulates a generator that treats a reset as a certain failure.
        assert_eq!(status(&trial(Outcome::Failed, "connection-lost", None)), Status::Fail);
        let mut one_less = good();
        one_less.oplog[9].outcome = Outcome::Ok;
        assert_eq!(status(&one_less), Status::Fail);
        assert_eq!(status(&FakeTrial::flawless()), Status::Fail, "the server did not reset");
    }
}
