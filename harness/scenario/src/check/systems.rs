//! Checks that each system under test supports the scenario's settings and steps. The conventional
//! system has no API server, and the others have no SQL database.

use crate::diagnostic::problem::Problem;
use crate::model::step_view::StepView;
use crate::parse::tree::Node;

const CONVENTIONAL: &str = "conventional";

/// Reports the settings and steps that one of the systems does not support.
pub fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let Some(spec) = root.get("spec") else { return Vec::new() };
    let systems: Vec<_> = spec.items_of("systems").iter().collect();
    let conventional = systems.iter().find(|system| system.text() == Some(CONVENTIONAL)).copied();
    let only_conventional = conventional.filter(|_| systems.len() == 1);
    let mut problems = unsupported_settings(spec, conventional, only_conventional, instances(spec));
    problems.extend(budget_without_webhook(spec, &systems));
    problems.extend(stale_reads_without_gateway(spec, &systems));
    for step in steps {
        if conventional.is_some() && step.is_for(CONVENTIONAL) {
            problems.extend(no_api_server(step, only_conventional.is_some()));
        }
        problems.extend(no_database(step, &systems));
    }
    problems
}

/// Returns `spec.instances`, or its default.
pub fn instances(spec: &Node) -> u64 {
    spec.get("instances").and_then(Node::count).unwrap_or(1)
}

/// Reports settings that the conventional system or the system's operator does not support.
fn unsupported_settings(
    spec: &Node,
    conventional: Option<&Node>,
    only_conventional: Option<&Node>,
    instances: u64,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let (Some(defects), Some(_)) = (spec.get("defects"), only_conventional) {
        let message = "the system `conventional` does not have these defects";
        problems
            .push(defects.problem(message).help("only systems with custom resources have them"));
    }
    let operator = spec.get("deployedBy").filter(|by| by.text() == Some("operator"));
    let unique = spec.get("uniqueMessages").filter(|unique| unique.to_json() == true);
    if let (Some(operator), Some(unique)) = (operator, unique) {
        problems.push(
            unique
                .problem("the operator does not support this rule")
                .also(operator.head(), "this one")
                .help("remove one of the two"),
        );
    }
    let Some(conventional) = conventional else { return problems };
    let needs = [
        (spec.get("instances").filter(|_| instances > 1), "run several instances"),
        (operator, "be deployed by an operator"),
    ];
    for (node, what) in needs {
        let Some(node) = node else { continue };
        problems.push(
            node.problem(format!("the system `conventional` cannot {what}"))
                .also(conventional.place.first_line(), "this one")
                .help("remove one of the two"),
        );
    }
    problems
}

fn has_any(systems: &[&Node], names: &[&str]) -> bool {
    systems.iter().filter_map(|system| system.text()).any(|name| names.contains(&name))
}

fn budget_without_webhook(spec: &Node, systems: &[&Node]) -> Option<Problem> {
    let budget = spec.get("writeBudget")?;
    let scope = spec.at("/entity/manifest/spec/scope").and_then(|scope| scope.node.text());
    let (message, help) = if has_any(systems, &["hardenedPolicy"]) {
        ("`hardenedPolicy` has no webhook that could enforce this budget", "use `hardened`")
    } else if has_any(systems, &["bare"]) && scope != Some("Namespaced") {
        ("with `bare`, this budget needs a namespaced `entity`", "add one, or use `hardened`")
    } else {
        return None;
    };
    Some(budget.problem(message).help(help))
}

fn stale_reads_without_gateway(spec: &Node, systems: &[&Node]) -> Option<Problem> {
    let setting = spec.get("staleReads").filter(|setting| setting.to_json() == true)?;
    has_any(systems, &["bare"]).then(|| {
        setting.problem("`bare` has no gateway that could serve stale reads").help("use `hardened`")
    })
}

/// Reports a step of the conventional system that needs an API server.
fn no_api_server(step: &StepView<'_>, alone: bool) -> Option<Problem> {
    let (verb, node) = step.verb?;
    let field = (verb.info().needs_api_server)(node)?;
    let help = match alone {
        true => "use the gateway",
        false => {
            "use the gateway, or add `systems` to the step with the systems that have an API \
                  server"
        }
    };
    Some(field.problem("the system `conventional` has no API server").help(help))
}

/// Reports a step that needs PostgreSQL but also runs for another system.
fn no_database(step: &StepView<'_>, systems: &[&Node]) -> Option<Problem> {
    let (verb, node) = step.verb?;
    let field = (verb.info().needs_database)(node)?;
    let without = |system: &&&Node| {
        system.text().is_some_and(|system| system != CONVENTIONAL && step.is_for(system))
    };
    let system = systems.iter().find(without)?;
    Some(
        field
            .problem("only the system `conventional` has a database")
            .also(system.place.first_line(), "this one has none")
            .help("add `systems: [conventional]` to the step"),
    )
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario};

    #[test]
    fn a_budget_needs_a_webhook_and_stale_reads_a_gateway() {
        let errors = |system: &str, setting: &str| {
            load_errors(scenario(&format!(
                "systems: [{system}], {setting}, steps: [{{ name: s, etcd: status }}]"
            )))
        };
        let budget = "writeBudget: { perSecond: 5kB, burst: 1MB }";
        assert_eq!(errors("hardened", budget), "");
        assert!(errors("hardened", &budget.replace("5kB", "0B")).contains("never refill"));
        assert!(errors("hardenedPolicy", budget).contains("has no webhook"));
        assert!(errors("bare", budget).contains("namespaced `entity`"));
        assert_eq!(errors("hardened", "staleReads: true"), "");
        assert!(errors("bare", "staleReads: true").contains("has no gateway"));
    }
}
