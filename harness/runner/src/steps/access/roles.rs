//! Waits until new roles and bindings take effect. Probes sent earlier would miss their leaks.

use std::time::Duration;

use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule};
use kab_evidence::clock::Mono;
use kab_lab::assets::Component;
use kab_scenario::{aggregates, needs_aggregation};
use kube::api::{Api, ListParams};
use kube::core::{Selector, SelectorExt};
use kube::{Client, ResourceExt};
use serde_json::{Value, json};

use super::fixtures::{Fixtures, RBAC, object};
use super::probe::Attributes;
use super::review::may;
use crate::cluster::Cluster;
use crate::steps::StepError;

/// How long the authorizer and the aggregation controller may take.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Waits until all roles and bindings so far are in effect.
///
/// The authorizer receives the objects of each kind in order. So this creates one more role and
/// binding of each kind, and waits until those work.
pub async fn await_in_effect(
    fixtures: &Fixtures<'_>,
    namespace: &str,
    nonce: u64,
) -> Result<(), StepError> {
    let name = format!("kab-last-{nonce:x}");
    let rules = json!({ "rules": [{
        "apiGroups": ["kab.dev"], "resources": [name], "verbs": ["get"],
    }] });
    for (role, binding, within) in
        [("Role", "RoleBinding", namespace), ("ClusterRole", "ClusterRoleBinding", "")]
    {
        let user = format!("{name}-{}", role.to_lowercase());
        let group = "rbac.authorization.k8s.io";
        let bound = json!({
            "roleRef": { "apiGroup": group, "kind": role, "name": name },
            "subjects": [{ "apiGroup": group, "kind": "User", "name": user }],
        });
        fixtures.apply(&object(RBAC, role, within, &name, rules.clone())).await?;
        fixtures.apply(&object(RBAC, binding, within, &name, bound)).await?;
        let attributes = Attributes {
            verb: "get".to_owned(),
            group: "kab.dev".to_owned(),
            resource: name.clone(),
            subresource: String::new(),
            namespace: within.to_owned(),
            name: String::new(),
        };
        let what = format!("{binding}s are in force");
        until(&what, async || may(fixtures.client, &user, &[], &attributes).await).await?;
    }
    Ok(())
}

/// Returns true if the cluster runs the aggregation controller, or `objects` need it.
pub fn needs_aggregated_roles(cluster: &Cluster<'_>, objects: &[Value]) -> bool {
    let needed = objects.iter().any(needs_aggregation);
    let Some(local) = cluster.local() else { return needed };
    let lines = &local.conditions().command_lines;
    let flags = lines.get(Component::ControllerManager.name()).into_iter().flatten();
    let mut lists = flags.filter_map(|flag| flag.strip_prefix("--controllers="));
    needed || lists.any(aggregates)
}

/// Waits until each ClusterRole with an `aggregationRule` has the rules of the roles it selects.
pub async fn await_aggregation(client: &Client) -> Result<(), StepError> {
    let roles: Api<ClusterRole> = Api::all(client.clone());
    until(
        "every ClusterRole with an `aggregationRule` has its rules (this needs a controller \
         manager with the clusterrole-aggregation-controller)",
        async || {
            let all = roles.list(&ListParams::default()).await;
            Ok(complete(&all.map_err(StepError::api("listing the ClusterRoles"))?.items))
        },
    )
    .await
}

fn complete(roles: &[ClusterRole]) -> bool {
    let selectors = |role: &ClusterRole| -> Vec<Selector> {
        let rule = role.aggregation_rule.as_ref();
        let selectors = rule.and_then(|rule| rule.cluster_role_selectors.clone());
        selectors.into_iter().flatten().filter_map(|one| Selector::try_from(one).ok()).collect()
    };
    roles.iter().all(|role| {
        let selectors = selectors(role);
        let part = |other: &&ClusterRole| {
            let selected = selectors.iter().any(|selector| selector.matches(other.labels()));
            selected && other.name_any() != role.name_any()
        };
        let rules =
            |role: &ClusterRole| -> Vec<PolicyRule> { role.rules.clone().unwrap_or_default() };
        let there = rules(role);
        roles.iter().filter(part).flat_map(rules).all(|rule| there.contains(&rule))
    })
}

pub async fn until(
    what: &str,
    condition: impl AsyncFn() -> Result<bool, StepError>,
) -> Result<(), StepError> {
    let began = Mono::now();
    while !condition().await? {
        if Mono::now().since(began) > EFFECT_TIMEOUT {
            return Err(StepError::Timeout(what.to_owned()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn role(
        name: &str,
        part_of: Option<&str>,
        verbs: &[&str],
        selects: Option<&str>,
    ) -> ClusterRole {
        let labels = part_of.map(|of| json!({ of: "true" }));
        let rules = verbs.iter().map(|verb| json!({ "verbs": [verb] })).collect::<Vec<_>>();
        let selects = selects
            .map(|of| json!({ "clusterRoleSelectors": [{ "matchLabels": { of: "true" } }] }));
        serde_json::from_value(json!({
            "metadata": { "name": name, "labels": labels }, "rules": rules,
            "aggregationRule": selects,
        }))
        .unwrap()
    }

    #[test]
    fn a_role_is_complete_once_it_has_the_rules_of_all_its_parts() {
        let part = role("part", Some("to-a"), &["get", "list"], None);
        let other = role("other", Some("to-b"), &["delete"], None);
        let valid_body = |verbs: &[&str]| role("whole", Some("to-a"), verbs, Some("to-a"));
        let roles = |verbs: &[&str]| [part.clone(), other.clone(), valid_body(verbs)];
        assert!(!complete(&roles(&[])));
        assert!(!complete(&roles(&["get"])));
        assert!(complete(&roles(&["list", "get"])));
    }
}
