//! What a schema cannot say: names that must be unique, or must exist, or must
//! come first. Works on the tree, so that it has something to say even if
//! other parts of the file are wrong.

use std::collections::{HashMap, HashSet};

use crate::claim::{self, Scope, StepFacts, Wanted};
use crate::datastore;
use crate::entity;
use crate::measure::{self, is_arithmetic};
use crate::minor;
use crate::model::{Operation, Verb};
use crate::operator;
use crate::problem::{Problem, SHOWN};
use crate::provider;
use crate::remedy;
use crate::risk;
use crate::servers;
use crate::steps::subscribe::starts_informers;
use crate::steps::{self, Context, load};
use crate::suggest::quoted;
use crate::system_checks;
use crate::tree::{Data, Node};
use crate::view::StepView;
use crate::zero_checks;

/// The schema allows no more steps and no more claims; looking at what is
/// beyond would only take time.
const MOST: usize = 1_000;

/// Words that CEL keeps for itself.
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

/// Everything in the document `root` that makes no sense, but for CEL.
pub fn problems(root: &Node) -> Vec<Problem> {
    let items = |key: &str| spec_items(root, key);
    let (steps, claims) = (items("steps"), items("claims"));
    let mut problems = unique(steps.iter().filter_map(|s| s.get("name")), "a step");
    problems.extend(unique(claims.iter().filter_map(|c| c.get("id")), "a claim"));
    problems.extend(unique(items("remedies").iter().filter_map(|r| r.get("name")), "a remedy"));
    problems.extend(root.get("spec").into_iter().flat_map(remedy::problems));
    problems.extend(unique(items("systems").iter(), "a system"));
    problems.extend(steps.iter().filter_map(|step| step.get("name")).filter_map(unusable));
    let views = views(steps);
    problems.extend(root.get("spec").iter().flat_map(|spec| of_steps(spec, &views)));
    problems.extend(system_checks::problems(root, &views));
    problems.extend(zero_checks::problems(root, &views));
    problems.extend(entity::problems(root, &views));
    problems.extend(root.get("spec").into_iter().flat_map(operator::problems));
    let common = views.iter().zip(steps).filter(|(_, step)| remedy::runs_without_remedy(step));
    let common: Vec<_> = common.map(|(view, _)| *view).collect();
    problems.extend(provider::problems(root, &common));
    problems.extend(minor::problems(root));
    problems.extend(datastore::problems(root, &views));
    problems.extend(servers::problems(root));
    problems.extend(root.get("spec").iter().flat_map(|spec| risk::problems(spec, &views)));
    problems
}

/// Everything in the claims of `root` that is not CEL over measurements.
pub fn claims(root: &Node) -> Vec<Problem> {
    let (steps, claims) = (spec_items(root, "steps"), spec_items(root, "claims"));
    let facts = facts(steps);
    let expressions = claims.iter().take(MOST).flat_map(|claim| {
        let needs = claim.get("needs").map(Node::items).unwrap_or_default();
        needs.iter().chain(["confirmed", "refuted"].into_iter().filter_map(|key| claim.get(key)))
    });
    let scope = Scope::Claim(&facts);
    let mut problems = claim::problems(&expressions.collect::<Vec<_>>(), scope, Wanted::Truth);
    let numbers = root.get("spec").into_iter().flat_map(risk::numbers);
    let computed = numbers.filter(|number| number.text().is_some_and(is_arithmetic));
    let scale = root.at("/spec/affects/scale/measured").map(|found| (found.node, Wanted::Number));
    for (number, wanted) in
        scale.into_iter().chain(computed.map(|node| (node, Wanted::NumberOrDuration)))
    {
        problems.extend(claim::problems(&[number], scope, wanted));
    }
    let searches = steps.iter().take(MOST).filter_map(|step| step.get("search"));
    let objectives: Vec<_> = searches.filter_map(|search| search.get("hold")).collect();
    if !objectives.is_empty() {
        problems.extend(claim::problems(&objectives, Scope::Probe, Wanted::Truth));
    }
    problems
}

/// Whether claims mean the same in `a` and in `b`, the claims being equal.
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

/// Texts that are there twice.
fn unique<'a>(nodes: impl Iterator<Item = &'a Node>, what: &str) -> Vec<Problem> {
    let mut seen: HashMap<&str, &Node> = HashMap::new();
    let mut problems = Vec::new();
    for node in nodes {
        let Some(text) = node.text() else { continue };
        let Some(first) = seen.get(text) else {
            seen.insert(text, node);
            continue;
        };
        let problem = Problem::new(
            node.place.first_line(),
            format!("{what} named {} exists already", quoted(text)),
        );
        problems.push(match node.place.source() == first.place.source() {
            true => problem.label("again here").also(first.place.first_line(), "first here"),
            false => problem,
        });
    }
    problems
}

fn unusable(name: &Node) -> Option<Problem> {
    let text = name.text()?;
    let owner = if RESERVED.contains(&text) {
        "CEL"
    } else if measure::ROOTS.iter().any(|(root, _)| *root == text) {
        "kab"
    } else {
        return None;
    };
    let message = format!("a step cannot be named `{text}`: {owner} reserves this word");
    Some(Problem::new(name.place.first_line(), message).help("claims could not use it"))
}

/// The steps, as far as they can be understood.
fn views(steps: &[Node]) -> Vec<StepView<'_>> {
    let verb = |step| Verb::NAMES.into_iter().find_map(|v| Some((v, Node::get(step, v)?)));
    let view = |step| StepView {
        name: Node::text_at(step, "name"),
        verb: verb(step),
        parallel: Node::get(step, "parallel").is_some_and(|on| matches!(on.data, Data::Bool(true))),
        systems: Node::get(step, "systems"),
    };
    steps.iter().take(MOST).map(view).collect()
}

/// What the verbs' own checks find.
fn of_steps(spec: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let instances = system_checks::instances(spec);
    let mut problems = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let Some((verb, node)) = step.verb else { continue };
        let context =
            Context { spec, earlier: &steps[..index], later: &steps[index + 1..], instances };
        problems.extend(
            steps::known(verb).map_or_else(Vec::new, |known| (known.problems)(node, &context)),
        );
        if problems.len() > SHOWN {
            break;
        }
    }
    problems
}

/// What claims may know of each step.
fn facts(steps: &[Node]) -> Vec<StepFacts<'_>> {
    let steps = views(steps);
    let names: HashSet<_> = steps.iter().filter_map(|step| step.name).collect();
    // What each check step looks for; none for one that does not say.
    let looked_for: Vec<_> = steps
        .iter()
        .filter(|step| step.is(&["check"]))
        .filter_map(|step| Some(step.verb?.1.text_at("stored")))
        .collect();
    let checked: HashSet<_> = looked_for.iter().flatten().collect();
    // A step that is wrong itself may be the one that measures.
    let unsure = steps.iter().any(|step| step.verb.is_none())
        || looked_for.iter().any(|name| name.is_none_or(|name| !names.contains(name)));
    let mut delivered = unsure;
    let mut facts = Vec::new();
    for step in &steps {
        delivered |= step
            .verb
            .is_some_and(|(verb, subscribe)| verb == "subscribe" && starts_informers(subscribe));
        let Some(name) = step.name else { continue };
        let verb = step.verb.map_or("", |(verb, _)| verb);
        let checked = unsure || checked.contains(&name);
        let kinds = match step.verb {
            Some(("load", node)) => load::kinds(node),
            Some(("seed", _)) => Some(vec![Operation::Create]),
            _ => None,
        };
        facts.push(StepFacts { name, verb, delivered, checked, kinds });
    }
    facts
}
