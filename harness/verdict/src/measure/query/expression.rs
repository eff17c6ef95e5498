//! Compiles and evaluates the CEL expressions of claims, and finds the measurements that they read.
//!
//! An absent measurement has no value in CEL, so reading it is an error, unless another operand
//! decides the result: `lost == 0 && lag.p99 < x` is false after a loss, even without a latency.
//! All other expressions that depend on an absent measurement evaluate to [`Truth::NoData`].

use std::collections::BTreeSet;

use cel::common::ast::{EntryExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::{Context, Program, Value};
use kab_evidence::credentials::{FINGERPRINT, is_fingerprint};
use kab_scenario::condition::context;

use crate::measure::query::path::Paths;
use crate::values::value::Value as Measured;

/// A compiled CEL expression over measurements.
#[derive(Debug)]
pub struct Expression {
    text: String,
    program: Program,
    reads: BTreeSet<String>,
}

/// The text is not valid CEL.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a CEL expression: {problem}")]
pub struct BadExpression {
    text: String,
    problem: String,
}

/// The result of evaluating an [`Expression`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Truth {
    True,
    False,
    /// It depends on these measurements, which are absent.
    NoData(Vec<String>),
    /// It needs the value of this measurement, of which the run has only a fingerprint.
    Fingerprint(String),
    /// Evaluation failed with this message.
    Error(String),
}

impl Expression {
    /// Compiles `text`.
    ///
    /// # Errors
    /// If it is not CEL.
    pub fn compile(text: &str) -> Result<Self, BadExpression> {
        let program = Program::compile(text).map_err(|errors| BadExpression {
            text: text.to_owned(),
            problem: errors.to_string().split_whitespace().collect::<Vec<_>>().join(" "),
        })?;
        let mut reads = BTreeSet::new();
        collect(program.expression(), &Scope::default(), &mut reads);
        Ok(Self { text: text.to_owned(), program, reads })
    }

    /// Removes from [`Self::reads`] the branches of `?:` that are not taken, so that explanations
    /// omit them.
    pub(crate) fn drop_unused_branches(&mut self, paths: &Paths) {
        if !self.text.contains('?') {
            return;
        }
        let context = self.context(paths);
        let scope = Scope { values: Some(&context), ..Scope::default() };
        self.reads.clear();
        collect(self.program.expression(), &scope, &mut self.reads);
    }

    fn context(&self, paths: &Paths) -> Context<'static, 'static> {
        let mut context = context();
        for (name, value) in paths.to_cel(&self.reads) {
            context.add_variable_from_value(name, value);
        }
        context
    }

    /// Returns the source text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the paths of the measurements that the expression reads.
    pub fn reads(&self) -> &BTreeSet<String> {
        &self.reads
    }

    /// Returns true if one of the conditions between `&&` and `||` reads `path`, and nothing of another step.
    pub(crate) fn compares_within_step(&self, path: &str) -> bool {
        let logical = [operators::LOGICAL_AND, operators::LOGICAL_OR, operators::LOGICAL_NOT];
        let step = path.split('.').next();
        let mut open = vec![self.program.expression()];
        while let Some(part) = open.pop() {
            if let Expr::Call(call) = &part.expr
                && logical.contains(&call.func_name.as_str())
            {
                open.extend(&call.args);
                continue;
            }
            let mut reads = BTreeSet::new();
            collect(part, &Scope::default(), &mut reads);
            if reads.contains(path) && reads.iter().all(|other| other.split('.').next() == step) {
                return true;
            }
        }
        false
    }

    /// Evaluates each condition on which it depends that the whole is `result`: those between `&&` if it is true, and
    /// those between `||` if it is false.
    pub(crate) fn single_conditions(&self, result: bool, paths: &Paths) -> Vec<Option<bool>> {
        let context = self.context(paths);
        let mut results = Vec::new();
        let mut open = vec![(self.program.expression(), result)];
        while let Some((part, result)) = open.pop() {
            let joined_by = if result { operators::LOGICAL_AND } else { operators::LOGICAL_OR };
            match &part.expr {
                Expr::Call(call) if call.func_name == joined_by => {
                    open.extend(call.args.iter().map(|operand| (operand, result)));
                }
                Expr::Call(call) if call.func_name == operators::LOGICAL_NOT => {
                    open.extend(call.args.iter().map(|operand| (operand, !result)));
                }
                _ => results.push(match context.resolve(part) {
                    Ok(Value::Bool(holds)) => Some(holds),
                    _ => None,
                }),
            }
        }
        results
    }

