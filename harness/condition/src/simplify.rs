//! Removes the parts of a CEL expression that a constant decides, and compares what is left.

use cel::common::ast::operators::{ADD, CONDITIONAL, LOGICAL_AND, LOGICAL_NOT, LOGICAL_OR};
use cel::common::ast::{ComprehensionExpr, Expr, IdedExpr, ListExpr, LiteralValue};

use crate::context;

/// Returns the operands of `node` in which variables have the same meaning.
pub(crate) fn parts(node: &mut IdedExpr) -> Vec<&mut IdedExpr> {
    match &mut node.expr {
        Expr::Call(call) => call.target.as_deref_mut().into_iter().chain(&mut call.args).collect(),
        Expr::List(list) => list.elements.iter_mut().collect(),
        // Its body can give `self` another meaning.
        Expr::Comprehension(over) => vec![&mut over.iter_range],
        _ => Vec::new(),
    }
}

fn boolean(value: bool) -> Expr {
    Expr::Literal(LiteralValue::Boolean(value.into()))
}

pub(crate) fn simplify(node: &mut IdedExpr) {
    parts(node).into_iter().for_each(simplify);
    match &mut node.expr {
        Expr::Call(call) => {
            let (yes, no, zero) =
                (boolean(true), boolean(false), Expr::Literal(LiteralValue::Int(0.into())));
            let operands = Vec::from_iter(call.args.iter().map(|operand| &operand.expr));
            let left = match (call.func_name.as_str(), &operands[..]) {
                (LOGICAL_NOT, [only]) if **only == no => &yes,
                (LOGICAL_OR, all) if all.contains(&&yes) => &yes,
                (LOGICAL_AND, all) if all.contains(&&no) => &no,
                (LOGICAL_OR, [a, b] | [b, a]) if **a == no => *b,
                (LOGICAL_AND, [a, b] | [b, a]) if **a == yes => *b,
                (ADD, [a, b] | [b, a]) if **a == zero => *b,
                (CONDITIONAL, [condition, _, otherwise]) if **condition == no => *otherwise,
                _ => return,
            };
            node.expr = left.clone();
        }
        Expr::Comprehension(over) if ignores_false(over) => {
            if let Expr::List(list) = &mut over.iter_range.expr {
                list.elements.retain(|item| item.expr != boolean(false));
            }
        }
        _ => {}
    }
}

/// Returns true if an item `false` makes no difference to a macro such as `filter` or `exists_one`.
fn ignores_false(over: &ComprehensionExpr) -> bool {
    let result = |items: &[Expr]| {
        let mut over = over.clone();
        let items = items.iter().map(|item| IdedExpr { id: 0, expr: item.clone() });
        over.iter_range.expr = Expr::List(ListExpr::new(items.collect()));
        context().resolve(&IdedExpr { id: 0, expr: Expr::Comprehension(over.into()) }).ok()
    };
    over.iter_var2.is_none()
        && result(&[]).is_some_and(|empty| result(&[boolean(false)]) == Some(empty))
}

/// Ignores the ids of the nodes, and how a chain of `||` or `&&` is grouped.
pub(crate) fn is_same(a: &IdedExpr, b: &IdedExpr) -> bool {
    let all_same = |a: Vec<&IdedExpr>, b: Vec<&IdedExpr>| {
        a.len() == b.len() && a.into_iter().zip(b).all(|(a, b)| is_same(a, b))
    };
    match (&a.expr, &b.expr) {
        (Expr::Call(x), Expr::Call(y)) => {
            x.func_name == y.func_name && all_same(operands(a), operands(b))
        }
        (Expr::Select(x), Expr::Select(y)) => {
            (&x.field, x.test) == (&y.field, y.test) && is_same(&x.operand, &y.operand)
        }
        (Expr::List(x), Expr::List(y)) => {
            all_same(x.elements.iter().collect(), y.elements.iter().collect())
        }
        (Expr::Comprehension(x), Expr::Comprehension(y)) => {
            let [a, b] = [x, y].map(|of| {
                vec![&of.iter_range, &of.accu_init, &of.loop_cond, &of.loop_step, &of.result]
            });
            (&x.iter_var, &x.iter_var2) == (&y.iter_var, &y.iter_var2) && all_same(a, b)
        }
        (a, b) => a == b,
    }
}

fn operands(node: &IdedExpr) -> Vec<&IdedExpr> {
    let Expr::Call(call) = &node.expr else { return Vec::new() };
    let continues = |operand: &IdedExpr| {
        [LOGICAL_OR, LOGICAL_AND].contains(&call.func_name.as_str())
            && matches!(&operand.expr, Expr::Call(inner) if inner.func_name == call.func_name)
    };
    let all = call.target.as_deref().into_iter().chain(&call.args);
    all.flat_map(|operand| if continues(operand) { operands(operand) } else { vec![operand] })
        .collect()
}
