//! Fills in the settings that `spec.operator` implies, so that checks and the runner need no
//! special cases.

use crate::diagnostic::source::Source;
use crate::model::Entity;
use crate::parse::tree::{Data, Node};
use crate::parse::yaml;

/// The operator and entity that `operator: {}` expands to.
const SAMPLE: &str = include_str!("sample-operator.yaml");

/// The value of `subscribe.when` that refers to the operator's condition.
const RECONCILED: &str = "reconciled";

/// Adds the sample operator unless `command` or `inCluster` is set, and resolves `when: reconciled`.
/// On `local` and kind, enables the audit log, which records the operator's requests.
pub fn normalize(root: &mut Node) {
    let Some(spec) = root.get_mut("spec") else { return };
    let Some(operator) = spec.get("operator") else { return };
    let is_map = matches!(&operator.data, Data::Map(_));
    if is_map && operator.get("command").is_none() && !in_cluster(operator) {
        add_sample(spec);
    }
    let condition = fill_in_condition(spec);
    if let Some(Data::List(steps)) = spec.get_mut("steps").map(|steps| &mut steps.data) {
        for step in steps {
            let when = step.get_mut("subscribe").and_then(|subscribe| subscribe.get_mut("when"));
            if let Some(when) = when.filter(|when| when.text() == Some(RECONCILED)) {
                when.data = Data::String(condition.clone());
            }
        }
    }
    // kab can read the audit log only of an API server that it configures.
    if provider(spec).is_some_and(|provider| !["local", "kind"].contains(&provider)) {
        return;
    }
    let place = spec.place.clone();
    let mut node = spec;
    for key in ["cluster", "apiserver"] {
        node.set_default(key, Node { place: place.clone(), data: Data::Map(Vec::new()) });
        let Some(below) = node.get_mut(key) else { return };
        node = below;
    }
    node.set_default("audit", Node { place, data: Data::String("changes".to_owned()) });
}

/// Returns `operator.reconciled`, and sets it to the entity's default if it is missing.
fn fill_in_condition(spec: &mut Node) -> String {
    if let Some(own) = spec.get("operator").and_then(|operator| operator.text_at(RECONCILED)) {
        return own.to_owned();
    }
    let entity =
        spec.get("entity").and_then(|node| serde_json::from_value::<Entity>(node.to_json()).ok());
    let condition = entity.unwrap_or_default().default_reconciled();
    if let Some(operator) = spec.get_mut("operator") {
        let place = operator.head();
        operator.set_default(RECONCILED, Node { place, data: Data::String(condition.clone()) });
    }
    condition
}

/// Returns true if the operator runs as a Deployment in the cluster.
pub fn in_cluster(operator: &Node) -> bool {
    operator.get("inCluster").is_some_and(|flag| flag.to_json() == true)
}

/// Returns `cluster.provider`, if it is set.
pub fn provider(spec: &Node) -> Option<&str> {
    spec.get("cluster")?.text_at("provider")
}

/// Adds the sample operator's fields to `spec` without overwriting any.
fn add_sample(spec: &mut Node) {
    let (Some(sample), _) = yaml::parse(&Source::new("sample-operator.yaml", SAMPLE)) else {
        return;
    };
    let place = spec.get("operator").map_or_else(|| spec.place.clone(), Node::head);
    let sample = Node::from_json(&sample.to_json(), &place);
    if let Some(entity) = sample.get("entity") {
        spec.set_default("entity", entity.clone());
    }
    let fields = sample.entries_of("operator");
    let Some(operator) = spec.get_mut("operator") else { return };
    for (key, value) in fields {
        operator.set_default(&key.name, value.clone());
    }
}
