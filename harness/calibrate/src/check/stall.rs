//! Checks that response times include server stalls, which coordinated omission would hide.
//!
//! Each operation scheduled during a stall must wait until its end. So the response times fall
//! linearly from the length of the stall to zero.

use std::time::Duration;

use kab_evidence::calibration::Finding;
use kab_verdict::value::{grouped, percent};

use super::envelope::{self, Bounds, LATE_THRESHOLD, SLACK};
use super::{Check, LoadPlan, format_duration, read_time, to_f64};
use crate::observed::Observed;

/// A period in which the server is unresponsive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stall {
    /// Offset from the start of the load.
    pub at: Duration,
    pub lasts: Duration,
}

impl Stall {
    fn end(self) -> Duration {
        self.at + self.lasts
    }

    /// Returns the minimum wait of an operation that is scheduled at `due`.
    fn wait(self, due: Duration) -> Duration {
        if due < self.at { Duration::ZERO } else { self.end().saturating_sub(due) }
    }

    /// Returns the allowed response time of an operation that is scheduled at `due`. `read_time` is
    /// the time needed to read all responses that the stall held back.
    fn bounds(self, due: Duration, read_time: Duration) -> Bounds {
        let min = self.wait(due);
        // An operation scheduled just before the stall can arrive during it.
        let caught = due + SLACK >= self.at && due < self.end();
        let behind = due < self.end() + read_time;
        let max = match (caught, behind) {
            (true, _) => self.end().saturating_sub(due) + read_time + SLACK,
            (false, true) if due >= self.end() => read_time + SLACK,
            _ => SLACK,
        };
        Bounds { min, max }
    }
}

/// Checks that one stall delays all operations scheduled in it, not just the first.
pub fn stall(plan: &LoadPlan, observed: &Observed, stall: Stall) -> Finding {
    let delayed = plan.count(|due| due >= stall.at && due < stall.end());
    let read_time = read_time(delayed);
    let mut check = Check::default();
    envelope::check_response_times(&mut check, plan, observed, |due| stall.bounds(due, read_time));
    check.truth = format!("{} scheduled in the pause: {}", grouped(delayed), check.truth);
    check.tolerance = tolerance(delayed, read_time);
    check.finish("stall", &plan.description, &observed.machine)
}

/// Checks a trial in which the stall `first` repeats with the period `every`.
pub fn pauses(plan: &LoadPlan, observed: &Observed, first: Stall, every: Duration) -> Finding {
    let near = |due: Duration| {
        let since = due.saturating_sub(first.at);
        let k = since.as_nanos() / every.as_nanos().max(1);
        let before = every.saturating_mul(u32::try_from(k).unwrap_or(u32::MAX));
        [before, before + every].map(|after| Stall { at: first.at + after, ..first })
    };
    let inside = |due| near(due).iter().any(|pause| !pause.wait(due).is_zero() && due >= pause.at);
    let delayed = plan.count(inside);
    let total = plan.due.len() as u64;
    let share = to_f64(delayed) / to_f64(total.max(1));
    let in_one = plan.count(|due| due >= first.at && due < first.end());
    let read_time = read_time(in_one);
    let mut check = Check::default();
    envelope::check_response_times(&mut check, plan, observed, |due| {
        let [this, next] = near(due).map(|pause| pause.bounds(due, read_time));
        Bounds { min: this.min.max(next.min), max: this.max.max(next.max) }
    });
    check.truth =
        format!("{} scheduled in a pause ({}): {}", grouped(delayed), percent(share), check.truth);
    check.tolerance = tolerance(in_one, read_time);
    check.finish("pauses", &plan.description, &observed.machine)
}

fn tolerance(delayed: u64, read_time: Duration) -> String {
    format!(
        "{} for sending and receiving; {} more to read {} responses that arrive at once, at the \
         required 10,000/s",
        format_duration(SLACK),
        format_duration(read_time),
        grouped(delayed)
    )
}

