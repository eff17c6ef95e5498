//! Checks response times against queueing theory, for Poisson arrivals at one server with a fixed
//! service time (M/D/1). Lindley's recursion gives each wait, and Pollaczek-Khinchine the mean.

use std::time::Duration;

use kab_evidence::calibration::Finding;
use kab_verdict::Nanos;

use super::envelope::SLACK;
use super::{Check, LoadPlan, format_duration, format_nanos, to_f64};
use crate::observed::Observed;

/// Consecutive waits are correlated, so the standard error comes from this many batch means.
const BATCHES: usize = 20;

/// Allowed error of the mean, in standard errors. With Student's t and 19 degrees of freedom,
/// chance exceeds it once in 1,300 times. The seed is fixed, so this cannot make the check flaky.
const STANDARD_ERRORS: f64 = 4.0;

/// Checks a trial with `rate` random arrivals per second, and the service time `service`.
pub fn queue(plan: &LoadPlan, observed: &Observed, rate: f64, service: Duration) -> Finding {
    let s = service.as_secs_f64();
    let load = rate * s;
    // Pollaczek-Khinchine for a service time that does not vary.
    let theory = load * s / (2.0 * (1.0 - load));
    let earliest = departures(plan, service);
    let waits: Vec<f64> = earliest
        .iter()
        .zip(&plan.due)
        .map(|(earliest, due)| (*earliest - due.since(plan.start)).as_secs_f64() - s)
        .collect();
    let error = standard_error(&waits);
    let response = observed.measured.response.all.mean;
    let wait = response.map_or(f64::NAN, |mean| mean.seconds() - s);

    let mut done: Vec<_> = observed.oplog.iter().filter_map(|record| record.done).collect();
    done.sort_unstable();
    let pairs = || done.iter().map(|done| done.since(plan.start)).zip(&earliest);
    let too_fast = pairs().filter(|(done, earliest)| done < *earliest).count() as u64;
    let too_slow = pairs().filter(|(done, earliest)| *done > **earliest + SLACK).count() as u64;

    let seconds = |s: f64| Nanos::from_seconds(s).to_string();
    let mut check = Check {
        truth: format!("mean wait {} in theory, load {load:.2}", seconds(theory)),
        observed: format!(
            "mean response {}, less the service time: {}",
            format_nanos(response),
            seconds(wait)
        ),
        tolerance: format!(
            "{STANDARD_ERRORS} standard errors of {} ({BATCHES} batches), and {} to send the \
             request and the response",
            seconds(error),
            format_duration(SLACK)
        ),
        ..Check::default()
    };
    let all = plan.due.len();
    check.fail_if(done.len() != all, || format!("{} of {all} ended", done.len()));
    check.fail_if(too_fast > 0, || format!("{too_fast} responses were recorded too early"));
    check.late_if(too_slow * 100 > all as u64, || format!("{too_slow} responses arrived too late"));
    check.fail_if(!(error.is_finite() && theory.is_finite()), || "there are too few".to_owned());
    let margin = STANDARD_ERRORS * error;
    check.fail_if(wait < theory - margin, || "the mean wait is too short".to_owned());
    check.late_if(wait > theory + margin + SLACK.as_secs_f64(), || {
        "the mean wait is too long".to_owned()
    });
    check.finish("queue", &plan.description, &observed.machine)
}

/// Returns the earliest possible end of each operation, as an offset from the start.
fn departures(plan: &LoadPlan, service: Duration) -> Vec<Duration> {
    let mut free = Duration::ZERO;
    let leave = |due: &kab_evidence::clock::Mono| {
        free = free.max(due.since(plan.start)) + service;
        free
    };
    plan.due.iter().map(leave).collect()
}

/// Estimates the standard error of the mean from batches that are long enough to be nearly
/// independent.
fn standard_error(samples: &[f64]) -> f64 {
    let size = samples.len() / BATCHES;
    if size == 0 {
        return f64::NAN;
    }
    let mean = |values: &[f64]| values.iter().sum::<f64>() / to_f64(values.len() as u64);
    let means: Vec<f64> = samples.chunks_exact(size).take(BATCHES).map(mean).collect();
    let overall = mean(&means);
    let squares: f64 = means.iter().map(|mean| (mean - overall).powi(2)).sum();
    let n = to_f64(BATCHES as u64);
    (squares / (n - 1.0) / n).sqrt()
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;

    /// 250/s for 40 s with a service time of 2 ms: a utilization of 50 %.
    fn queued(gap: impl Fn(f64) -> f64) -> FakeTrial {
        let mut trial = FakeTrial::with_responses(250, 10_000, |due| due);
        let (mut at, mut free) = (Duration::ZERO, Duration::ZERO);
        let mut random = 0x9e37_79b9_7f4a_7c15_u64;
        for i in 0..trial.due.len() {
            trial.due[i] = trial.start.plus(at);
            free = free.max(at) + ms(2);
            let record = &mut trial.oplog[i];
            record.intended = trial.due[i];
            record.sent = Some(trial.due[i]);
            record.done = Some(trial.start.plus(free + Duration::from_micros(200)));
            random ^= random << 13;
            random ^= random >> 7;
            random ^= random << 17;
            let uniform = ((random >> 11) as f64 + 0.5) / (1_u64 << 53) as f64;
            at += Duration::from_secs_f64(gap(uniform));
        }
        trial
    }

    fn status(trial: &FakeTrial) -> Status {
        queue(&trial.plan(), &trial.observed(), 250.0, ms(2)).status
    }

    #[test]
    fn poisson_arrivals_wait_as_theory_says() {
        let trial = queued(|uniform| -uniform.ln() / 250.0);
        let finding = queue(&trial.plan(), &trial.observed(), 250.0, ms(2));
        assert_eq!(finding.status, Status::Pass, "{finding:?}");
        assert!(finding.truth.starts_with("mean wait 1.00 ms"), "{finding:?}");
    }

    #[test]
    fn arrivals_that_are_not_poisson_fail() {
        assert_eq!(status(&queued(|_| 1.0 / 250.0)), Status::Fail, "equal distances");
        assert_eq!(status(&queued(|uniform| uniform * 2.0 / 250.0)), Status::Fail, "uniform");
    }

    #[test]
    fn waits_left_out_fail() {
        let mut trial = queued(|uniform| -uniform.ln() / 250.0);
        for record in &mut trial.oplog {
            record.done = Some(record.intended.plus(ms(2)));
        }
        assert_eq!(status(&trial), Status::Fail);
    }
}
