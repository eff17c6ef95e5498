//! Checks the reported percentiles against scripted service times.

use std::time::Duration;

use kab_evidence::calibration::Finding;
use kab_verdict::distribution::Sorted;

use super::envelope::{self, Bounds, SLACK};
use super::{Check, LoadPlan, format_duration, signed_nanos};
use crate::observed::Observed;

/// Checks a trial whose service times cycle through `steps` equal steps up to `longest`. The
/// distribution is uniform, so every percentile is known.
pub fn percentiles(plan: &LoadPlan, observed: &Observed, longest: Duration, steps: u32) -> Finding {
    let steps = steps.max(1);
    let step = |i: usize| longest * (u32::try_from(i).unwrap_or(0) % steps + 1) / steps;
    let min: Vec<i64> = (0..plan.due.len()).map(|i| signed_nanos(step(i))).collect();
    let max: Vec<_> = min.iter().map(|nanos| nanos + signed_nanos(SLACK)).collect();
    let (min, max) = (Sorted::from(min).summary(), Sorted::from(max).summary());
    let service = &observed.measured.service.all;
    let mut check = Check {
        truth: envelope::format_percentiles(&min),
        observed: envelope::format_percentiles(service),
        tolerance: format!("{} for sending and receiving", format_duration(SLACK)),
        ..Check::default()
    };
    let all = plan.due.len() as u64;
    check.fail_if(service.count != all, || format!("{} have a service time", service.count));
    envelope::check_percentiles(&mut check, service, &min, &max);
    // The response time adds the send delay, which the same bounds allow for.
    let response = &observed.measured.response.all;
    check.fail_if(response.p50 < service.p50, || {
        "the response time is shorter than the service time".to_owned()
    });
    envelope::check_percentiles(&mut check, response, &min, &max);
    check.finish("percentiles", &plan.description, &observed.machine)
}

/// Checks a trial whose service time falls linearly from `extra` to zero within `lasts`.
pub fn slow_start(
    plan: &LoadPlan,
    observed: &Observed,
    extra: Duration,
    lasts: Duration,
) -> Finding {
    let mut check = Check::default();
    envelope::check_response_times(&mut check, plan, observed, |due| {
        let left = lasts.saturating_sub(due).as_secs_f64() / lasts.as_secs_f64();
        let min = extra.mul_f64(left).saturating_sub(Duration::from_nanos(2));
        Bounds { min, max: min + SLACK }
    });
    check.tolerance = format!("{} for sending and receiving", format_duration(SLACK));
    check.finish("slow start", &plan.description, &observed.machine)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;
    use crate::machine::MachineLoad;

    /// 1,000 operations that take 0.2 to 20 ms.
    fn rising() -> FakeTrial {
        let mut n = 0;
        FakeTrial::with_responses(1000, 1000, |due| {
            n += 1;
            due + ms(20) * ((n - 1) % 100 + 1) / 100 + Duration::from_micros(300)
        })
    }

    #[test]
    fn the_known_percentiles_pass_and_others_fail() {
        let status =
            |trial: &FakeTrial| percentiles(&trial.plan(), &trial.observed(), ms(20), 100).status;
        assert_eq!(status(&rising()), Status::Pass);
        let fast = FakeTrial { machine: MachineLoad::busy(), ..FakeTrial::flawless() };
        assert_eq!(status(&fast), Status::Fail, "faster than the server");
        // Simulates a generator that omits slow operations.
        let mut cut = rising();
        cut.oplog.retain(|record| record.service_nanos() < Some(15_000_000));
        assert_eq!(status(&cut), Status::Fail);
        let mut slow = rising();
        for record in &mut slow.oplog {
            record.done = record.done.map(|done| done.plus(ms(9)));
        }
        assert_eq!(status(&slow), Status::Fail);
    }

    #[test]
    fn a_slow_start_is_seen_as_it_fades() {
        let fading = |due: Duration| due + ms(200) - due / 5 + Duration::from_micros(300);
        let trial = FakeTrial::with_responses(1000, 1000, fading);
        let status = |trial: &FakeTrial| {
            let plan = trial.plan();
            slow_start(&plan, &trial.observed(), ms(200), Duration::from_secs(1)).status
        };
        assert_eq!(status(&trial), Status::Pass);
        assert_eq!(status(&FakeTrial::flawless()), Status::Fail);
    }
}
