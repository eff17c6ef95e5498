//! Carries out `entityRoles`: an `access` step tests the roles that come with a CRD, and each account that they name.

use serde_json::Value;

use super::{Entity, Outline};
use crate::model::rbac::{granted_by, namespace, rules, strings, with_aggregated};
use crate::model::{Access, Permission, Subject};

const RBAC: &str = "rbac.authorization.k8s.io/";

/// The roles that Kubernetes brings, beside those whose name starts with `system:`.
const BUILT_IN: [&str; 5] =
    ["cluster-admin", "admin", "edit", "view", "extension-apiserver-authentication-reader"];

/// Those of Kubernetes' roles that have a rule for every kind.
const FOR_EVERY_KIND: [&str; 5] = [
    "cluster-admin",
    "system:kube-controller-manager",
    "system:controller:generic-garbage-collector",
    "system:controller:namespace-controller",
    "system:controller:resourcequota-controller",
];

/// What a binding grants to these, it grants to everybody. So it does not count as intended.
const EVERYBODY: [&str; 4] = [
    "group:system:authenticated",
    "group:system:unauthenticated",
    "group:system:serviceaccounts",
    "user:system:anonymous",
];

pub fn is_role_or_binding(object: &Value) -> bool {
    object["apiVersion"].as_str().is_some_and(|version| version.starts_with(RBAC))
}

impl Entity {
    /// Says why a review with these roles could overlook a permission, as the rest of "It needs …".
    pub fn missing_roles(&self) -> Option<String> {
        if self.roles.is_empty() {
            return Some("the roles and bindings that come with the CRD".to_owned());
        }
        if let Some(missing) = self.missing_bound_role() {
            return Some(missing);
        }
        let kind = self.outline();
        if self.grants_access(&kind) {
            return None;
        }
        let resource = format!("{}.{}", kind.plural, kind.group);
        Some(match self.roles.iter().find(|role| has_rule_for(role, &kind)) {
            Some(role) => format!(
                "a binding that grants a role for `{resource}`, such as `{}`",
                role["metadata"]["name"].as_str().unwrap_or_default()
            ),
            None => format!("a role with a rule for `{resource}`"),
        })
    }

    /// Returns false if the roles certainly give no account any access to the kind.
    pub fn may_grant_access(&self) -> bool {
        self.missing_bound_role().is_some() || self.grants_access(&self.outline())
    }

    /// Returns true if a binding, or one of Kubernetes' roles for users, has a rule for `kind`.
    fn grants_access(&self, kind: &Outline) -> bool {
        let is_granting = |binding: &Value| {
            let applies = kind.namespaced || namespace(binding).is_none();
            let has_rule = is_for_every_kind(binding)
                || granted_by(binding, &self.roles).iter().any(|role| has_rule_for(role, kind));
            applies && has_rule && accounts(binding).next().is_some()
        };
        // `admin` includes `edit` and `view`.
        with_aggregated("admin", &self.roles).iter().any(|role| has_rule_for(role, kind))
            || self.roles.iter().any(is_granting)
    }

    /// Names a role that a binding needs, but that is neither among the roles nor one of Kubernetes.
    pub fn missing_bound_role(&self) -> Option<String> {
        self.roles.iter().find_map(|binding| {
            let kind = binding["roleRef"]["kind"].as_str()?;
            let name = binding["roleRef"]["name"].as_str()?;
            let is_known = name.starts_with("system:")
                || BUILT_IN.contains(&name)
                || self.roles.iter().any(|role| {
                    role["kind"] == kind
                        && role["metadata"]["name"] == name
                        && namespace(role).is_none_or(|own| Some(own) == namespace(binding))
                });
            (!is_known).then(|| format!("the {kind} `{name}`, which one of the bindings names"))
        })
    }
}

impl Access {
    /// Adds the roles of `entity` to the objects, with their namespaces, and the accounts in their bindings.
    pub(crate) fn add_roles(&mut self, entity: &Entity) {
        let roles = &entity.roles;
        let kind = entity.outline();
        for namespace in roles.iter().filter_map(namespace) {
            if !self.namespaces.iter().any(|known| known == namespace) {
                self.namespaces.push(namespace.to_owned());
            }
        }
        for account in roles.iter().flat_map(accounts) {
            if EVERYBODY.contains(&account.as_str()) || self.identities.contains(&account) {
                continue;
            }
            self.intent.extend(intent(&account, roles, &kind));
            self.identities.push(account);
        }
        self.objects.extend_from_slice(roles);
    }
}