    /// Returns true if the expression reads at least one measured value. One that does not, such as
    /// `true`, proves nothing.
    pub fn uses_data(&self, paths: &Paths) -> bool {
        let is_constant =
            |path: &&String| ["run.", "system."].iter().any(|of| path.starts_with(of));
        let measured = self.reads.iter().filter(|path| !is_constant(path));
        measured.into_iter().any(|path| paths.get(path).is_some() || paths.is_group(path))
    }

    /// Evaluates the expression with the measurements in `paths`.
    pub fn evaluate(&self, paths: &Paths) -> Truth {
        if let Some(path) = self.unreadable(paths) {
            return Truth::Fingerprint(path);
        }
        match self.program.execute(&self.context(paths)) {
            Ok(Value::Bool(true)) => Truth::True,
            Ok(Value::Bool(false)) => Truth::False,
            Ok(other) => Truth::Error(format!("it is neither true nor false, but {other:?}")),
            Err(error) => self.diagnose(paths, error.to_string()),
        }
    }

    /// Returns a measurement that is a fingerprint, unless the expression only compares it with another one.
    fn unreadable(&self, paths: &Paths) -> Option<String> {
        let is_hidden = |path: &String| fingerprint(path, paths).is_some();
        self.reads.iter().find(|path| is_hidden(path))?;
        let mut reads = BTreeSet::new();
        let scope = Scope { fingerprints: Some(paths), ..Scope::default() };
        collect(self.program.expression(), &scope, &mut reads);
        reads.into_iter().find(is_hidden)
    }

    /// Finds the cause of a CEL error: an unknown name, an absent measurement, or else `problem`
    /// itself.
    fn diagnose(&self, paths: &Paths, problem: String) -> Truth {
        let named = |path: &&String| paths.is_measurement(path) || paths.is_group(path);
        if let Some(unknown) = self.reads.iter().find(|path| !named(path)) {
            return Truth::Error(format!("there is no measurement `{unknown}`"));
        }
        let absent = |path: &&String| paths.is_measurement(path) && paths.get(path).is_none();
        let missing: Vec<_> = self.reads.iter().filter(absent).cloned().collect();
        if missing.is_empty() { Truth::Error(problem) } else { Truth::NoData(missing) }
    }
}

#[derive(Default)]
struct Scope<'a> {
    /// The names that a macro such as `exists` introduces.
    names: BTreeSet<String>,
    /// The measurements, if they are known.
    values: Option<&'a Context<'static, 'static>>,
    /// With these, the tests that work on fingerprints read nothing.
    fingerprints: Option<&'a Paths>,
}

fn fingerprint(path: &str, paths: &Paths) -> Option<String> {
    let Measured::Text(text) = paths.get(path)? else { return None };
    is_fingerprint(&text).then_some(text)
}

/// Returns true if `expr` has the same result for a fingerprint as for its value: `has`, or a comparison with an empty
/// text or another fingerprint.
fn works_on_fingerprints(expr: &IdedExpr, paths: &Paths) -> bool {
    let sides = match &expr.expr {
        Expr::Select(select) => return select.test,
        Expr::Call(call)
            if [operators::EQUALS, operators::NOT_EQUALS].contains(&&*call.func_name) =>
        {
            &call.args
        }
        _ => return false,
    };
    let text = |side: &IdedExpr| match &side.expr {
        Expr::Literal(LiteralValue::String(text)) => Some(text.inner().to_owned()),
        _ => fingerprint(&path_of(side)?, paths),
    };
    let Some(texts) = sides.iter().map(text).collect::<Option<Vec<_>>>() else { return false };
    let are_alike =
        |a: &String, b: &String| a.starts_with(FINGERPRINT) == b.starts_with(FINGERPRINT);
    texts.iter().any(String::is_empty)
        || texts.iter().all(|text| is_fingerprint(text) && are_alike(text, &texts[0]))
}

