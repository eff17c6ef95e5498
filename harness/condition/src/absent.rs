//! Proves that a validation rule holds for every object that lacks certain fields.
//!
//! Each `has()` is replaced by false if the field is absent, and otherwise by both values in turn. `self` stays
//! unbound, so any other use of it is an error. CEL ignores an error only where the value cannot matter, as in
//! `true || error`, so a rule that is still true is true for all objects.

use cel::Program;
use cel::common::ast::{Expr, IdedExpr, LiteralValue};

use crate::context;

const VARIABLES: [&str; 2] = ["self", "oldSelf"];

/// Limits the combinations to 1,024.
const MAX_OPEN_TESTS: usize = 10;

/// A variable, and the fields below it.
type Path = Vec<String>;

/// Returns true if `rule` is sure to hold while the fields that `is_absent` selects are absent. It receives their
/// paths below `self`.
pub fn holds_without(rule: &str, is_absent: impl Fn(&[String]) -> bool) -> bool {
    let Ok(program) = Program::compile(rule) else { return false };
    let mut open = Vec::new();
    replace_tests(&mut program.expression().clone(), &mut |path| {
        if !is_absent(&path[1..]) && !open.iter().any(|known: &Path| known == path) {
            open.push(path.to_vec());
        }
        None
    });
    open.len() <= MAX_OPEN_TESTS
        && (0..1u32 << open.len()).all(|present| {
            let has = |path: &[String]| {
                open.iter().position(|known| known == path).is_some_and(|at| present >> at & 1 == 1)
            };
            let mut expression = program.expression().clone();
            // Below an absent field, `has()` is an error.
            replace_tests(&mut expression, &mut |path| {
                (path.len() == 2 || has(&path[..path.len() - 1])).then(|| has(path))
            });
            matches!(context().resolve(&expression), Ok(cel::Value::Bool(true)))
        })
}

/// Replaces each `has(PATH)` for which `value` returns a result.
fn replace_tests(node: &mut IdedExpr, value: &mut dyn FnMut(&[String]) -> Option<bool>) {
    let tested =
        path(&node.expr).filter(|_| matches!(&node.expr, Expr::Select(select) if select.test));
    if let Some(result) = tested.and_then(|path| value(&path)) {
        node.expr = Expr::Literal(LiteralValue::Boolean(result.into()));
    }
    let parts: Vec<&mut IdedExpr> = match &mut node.expr {
        Expr::Call(call) => call.target.as_deref_mut().into_iter().chain(&mut call.args).collect(),
        Expr::List(list) => list.elements.iter_mut().collect(),
        // Its body can give `self` another meaning.
        Expr::Comprehension(over) => vec![&mut over.iter_range],
        _ => Vec::new(),
    };
    parts.into_iter().for_each(|part| replace_tests(part, value));
}

fn path(expression: &Expr) -> Option<Path> {
    match expression {
        Expr::Ident(name) if VARIABLES.contains(&name.as_str()) => Some(vec![name.clone()]),
        Expr::Select(select) => {
            Some([path(&select.operand.expr)?, vec![select.field.clone()]].concat())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_holds_only_if_no_other_field_can_break_it() {
        let holds =
            |rule| holds_without(rule, |path| path.last().is_some_and(|name| name == "new"));
        for rule in [
            "!(has(self.new) && has(self.old))",
            "!has(self.new) || self.new > self.old",
            "self.old == 1 || !has(self.new)",
            "has(self.new) ? isURL(self.new) : true",
            "[has(self.new), has(self.old)].filter(x, x).size() <= 1",
            "!has(self.old) || !has(self.old.new)",
            "!has(oldSelf.new) || has(self.new)",
        ] {
            assert!(holds(rule), "{rule}");
        }
        for rule in [
            "has(self.new)",
            "has(self.new) == has(self.old)",
            "has(self.new) || self.old == 1",
            "!has(self.old.new)",
            "!has(oldSelf.old) || has(self.old)",
            "[{'new': 1}].all(self, !has(self.new))",
            "(",
        ] {
            assert!(!holds(rule), "{rule}");
        }
    }
}
