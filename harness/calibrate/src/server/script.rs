//! The null server's script of delays and failures, and the model that applies it to each request.
//!
//! The model never reads a clock or waits. It computes the result from the arrival time alone, so
//! it is deterministic and can be tested by itself.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use kab_evidence::clock::Mono;
use kab_scenario::unit::Span;
use serde::{Deserialize, Serialize};

/// The server's behaviour. By default it responds at once. All offsets count from the configured
/// origin.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct Script {
    pub service: Service,
    /// Periods in which all requests wait, including those already in service.
    pub stalls: Vec<Window>,
    /// Periodic stalls, like those of a garbage collector.
    pub pauses: Option<Pauses>,
    /// Outages, in which connections are closed and new ones refused.
    pub down: Vec<Window>,
    /// Requests that get an error status.
    pub refuse: Option<Rejection>,
    /// Requests that are read completely, and then get a connection reset (HTTP/2: stream reset).
    pub reset: Option<Every>,
    /// Requests take longer at first.
    pub slow_start: Option<SlowStart>,
}

/// How long requests take, and how many are served concurrently.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct Service {
    /// The longest service time; `None` for zero.
    pub time: Option<Span>,
    /// Cycles the service time through this many equal steps, in order of arrival: 4 gives 25 %, 50
    /// %, 75 % and 100 % of `time`. With `None` or 1, it is constant.
    pub steps: Option<u32>,
    /// Requests served concurrently, while others queue in order; `None` for no limit.
    pub servers: Option<u32>,
}

/// A period of time in the script.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Window {
    /// Offset from the origin.
    pub at: Span,
    pub lasts: Span,
}

/// Stalls that repeat with a fixed period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Pauses {
    /// Offset of the first pause from the origin.
    pub at: Span,
    /// Time between the starts of two pauses.
    pub every: Span,
    pub lasts: Span,
}

/// Selects every n-th request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Every {
    /// 3 is the third, the sixth, and so on, in the order of arrival.
    pub nth: u64,
}

/// Rejects every n-th request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Rejection {
    /// 3 is the third, the sixth, and so on, in the order of arrival.
    pub nth: u64,
    /// The status: 429 or 503, for example.
    pub status: u16,
}

/// Extra service time that falls linearly to zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SlowStart {
    /// Time until the extra reaches zero.
    pub lasts: Span,
    /// Extra service time at the origin.
    pub extra: Span,
}

/// What the server does with a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Respond,
    /// Returns this HTTP status.
    Reject(u16),
    /// Resets the connection or the HTTP/2 stream, without a response.
    Reset,
}

/// Applies a [`Script`] to a sequence of arrivals.
#[derive(Debug)]
pub struct Model {
    script: Script,
    origin: Mono,
    arrivals: u64,
    /// Min-heap of the times at which each service slot becomes free; `None` without a limit.
    free: Option<BinaryHeap<Reverse<u64>>>,
}

impl Model {
    /// Begins `script` at `origin`.
    pub fn new(script: Script, origin: Mono) -> Self {
        let servers = script.service.servers;
        let free = servers.map(|n| (0..n.max(1)).map(|_| Reverse(0)).collect());
        Self { script, origin, arrivals: 0, free }
    }

    /// Registers a request that arrived at `at`. Returns the action, and the time to take it.
    pub fn arrive(&mut self, at: Mono) -> (Action, Mono) {
        self.arrivals += 1;
        let is_nth = |nth: u64| nth > 0 && self.arrivals.is_multiple_of(nth);
        if self.script.reset.is_some_and(|every| is_nth(every.nth)) {
            return (Action::Reset, self.finish(at, 0));
        }
        if let Some(refuse) = self.script.refuse.filter(|refuse| is_nth(refuse.nth)) {
            return (Action::Reject(refuse.status), self.finish(at, 0));
        }
        let work = self.service_nanos(at);
        let Some(soonest) = self.free.as_mut().and_then(BinaryHeap::pop) else {
            return (Action::Respond, self.finish(at, work));
        };
        let done = self.finish(Mono::from_nanos(soonest.0.max(at.nanos())), work);
        if let Some(free) = &mut self.free {
            free.push(Reverse(done.nanos()));
        }
        (Action::Respond, done)
    }

    /// Returns the service time of the latest request, in nanoseconds.
    fn service_nanos(&self, at: Mono) -> u64 {
        let service = &self.script.service;
        let longest = service.time.map_or(0, nanos);
        let steps = u64::from(service.steps.unwrap_or(1).max(1));
        let usual = longest * ((self.arrivals - 1) % steps + 1) / steps;
        let extra = self.script.slow_start.map_or(0, |slow| {
            let (lasts, extra) = (nanos(slow.lasts), nanos(slow.extra));
            let left = lasts.saturating_sub(at.nanos().saturating_sub(self.origin.nanos()));
            scaled(extra, left, lasts)
        });
        usual + extra
    }

    /// Returns when `work` nanoseconds of service that start at `at` end. Stalls suspend the
    /// service.
    pub fn finish(&self, at: Mono, mut work: u64) -> Mono {
        let mut now = at.nanos();
        while let Some((from, until)) = self.next_stall(now) {
            if from > now {
                let served = from - now;
                if work <= served {
                    break;
                }
                work -= served;
            }
            now = until;
        }
        Mono::from_nanos(now + work)
    }

