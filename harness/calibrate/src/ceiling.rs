//! Finds the highest request rate that kab can generate accurately on this machine. The search
//! doubles the rate until a trial fails, and then bisects.

use std::time::Duration;

use kab_evidence::calibration::{Ceiling, Finding, Status};
use kab_lab::progress::Progress;

use crate::check::{self, LoadPlan};
use crate::engine::Transport;
use crate::error::CalibrateError;
use crate::observed::Observed;
use crate::suite::{format_rate, pace};
use crate::trial::TrialContext;

/// The transport that kab uses for an API server.
const TRANSPORT: Transport = Transport::Http2;

/// First rate of the search, in operations per second.
const MIN_RATE: f64 = 1000.0;

const MAX_RATE: f64 = 1_024_000.0;

/// Duration of each trial in the full suite.
pub(crate) const TRIAL_DURATION: Duration = Duration::from_secs(3);

/// Three bisections narrow the result to an eighth of the last doubled rate that passed.
const BISECTIONS: u32 = 3;

/// Attempts before a rate counts as failed, because other processes can disturb a trial.
const MAX_ATTEMPTS: u32 = 2;

/// The result of [`search`].
#[derive(Debug)]
pub struct SearchResult {
    /// The highest rate that passed, if any.
    pub ceiling: Option<Ceiling>,
    /// The result as a row of the calibration report.
    pub finding: Finding,
}

/// Runs the search, with trials that each take `duration`.
pub(crate) async fn search(
    context: &TrialContext,
    duration: Duration,
    progress: &dyn Progress,
) -> Result<SearchResult, CalibrateError> {
    let (mut passed, mut not_kept) = (None, None);
    let mut failure = Failure::default();
    let mut rate = MIN_RATE;
    let mut bisections = 0;
    while rate <= MAX_RATE && bisections <= BISECTIONS {
        match attempt(context, rate, duration, progress).await? {
            Ok(per_core_second) => passed = Some((rate, per_core_second)),
            Err(cause) => {
                not_kept = Some(rate);
                failure = cause;
            }
        }
        rate = match (passed, not_kept) {
            (None, _) => break,
            (Some((passed, _)), None) => passed * 2.0,
            (Some((passed, _)), Some(not_kept)) => {
                bisections += 1;
                f64::midpoint(passed, not_kept)
            }
        };
    }
    let ceiling = passed.map(|(per_second, per_core_second)| Ceiling {
        per_second,
        not_kept,
        per_core_second,
        transport: TRANSPORT.name().to_owned(),
    });
    Ok(SearchResult { finding: finding(duration, ceiling.as_ref(), not_kept, failure), ceiling })
}

/// Why a rate failed.
#[derive(Debug, Default)]
struct Failure {
    because: Vec<String>,
    /// Whether a busy machine explains the failure.
    machine_busy: bool,
}

fn finding(
    duration: Duration,
    ceiling: Option<&Ceiling>,
    not_kept: Option<f64>,
    failure: Failure,
) -> Finding {
    let passed = ceiling.map_or("none".to_owned(), |c| format!("{}/s", format_rate(c.per_second)));
    let not_kept = not_kept.map_or("none".to_owned(), |rate| format!("{}/s", format_rate(rate)));
    let status = match (ceiling, failure.machine_busy) {
        // A limit caused by other processes says nothing about kab.
        (_, true) => Status::Invalid,
        (Some(_), false) => Status::Pass,
        (None, false) => Status::Fail,
    };
    let because = if status == Status::Pass { Vec::new() } else { failure.because };
    Finding {
        property: "ceiling".to_owned(),
        set: format!("{} s each over {}", duration.as_secs_f64(), TRANSPORT.name()),
        truth: format!("at least {}/s", format_rate(MIN_RATE)),
        observed: format!("reached: {passed}; not reached: {not_kept}"),
        tolerance: "those of completeness, achieved rate and send delay".to_owned(),
        status,
        because,
    }
}

/// Tries one rate. If it passes, returns the operations per second of kab's CPU time.
async fn attempt(
    context: &TrialContext,
    rate: f64,
    duration: Duration,
    progress: &dyn Progress,
) -> Result<Result<f64, Failure>, CalibrateError> {
    let mut failure = Failure::default();
    for _ in 0..MAX_ATTEMPTS {
        progress.status(&format!("the maximum rate: {}/s", format_rate(rate)));
        let (plan, observed) = pace(context, rate, duration, TRANSPORT).await?;
        failure = evaluate(&plan, &observed);
        if failure.because.is_empty() {
            let cpu = observed.machine.own_cpu.as_secs_f64();
            let operations = f64::from(u32::try_from(plan.due.len()).unwrap_or(u32::MAX));
            return Ok(Ok(operations / cpu.max(f64::MIN_POSITIVE)));
        }
    }
    Ok(Err(failure))
}

fn evaluate(plan: &LoadPlan, observed: &Observed) -> Failure {
    let findings = [
        check::complete(plan, observed),
        check::achieved_rate(plan, observed),
        check::send_delay(plan, observed),
    ];
    let any = |status| findings.iter().any(|finding| finding.status == status);
    let machine_busy = any(Status::Invalid) && !any(Status::Fail);
    let mut because = Vec::new();
    for reason in findings.iter().flat_map(|finding| &finding.because) {
        if !because.contains(reason) {
            because.push(reason.clone());
        }
    }
    let done = |ops: &kab_verdict::outcome::Ops| ops.ok == ops.recorded;
    if !observed.measured.ops.as_ref().is_some_and(done) {
        because.push("some requests got no response".to_owned());
    }
    Failure { because, machine_busy }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ceiling_on_a_busy_machine_is_invalid() {
        let ceiling = Ceiling {
            per_second: 8000.0,
            not_kept: Some(9000.0),
            per_core_second: 1.0,
            transport: String::new(),
        };
        let status = |ceiling: Option<&Ceiling>, machine_busy| {
            let failure = Failure { because: vec!["late".to_owned()], machine_busy };
            finding(Duration::from_secs(1), ceiling, Some(9000.0), failure).status
        };
        assert_eq!(status(Some(&ceiling), false), Status::Pass);
        assert_eq!(status(Some(&ceiling), true), Status::Invalid);
        assert_eq!(status(None, true), Status::Invalid);
        assert_eq!(status(None, false), Status::Fail);
    }
}
