//! Proves that a validation rule holds for every object that has or lacks certain fields.
//!
//! Each `has()` is replaced by its value if that is known, and otherwise by both values in turn. `self` stays
//! unbound, so any other use of it is an error. CEL ignores an error only where the value cannot matter, as in
//! `true || error`, so a rule that is still true is true for all objects.
//!
//! A rule such as "exactly one of" can have too many fields for that. It holds if only an earlier rule is left of it.

use cel::Program;
use cel::common::ast::{Expr, IdedExpr, LiteralValue};

use crate::context;
use crate::simplify::{is_same, parts, simplify};

const VARIABLES: [&str; 2] = ["self", "oldSelf"];

/// Limits the combinations to 1,024.
const MAX_OPEN_TESTS: usize = 10;

/// A variable, and the fields below it.
type Path = Vec<String>;

/// Returns true if `rule` is sure to hold for each object that meets the `earlier` rules. `presence` receives the path of
/// a field below `self`, and says whether all objects with its parent have it, or none, if that is known.
pub fn holds(rule: &str, earlier: &[&str], presence: impl Fn(&[String]) -> Option<bool>) -> bool {
    let parse = |rule: &str| Some(Program::compile(rule).ok()?.expression().clone());
    let Some(rule) = parse(rule) else { return false };
    // A create need not meet a rule with `oldSelf`.
    let earlier = earlier.iter().filter(|rule| !rule.contains("oldSelf"));
    let earlier: Vec<_> = earlier.filter_map(|rule| parse(rule)).collect();
    // The previous value can be from a later time, when the field is no longer required.
    let known = |path: &[String]| presence(&path[1..]).filter(|has| !has || path[0] == "self");
    let (mut open, mut rest) = (Vec::new(), rule.clone());
    replace_tests(&mut rest, &mut |path| {
        if known(path).is_none() && !open.iter().any(|other: &Path| other == path) {
            open.push(path.to_vec());
        }
        // Only absent fields, because the earlier rules keep their tests of the others.
        known(path).filter(|has| !has && path.len() == 2)
    });
    simplify(&mut rest);
    if earlier.iter().any(|earlier| is_same(earlier, &rest)) {
        return true;
    }
    open.len() <= MAX_OPEN_TESTS
        && (0..1u32 << open.len()).all(|present| {
            let has = |path: &[String]| match open.iter().position(|other| other == path) {
                Some(at) => Some(present >> at & 1 == 1),
                None => known(path),
            };
            let result = |rule: &IdedExpr| {
                let mut rule = rule.clone();
                // Below an absent field, `has()` is an error.
                replace_tests(&mut rule, &mut |path| {
                    has(path)
                        .filter(|_| path.len() == 2 || has(&path[..path.len() - 1]) == Some(true))
                });
                context().resolve(&rule).ok()
            };
            result(&rule) == Some(true.into())
                || earlier.iter().any(|earlier| result(earlier) == Some(false.into()))
        })
}

/// Replaces each `has(PATH)` for which `value` returns a result.
fn replace_tests(node: &mut IdedExpr, value: &mut dyn FnMut(&[String]) -> Option<bool>) {
    let tested =
        path(&node.expr).filter(|_| matches!(&node.expr, Expr::Select(select) if select.test));
    if let Some(result) = tested.and_then(|path| value(&path)) {
        node.expr = Expr::Literal(LiteralValue::Boolean(result.into()));
    }
    parts(node).into_iter().for_each(|part| replace_tests(part, value));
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

    fn holds_without(rule: &str, earlier: &[&str], is_absent: impl Fn(&[String]) -> bool) -> bool {
        holds(rule, earlier, |path| is_absent(path).then_some(false))
    }

    #[test]
    fn a_field_that_all_objects_have_decides_a_rule_about_them() {
        let holds = |rule| holds(rule, &[], |path| (path.last().unwrap() == "id").then_some(true));
        assert!(
            holds("has(self.other) || has(self.id)") && holds("!has(self.a) || has(self.a.id)")
        );
        assert!(
            !holds("has(self.other) != has(self.id)")
                && !holds("has(self.a.id)")
                && !holds("has(oldSelf.id)")
        );
    }

    #[test]
    fn a_rule_holds_only_if_no_other_field_can_break_it() {
        let holds =
            |rule| holds_without(rule, &[], |path| path.last().is_some_and(|name| name == "new"));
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

    #[test]
    fn a_rule_holds_if_only_an_earlier_one_is_left_of_it() {
        let holds =
            |rule: &str, earlier: &str| holds_without(rule, &[earlier], |path| path == ["new"]);
        let tests =
            |count: usize| (0..count).map(|n| format!("has(self.f{n})")).collect::<Vec<_>>();
        let forms: [fn(&[String]) -> String; 5] = [
            |all| format!("[{}].filter(x, x == true).size() == 1", all.join(", ")),
            |all| format!("[{}].exists_one(x, x)", all.join(", ")),
            |all| format!("({} ? 1 : 0) == 1", all.join(" ? 1 : 0) + (")),
            |all| all.join(" || "),
            |all| format!("({}) && self.size > 0", all.join(" || ")),
        ];
        for (form, count) in forms.into_iter().flat_map(|form| [(form, 2), (form, 30)]) {
            let mut all = tests(count);
            let earlier = form(&all);
            all.insert(1, "has(self.new)".to_owned());
            assert!(holds(&form(&all), &earlier), "{earlier}");
            all.remove(0);
            assert!(!holds(&form(&all), &earlier), "{earlier}");
        }
        let (either, list) =
            ("has(self.a) != has(self.b)", "[has(self.a), has(self.b), has(self.new)]");
        assert!(holds(&format!("{list}.exists_one(x, x)"), either));
        assert!(!holds(
            &format!("{list}.exists_one(x, !x)"),
            "[has(self.a), has(self.b)].exists_one(x, !x)"
        ));
        assert!(!holds("has(self.a) || has(self.new)", "has(self.a) && oldSelf == self"));
    }
}
