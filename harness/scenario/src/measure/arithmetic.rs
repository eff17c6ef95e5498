//! Evaluates arithmetic over measurements, such as `watch.watchers * write.rate.intended`. CEL's
//! own evaluator cannot mix integers and doubles.

use cel::common::ast::{Expr, LiteralValue, operators};
use cel::parser::Expression;

/// Returns true if `text` is more than the path of one measurement.
pub fn is_arithmetic(text: &str) -> bool {
    text.contains(|c: char| !c.is_alphanumeric() && !"._".contains(c))
}

/// Evaluates `expression`, looking up each path with `measured`. Returns `None` if a measurement is
/// missing or the expression is not arithmetic.
pub fn number(expression: &Expression, measured: &dyn Fn(&str) -> Option<f64>) -> Option<f64> {
    match &expression.expr {
        Expr::Ident(_) | Expr::Select(_) => measured(&path(expression)?),
        Expr::Literal(LiteralValue::Int(n)) => Some(*n.inner() as f64),
        Expr::Literal(LiteralValue::Double(x)) => Some(*x.inner()),
        Expr::Call(call) => {
            let operand = |at: usize| number(call.args.get(at)?, measured);
            match call.func_name.as_str() {
                operators::ADD => Some(operand(0)? + operand(1)?),
                operators::SUBSTRACT => Some(operand(0)? - operand(1)?),
                operators::MULTIPLY => Some(operand(0)? * operand(1)?),
                operators::DIVIDE => Some(operand(0)? / operand(1)?),
                operators::NEGATE => Some(-operand(0)?),
                "double" => operand(0),
                _ => None,
            }
        }
        _ => None,
    }
}

/// Formats a field selection as `a.b.c`.
pub(super) fn path(expression: &Expression) -> Option<String> {
    match &expression.expr {
        Expr::Ident(name) => Some(name.clone()),
        Expr::Select(select) => Some(format!("{}.{}", path(&select.operand)?, select.field)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(text: &str) -> Option<f64> {
        let program = cel::Program::compile(text).unwrap();
        let measured =
            |path: &str| [("a.b", 6.0), ("c", 1.5)].into_iter().find(|(p, _)| *p == path);
        number(program.expression(), &|path| measured(path).map(|(_, value)| value))
    }

    #[test]
    fn mixes_integers_and_doubles() {
        assert_eq!(value("a.b * c"), Some(9.0));
        assert_eq!(value("(a.b - 2) / 1000 + double(c)"), Some(1.504));
        assert_eq!(value("-c"), Some(-1.5));
    }

    #[test]
    fn rejects_unknown_paths_and_other_operators() {
        for text in ["a.b * d", "a.b > c", "size('abc')", "'abc'", "a.b > 1 ? c : a.b"] {
            assert_eq!(value(text), None, "{text}");
        }
    }
}
