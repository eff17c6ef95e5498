//! Searches for the highest rate that meets an objective.
//!
//! The search doubles the rate until two rates in a row fail. It then bisects the gap, and probes
//! both ends again.
//!
//! [`Search`] is a pure state machine: [`Search::next`] returns the next probe, [`Search::record`]
//! stores its outcome, and [`Search::capacity`] returns the result so far.
//!
//! - **Each rate (a level) is probed `repeats` times.** The majority steers the search, so that one
//!   hiccup cannot end the climb. A tie fails. The ends of the reported interval must be unanimous.
//! - **One failing level does not end the climb**, unless it is the last. The objective may be met
//!   again above it.
//! - **A failure below a passing rate is probed again**, with one more repeat, to outvote a hiccup.
//!   If it still fails, it is reported as a contradiction.
//! - **The passing end is confirmed last.** A server that does not recover from overload then
//!   fails, and the search continues below. The result is the capacity after overload.
//! - **A probe with a late generator is invalid**, and is repeated. If it stays invalid, the rate
//!   is the generator's ceiling. The search continues below, and never blames the server.
//! - **Contradictions widen the interval.** No level fails below it, and none passes above it.

mod result;
mod search;

#[cfg(test)]
mod tests;

pub use result::{Capacity, Contradiction};
pub use search::{BadSearch, Search, SearchSpec};

/// Why a rate is probed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Purpose {
    /// Doubles the rate to find one that fails.
    Climb,
    /// Bisects the gap between a passing and a failing rate.
    Halve,
    /// Repeats one end of the final gap.
    Confirm,
    /// Repeats a rate that failed although a higher one passed.
    Recheck,
}

/// One run of the load at a fixed rate.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Probe {
    /// Operations per second.
    pub rate: f64,
    /// Counts the probes at this rate, from 1. Rate and number identify a probe.
    pub number: u32,
    pub purpose: Purpose,
}

/// The result of a probe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProbeOutcome {
    /// The objective was met.
    Passed,
    /// The objective was missed. `reason` names the failing part and its value.
    Failed { reason: String },
    /// The generator could not send the load, so the probe says nothing about the server.
    Invalid { reason: String },
}

/// A finished probe with its outcome.
#[derive(Debug, Clone, PartialEq)]
pub struct Probed {
    pub probe: Probe,
    pub outcome: ProbeOutcome,
}