/// Checks coordinated omission: the open loop must show every delayed request, while a closed loop
/// shows the same stall only once per user.
pub fn omission(
    plan: &LoadPlan,
    open: &Observed,
    closed: &Observed,
    users: u64,
    stall: Stall,
) -> Finding {
    let min_late = plan.count(|due| stall.wait(due) > LATE_THRESHOLD);
    let (open_late, closed_late) = (envelope::count_late(open), envelope::count_late(closed));
    let mut check = Check {
        truth: format!(
            "open loop: at least {} late responses; closed loop of {users}: {users}, one a user",
            grouped(min_late)
        ),
        observed: format!(
            "open loop: {}; closed loop: {} of {} (p99 {})",
            grouped(open_late),
            grouped(closed_late),
            grouped(closed.oplog.len() as u64),
            super::format_nanos(closed.measured.response.all.p99)
        ),
        tolerance: format!(
            "late means more than {}; the closed loop may show 1 % of the open loop's more",
            format_duration(LATE_THRESHOLD)
        ),
        ..Check::default()
    };
    check.fail_if(open_late < min_late, || {
        "the open loop hides requests that the pause delayed".to_owned()
    });
    check.fail_if(closed_late < users, || "the closed loop had no request in the pause".to_owned());
    // Allow 1 % for unrelated delays on the machine.
    check.late_if(closed_late > users + open_late / 100, || {
        "the closed loop shows more late responses than its users can have".to_owned()
    });
    check.finish("coordinated omission", &plan.description, &open.machine)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::Status;
    use kab_evidence::clock::Mono;

    use super::super::synthetic::{FakeTrial, ms};
    use super::*;
    use crate::machine::MachineLoad;

    /// Two of the ten seconds of a test trial at 100/s.
    const STALL: Stall = Stall { at: Duration::from_secs(3), lasts: Duration::from_secs(2) };

    fn stalled() -> FakeTrial {
        FakeTrial::with_responses(100, 1000, |due| due + STALL.wait(due) + ms(1))
    }

    fn status(trial: &FakeTrial) -> Status {
        stall(&trial.plan(), &trial.observed(), STALL).status
    }

    #[test]
    fn a_straight_line_of_late_responses_passes() {
        let trial = stalled();
        let finding = stall(&trial.plan(), &trial.observed(), STALL);
        assert_eq!(finding.status, Status::Pass, "{finding:?}");
        // 200 are scheduled in the stall, but the last one waits only 10 ms.
        assert!(
            finding.truth.starts_with("200 scheduled in the pause: 199 responses over"),
            "{finding:?}"
        );
    }

    #[test]
    fn service_time_in_place_of_response_time_fails_on_any_machine() {
        // Simulates a generator that starts timing after the wait.
        let mut trial = FakeTrial { machine: MachineLoad::busy(), ..stalled() };
        for record in &mut trial.oplog {
            record.sent = record.done.map(|done| Mono::from_nanos(done.nanos() - 1_000_000));
            record.intended = record.sent.unwrap();
        }
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn one_late_response_in_place_of_two_hundred_fails() {
        let mut trial = stalled();
        for record in &mut trial.oplog[301..500] {
            record.done = Some(record.intended.plus(ms(1)));
        }
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn responses_left_out_fail() {
        let mut trial = stalled();
        trial.oplog.drain(350..450);
        assert_eq!(status(&trial), Status::Fail);
    }

    #[test]
    fn much_later_than_the_server_fails_and_on_a_busy_machine_is_invalid() {
        let slow = |due: Duration| due + STALL.wait(due) + ms(300);
        let mut trial = FakeTrial::with_responses(100, 1000, slow);
        assert_eq!(status(&trial), Status::Fail);
        trial.machine = MachineLoad::busy();
        assert_eq!(status(&trial), Status::Invalid);
    }

    #[test]
    fn pauses_delay_their_share() {
        let first = Stall { at: ms(100), lasts: ms(50) };
        let truth = |due: Duration| {
            let into = (due.saturating_sub(first.at)).as_millis() % 500;
            let delayed = due >= first.at && into < 50;
            due + if delayed { ms(50) - ms(1) * u32::try_from(into).unwrap() } else { ms(0) }
        };
        let trial = FakeTrial::with_responses(1000, 5000, |due| truth(due) + ms(1));
        let finding = pauses(&trial.plan(), &trial.observed(), first, ms(500));
        assert_eq!(finding.status, Status::Pass, "{finding:?}");
        assert!(finding.truth.starts_with("500 scheduled in a pause (10.0 %)"), "{finding:?}");
        // Simulates a generator that hides the pauses.
        let omitting = FakeTrial::with_responses(1000, 5000, |due| due + ms(1));
        let finding = pauses(&omitting.plan(), &omitting.observed(), first, ms(500));
        assert_eq!(finding.status, Status::Fail);
    }

    #[test]
    fn a_closed_loop_hides_what_an_open_one_shows() {
        let open = stalled();
        // One user, who sends each request after the previous response.
        let closed = FakeTrial::with_responses(100, 800, |due| {
            due + if due == STALL.at { STALL.lasts } else { ms(0) } + ms(1)
        });
        let status = |open: &FakeTrial, closed: &FakeTrial| {
            omission(&open.plan(), &open.observed(), &closed.observed(), 1, STALL).status
        };
        assert_eq!(status(&open, &closed), Status::Pass);
        assert_eq!(status(&closed, &closed), Status::Fail, "an open loop that is none");
        assert_eq!(status(&open, &FakeTrial::flawless()), Status::Fail, "there was no stall");
        assert_eq!(status(&open, &open), Status::Fail, "a closed loop that is none");
    }
}
