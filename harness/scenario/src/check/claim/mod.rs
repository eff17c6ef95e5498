//! Checks the CEL expressions of claims before the run. An expression must parse, refer only to
//! existing measurements, and be well typed.

mod scope;
mod types;

use std::thread;

use cel::Program;
use cel::common::ast::Expr;
use cel::parser::Expression;

use crate::diagnostic::problem::{MAX_SHOWN, Problem};
use crate::diagnostic::source::Place;
use crate::diagnostic::suggest::suggestion;
use crate::model::OpKind;
use crate::model::steps::VerbKind;
use crate::parse::substring;
use crate::parse::tree::Node;

pub use scope::Scope;

/// The type to which an expression must evaluate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResultType {
    Bool,
    /// Arithmetic over numbers.
    Number,
    /// Arithmetic over numbers and durations, which count as seconds.
    NumberOrDuration,
}

/// An expression longer than this is a mistake, and slow to parse.
const MAX_LENGTH: usize = 2_000;

/// Limit for [`complexity`]. The parser is recursive, and a debug build uses up to 200 KiB of stack
/// per bracket and 50 KiB per operator. 100 fit into a main thread's 8 MiB, so later evaluation is
/// safe too.
const MAX_COMPLEXITY: usize = 100;

/// The checks run on their own thread, because the caller's stack may be too small.
const STACK_SIZE: usize = 16 << 20;

/// The properties of a step that decide which measurements it has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepFacts<'a> {
    pub name: &'a str,
    /// `None` if the step has no valid one.
    pub(crate) verb: Option<VerbKind>,
    /// True if a subscriber is running when the step starts.
    pub delivered: bool,
    /// True if a `check` step verifies its writes.
    pub checked: bool,
    /// The kinds of operations that the step sends, if known.
    pub kinds: Option<Vec<OpKind>>,
}

/// Checks `expressions`. Stops early when there are more problems than can be shown.
pub fn problems(expressions: &[&Node], scope: Scope<'_>, result_type: ResultType) -> Vec<Problem> {
    let check = || {
        let mut problems = Vec::new();
        for node in expressions {
            problems.extend(expression(node, scope, result_type));
            if problems.len() > MAX_SHOWN {
                break;
            }
        }
        problems
    };
    thread::scope(|scope| {
        let checked = thread::Builder::new().stack_size(STACK_SIZE).spawn_scoped(scope, check);
        let unchecked = || {
            let first = expressions.first().map(|node| node.place.first_line());
            first.map(|place| Problem::new(place, "cannot check this CEL expression"))
        };
        let checked = checked.ok().and_then(|thread| thread.join().ok());
        checked.unwrap_or_else(|| unchecked().into_iter().collect())
    })
}

/// Reports an expression that could exhaust the stack of CEL's parser.
pub(super) fn oversized(node: &Node) -> Option<Problem> {
    let text = node.text()?;
    if text.len() > MAX_LENGTH {
        let message =
            format!("this expression has {} bytes; the maximum is {MAX_LENGTH}", text.len());
        return Some(node.problem(message));
    }
    (complexity(text) > MAX_COMPLEXITY).then(|| {
        node.problem("too many brackets and operators in one expression")
            .help("split the expression into several `needs`")
    })
}

/// Estimates the parser's recursion depth, in operators.
fn complexity(text: &str) -> usize {
    let weight = |c: char| match c {
        '(' | '[' | '{' => 4,
        '+' | '-' | '*' | '/' | '%' | '<' | '>' | '=' | '?' => 1,
        _ => 0,
    };
    text.chars().map(weight).sum()
}

/// Checks the expression in `node`.
fn expression(node: &Node, scope: Scope<'_>, result_type: ResultType) -> Vec<Problem> {
    let Some(text) = node.text() else { return Vec::new() };
    if let Some(problem) = oversized(node) {
        return vec![problem];
    }
    let expression = ExpressionChecker { node, text, scope };
    let program = match Program::compile(text) {
        Ok(program) => program,
        Err(errors) => return vec![expression.syntax_error(&errors)],
    };
    let mut problems = Vec::new();
    if !scope.is_known() {
        return problems;
    }
    if program.references().variables().is_empty() {
        let message = "this expression uses no measurement";
        problems.push(
            node.problem(message).help("use a measurement, for example `write.ops.failed == 0`"),
        );
    }
    expression.names(&program, program.expression(), &mut Vec::new(), &mut problems);
    if problems.is_empty() {
        problems.extend(match result_type {
            ResultType::Bool => expression.types(&program),
            ResultType::Number | ResultType::NumberOrDuration => {
                expression.number(&program, result_type)
            }
        });
    }
    problems
}

