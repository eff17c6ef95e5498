//! Validates a scenario. [`schema`] checks its structure, [`claims`] its CEL expressions, and
//! [`problems`] the rest: unique names, references between steps, and supported combinations. The
//! checks read the syntax tree, so they work even if other parts of the file are invalid.

mod aggregated;
pub mod bulk;
mod claim;
mod counter;
pub mod crd_references;
mod curve;
mod datastore;
pub mod direction;
mod disk;
mod disruption;
pub mod entity;
pub mod idle_writes;
mod installed_crd;
pub mod list_keys;
mod memory;
mod operator;
pub mod other_hosts;
pub mod picture;
mod placeholders;
mod provider;
mod remedy;
pub mod requests;
mod risk;
pub mod schema;
mod servers;
mod systems;
pub mod template;
pub mod unwatched;
mod worker_pods;
mod zero;

use std::collections::{HashMap, HashSet};

use crate::diagnostic::problem::{MAX_SHOWN, Problem};
use crate::diagnostic::suggest::quoted;
use crate::measure::{self, is_arithmetic};
use crate::model::OpKind;
use crate::model::step_view::StepView;
use crate::model::steps::subscribe::starts_informers;
use crate::model::steps::{Context, VerbKind, load};
use crate::parse::tree::{Data, Node};
use claim::{ResultType, Scope, StepFacts};

/// The schema's limit for steps and claims. Checking further items would only waste time.
const MAX_ITEMS: usize = 1_000;

/// Reserved words of CEL.
const RESERVED: [&str; 20] = [
    "as",
    "break",
    "const",
    "continue",
    "else",
    "false",
    "for",
    "function",
    "if",
    "import",
    "in",
    "let",
    "loop",
    "namespace",
    "null",
    "package",
    "return",
    "true",
    "var",
    "void",
];

/// Runs all checks except for the schema and the claims.
pub fn problems(root: &Node) -> Vec<Problem> {
    let items = |key: &str| spec_items(root, key);
    let (steps, claims) = (items("steps"), items("claims"));
    let mut problems = duplicates(steps.iter().filter_map(|s| s.get("name")), "a step");
    problems.extend(duplicates(claims.iter().filter_map(|c| c.get("id")), "a claim"));
    problems.extend(duplicates(items("remedies").iter().filter_map(|r| r.get("name")), "a remedy"));
    problems.extend(root.get("spec").into_iter().flat_map(remedy::problems));
    problems.extend(duplicates(items("systems").iter(), "a system"));
    problems.extend(steps.iter().filter_map(|step| step.get("name")).filter_map(reserved_name));
    let views = views(steps);
    problems.extend(root.get("spec").iter().flat_map(|spec| verb_problems(spec, &views)));
    problems.extend(systems::problems(root, &views));
    problems.extend(zero::problems(root, &views));
    problems.extend(entity::problems(root, &views));
    problems.extend(root.get("spec").into_iter().flat_map(operator::problems));
    let common = views.iter().zip(steps).filter(|(_, step)| remedy::runs_without_remedy(step));
    let common: Vec<_> = common.map(|(view, _)| *view).collect();
    problems.extend(provider::problems(root, &common));
    problems.extend(installed_crd::problems(root, &common));
    problems.extend(datastore::version_mismatch(root));
    problems.extend(datastore::problems(root, &views));
    problems.extend(servers::problems(root));
    problems.extend(memory::problems(root));
    problems.extend(aggregated::problem(root, &views));
    problems.extend(root.get("spec").iter().flat_map(|spec| risk::problems(spec, &views)));
    problems
}

fn conditions(claim: &Node) -> impl Iterator<Item = &Node> {
    let needs = claim.items_of("needs");
    let rules = ["confirmed", "refuted"].into_iter().filter_map(|key| claim.get(key));
    let causes = claim.items_of("causes").iter().filter_map(|cause| cause.get("when"));
    needs.iter().chain(rules).chain(causes)
}

/// Reports only the expressions that are too large to evaluate. A stored run may be a download.
pub fn oversized_expressions(root: &Node) -> Vec<Problem> {
    let numbers = root.get("spec").into_iter().flat_map(risk::numbers);
    let all = spec_items(root, "claims").iter().flat_map(conditions).chain(numbers);
    let all = all.chain(picture::values(root));
    let steps = spec_items(root, "steps").iter();
    let objectives = steps.filter_map(|step| step.get("search")?.get("hold"));
    all.chain(objectives).filter_map(claim::oversized).collect()
}

/// Checks the CEL expressions in claims, headlines and search objectives.
pub fn claims(root: &Node) -> Vec<Problem> {
    let (steps, claims) = (spec_items(root, "steps"), spec_items(root, "claims"));
    let facts = facts(steps);
    let expressions = claims.iter().take(MAX_ITEMS).flat_map(conditions);
    let scope = Scope::Claim(&facts);
    let mut problems = claim::problems(&expressions.collect::<Vec<_>>(), scope, ResultType::Bool);
    let numbers = root.get("spec").into_iter().flat_map(risk::numbers);
    let computed = numbers.filter(|number| number.text().is_some_and(is_arithmetic));
    let scale =
        root.at("/spec/affects/scale/measured").map(|found| (found.node, ResultType::Number));
    for (number, result_type) in
        scale.into_iter().chain(computed.map(|node| (node, ResultType::NumberOrDuration)))
    {
        problems.extend(claim::problems(&[number], scope, result_type));
    }
    problems.extend(picture::values(root).filter_map(claim::oversized));
    let searches = steps.iter().take(MAX_ITEMS).filter_map(|step| step.get("search"));
    let objectives: Vec<_> = searches.filter_map(|search| search.get("hold")).collect();
    if !objectives.is_empty() {
        problems.extend(claim::problems(&objectives, Scope::Probe, ResultType::Bool));
    }
    problems
}