/// An account may do anything, but a wildcard for the `kind` is never intended for a default account.
fn intent(account: &str, roles: &[Value], kind: &Outline) -> Vec<Permission> {
    let all = || vec!["*".to_owned()];
    let who = || vec![account.to_owned()];
    let anything = vec![Permission { who: who(), may: all(), what: all(), within: all() }];
    if !includes_default_account(account) {
        return anything;
    }
    let mut has_wildcard = false;
    let mut explicit = Vec::new();
    for binding in roles.iter().filter(|binding| accounts(binding).any(|bound| bound == account)) {
        has_wildcard |= is_for_every_kind(binding);
        for rule in granted_by(binding, roles).into_iter().flat_map(rules) {
            let lists = ["apiGroups", "resources", "verbs"];
            if lists.iter().flat_map(|list| strings(&rule[list])).any(|name| name.contains('*')) {
                has_wildcard |= is_rule_for(rule, kind);
                continue;
            }
            explicit.push(Permission {
                who: who(),
                may: strings(&rule["verbs"]).map(str::to_owned).collect(),
                what: resources(rule),
                within: vec![namespace(binding).unwrap_or("*").to_owned()],
            });
        }
    }
    if has_wildcard { explicit } else { anything }
}

/// Each pod that names no account runs as `default` of its namespace.
fn includes_default_account(account: &str) -> bool {
    match Subject::parse(account) {
        Some(Subject::ServiceAccount { name, .. }) => name == "default",
        Some(Subject::User(name)) => {
            name.starts_with("system:serviceaccount:") && name.ends_with(":default")
        }
        Some(Subject::Group(name)) => name.starts_with("system:serviceaccounts:"),
        None => false,
    }
}

/// Returns the resources of `rule` as a [`Permission`] has them: `deployments.apps/scale`.
fn resources(rule: &Value) -> Vec<String> {
    let mut all = Vec::new();
    for group in strings(&rule["apiGroups"]) {
        for resource in strings(&rule["resources"]) {
            all.push(match resource.split_once('/') {
                Some((parent, subresource)) => format!("{parent}.{group}/{subresource}"),
                None => format!("{resource}.{group}"),
            });
        }
    }
    all
}

fn has_rule_for(role: &Value, kind: &Outline) -> bool {
    rules(role).any(|rule| is_rule_for(rule, kind))
}

/// Returns true if `rule` is for the kind, or for one of its subresources.
fn is_rule_for(rule: &Value, kind: &Outline) -> bool {
    let names = |list: &Value, wanted: &str| {
        let mut names = strings(list).filter_map(|name| name.split('/').next());
        names.any(|name| name == wanted || name == "*")
    };
    names(&rule["apiGroups"], &kind.group) && names(&rule["resources"], &kind.plural)
}

fn is_for_every_kind(binding: &Value) -> bool {
    FOR_EVERY_KIND.iter().any(|role| binding["roleRef"]["name"] == *role)
}

