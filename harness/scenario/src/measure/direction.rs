//! Tells whether more of a measurement is better, also in arithmetic. Each measurement declares that at its field.

use cel::Program;
use cel::common::ast::{Expr, LiteralValue, operators};
use cel::parser::Expression;

use super::arithmetic::{is_arithmetic, path};
use super::{Declared, Kind};
use crate::model::Better::{self, Higher, Lower, Neither};

impl Declared<'_> {
    /// Returns the better direction of a measurement, or of arithmetic over measurements, if kab knows it.
    pub fn better(&self, text: &str) -> Option<Better> {
        let direction = match is_arithmetic(text) {
            true => of_expression(Program::compile(text).ok()?.expression(), self)?,
            false => of_path(text, self)?,
        };
        (direction != Neither).then_some(direction)
    }
}

/// Guesses the direction of a headline from its last word. CI gates rely on this rule of commit 88e403d8, so it must not change.
pub fn assumed_better(text: &str) -> Option<Better> {
    let text = crate::parse::renamed::current_path(text);
    let (group, last) = text.rsplit_once('.').unwrap_or_default();
    match last {
        "status" | "value" | "count" => None,
        "ok" | "delivered" | "announced" | "present" | "passed" | "achieved" => Some(Higher),
        _ if group.ends_with(".accepted") => Some(Higher),
        _ => Some(Lower),
    }
}

fn of_path(path: &str, declared: &Declared<'_>) -> Option<Better> {
    match declared.at(path)? {
        Kind::Directed(better, _) => Some(better),
        Kind::Duration | Kind::Counting(..) => Some(Lower),
        _ => None,
    }
}

fn of_expression(expression: &Expression, declared: &Declared<'_>) -> Option<Better> {
    let call = match &expression.expr {
        Expr::Call(call) => call,
        // A negative factor would turn the direction around.
        Expr::Literal(LiteralValue::Int(number)) => {
            return (*number.inner() >= 0).then_some(Neither);
        }
        Expr::Literal(LiteralValue::Double(number)) => {
            return (*number.inner() >= 0.0).then_some(Neither);
        }
        _ => return of_path(&path(expression)?, declared),
    };
    let operand = |index: usize| of_expression(call.args.get(index)?, declared);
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
    fn a_direction_follows_from_the_measurements_or_is_unknown() {
        let declared = Declared::new([
            ("write", "load"),
            ("accepted", "load"),
            ("killed", "transfer"),
            ("race", "contend"),
            ("message", "boundary"),
            ("most", "search"),
            ("attack", "request"),
            ("orphaned", "request"),
        ]);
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
            assert_eq!(declared.better(text), expected, "{text}");
        }
    }

    #[test]
    fn the_guess_is_that_less_is_better_except_for_successes_and_plain_values() {
        for (text, expected) in [
            ("race.outcomes.applied - 1", Some(Lower)),
            ("write.ops.failed + write.ops.ok", Some(Higher)),
            ("orphaned.status", None),
            ("list.count", None),
        ] {
            assert_eq!(assumed_better(text), expected, "{text}");
        }
    }
}