/// Returns true if `a` and `b` have the same measurements and search objectives, so that equal
/// claims need no second check.
pub fn same_for_claims(a: &Node, b: &Node) -> bool {
    let objectives = |root| {
        let searches = spec_items(root, "steps").iter().filter_map(|step| step.get("search"));
        searches.map(|search| search.text_at("hold")).collect::<Vec<_>>()
    };
    facts(spec_items(a, "steps")) == facts(spec_items(b, "steps")) && objectives(a) == objectives(b)
}

fn spec_items<'a>(root: &'a Node, key: &str) -> &'a [Node] {
    root.get("spec").and_then(|spec| spec.get(key)).map(Node::items).unwrap_or_default()
}

/// Reports duplicate names.
fn duplicates<'a>(nodes: impl Iterator<Item = &'a Node>, what: &str) -> Vec<Problem> {
    let mut seen: HashMap<&str, &Node> = HashMap::new();
    let mut problems = Vec::new();
    for node in nodes {
        let Some(text) = node.text() else { continue };
        let Some(first) = seen.get(text) else {
            seen.insert(text, node);
            continue;
        };
        let problem = node.problem(format!("{what} named {} exists already", quoted(text)));
        problems.push(match node.place.source() == first.place.source() {
            true => problem.label("again here").also(first.place.first_line(), "first here"),
            false => problem,
        });
    }
    problems
}

fn reserved_name(name: &Node) -> Option<Problem> {
    let text = name.text()?;
    let owner = if RESERVED.contains(&text) {
        "CEL"
    } else if measure::ROOTS.iter().any(|(root, _)| *root == text) {
        "kab"
    } else {
        return None;
    };
    let message = format!("a step cannot be named `{text}`: {owner} reserves this word");
    Some(name.problem(message).help("claims could not use it"))
}

fn views(steps: &[Node]) -> Vec<StepView<'_>> {
    let verb = |step| {
        VerbKind::ALL.into_iter().find_map(|verb| Some((verb, Node::get(step, verb.name())?)))
    };
    let view = |step| StepView {
        name: Node::text_at(step, "name"),
        verb: verb(step),
        parallel: Node::get(step, "parallel").is_some_and(|on| matches!(on.data, Data::Bool(true))),
        systems: Node::get(step, "systems"),
    };
    steps.iter().take(MAX_ITEMS).map(view).collect()
}

/// Warns about braces that may be a misspelt placeholder.
pub fn possible_typos(root: &Node) -> Vec<Problem> {
    let Some(spec) = root.get("spec") else { return Vec::new() };
    let steps = views(spec_items(root, "steps"));
    let mut problems = placeholders::problems(spec, &steps, systems::instances(spec));
    problems.retain(|problem| !problem.is_error());
    problems
}

/// Runs each verb's own checks.
fn verb_problems(spec: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let instances = systems::instances(spec);
    let mut problems = placeholders::problems(spec, steps, instances);
    problems.retain(Problem::is_error);
    for (index, step) in steps.iter().enumerate() {
        let Some((verb, node)) = step.verb else { continue };
        let context =
            Context { spec, earlier: &steps[..index], later: &steps[index + 1..], instances };
        problems.extend((verb.info().problems)(node, &context));
        if problems.len() > MAX_SHOWN {
            break;
        }
    }
    problems
}

/// Determines which measurements each step has.
fn facts(steps: &[Node]) -> Vec<StepFacts<'_>> {
    let steps = views(steps);
    let names: HashSet<_> = steps.iter().filter_map(|step| step.name).collect();
    // The step that each `check` step refers to, if it names one.
    let check_targets: Vec<_> = steps
        .iter()
        .filter(|step| step.is(&[VerbKind::Check]))
        .filter_map(|step| Some(step.verb?.1.text_at("stored")))
        .collect();
    let checked: HashSet<_> = check_targets.iter().flatten().collect();
    // An invalid step may be the missing `subscribe` or `check`; avoid follow-up errors.
    let unsure = steps.iter().any(|step| step.verb.is_none())
        || check_targets.iter().any(|name| name.is_none_or(|name| !names.contains(name)));
    let mut delivered = unsure;
    let mut facts = Vec::new();
    for step in &steps {
        delivered |= step.verb.is_some_and(|(verb, subscribe)| {
            verb == VerbKind::Subscribe && starts_informers(subscribe)
        });
        let Some(name) = step.name else { continue };
        let verb = step.verb.map(|(verb, _)| verb);
        let checked = unsure || checked.contains(&name);
        let kinds = match step.verb {
            Some((VerbKind::Load, node)) => load::kinds(node),
            Some((VerbKind::Seed, _)) => Some(vec![OpKind::Create]),
            _ => None,
        };
        facts.push(StepFacts { name, verb, delivered, checked, kinds });
    }
    facts
}