/// Returns the subjects of `binding`, as `identities` has them.
fn accounts(binding: &Value) -> impl Iterator<Item = String> {
    binding["subjects"].as_array().into_iter().flatten().filter_map(|subject| {
        let name = subject["name"].as_str()?;
        Some(match subject["kind"].as_str()? {
            "User" => format!("user:{name}"),
            "Group" => format!("group:{name}"),
            _ => format!("{}/{name}", subject["namespace"].as_str().or(namespace(binding))?),
        })
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn binding(role: &str, subjects: Value) -> Value {
        let kind = if role == "reader" { "Role" } else { "ClusterRole" };
        json!({
            "kind": "RoleBinding", "metadata": { "name": "b", "namespace": "shop" },
            "roleRef": { "kind": kind, "name": role }, "subjects": subjects,
        })
    }

    fn for_app(role: &str) -> Value {
        binding(role, json!([{ "kind": "ServiceAccount", "name": "app" }]))
    }

    fn entity(roles: Vec<Value>) -> Entity {
        let manifest = json!({ "spec": { "group": "a.io", "names": { "plural": "fans" } } });
        Entity { manifest, roles, ..Entity::default() }
    }

    fn step(roles: Vec<Value>) -> Access {
        let step = json!({ "identities": ["user:anyone"], "namespaces": ["a"], "intent": [] });
        let mut step: Access = serde_json::from_value(step).unwrap();
        step.add_roles(&entity(roles));
        step
    }

    #[test]
    fn named_accounts_are_intended_but_everybody_is_not() {
        let subjects = json!([
            { "kind": "ServiceAccount", "name": "app" },
            { "kind": "Group", "name": "auditors" },
            { "kind": "Group", "name": "system:authenticated" },
        ]);
        let step = step(vec![binding("reader", subjects)]);
        assert_eq!(step.identities, ["user:anyone", "shop/app", "group:auditors"]);
        assert_eq!(step.namespaces, ["a", "shop"]);
        let intended = Vec::from_iter(step.intent.iter().flat_map(|permission| &permission.who));
        assert_eq!(intended, ["shop/app", "group:auditors"]);
    }

    #[test]
    fn a_wildcard_is_not_intended_for_a_default_account() {
        for (kind, name, is_default) in [
            ("ServiceAccount", "default", true),
            ("User", "system:serviceaccount:shop:default", true),
            ("Group", "system:serviceaccounts:shop", true),
            ("ServiceAccount", "app", false),
            ("User", "default", false),
        ] {
            let is_intended = |bound: &str, group: &str, resource: &str| {
                let subjects = json!([{ "kind": kind, "name": name }]);
                !step(vec![binding(bound, subjects), role("shop", group, resource)])
                    .intent
                    .is_empty()
            };
            assert_eq!(is_intended("reader", "a.io", "*"), !is_default, "{name}");
            assert_eq!(is_intended("cluster-admin", "a.io", "fans"), !is_default, "{name}");
            assert!(is_intended("reader", "a.io", "fans") && is_intended("reader", "b.io", "*"));
        }
    }

    fn missing(roles: Vec<Value>) -> Option<String> {
        entity(roles).missing_roles()
    }

    fn role(namespace: &str, group: &str, resource: &str) -> Value {
        json!({
            "kind": "Role", "metadata": { "name": "reader", "namespace": namespace },
            "rules": [{ "apiGroups": [group], "resources": [resource], "verbs": ["get"] }],
        })
    }

    #[test]
    fn a_binding_needs_its_role() {
        let of_fans = |namespace| role(namespace, "a.io", "fans");
        assert!(missing(Vec::new()).is_some());
        let complete = vec![for_app("reader"), for_app("system:auth-delegator"), of_fans("shop")];
        assert_eq!(missing(complete), None);
        let elsewhere = entity(vec![for_app("reader"), of_fans("bank")]);
        assert!(elsewhere.missing_roles().unwrap().contains("the Role `reader`"));
        assert!(elsewhere.may_grant_access());
    }

    #[test]
    fn a_role_needs_a_binding_or_a_label_that_aggregates_it() {
        let reader = role("shop", "a.io", "fans");
        for other in [for_app("view"), binding("reader", json!([]))] {
            let unbound = entity(vec![reader.clone(), other]);
            assert!(unbound.missing_roles().unwrap().starts_with("a binding that grants"));
            assert!(!unbound.may_grant_access());
        }
        let labelled = |label: &str| {
            let metadata = json!({ "name": "part", "labels": { label: "true" } });
            json!({ "kind": "ClusterRole", "metadata": metadata, "rules": reader["rules"] })
        };
        assert_eq!(missing(vec![labelled("rbac.authorization.k8s.io/aggregate-to-view")]), None);
        let whole = json!({
            "kind": "ClusterRole", "metadata": { "name": "whole" },
            "aggregationRule": { "clusterRoleSelectors": [{ "matchLabels": { "mine": "true" } }] },
        });
        assert_eq!(missing(vec![labelled("mine"), whole.clone(), for_app("whole")]), None);
        assert!(missing(vec![labelled("other"), whole, for_app("whole")]).is_some());
    }

    #[test]
    fn some_role_must_have_a_rule_for_the_kind() {
        for (group, resource, is_enough) in [
            ("a.io", "fans/status", true),
            ("*", "*", true),
            ("a.io", "lamps", false),
            ("b.io", "*", false),
            ("coordination.k8s.io", "leases", false),
        ] {
            let expected = (!is_enough).then(|| "a role with a rule for `fans.a.io`".to_owned());
            let roles = vec![role("shop", group, resource), for_app("reader")];
            assert_eq!(missing(roles), expected, "{resource}.{group}");
        }
        assert_eq!(missing(vec![for_app("cluster-admin")]), None);
        assert!(missing(vec![for_app("view")]).is_some());
    }
}
