//! Checks that the generator reaches the requested rate and sends each operation on time.

use kab_evidence::calibration::Finding;
use kab_verdict::Nanos;
use kab_verdict::value::grouped;

use super::{
    Check, LoadPlan, SEND_DELAY_LIMIT, format_duration, format_nanos, signed_nanos, to_f64,
};
use crate::observed::Observed;

/// Allowed relative error of the achieved rate.
const RATE_TOLERANCE: f64 = 0.001;

/// Checks that the achieved rate is the requested one.
pub fn achieved_rate(plan: &LoadPlan, observed: &Observed) -> Finding {
    let span = match (plan.due.first(), plan.due.last()) {
        (Some(first), Some(last)) => last.since(*first).as_secs_f64(),
        _ => 0.0,
    };
    let expected = to_f64(plan.due.len().saturating_sub(1) as u64) / span.max(f64::MIN_POSITIVE);
    let achieved = observed.measured.rate.map(|rate| rate.achieved);
    let mut check = Check {
        truth: format!("{expected:.1}/s"),
        observed: achieved.map_or_else(|| "no data".to_owned(), |rate| format!("{rate:.1}/s")),
        tolerance: "0.1 %".to_owned(),
        ..Check::default()
    };
    check.fail_if(achieved.is_none(), || "no rate was measured".to_owned());
    let error = achieved.map_or(0.0, |rate| rate / expected - 1.0);
    check.fail_if(error > RATE_TOLERANCE, || format!("it is {:.2} % too high", error * 100.0));
    check.late_if(error < -RATE_TOLERANCE, || format!("it is {:.2} % too low", error * -100.0));
    check.finish("achieved rate", &plan.description, &observed.machine)
}

/// Checks that no operation is sent early, and that the p99 send delay is below the limit.
pub fn send_delay(plan: &LoadPlan, observed: &Observed) -> Finding {
    let late = &observed.measured.lateness;
    let mut check = Check {
        truth: "sent at the scheduled time, never before".to_owned(),
        observed: format!(
            "late p50 {}, p99 {}, max {} of {}",
            format_nanos(late.p50),
            format_nanos(late.p99),
            format_nanos(late.max),
            grouped(late.count)
        ),
        tolerance: format!("p99 below {}", format_duration(SEND_DELAY_LIMIT)),
        ..Check::default()
    };
    check.fail_if(late.p99.is_none(), || "too few operations were sent for a p99".to_owned());
    let early = |record: &&kab_evidence::oplog::OpRecord| {
        record.sent.is_some_and(|sent| sent < record.intended)
    };
    let early = observed.oplog.iter().filter(early).count() as u64;
    check
        .fail_if(early > 0, || format!("{} were sent before their scheduled time", grouped(early)));
    let limit = Nanos(signed_nanos(SEND_DELAY_LIMIT));
    check.late_if(late.p99.is_some_and(|p99| p99 >= limit), || "p99 is too late".to_owned());
    check.finish("lateness", &plan.description, &observed.machine)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;
    use kab_evidence::clock::Mono;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;
    use crate::machine::MachineLoad;

    fn both(trial: &FakeTrial) -> [Status; 2] {
        let (plan, observed) = (trial.plan(), trial.observed());
        [achieved_rate(&plan, &observed).status, send_delay(&plan, &observed).status]
    }

    #[test]
    fn in_time_passes() {
        assert_eq!(both(&FakeTrial::flawless()), [Status::Pass; 2]);
    }

    #[test]
    fn falling_behind_fails_and_on_a_busy_machine_is_invalid() {
        let mut trial = FakeTrial::flawless();
        for (i, record) in trial.oplog.iter_mut().enumerate() {
            // A rate one percent too low.
            let late = ms(1) * u32::try_from(i).unwrap() / 100;
            record.sent = record.sent.map(|sent| sent.plus(late));
        }
        assert_eq!(both(&trial), [Status::Fail; 2]);
        trial.machine = MachineLoad::busy();
        assert_eq!(both(&trial), [Status::Invalid; 2]);
    }

    #[test]
    fn a_few_late_sends_fail_only_the_send_delay() {
        let mut trial = FakeTrial::flawless();
        for record in &mut trial.oplog[100..120] {
            record.sent = record.sent.map(|sent| sent.plus(ms(3)));
        }
        assert_eq!(both(&trial), [Status::Pass, Status::Fail]);
    }

    #[test]
    fn too_fast_and_too_early_fail_on_any_machine() {
        let mut trial = FakeTrial { machine: MachineLoad::busy(), ..FakeTrial::flawless() };
        trial.oplog[5].sent = Some(Mono::from_nanos(trial.oplog[5].intended.nanos() - 1));
        assert_eq!(both(&trial), [Status::Pass, Status::Fail]);
        let mut trial = FakeTrial { machine: MachineLoad::busy(), ..FakeTrial::flawless() };
        let start = trial.start;
        for record in &mut trial.oplog {
            let nanos = record.intended.since(start).as_nanos() * 99 / 100;
            record.intended =
                start.plus(std::time::Duration::from_nanos(nanos.try_into().unwrap()));
            record.sent = Some(record.intended);
        }
        assert_eq!(both(&trial)[0], Status::Fail);
    }

    #[test]
    fn an_empty_log_fails() {
        let mut trial = FakeTrial { machine: MachineLoad::busy(), ..FakeTrial::flawless() };
        trial.oplog.clear();
        assert_eq!(both(&trial), [Status::Fail; 2]);
    }
}