/// Checks one expression, and maps positions in it back to the scenario file.
struct ExpressionChecker<'a> {
    node: &'a Node,
    text: &'a str,
    scope: Scope<'a>,
}

impl ExpressionChecker<'_> {
    /// The place of characters `start..end` of the expression.
    fn place(&self, start: usize, end: usize) -> Place {
        let byte = |n: usize| self.text.char_indices().nth(n).map_or(self.text.len(), |(i, _)| i);
        substring::place(self.node, byte(start)..byte(end))
    }

    /// First and last character of the token of node `id`. The parser counts
    /// tokens in bytes (and columns of errors in characters).
    fn token(&self, program: &Program, id: u64) -> Option<(usize, usize)> {
        let (start, stop) = program.source_info().offset_for(id)?;
        let characters = |bytes: u32| {
            let bytes = usize::try_from(bytes).unwrap_or(0);
            self.text.char_indices().take_while(|(i, _)| *i < bytes).count()
        };
        Some((characters(start), characters(stop)))
    }

    fn syntax_error(&self, errors: &cel::ParseErrors) -> Problem {
        let Some(first) = errors.errors.first() else {
            return self.node.problem("this is not a valid CEL expression");
        };
        let number = |n: isize| usize::try_from(n - 1).unwrap_or(0);
        let before: usize = self
            .text
            .split_inclusive('\n')
            .take(number(first.pos.0))
            .map(|l| l.chars().count())
            .sum();
        let at = before + number(first.pos.1);
        let message = first.msg.trim_start_matches("Syntax error: ").trim();
        let ended = at >= self.text.trim_end().chars().count();
        let rest: String = self.text.chars().skip(at).collect();
        let (message, help) = if self.text.trim().is_empty() {
            ("the expression is empty".to_owned(), Some("for example `write.ops.failed == 0`"))
        } else if ended {
            (
                "the expression ends too early".to_owned(),
                Some("a closing bracket is missing, or the right side of the last operator"),
            )
        } else if rest.starts_with('=') {
            ("`=` is not an operator".to_owned(), Some("use `==` to compare"))
        } else if at > 0 && is_duration_literal(self.text, at) {
            let help = "write durations as `duration(\"1s\")`";
            ("a number with a unit is not a value".to_owned(), Some(help))
        } else if message.starts_with("token recognition error") {
            match rest.chars().next() {
                Some(quote @ ('"' | '\'')) => (format!("the closing {quote} is missing"), None),
                sign => (format!("unexpected `{}`", sign.unwrap_or(' ')), None),
            }
        } else {
            // Drop ANTLR's long list of expected tokens.
            let short = message.split(" expecting ").next().unwrap_or(message);
            let short = short.replace("extraneous input", "unexpected");
            (short.replace("mismatched input", "unexpected").replace('\'', "`"), None)
        };
        let width = rest.chars().take_while(|c| !c.is_whitespace()).count().clamp(1, 20);
        let end = if ended { at } else { at + width };
        let problem = Problem::new(self.place(at, end), message);
        problem.maybe_help(help.map(str::to_owned))
    }

    /// Reports each unknown name. `bound` holds the variables of enclosing comprehensions.
    fn names<'e>(
        &self,
        program: &Program,
        expression: &'e Expression,
        bound: &mut Vec<&'e str>,
        problems: &mut Vec<Problem>,
    ) {
        match &expression.expr {
            Expr::Ident(_) | Expr::Select(_) => match chain(expression) {
                Some(parts) if !bound.contains(&parts[0].1) && !parts[0].1.starts_with('@') => {
                    problems.extend(self.path(program, &parts));
                }
                Some(_) => {}
                None => {
                    if let Expr::Select(select) = &expression.expr {
                        self.names(program, &select.operand, bound, problems);
                    }
                }
            },
            Expr::Call(call) => {
                let operands = call.target.as_deref().into_iter().chain(&call.args);
                operands.for_each(|operand| self.names(program, operand, bound, problems));
            }
            Expr::List(list) => {
                list.elements.iter().for_each(|item| self.names(program, item, bound, problems));
            }
            Expr::Comprehension(c) => {
                self.names(program, &c.iter_range, bound, problems);
                let outer = bound.len();
                bound.extend([c.iter_var.as_str(), c.accu_var.as_str()]);
                bound.extend(c.iter_var2.as_deref());
                for part in [&c.accu_init, &c.loop_cond, &c.loop_step, &c.result] {
                    self.names(program, part, bound, problems);
                }
                bound.truncate(outer);
            }
            _ => {}
        }
    }

    /// Checks a measurement path such as `write.ops.ok`.
    fn path(&self, program: &Program, parts: &[(u64, &str)]) -> Option<Problem> {
        let (&(root_id, root), fields) = parts.split_first()?;
        let mut kind = match self.scope.root(root) {
            Ok(kind) => kind,
            Err(message) => {
                let place = self.name_place(program, root_id, root, false);
                let help = self.scope.suggest_name(root);
                return Some(Problem::new(place, message).maybe_help(help));
            }
        };
        let mut parent = root.to_owned();
        for &(id, field) in fields {
            let Some(child) = kind.get(field) else {
                let place = self.name_place(program, id, field, true);
                let problem = Problem::new(place, format!("`{parent}` has no `{field}`"));
                let help = match kind.names() {
                    names if names.is_empty() => {
                        Some(format!("`{parent}` is a single value without fields"))
                    }
                    names => suggestion(field, names),
                };
                return Some(problem.maybe_help(help));
            };
            kind = child;
            parent = format!("{parent}.{field}");
        }
        let (id, field) = *fields.first()?;
        let missing = self.scope.step(root).and_then(|step| match field {
            "stored" if !step.checked => {
                Some(format!("add a later step: {{name: stored, check: {{stored: {root}}}}}"))
            }
            "delivery" if !step.delivered => Some(match self.scope.subscribes() {
                true => format!("events that watches received are in `{root}.watched`"),
                false => "add an earlier step: {name: listen, subscribe: {count: 1}}".to_owned(),
            }),
            _ => None,
        });
        let Some(missing) = missing else { return self.kind(program, root, fields) };
        let place = self.name_place(program, id, field, true);
        Some(Problem::new(place, format!("no step measures `{root}.{field}`")).help(missing))
    }

    /// Checks that the step `root` sends the operation named in a path such as `kinds.get`.
    fn kind(&self, program: &Program, root: &str, fields: &[(u64, &str)]) -> Option<Problem> {
        let (&(id, first), rest) = fields.split_first()?;
        let sent = self.scope.step(root).and_then(|step| step.kinds.as_ref())?;
        if first != "kinds" {
            return None;
        }
        if let [only] = sent[..] {
            let rest: String = rest.iter().skip(1).map(|(_, name)| format!(".{name}")).collect();
            let place = self.name_place(program, id, first, true);
            let message = format!("`{root}` sends only requests of kind `{only}`");
            return Some(Problem::new(place, message).help(format!("write `{root}{rest}`")));
        }
        let &(id, kind) = rest.first()?;
        if sent.iter().any(|operation| operation.name() == kind) {
            return None;
        }
        let place = self.name_place(program, id, kind, true);
        let names: Vec<_> = sent.iter().map(|operation| format!("`{operation}`")).collect();
        Some(
            Problem::new(place, format!("`{root}` sends no request of kind `{kind}`"))
                .help(format!("it sends {}", names.join(", "))),
        )
    }

    /// Locates the name of AST node `id`. For a field, the parser points at the preceding dot.
    fn name_place(&self, program: &Program, id: u64, name: &str, field: bool) -> Place {
        let Some((start, _)) = self.token(program, id) else {
            return self.node.place.first_line();
        };
        let gap = self.text.chars().skip(start + 1).take_while(|c| c.is_whitespace()).count();
        let start = if field { start + 1 + gap } else { start };
        self.place(start, start + name.chars().count())
    }
}

/// Returns true if a time unit directly follows a number at character `at`.
fn is_duration_literal(text: &str, at: usize) -> bool {
    let number = text.chars().nth(at - 1).is_some_and(|c| c.is_ascii_digit());
    let unit: String = text.chars().skip(at).take_while(char::is_ascii_alphabetic).collect();
    number && ["us", "ms", "s", "m", "h"].contains(&unit.as_str())
}

/// Splits `a.b.c` into node ids and names. Returns `None` for any other kind of expression.
fn chain(expression: &Expression) -> Option<Vec<(u64, &str)>> {
    let (mut parts, mut at) = (Vec::new(), expression);
    loop {
        match &at.expr {
            Expr::Ident(name) => {
                parts.push((at.id, name.as_str()));
                parts.reverse();
                return Some(parts);
            }
            Expr::Select(select) => {
                parts.push((at.id, select.field.as_str()));
                at = &select.operand;
            }
            _ => return None,
        }
    }
}
