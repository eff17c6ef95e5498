//! The checks that compare what kab measured in a trial with the known truth.
//!
//! Each check is a pure function of the [`LoadPlan`] and the observed results: the operation log, the
//! server's log, and the measurements from the same code that reports use.

use std::time::Duration;

use kab_evidence::calibration::{Finding, Status};
use kab_evidence::clock::Mono;
use kab_verdict::Nanos;

use crate::machine::MachineLoad;

mod clock;
mod complete;
mod envelope;
mod failures;
mod in_flight;
mod outage;
mod pace;
mod queue;
mod service;
mod stall;
#[cfg(test)]
pub(crate) mod synthetic;

pub use clock::one_clock;
pub use complete::complete;
pub use failures::{rejections, resets};
pub use in_flight::in_flight_bound;
pub use outage::outage;
pub use pace::{achieved_rate, send_delay};
pub use queue::queue;
pub use service::{percentiles, slow_start};
pub use stall::{Stall, omission, pauses, stall};

/// Limit for the p99 send delay of a generator that has its own CPU core. Other checks also use it
/// as their timing tolerance.
pub const SEND_DELAY_LIMIT: Duration = Duration::from_millis(1);

/// Responses per second that the generator must read when many arrive at once. The send delay check
/// already requires this rate.
pub const MIN_READ_RATE: f64 = 10_000.0;

/// The load that a trial requested.
#[derive(Debug, Clone)]
pub struct LoadPlan {
    /// Description of the load and the server's script.
    pub description: String,
    /// When the load and the script begin.
    pub start: Mono,
    /// Scheduled start of each operation, in ascending order.
    pub due: Vec<Mono>,
}

impl LoadPlan {
    /// Schedules operation `i` at `i / rate` seconds after `start`. This is independent of the
    /// generator's schedule, so that the two can be compared.
    pub fn constant(
        description: impl Into<String>,
        start: Mono,
        rate: f64,
        duration: Duration,
    ) -> Self {
        let at = |i: u32| start.plus(Duration::from_secs_f64(f64::from(i) / rate));
        let due = (0..).map(at).take_while(|due| due.since(start) < duration).collect();
        Self { description: description.into(), start, due }
    }

    /// Counts the operations whose offset from the start satisfies `predicate`.
    fn count(&self, predicate: impl Fn(Duration) -> bool) -> u64 {
        self.due.iter().filter(|due| predicate(due.since(self.start))).count() as u64
    }
}

/// A difference between a measurement and the truth.
#[derive(Debug)]
struct Deviation {
    message: String,
    /// Whether a busy machine can be the cause. It can delay operations, but cannot lose or
    /// duplicate them, or make them early.
    timing_only: bool,
}

/// Collects the results of one check, and turns them into a [`Finding`].
#[derive(Debug, Default)]
struct Check {
    truth: String,
    observed: String,
    tolerance: String,
    deviations: Vec<Deviation>,
}

impl Check {
    /// Adds a deviation that only a bug in kab can cause.
    fn fail_if(&mut self, condition: bool, message: impl FnOnce() -> String) {
        if condition {
            self.deviations.push(Deviation { message: message(), timing_only: false });
        }
    }

    /// Adds a deviation that a busy machine can also cause.
    fn late_if(&mut self, condition: bool, message: impl FnOnce() -> String) {
        if condition {
            self.deviations.push(Deviation { message: message(), timing_only: true });
        }
    }

    /// Passes without deviations. The finding is invalid if a busy machine explains all of them.
    fn finish(self, property: &str, set: &str, machine: &MachineLoad) -> Finding {
        let only_late = self.deviations.iter().all(|deviation| deviation.timing_only);
        let mut because: Vec<String> =
            self.deviations.into_iter().map(|deviation| deviation.message).collect();
        let status = match machine.contention() {
            _ if because.is_empty() => Status::Pass,
            Some(contention) if only_late => {
                because.push(contention);
                Status::Invalid
            }
            _ => {
                because.push(machine.to_string());
                Status::Fail
            }
        };
        Finding {
            property: property.to_owned(),
            set: set.to_owned(),
            truth: self.truth,
            observed: self.observed,
            tolerance: self.tolerance,
            status,
            because,
        }
    }
}

/// Returns the time allowed for reading responses that arrive all at once.
fn read_time(responses: u64) -> Duration {
    SEND_DELAY_LIMIT + Duration::from_secs_f64(to_f64(responses) / MIN_READ_RATE)
}

/// Formats a duration as reports do.
fn format_duration(duration: Duration) -> String {
    Nanos(signed_nanos(duration)).to_string()
}

fn format_nanos(nanos: Option<Nanos>) -> String {
    nanos.map_or_else(|| "no data".to_owned(), |nanos| nanos.to_string())
}

fn signed_nanos(duration: Duration) -> i64 {
    i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX)
}

/// Operation counts are far below 2^53, so the cast is exact.
#[allow(clippy::cast_precision_loss)]
const fn to_f64(n: u64) -> f64 {
    n as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(deviations: &[bool]) -> Check {
        let deviations =
            deviations.iter().map(|&timing_only| Deviation { message: "odd".into(), timing_only });
        Check { deviations: deviations.collect(), ..Check::default() }
    }

    #[test]
    fn a_busy_machine_explains_only_delays() {
        let (quiet, busy) = (MachineLoad::quiet(), MachineLoad::busy());
        let status =
            |deviations: &[bool], machine| check(deviations).finish("p", "s", machine).status;
        assert_eq!(status(&[], &quiet), Status::Pass);
        assert_eq!(status(&[], &busy), Status::Pass);
        assert_eq!(status(&[true], &quiet), Status::Fail);
        assert_eq!(status(&[true], &busy), Status::Invalid);
        assert_eq!(status(&[true, false], &busy), Status::Fail);
        let finding = check(&[true]).finish("p", "s", &busy);
        assert!(finding.because.last().is_some_and(|why| why.contains("no free CPU core")));
    }

    #[test]
    fn a_constant_load_has_equal_intervals() {
        let start = Mono::from_nanos(5);
        let plan = LoadPlan::constant("", start, 1000.0, Duration::from_secs(2));
        assert_eq!(plan.due.len(), 2000);
        assert_eq!(plan.due[1], start.plus(Duration::from_millis(1)));
    }
}
