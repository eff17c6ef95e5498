//! Checks `spec.operator`: a user's operator needs the system `bare`, an entity, and nodes if it
//! runs in the cluster.

use serde_json::json;

use crate::condition::Condition;
use crate::diagnostic::problem::Problem;
use crate::expand::operator::{in_cluster, provider};
use crate::parse::tree::Node;

/// Checks the operator's condition, and that the system, entity and provider can support it.
pub fn problems(spec: &Node) -> Vec<Problem> {
    let Some(operator) = spec.get("operator") else { return Vec::new() };
    let mut problems = Vec::new();
    // As a baseline, the conventional system runs without the operator.
    let supported = [json!(["bare"]), json!(["bare", "conventional"])];
    if spec.get("systems").is_some_and(|systems| !supported.contains(&systems.to_json())) {
        let message = "only the system `bare` can run your own operator";
        problems.push(operator.problem(message).help("write `systems: [bare]`"));
    }
    if let Some(condition) = operator.get("reconciled")
        && let Err(why) = Condition::compile(condition.text().unwrap_or_default())
    {
        problems.push(condition.problem(why));
    }
    if in_cluster(operator) && provider(spec).is_none_or(|provider| provider == "local") {
        let message = "this cluster has no nodes that could run the operator";
        problems.push(operator.problem(message).help("add `--provider kind`"));
    }
    if spec.get("entity").is_none() {
        let help = "add `entity` with the CRD whose objects the operator reconciles";
        problems.push(operator.problem("the operator has no objects").help(help));
    }
    problems
}
