//! Decides whether one probe of a capacity search met the search's objective.
//!
//! The running search and `kab report` both use this module on the same operation log, so they
//! cannot count differently.

use std::time::Duration;

use crate::claims::blind_spot::{BlindSpot, deciding};
use crate::measure::measurements::StepMeasurements;
use crate::measure::query::expression::{BadExpression, Expression, Truth};
use crate::measure::query::path::Paths;
use crate::values::value::{Nanos, Value, grouped, percent};

/// A probe is invalid below this share of its intended rate. Pacing is calibrated to a tenth of
/// this tolerance.
const MIN_RATE_SHARE: f64 = 0.99;

/// The CEL condition that a probe must meet, and the limit on its send delay.
#[derive(Debug)]
pub struct Objective {
    condition: Expression,
    max_send_delay: Nanos,
}

/// The result of one probe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProbeOutcome {
    Passed,
    /// The system missed the objective, for this reason.
    Failed(String),
    /// The probe proves nothing about the system, for this reason.
    Invalid(String),
}

impl Objective {
    /// Compiles the condition `condition`. A probe is invalid if its send delay (p99, or the maximum of
    /// fewer than 100 operations) exceeds `max_send_delay`.
    ///
    /// # Errors
    /// If `condition` is not CEL.
    pub fn new(condition: &str, max_send_delay: Duration) -> Result<Self, BadExpression> {
        let max_send_delay = Nanos::from_seconds(max_send_delay.as_secs_f64());
        Ok(Self { condition: Expression::compile(condition)?, max_send_delay })
    }

    /// Evaluates `probe`. Checks the load generator first, so that a late generator is not mistaken
    /// for a slow server. Dropped operations fail the probe, because they reduce the load.
    pub fn evaluate(&self, probe: &StepMeasurements) -> ProbeOutcome {
        let late = probe.lateness.p99.or(probe.lateness.max);
        if let Some(late) = late.filter(|late| *late > self.max_send_delay) {
            let limit = self.max_send_delay;
            return ProbeOutcome::Invalid(format!(
                "the load generator's send delay was {late} (limit {limit})"
            ));
        }
        let ops = probe.ops.clone().unwrap_or_default();
        let scheduled = ops.scheduled.unwrap_or(0);
        if scheduled == 0 || ops.recorded != scheduled {
            return ProbeOutcome::Invalid(format!(
                "the operation log contains {} of {} scheduled operations",
                grouped(ops.recorded),
                grouped(scheduled)
            ));
        }
        if ops.dropped > 0 {
            return ProbeOutcome::Failed(format!(
                "{} of {} operations were dropped: too many requests were in flight",
                grouped(ops.dropped),
                grouped(scheduled)
            ));
        }
        if let Some(rate) = probe.rate.filter(|rate| rate.achieved < MIN_RATE_SHARE * rate.intended)
        {
            return ProbeOutcome::Invalid(format!(
                "the load generator reached only {} of the intended rate",
                percent(rate.achieved / rate.intended)
            ));
        }
        let paths = Paths::unprefixed(probe);
        match self.condition.evaluate(&paths) {
            // A server that is down rejects connections within any objective for the response time.
            Truth::True if ops.ok == 0 => ProbeOutcome::Failed(
                "no operation was acknowledged".to_owned() + &failures_by_class(probe),
            ),
            Truth::True if self.condition.uses_data(&paths) => self.despite_errors(probe, &paths),
            Truth::True => {
                ProbeOutcome::Invalid("the objective uses no measurement that has data".into())
            }
            Truth::False => ProbeOutcome::Failed(self.values(&paths) + &failures_by_class(probe)),
            Truth::NoData(missing) => {
                ProbeOutcome::Invalid(format!("no data for {}", missing.join(", ")))
            }
            Truth::Fingerprint(path) => ProbeOutcome::Invalid(format!("{path} is a credential")),
            Truth::Error(problem) => ProbeOutcome::Invalid(problem),
        }
    }

    /// Fails a probe that meets the condition only through its errors. They are the system's, so the probe stays valid.
    fn despite_errors(&self, probe: &StepMeasurements, paths: &Paths) -> ProbeOutcome {
        let spots = self.condition.reads().iter().flat_map(|path| {
            BlindSpot::in_probe(path, probe, paths).into_iter().map(|spot| (path.as_str(), spot))
        });
        let holds = |paths: &Paths| self.condition.evaluate(paths) == Truth::True;
        match deciding(spots, paths, holds, &|paths| self.condition.single_conditions(true, paths))
        {
            Some((_, spot)) => ProbeOutcome::Failed(spot.why + &failures_by_class(probe)),
            None => ProbeOutcome::Passed,
        }
    }

    /// Returns the path of the first latency that the condition reads and `probe` has.
    pub fn figure(&self, probe: &StepMeasurements) -> Option<String> {
        self.condition.reads().iter().find(|path| self.value(path, probe).is_some()).cloned()
    }

    /// Returns the duration at `path` in `probe`.
    pub fn value(&self, path: &str, probe: &StepMeasurements) -> Option<Nanos> {
        match Paths::unprefixed(probe).get(path)? {
            Value::Duration(length) => Some(length),
            _ => None,
        }
    }

    /// Lists the inputs of the condition: `response.p99 = 120 ms, ops.failed = 0`.
    fn values(&self, paths: &Paths) -> String {
        let value = |path: &String| {
            let value = paths.get(path).map_or("no data".to_owned(), |value| value.to_string());
            format!("{path} = {value}")
        };
        self.condition.reads().iter().map(value).collect::<Vec<_>>().join(", ")
    }
}

/// Lists the unacknowledged operations by class: `; 1,193 http-429`.
fn failures_by_class(probe: &StepMeasurements) -> String {
    let failed = probe.classes.iter().filter(|(class, _)| !class.starts_with("http-2"));
    failed.map(|(class, count)| format!("; {} {class}", grouped(*count))).collect()
}
