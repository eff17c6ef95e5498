//! Enables the controller that fills aggregated ClusterRoles (`aggregationRule`) when a cell needs
//! it. Without it, these roles stay empty, and the permissions they grant go unnoticed.

use kab_terms::controllers;
use serde_json::Value;

use crate::model::{Component, Spec, Step, Verb};

const CONTROLLER: &str = "clusterrole-aggregation-controller";

/// Prefix of the labels that aggregate a ClusterRole into a default role.
const LABEL: &str = "rbac.authorization.k8s.io/aggregate-to-";

/// The default ClusterRoles that get their rules through aggregation.
const AGGREGATED_ROLES: [&str; 3] = ["admin", "edit", "view"];

/// Returns true if the permissions that `object` grants depend on role aggregation.
pub fn needs_aggregation(object: &Value) -> bool {
    let labels = object.pointer("/metadata/labels").and_then(Value::as_object);
    let widens =
        labels.into_iter().flatten().any(|(name, on)| name.starts_with(LABEL) && on == "true");
    let takes_part =
        object["kind"] == "ClusterRole" && (widens || !object["aggregationRule"].is_null());
    let bound = &object["roleRef"];
    let binds = bound["kind"] == "ClusterRole"
        && AGGREGATED_ROLES.iter().any(|role| bound["name"] == *role);
    binds || takes_part
}

/// Returns true if `--controllers=list` enables role aggregation.
pub fn aggregates(list: &str) -> bool {
    controllers::enables(list, CONTROLLER)
}

/// Enables the controller on a local control plane if a step or the operator needs it.
pub(crate) fn enable_if_needed(spec: &mut Spec) {
    let operators = spec.operator.iter().flat_map(|operator| &operator.manifests);
    let mut operators = operators.flat_map(serde_json::to_value);
    let needed = spec.steps.iter().any(step_needs_aggregation)
        || operators.any(|manifest| needs_aggregation(&manifest));
    if !spec.cluster.provider.is_local() || !needed {
        return;
    }
    let only = || Component { flags: [("controllers".into(), CONTROLLER.into())].into() };
    let manager = spec.cluster.controller_manager.get_or_insert_with(only);
    // Without this flag, kab's default list of controllers already includes it.
    if let Some(list) = manager.flags.get_mut("controllers").filter(|list| !aggregates(list)) {
        list.push_str(&format!(",{CONTROLLER}"));
    }
}

fn step_needs_aggregation(step: &Step) -> bool {
    match &step.verb {
        Verb::Access(access) => access.objects.iter().any(needs_aggregation),
        Verb::Apply(apply) if !apply.delete => {
            let mut manifests = apply.manifests.iter().flat_map(serde_json::to_value);
            manifests.any(|manifest| needs_aggregation(&manifest))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::scenario;
    use crate::{Plan, load_text};

    #[test]
    fn aggregated_roles_need_the_controller() {
        let role = |more: Value| {
            let mut role = json!({ "kind": "ClusterRole", "metadata": { "name": "a" } });
            role.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            needs_aggregation(&role)
        };
        assert!(role(json!({ "aggregationRule": { "clusterRoleSelectors": [] } })));
        let labels = |on: &str| json!({ "metadata": { "labels": { format!("{LABEL}view"): on } } });
        assert!(role(labels("true")));
        assert!(!role(labels("false")));
        assert!(!role(json!({ "rules": [] })));
        let binding = |name: &str| {
            let role = json!({ "kind": "ClusterRole", "name": name });
            needs_aggregation(&json!({ "kind": "RoleBinding", "roleRef": role }))
        };
        assert!(binding("edit"));
        assert!(!binding("cluster-admin"));
    }

    #[test]
    fn operator_manifests_enable_aggregation() {
        let text = "{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: { name: a, summary: b }, \
             spec: { question: c, systems: [bare], operator: { manifests: [{ \
             apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: r }, \
             aggregationRule: { clusterRoleSelectors: [] } }] }, \
             steps: [{ name: s, audit: {} }], \
             claims: [{ id: d, statement: e, confirmed: run.valid, refuted: '!run.valid' }] } }";
        let plan = Plan::new(&load_text("a.yaml", text.to_owned(), None, &[]).unwrap(), 1).unwrap();
        assert!(plan.cells[0].spec.cluster.controller_manager.is_some());
    }

    fn flags(cluster: &str, role: &str) -> Option<Vec<String>> {
        let text = scenario(&format!(
            "systems: [naive], cluster: {cluster}, steps: [{{ name: s, access: {{ \
             identities: [n/a], namespaces: [n], intent: [], objects: [{{ \
             apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {{ name: r }}, {role} }}] }} }}]"
        ));
        let plan = Plan::new(&load_text("a.yaml", text, None, &[]).unwrap(), 1).unwrap();
        let manager = plan.cells[0].spec.cluster.controller_manager.clone()?;
        Some(manager.flags.into_iter().map(|(name, value)| format!("{name}={value}")).collect())
    }

    #[test]
    fn the_plan_has_a_controller_manager_where_roles_are_to_be_filled() {
        let filled = "aggregationRule: { clusterRoleSelectors: [] }";
        assert_eq!(flags("{}", filled).unwrap(), [format!("controllers={CONTROLLER}")]);
        assert_eq!(flags("{}", "rules: []"), None);
        assert_eq!(flags("{ controllerManager: {} }", filled).unwrap(), Vec::<String>::new());
        let own = "{ controllerManager: { flags: { controllers: namespace-controller } } }";
        let both = format!("controllers=namespace-controller,{CONTROLLER}");
        assert_eq!(flags(own, filled).unwrap(), [both]);
        assert_eq!(flags("{ provider: kind }", filled), None);
    }

    #[test]
    fn a_star_stands_for_every_controller_that_is_not_excluded() {
        assert!(aggregates("*") && aggregates(&format!("a, {CONTROLLER}")));
        assert!(!aggregates("a") && !aggregates(&format!("*,-{CONTROLLER}")));
    }
}
