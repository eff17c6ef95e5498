//! Type-checks a CEL expression by evaluating it on sample values.

use cel::common::ast::Expr;
use cel::parser::Expression;
use cel::{Context, ExecutionError, Program, Value};

use super::{ExpressionChecker, ResultType};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::Place;
use crate::diagnostic::suggest::nearest;
use crate::measure::number;

/// Candidates for "did you mean". Other functions may exist.
const FUNCTIONS: [&str; 16] = [
    "all",
    "bool",
    "contains",
    "double",
    "duration",
    "endsWith",
    "exists",
    "exists_one",
    "filter",
    "has",
    "int",
    "map",
    "matches",
    "size",
    "startsWith",
    "string",
];

impl ExpressionChecker<'_> {
    /// Checks that the expression evaluates to a boolean.
    pub(super) fn types(&self, program: &Program) -> Option<Problem> {
        let context = self.scope.sample(self.text);
        let whole = program.expression();
        if let Some((id, error)) = type_error(whole, &context) {
            return Some(self.type_error(program, id, &error));
        }
        let kind = match Value::resolve(whole, &context) {
            Ok(Value::Bool(_)) | Err(_) => return None,
            Ok(value) => value.type_of().to_string(),
        };
        let message = format!("this expression must be true or false, but its type is {kind}");
        let place = self.place(0, self.text.trim_end().chars().count());
        Some(Problem::new(place, message).help("compare it with a value"))
    }

    /// Checks that the expression is arithmetic over numeric measurements.
    pub(super) fn number(&self, program: &Program, result_type: ResultType) -> Option<Problem> {
        let sample = |path: &str| self.scope.is_number(path, result_type).then_some(1.0);
        if number(program.expression(), &sample).is_some() {
            return None;
        }
        let place = self.place(0, self.text.trim_end().chars().count());
        let help = "add, subtract, multiply or divide counts, sizes and rates, as in \
                    `watch.watchers * write.rate.intended`";
        Some(Problem::new(place, "this is not a number").help(help))
    }

    fn type_error(&self, program: &Program, id: u64, error: &ExecutionError) -> Problem {
        let (start, last) = self.token(program, id).unwrap_or((0, 0));
        // The offset of a call is its opening bracket, which follows the name.
        let characters: Vec<char> = self.text.chars().collect();
        let word = |c: &&char| c.is_alphanumeric() || **c == '_';
        let name = characters[..start.min(characters.len())].iter().rev().take_while(word).count();
        let place = match characters.get(start) {
            Some('(') => self.place(start - name, start),
            _ => self.place(start, last + 1),
        };
        match error {
            ExecutionError::NoSuchOverload(overload) => {
                let types: Vec<_> = overload.argument_types().iter().map(|t| short(t)).collect();
                unsupported_types(place, overload.function().trim_matches('_'), &types)
            }
            ExecutionError::UnsupportedBinaryOperator(name, left, right) => {
                let types = [left, right].map(|value| value.type_of().to_string());
                let signs = [("add", "+"), ("sub", "-"), ("mul", "*"), ("div", "/"), ("rem", "%")];
                let sign = signs.iter().find(|(n, _)| n == name).map_or(*name, |(_, sign)| sign);
                unsupported_types(place, sign, &types.each_ref().map(|t| short(t)))
            }
            ExecutionError::FunctionError { function, .. } if function == "duration" => {
                Problem::new(place, "this is not a valid CEL duration").help(
                    "write for example `duration(\"1s\")`, `duration(\"250ms\")` or \
                     `duration(\"1m30s\")`",
                )
            }
            ExecutionError::UndeclaredReference(name) => {
                let help = nearest(name, FUNCTIONS).map(|name| format!("did you mean `{name}`?"));
                Problem::new(place, format!("CEL has no function `{name}`")).maybe_help(help)
            }
            ExecutionError::FunctionError { function, message } => {
                Problem::new(place, format!("`{function}` failed: {message}"))
            }
            other => Problem::new(place, format!("cannot evaluate this expression: {other}")),
        }
    }
}

/// Reports an operator or function that does not support its argument types.
fn unsupported_types(place: Place, operator: &str, types: &[&str]) -> Problem {
    let help =
        match (types.contains(&"int") && types.contains(&"double"), types.contains(&"duration")) {
            (true, _) => Some("convert the integer, for example `double(write.ops.ok)`"),
            (_, true) => Some("write a duration as `duration(\"1s\")`"),
            _ => None,
        };
    let message = format!("`{operator}` does not support {}", types.join(" and "));
    Problem::new(place, message).maybe_help(help.map(str::to_owned))
}

/// Returns the short CEL name of a type.
fn short(kind: &str) -> &str {
    match kind {
        "google.protobuf.Duration" => "duration",
        "google.protobuf.Timestamp" => "timestamp",
        "float" => "double",
        other => other,
    }
}

/// Finds the innermost subexpression with a type error. Comprehensions are evaluated as a whole,
/// because their variables are unbound otherwise.
fn type_error(expression: &Expression, context: &Context<'_, '_>) -> Option<(u64, ExecutionError)> {
    if let Expr::Call(call) = &expression.expr {
        let mut operands = call.target.as_deref().into_iter().chain(&call.args);
        if let Some(inner) = operands.find_map(|operand| type_error(operand, context)) {
            return Some(inner);
        }
    }
    match Value::resolve(expression, context) {
        // These errors depend on the values, which are only samples here.
        Ok(_)
        | Err(
            ExecutionError::NoSuchKey(_)
            | ExecutionError::DivisionByZero(_)
            | ExecutionError::RemainderByZero(_)
            | ExecutionError::Overflow(..)
            | ExecutionError::IndexOutOfBounds(_),
        ) => None,
        Err(error) => Some((expression.id, error)),
    }
}
