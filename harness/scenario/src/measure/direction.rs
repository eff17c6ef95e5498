//! Tells from its name whether more of a measurement is better. There is no default: an accepted request is good in a
//! test of availability, and bad in a test of permissions.

use cel::Program;
use cel::common::ast::{Expr, LiteralValue, operators};
use cel::parser::Expression;

use super::arithmetic::{is_arithmetic, path};
use crate::model::Better::{self, Higher, Lower, Neither};

#[rustfmt::skip]
const LOWER: &[&str] = &[
    // Times
    "p50", "p90", "p99", "p999", "max", "mean", "low", "high", "above", "atMost", "took", "longest",
    "failingFor",
    // Resources
    "cpu", "cpuPerOk", "cpuPerOp", "cores", "restCores", "memory", "peak", "residentPeak", "heapPeak",
    "goroutinesPeak", "openFilesPeak", "queuePeak", "written", "bytesPerOp", "size", "growth", "inUse",
    "inUseGrowth", "quotaUsed", "perMinute", "changesPerMinute",
    // Failures
    "failed", "indeterminate", "dropped", "missed", "retried", "throttled", "unavailable", "tooMany",
    "serverErrors", "failedOpen", "conflict", "conflicts", "conflictRate", "attemptsPerSuccess", "givenUp",
    "givenUpRate", "wastedRequests", "wastedBytes", "kills", "killsBeforeFault",
    // Wrong or exposed data
    "lost", "lostAtMost", "lostRate", "missing", "duplicated", "invented", "failedPresent", "violations",
    "inverted", "halfDone", "broken", "vanished", "appeared", "leaks", "leaking", "disclosed",
    "unusedPermissions", "undisturbedBugs", "unrepaired", "unrecovered",
    // Disturbed watches
    "behind", "pending", "cutOff", "expired", "relists", "relisted", "reconnects", "failedLists",
    "endedEarly", "terminated", "silentWatchers",
];

const HIGHER: &[&str] = &[
    "ok",
    "acknowledged",
    "goodput",
    "achieved",
    "repeated",
    "transfers",
    "delivered",
    "announced",
    "present",
    "openedWatchers",
    "coverage",
];

/// The totals that other counts are a part of. In arithmetic, they leave the direction to the other operand.
const TOTALS: &[&str] = &[
    "scheduled",
    "sent",
    "expected",
    "attempts",
    "watchers",
    "subscribers",
    "clients",
    "objects",
    "copied",
];

/// Returns the better direction of a measurement, or of arithmetic over measurements, if kab knows it.
pub fn better(text: &str) -> Option<Better> {
    let direction = match is_arithmetic(text) {
        true => of_expression(Program::compile(text).ok()?.expression())?,
        false => of_path(text)?,
    };
    (direction != Neither).then_some(direction)
}

fn of_path(path: &str) -> Option<Better> {
    match path.split('.').collect::<Vec<_>>()[..] {
        [_, "capacity", "passed" | "held" | "failed" | "broke"]
        | [_, "accepted" | "availability" | "coverage" | "layers", _]
        | [_, "refused", "filler" | "body"] => Some(Higher),
        ["died", _] | [_, "anomalies", _] => Some(Lower),
        [.., name] if LOWER.contains(&name) => Some(Lower),
        [.., name] if HIGHER.contains(&name) => Some(Higher),
        [.., name] if TOTALS.contains(&name) => Some(Neither),
        _ => None,
    }
}

fn of_expression(expression: &Expression) -> Option<Better> {
    let call = match &expression.expr {
        Expr::Call(call) => call,
        // A negative factor would turn the direction around.
        Expr::Literal(LiteralValue::Int(number)) => {
            return (*number.inner() >= 0).then_some(Neither);
        }
        Expr::Literal(LiteralValue::Double(number)) => {
            return (*number.inner() >= 0.0).then_some(Neither);
        }
        _ => return of_path(&path(expression)?),
    };
    let operand = |index: usize| of_expression(call.args.get(index)?);
    match call.func_name.as_str() {
        operators::ADD | operators::MULTIPLY => agreed(operand(0)?, operand(1)?),
        operators::SUBSTRACT | operators::DIVIDE => agreed(operand(0)?, opposite(operand(1)?)),
        "double" => operand(0),
        _ => None,
    }
}

fn agreed(left: Better, right: Better) -> Option<Better> {
    match (left, right) {
        (Neither, other) | (other, Neither) => Some(other),
        _ => (left == right).then_some(left),
    }
}

const fn opposite(direction: Better) -> Better {
    match direction {
        Higher => Lower,
        Lower => Higher,
        Neither => Neither,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_direction_follows_from_the_names_or_is_unknown() {
        for (text, expected) in [
            ("write.response.p99", Some(Lower)),
            ("killed.broken", Some(Lower)),
            ("race.with.w4.goodput", Some(Higher)),
            ("message.accepted.filler", Some(Higher)),
            ("most.capacity.held", Some(Higher)),
            ("most.capacity.failed", Some(Higher)),
            ("accepted.ops.failed", Some(Lower)),
            ("write.ops.sent - write.ops.ok", Some(Lower)),
            ("double(write.ops.ok) / 5.0", Some(Higher)),
            ("1.0 / write.response.mean", Some(Higher)),
            ("write.cost.cpu / write.ops.ok", Some(Lower)),
            ("write.ops.ok * -1", None),
            ("write.ops.ok + write.ops.failed", None),
            ("write.ops.sent", None),
            ("attack.outcomes.applied", None),
            ("orphaned.status", None),
        ] {
            assert_eq!(better(text), expected, "{text}");
        }
    }

    #[test]
    fn each_name_is_that_of_a_measurement() {
        for name in [LOWER, HIGHER, TOTALS].concat() {
            assert!(include_str!("names.rs").contains(&format!("(\"{name}\",")), "{name}");
        }
    }
}