/// Collects the longest paths that `expr` reads.
fn collect(expr: &IdedExpr, scope: &Scope<'_>, reads: &mut BTreeSet<String>) {
    if scope.fingerprints.is_some_and(|paths| works_on_fingerprints(expr, paths)) {
        return;
    }
    if let Some(path) = path_of(expr) {
        let root = path.split('.').next().unwrap_or_default();
        if !scope.names.contains(root) && !root.starts_with('@') {
            reads.insert(path);
        }
        return;
    }
    match &expr.expr {
        Expr::Call(call) => {
            if call.func_name == operators::CONDITIONAL
                && let [condition, then, otherwise] = call.args.as_slice()
                && let Some(Ok(Value::Bool(holds))) = scope.values.map(|of| of.resolve(condition))
            {
                collect(condition, scope, reads);
                return collect(if holds { then } else { otherwise }, scope, reads);
            }
            for part in call.target.as_deref().into_iter().chain(&call.args) {
                collect(part, scope, reads);
            }
        }
        Expr::Comprehension(all) => {
            collect(&all.iter_range, scope, reads);
            let names = [Some(&all.iter_var), all.iter_var2.as_ref(), Some(&all.accu_var)];
            let new: Vec<_> = names.into_iter().flatten().cloned().collect();
            let mut inner = Scope { names: scope.names.clone(), values: None, ..*scope };
            inner.names.extend(new);
            for part in [&all.accu_init, &all.loop_cond, &all.loop_step, &all.result] {
                collect(part, &inner, reads);
            }
        }
        Expr::List(list) => list.elements.iter().for_each(|e| collect(e, scope, reads)),
        Expr::Select(select) => collect(&select.operand, scope, reads),
        Expr::Map(map) => entries(map.entries.iter().map(|e| &e.expr), scope, reads),
        Expr::Struct(literal) => entries(literal.entries.iter().map(|e| &e.expr), scope, reads),
        Expr::Unspecified | Expr::Ident(_) | Expr::Literal(_) => {}
    }
}

fn entries<'a>(
    entries: impl Iterator<Item = &'a EntryExpr>,
    scope: &Scope<'_>,
    reads: &mut BTreeSet<String>,
) {
    for entry in entries {
        match entry {
            EntryExpr::StructField(field) => collect(&field.value, scope, reads),
            EntryExpr::MapEntry(entry) => {
                collect(&entry.key, scope, reads);
                collect(&entry.value, scope, reads);
            }
        }
    }
}

/// Converts `a.b.c`, `a.b["c"]` or `has(a.b.c)` to the path `a.b.c`.
pub(crate) fn path_of(expr: &IdedExpr) -> Option<String> {
    match &expr.expr {
        Expr::Ident(name) => Some(name.clone()),
        Expr::Select(select) => Some(format!("{}.{}", path_of(&select.operand)?, select.field)),
        Expr::Call(call) if call.func_name == operators::INDEX => {
            let [of, index] = call.args.as_slice() else { return None };
            let Expr::Literal(LiteralValue::String(name)) = &index.expr else { return None };
            Some(format!("{}.{}", path_of(of)?, name.inner()))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reads(text: &str) -> Vec<String> {
        Expression::compile(text).unwrap().reads().iter().cloned().collect()
    }

    #[test]
    fn reads_are_the_longest_paths() {
        assert_eq!(reads("a.b.c > 1 && d.e < duration('5s')"), ["a.b.c", "d.e"]);
        assert_eq!(reads("a.classes['http-201'] == a.ops.ok"), ["a.classes.http-201", "a.ops.ok"]);
        assert_eq!(reads("has(a.b.c) ? double(a.b.c) < 1.5 : [x.y][0] == 2"), ["a.b.c", "x.y"]);
        assert_eq!(reads("[1, 2].exists(i, i == a.b)"), ["a.b"]);
    }

    #[test]
    fn a_syntax_error_has_its_position() {
        let error = Expression::compile("a.b >").unwrap_err().to_string();
        assert!(error.starts_with("`a.b >` is not a CEL expression: "), "{error}");
        assert!(error.contains("1:"), "{error}");
    }
}
