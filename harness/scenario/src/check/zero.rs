//! Checks fields that must not be 0, such as the duration of a load. The schema cannot do this,
//! because `0s` is a valid duration.

use crate::diagnostic::problem::Problem;
use crate::model::step_view::StepView;
use crate::model::steps::{NonZeroRules, zero};
use crate::parse::tree::{KeyedNode, Node};

const SPEC: NonZeroRules = &[
    ("/cluster/etcd/quota", "etcd treats 0 as its default; remove the field"),
    ("/cluster/disk", "nothing fits on this disk; remove the field"),
    ("/cluster/diskLimit/perSecond", "this disk could write nothing; write a size such as 125MB"),
    ("/writeBudget/perSecond", "this budget would never refill; write a size such as 50kB"),
];

/// Reports forbidden zeros in the cluster settings and the steps.
pub(crate) fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let Some(spec) = root.get("spec") {
        check_rules(spec, SPEC, &mut problems);
    }
    for (verb, node) in steps.iter().filter_map(|step| step.verb) {
        check_rules(node, verb.info().nonzero, &mut problems);
    }
    problems
}

fn check_rules(node: &Node, rules: NonZeroRules, problems: &mut Vec<Problem>) {
    for (pointer, help) in rules {
        let found = match pointer.split_once("/*") {
            None => node.at(pointer).into_iter().collect(),
            Some((parent, rest)) => expand_wildcard(node, parent, rest),
        };
        problems.extend(found.into_iter().filter_map(|found| {
            let message = zero(found.node)?;
            Some(found.problem(message).help(*help))
        }));
    }
}

/// Returns the values that match the pointer `{parent}/*{rest}`.
fn expand_wildcard<'a>(node: &'a Node, parent: &str, rest: &str) -> Vec<KeyedNode<'a>> {
    let Some(KeyedNode { node, .. }) = node.at(parent) else { return Vec::new() };
    let items = node.items().iter().map(|node| KeyedNode { key: None, node });
    let entries = node.entries().iter().map(|(key, node)| KeyedNode { key: Some(key), node });
    let each = items.chain(entries);
    each.filter_map(|found| if rest.is_empty() { Some(found) } else { found.node.at(rest) })
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::load_text;
    use crate::testing::scenario;

    #[test]
    fn accepts_zero_where_it_is_meaningful() {
        let steps = [
            "load: { arrivals: { closed: { clients: 1, think: 0s, until: 1s } } }",
            "load: { arrivals: { pulse: { rate: 1/s, on: 1s, off: 0s, duration: 2s } } }",
            "load: { arrivals: { replay: { series: [{ at: 0s, rate: 1/s }], duration: 1s } } }",
            "load: { arrivals: { steps: [{ rate: 0/s, duration: 1s }, { rate: 1/s, duration: 1s }] } }",
            "load: { rate: 1/s, duration: 1s, payload: { size: 0B } }",
            "search: { rate: { from: 1/s, upTo: 2/s }, hold: ops.failed == 0, warmUp: 0s }",
        ];
        for step in steps {
            let text = scenario(&format!("systems: [naive], steps: [{{ name: s, {step} }}]"));
            let loaded = load_text("a.yaml", text, None, &[]);
            assert!(loaded.is_ok(), "{step}: {:?}", loaded.err());
        }
    }
}
