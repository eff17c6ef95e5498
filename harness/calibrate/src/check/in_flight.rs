//! Checks the limit of requests in flight: the generator must drop and count the requests above it.

use kab_evidence::calibration::Finding;
use kab_evidence::oplog::Outcome;
use kab_verdict::value::grouped;

use super::stall::Stall;
use super::{Check, LoadPlan, SEND_DELAY_LIMIT};
use crate::observed::Observed;

/// Checks that exactly `bound` requests are in flight during a stall, and that all others scheduled
/// in it are dropped.
pub fn in_flight_bound(plan: &LoadPlan, observed: &Observed, bound: u64, stall: Stall) -> Finding {
    let (from, until) = (stall.at, stall.at + stall.lasts);
    let due = plan.count(|due| due >= from && due < until);
    let expected = due.saturating_sub(bound);
    // An operation scheduled this close to the start or end of the stall can fall on either side.
    let edge = plan.count(|due| due + SEND_DELAY_LIMIT >= from && due <= from + SEND_DELAY_LIMIT)
        + plan.count(|due| due + SEND_DELAY_LIMIT >= until && due <= until + SEND_DELAY_LIMIT);
    let ops = observed.measured.ops.clone().unwrap_or_default();
    let peak = peak(observed);
    let mut check = Check {
        truth: format!(
            "{} scheduled in the pause, {} in flight, {} dropped",
            grouped(due),
            grouped(bound),
            grouped(expected)
        ),
        observed: format!("{} dropped, at most {} in flight", grouped(ops.dropped), grouped(peak)),
        tolerance: format!("{edge}: those scheduled within 1 ms of the start or end of the pause"),
        ..Check::default()
    };
    check.fail_if(expected == 0, || "the pause is too short to drop requests".to_owned());
    check.fail_if(peak > bound, || format!("{} were in flight at once", grouped(peak)));
    check.fail_if(ops.dropped + edge < expected, || {
        format!("{} fewer were dropped", grouped(expected - ops.dropped))
    });
    check.late_if(ops.dropped > expected + edge, || {
        format!("{} more were dropped", grouped(ops.dropped - expected))
    });
    let dropped = ops.scheduled != Some(ops.recorded);
    check.fail_if(dropped, || "the operation log and the schedule differ".to_owned());
    let sent = |record: &&kab_evidence::oplog::OpRecord| {
        record.outcome == Outcome::Dropped && record.sent.is_some()
    };
    let sent = observed.oplog.iter().filter(sent).count();
    check.fail_if(sent > 0, || format!("{sent} count as dropped although they were sent"));
    check.finish("in-flight bound", &plan.description, &observed.machine)
}

/// Returns the highest number of operations that were in flight at once.
fn peak(observed: &Observed) -> u64 {
    let mut changes: Vec<(u64, i64)> = Vec::new();
    for record in &observed.oplog {
        if let (Some(sent), Some(done)) = (record.sent, record.done) {
            changes.extend([(sent.nanos(), 1), (done.nanos(), -1)]);
        }
    }
    // At equal times, ends (-1) sort before starts (+1).
    changes.sort_unstable();
    let (mut now, mut peak) = (0_i64, 0_i64);
    for (_, change) in changes {
        now += change;
        peak = peak.max(now);
    }
    u64::try_from(peak).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use kab_evidence::calibration::Status;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;

    const STALL: Stall = Stall { at: Duration::from_secs(3), lasts: Duration::from_secs(2) };

    /// 100/s for 10 s. Of the 200 operations in the stall, those beyond `bound` are dropped.
    fn bounded(bound: usize) -> FakeTrial {
        let held = |due: Duration| due >= STALL.at && due < STALL.at + STALL.lasts;
        let end = STALL.at + STALL.lasts;
        let mut trial =
            FakeTrial::with_responses(100, 1000, |due| if held(due) { end } else { due + ms(1) });
        for record in &mut trial.oplog[300 + bound..500] {
            record.outcome = Outcome::Dropped;
            (record.sent, record.done) = (None, None);
        }
        trial
    }

    #[test]
    fn the_exact_number_passes_and_another_fails() {
        let status =
            |trial: &FakeTrial| in_flight_bound(&trial.plan(), &trial.observed(), 50, STALL).status;
        assert_eq!(status(&bounded(50)), Status::Pass);
        assert_eq!(status(&bounded(40)), Status::Fail, "too many dropped");
        assert_eq!(status(&bounded(60)), Status::Fail, "too few dropped");
        assert_eq!(status(&bounded(200)), Status::Fail, "no bound at all");
        let mut dropped = bounded(50);
        dropped.oplog.retain(|record| record.outcome != Outcome::Dropped);
        assert_eq!(status(&dropped), Status::Fail, "dropped, and not written down");
    }
}
