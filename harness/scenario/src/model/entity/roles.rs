//! Carries out `entityRoles`: an `access` step tests the roles that come with a CRD, and each account that they name.

use serde_json::Value;

use super::{Entity, Outline};
use crate::model::{Access, Permission};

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
        let Outline { group, plural, .. } = self.outline();
        if self.roles.iter().any(|role| covers(role, &group, &plural)) {
            return None;
        }
        Some(format!("a role with a rule for `{plural}.{group}`"))
    }

    fn missing_bound_role(&self) -> Option<String> {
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
    /// Adds `roles` to the objects, with their namespaces. The accounts in their bindings may do anything.
    pub(crate) fn add_roles(&mut self, roles: &[Value]) {
        for namespace in roles.iter().filter_map(namespace) {
            if !self.namespaces.iter().any(|known| known == namespace) {
                self.namespaces.push(namespace.to_owned());
            }
        }
        for account in roles.iter().flat_map(accounts) {
            if EVERYBODY.contains(&account.as_str()) || self.identities.contains(&account) {
                continue;
            }
            let all = || vec!["*".to_owned()];
            let who = vec![account.clone()];
            self.intent.push(Permission { who, may: all(), what: all(), within: all() });
            self.identities.push(account);
        }
        self.objects.extend_from_slice(roles);
    }
}

/// Returns true if a role, or the built-in role of a binding, has a rule for the kind or for one of its subresources.
fn covers(object: &Value, group: &str, plural: &str) -> bool {
    let names = |list: &Value, wanted: &str| {
        let names = list.as_array().into_iter().flatten().filter_map(Value::as_str);
        names.filter_map(|name| name.split('/').next()).any(|name| name == wanted || name == "*")
    };
    let mut rules = object["rules"].as_array().into_iter().flatten();
    rules.any(|rule| names(&rule["apiGroups"], group) && names(&rule["resources"], plural))
        || FOR_EVERY_KIND.iter().any(|role| object["roleRef"]["name"] == *role)
}

/// Returns `None` for a ClusterRole or a ClusterRoleBinding.
fn namespace(object: &Value) -> Option<&str> {
    let is_namespaced = object["kind"] == "Role" || object["kind"] == "RoleBinding";
    is_namespaced.then(|| object["metadata"]["namespace"].as_str().unwrap_or("default"))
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
        json!({
            "kind": "RoleBinding", "metadata": { "name": "b", "namespace": "shop" },
            "roleRef": { "kind": "Role", "name": role }, "subjects": subjects,
        })
    }

    #[test]
    fn named_accounts_are_intended_but_everybody_is_not() {
        let step = json!({ "identities": ["user:anyone"], "namespaces": ["a"], "intent": [] });
        let mut step: Access = serde_json::from_value(step).unwrap();
        let subjects = json!([
            { "kind": "ServiceAccount", "name": "app" },
            { "kind": "Group", "name": "auditors" },
            { "kind": "Group", "name": "system:authenticated" },
        ]);
        step.add_roles(&[binding("reader", subjects)]);
        assert_eq!(step.identities, ["user:anyone", "shop/app", "group:auditors"]);
        assert_eq!(step.namespaces, ["a", "shop"]);
        let intended = Vec::from_iter(step.intent.iter().flat_map(|permission| &permission.who));
        assert_eq!(intended, ["shop/app", "group:auditors"]);
    }

    fn missing(roles: Vec<Value>) -> Option<String> {
        let manifest = json!({ "spec": { "group": "a.io", "names": { "plural": "fans" } } });
        Entity { manifest, roles, ..Entity::default() }.missing_roles()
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
        assert_eq!(missing(vec![binding("reader", json!([])), of_fans("shop")]), None);
        assert_eq!(missing(vec![binding("system:auth-delegator", json!([])), of_fans("a")]), None);
        let elsewhere = missing(vec![binding("reader", json!([])), of_fans("bank")]);
        assert!(elsewhere.unwrap().contains("the Role `reader`"));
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
            assert_eq!(
                missing(vec![role("shop", group, resource)]),
                expected,
                "{resource}.{group}"
            );
        }
        assert_eq!(missing(vec![binding("cluster-admin", json!([]))]), None);
        assert!(missing(vec![binding("view", json!([]))]).is_some());
    }
}