    /// Returns the start and end of the first stall that ends after `now`.
    fn next_stall(&self, now: u64) -> Option<(u64, u64)> {
        let origin = self.origin.nanos();
        let stalls = self.script.stalls.iter().map(|stall| {
            let from = origin + nanos(stall.at);
            (from, from + nanos(stall.lasts))
        });
        let pause = self.script.pauses.filter(|pauses| nanos(pauses.every) > 0).map(|pauses| {
            let (first, every) = (origin + nanos(pauses.at), nanos(pauses.every));
            let lasts = nanos(pauses.lasts);
            // The first k with first + k * every + lasts > now.
            let k = (now + 1).saturating_sub(first + lasts).div_ceil(every);
            (first + k * every, first + k * every + lasts)
        });
        stalls.chain(pause).filter(|(_, until)| *until > now).min()
    }
}

/// `whole * part / of`, without overflow.
fn scaled(whole: u64, part: u64, of: u64) -> u64 {
    let scaled = u128::from(whole) * u128::from(part) / u128::from(of.max(1));
    u64::try_from(scaled).unwrap_or(u64::MAX)
}

/// A span in nanoseconds.
pub(crate) fn nanos(span: Span) -> u64 {
    u64::try_from(span.duration().as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;
    /// The script's origin, in milliseconds.
    const ORIGIN: u64 = 10_000;

    fn span(text: &str) -> Span {
        text.parse().unwrap()
    }

    fn at(ms: u64) -> Mono {
        Mono::from_nanos((ORIGIN + ms) * MS)
    }

    /// Returns the completion time for each arrival time, in milliseconds.
    fn done(script: Script, arrivals: impl IntoIterator<Item = u64>) -> Vec<u64> {
        let mut model = Model::new(script, at(0));
        arrivals.into_iter().map(|ms| model.arrive(at(ms)).1.nanos() / MS - ORIGIN).collect()
    }

    fn service(time: &str, servers: Option<u32>) -> Service {
        Service { time: Some(span(time)), steps: None, servers }
    }

    #[test]
    fn without_a_script_everything_is_done_at_once() {
        assert_eq!(done(Script::default(), [0, 1, 1, 9]), [0, 1, 1, 9]);
    }

    #[test]
    fn servers_take_requests_in_the_order_of_arrival() {
        let any = Script { service: service("5ms", None), ..Script::default() };
        assert_eq!(done(any, [0, 1, 2, 20]), [5, 6, 7, 25]);
        let one = Script { service: service("5ms", Some(1)), ..Script::default() };
        assert_eq!(done(one, [0, 1, 2, 20]), [5, 10, 15, 25]);
        let two = Script { service: service("5ms", Some(2)), ..Script::default() };
        assert_eq!(done(two, [0, 1, 2, 20]), [5, 6, 10, 25]);
    }

    #[test]
    fn service_times_rise_step_by_step() {
        let service = Service { steps: Some(4), ..service("8ms", None) };
        let script = Script { service, ..Script::default() };
        assert_eq!(done(script, [0; 6]), [2, 4, 6, 8, 2, 4]);
    }

    #[test]
    fn a_stall_holds_what_arrives_and_what_is_in_service() {
        let stalls = vec![Window { at: span("10ms"), lasts: span("20ms") }];
        let script = Script { service: service("4ms", None), stalls, ..Script::default() };
        assert_eq!(done(script, [5, 6, 8, 10, 29, 30]), [9, 10, 32, 34, 34, 34]);
    }

    #[test]
    fn pauses_repeat() {
        let pauses = Some(Pauses { at: span("10ms"), every: span("10ms"), lasts: span("2ms") });
        let script = Script { pauses, ..Script::default() };
        assert_eq!(done(script.clone(), [0, 9, 10, 11, 12, 21, 30]), [0, 9, 12, 12, 12, 22, 32]);
        // Each pause adds 2 ms to a long request.
        let script = Script { service: service("25ms", None), ..script };
        assert_eq!(done(script, [0, 5]), [29, 36]);
    }

    #[test]
    fn overlapping_stalls_merge() {
        let window = |at: &str, lasts: &str| Window { at: span(at), lasts: span(lasts) };
        let stalls = vec![window("10ms", "5ms"), window("12ms", "8ms"), window("20ms", "1ms")];
        assert_eq!(done(Script { stalls, ..Script::default() }, [11, 19, 21]), [21, 21, 21]);
    }

    #[test]
    fn a_slow_start_fades() {
        let slow_start = Some(SlowStart { lasts: span("100ms"), extra: span("50ms") });
        let script = Script { slow_start, ..Script::default() };
        assert_eq!(done(script, [0, 50, 100, 150]), [50, 75, 100, 150]);
    }

    #[test]
    fn actions_follow_the_order_of_arrival() {
        let script = Script {
            refuse: Some(Rejection { nth: 3, status: 429 }),
            reset: Some(Every { nth: 4 }),
            ..Script::default()
        };
        let mut model = Model::new(script, at(0));
        let actions: Vec<_> = (0..12).map(|ms| model.arrive(at(ms)).0).collect();
        let count = |of: Action| actions.iter().filter(|action| **action == of).count();
        // The twelfth request matches both rules, and the reset wins.
        assert_eq!((count(Action::Reject(429)), count(Action::Reset)), (3, 3));
        assert_eq!(actions[2], Action::Reject(429));
        assert_eq!(actions[11], Action::Reset);
    }
}
