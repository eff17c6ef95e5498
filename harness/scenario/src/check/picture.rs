//! Checks that `spec.picture` has one form, and refers to existing steps, measurements and matrix cells.

use super::claim::{self, ResultType, Scope};
use super::curve::unknown_measurement;
use super::risk::unknown_cells;
use super::{facts, spec_items, views};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::measure::is_arithmetic;
use crate::model::picture::{HEADLINE, VERDICT};
use crate::model::step_view::StepView;
use crate::model::steps::VerbKind;
use crate::model::system::System;
use crate::parse::tree::{Data, Node};

const FORMS: [&str; 4] = ["timeline", "curve", "bars", "steps"];
const ROW_FORMS: [&str; 6] = ["requests", "latency", "p99", "level", "watches", "lists"];
const CURVE_FORMS: [&str; 3] = ["points", "over", "search"];

/// The verbs whose requests a timeline can draw.
const SENDERS: [VerbKind; 5] =
    [VerbKind::Request, VerbKind::Load, VerbKind::Seed, VerbKind::Contend, VerbKind::History];

/// Call it before `--set`, which may remove steps or cells: the picture then leaves them out.
pub fn problems(root: &Node) -> Vec<Problem> {
    let Some(spec) = root.get("spec") else { return Vec::new() };
    let Some(picture) = spec.get("picture") else { return Vec::new() };
    let steps = views(spec_items(root, "steps"));
    let mut problems = Vec::from_iter(needs_one(picture, "a picture", &FORMS));
    let remedies = spec.items_of("remedies").iter().filter_map(|remedy| remedy.text_at("name"));
    let arms: Vec<_> = remedies.chain(System::ALL.map(System::name)).collect();
    for setup in picture.items_of("setups") {
        problems.extend(setup.get("in").and_then(|arm| unknown(arm, "system or remedy", &arms)));
        problems.extend(unknown_cells(setup, spec.get("matrix")));
        problems.extend(unknown_steps(setup.items_of("during"), &[], &steps));
        problems.extend(setup.get("says").iter().flat_map(|says| unknown_in_braces(says, &steps)));
    }
    problems.extend(picture.get("timeline").iter().flat_map(|form| timeline(form, &steps)));
    if let Some(curve) = picture.get("curve") {
        problems.extend(needs_one(curve, "a curve", &CURVE_FORMS));
        let axes: Vec<_> = spec.entries_of("matrix").iter().map(|(key, _)| &*key.name).collect();
        problems.extend(curve.get("over").and_then(|axis| unknown(axis, "axis", &axes)));
        problems.extend(unknown_steps(curve.get("search"), &[VerbKind::Search], &steps));
    }
    for (key, _) in picture.items_of("steps").iter().flat_map(|row| row.entries_of("for")) {
        let name = Node::from_json(&key.name.as_str().into(), &key.place);
        problems.extend(unknown(&name, "system or remedy", &arms));
    }
    for value in values(root) {
        match value.text() {
            Some(text) if is_arithmetic(text) => {
                let facts = facts(spec_items(root, "steps"));
                let scope = Scope::Claim(&facts);
                problems.extend(claim::problems(&[value], scope, ResultType::NumberOrDuration));
            }
            // A bar needs a number, so only a table can name a step.
            Some(text) if text.contains('.') || picture.get("bars").is_some() => {
                problems.extend(unknown_measurement(value, &steps));
            }
            _ => problems.extend(unknown_steps(
                [value],
                &[VerbKind::Request, VerbKind::Load, VerbKind::Sql],
                &steps,
            )),
        }
    }
    problems
}

/// Returns each `value` and each total of the picture's points, bars and rows.
pub(super) fn values(root: &Node) -> impl Iterator<Item = &Node> {
    let items = ["/spec/picture/steps", "/spec/picture/bars", "/spec/picture/curve/points"];
    items.into_iter().flat_map(|at| root.items_at(at)).flat_map(|item| {
        let overrides = item.entries_of("for").iter().map(|(_, value)| value);
        item.get("value").into_iter().chain(item.get("of")).chain(overrides)
    })
}

fn timeline(form: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let periods = form.items_of("shade").iter().chain(form.items_of("phases"));
    let any = periods.flat_map(|period| period.items_of("steps")).chain(form.items_of("during"));
    let mut problems = unknown_steps(any, &[], steps);
    for row in form.items_of("rows") {
        problems.extend(needs_one(row, "a row", &ROW_FORMS));
        let of = |keys: [&'static str; 2]| keys.into_iter().flat_map(|key| row.items_of(key));
        problems.extend(unknown_steps(of(["requests", "latency"]), &SENDERS, steps));
        problems.extend(unknown_steps(row.items_of("p99"), &[VerbKind::Load], steps));
        problems.extend(unknown_steps(of(["watches", "lists"]), &[VerbKind::Subscribe], steps));
    }
    problems
}

fn needs_one(node: &Node, what: &str, keys: &[&str]) -> Option<Problem> {
    let count = keys.iter().filter(|key| node.get(key).is_some()).count();
    let message = format!("{what} needs exactly one of `{}`", keys.join("`, `"));
    (count != 1 && matches!(node.data, Data::Map(_))).then(|| Problem::new(node.head(), message))
}

fn unknown(name: &Node, what: &str, known: &[&str]) -> Option<Problem> {
    let text = name.text().filter(|text| !known.contains(text))?;
    let problem = name.problem(format!("no {what} is named {}", quoted(text)));
    Some(problem.maybe_help(suggestion(text, known.iter().copied())))
}

/// Reports the `names` that are no step with one of `verbs`. Without `verbs`, any step will do.
fn unknown_steps<'a>(
    names: impl IntoIterator<Item = &'a Node>,
    verbs: &[VerbKind],
    steps: &[StepView<'_>],
) -> Vec<Problem> {
    let fits = |step: &&StepView<'_>| verbs.is_empty() || step.verb.is_none() || step.is(verbs);
    let known: Vec<_> = steps.iter().filter(fits).filter_map(|step| step.name).collect();
    let verbs: Vec<_> = verbs.iter().map(|verb| verb.name()).collect();
    let what = match verbs[..] {
        [] => "step".to_owned(),
        _ => format!("step with the verb `{}`", verbs.join("` or `")),
    };
    names.into_iter().filter_map(|name| unknown(name, &what, &known)).collect()
}

fn unknown_in_braces(sentence: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let pieces = sentence.text().unwrap_or_default().split('{').skip(1);
    let paths = pieces.map(|piece| piece.split('}').next().unwrap_or_default());
    let nodes = paths
        .filter(|path| ![HEADLINE, VERDICT].contains(path))
        .map(|path| Node::from_json(&path.into(), &sentence.place));
    nodes.filter_map(|path| unknown_measurement(&path, steps)).collect()
}
