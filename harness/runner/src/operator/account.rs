//! Finds the service account of the operator under test, and its roles, in its manifests.

use serde_json::{Value, json};

use super::{NAME, OperatorError};
use crate::system::operator_process::Account;

/// The default account's namespace. It is separate from kab's, for whose accounts the audit log has
/// less detail.
const NAMESPACE: &str = "kab-operator";

/// Returns the account named in `wanted`, or else that of a workload in `objects`, the only one in
/// `objects`, or a default account.
pub fn account(
    objects: &[Value],
    wanted: Option<&str>,
    default_namespace: &str,
) -> Result<Account, OperatorError> {
    let namespace = |object: &Value| {
        object["metadata"]["namespace"].as_str().unwrap_or(default_namespace).to_owned()
    };
    let accounts: Vec<_> = objects
        .iter()
        .filter(|object| object["kind"] == "ServiceAccount")
        .map(|object| Account {
            namespace: namespace(object),
            name: object["metadata"]["name"].as_str().unwrap_or_default().to_owned(),
        })
        .collect();
    if let Some(wanted) = wanted {
        let name = wanted.rsplit('/').next().unwrap_or(wanted);
        let known = accounts.iter().find(|account| account.name == name);
        let given = wanted.split_once('/').map(|(namespace, _)| namespace.to_owned());
        let namespace = given.or_else(|| known.map(|known| known.namespace.clone()));
        return Ok(Account {
            namespace: namespace.unwrap_or_else(|| default_namespace.to_owned()),
            name: name.to_owned(),
        });
    }
    let of_workload = objects.iter().find_map(|object| {
        Some(Account { namespace: namespace(object), name: account_name(object)?.to_owned() })
    });
    // A pod that names no account runs as `default`.
    let pods = objects.iter().filter(|object| object.pointer("/spec/template/spec").is_some());
    let mut defaults =
        pods.map(|object| Account { namespace: namespace(object), name: "default".to_owned() });
    let bound =
        defaults.find(|account| objects.iter().any(|one| binds(one, account, default_namespace)));
    match (of_workload.or(bound), &accounts[..]) {
        (Some(account), _) => Ok(account),
        (None, []) => Ok(Account { namespace: NAMESPACE.to_owned(), name: NAME.to_owned() }),
        (None, [only]) => Ok(only.clone()),
        (None, several) => {
            let names: Vec<_> = several.iter().map(|account| account.name.as_str()).collect();
            Err(OperatorError::Accounts(names.join(", ")))
        }
    }
}

/// Returns the account that the pods of `workload` name, also with the deprecated field.
pub fn account_name(workload: &Value) -> Option<&str> {
    let pod = &workload["spec"]["template"]["spec"];
    pod["serviceAccountName"].as_str().or(pod["serviceAccount"].as_str())
}

/// Returns true if `object` binds a role to `account`.
pub fn binds(object: &Value, account: &Account, default_namespace: &str) -> bool {
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or(default_namespace);
    object["subjects"].as_array().into_iter().flatten().any(|subject| {
        subject["kind"] == "ServiceAccount"
            && subject["name"] == account.name.as_str()
            && subject["namespace"].as_str().unwrap_or(namespace) == account.namespace
    })
}

/// Returns each binding of `account` in `objects`, with its role.
pub fn bound_roles<'a>(
    objects: &'a [Value],
    account: &Account,
    default_namespace: &str,
) -> Vec<(&'a Value, &'a Value)> {
    let namespace =
        |object: &'a Value| object["metadata"]["namespace"].as_str().unwrap_or(default_namespace);
    let bindings = objects.iter().filter(|object| binds(object, account, default_namespace));
    bindings
        .filter_map(|binding| {
            let role = objects.iter().find(|role| {
                role["kind"] == binding["roleRef"]["kind"]
                    && role["metadata"]["name"] == binding["roleRef"]["name"]
                    && (role["kind"] == "ClusterRole" || namespace(role) == namespace(binding))
            })?;
            Some((binding, role))
        })
        .collect()
}

/// Copies to `namespace`, where kab writes its objects, the RoleBindings and Roles that give
/// `account` access to the resource `plural` in another namespace. Without `plural`, copies all.
pub fn namespaced_access(
    objects: &[Value],
    account: &Account,
    plural: Option<&str>,
    namespace: &str,
) -> Vec<Value> {
    let mut copies = Vec::new();
    for (binding, role) in bound_roles(objects, account, namespace) {
        let rules = role["rules"].as_array().into_iter().flatten();
        let mut resources = rules.filter_map(|rule| rule["resources"].as_array()).flatten();
        let is_elsewhere =
            binding["metadata"]["namespace"].as_str().is_some_and(|own| own != namespace);
        if binding["kind"] == "RoleBinding"
            && is_elsewhere
            && plural.is_none_or(|plural| resources.any(|one| one == plural))
        {
            let mut binding = binding.clone();
            binding["subjects"] = json!([{ "kind": "ServiceAccount", "name": account.name, "namespace": account.namespace }]);
            copies.extend((role["kind"] == "Role").then(|| role.clone()));
            copies.push(binding);
        }
    }
    for copy in &mut copies {
        copy["metadata"]["namespace"] = namespace.into();
    }
    copies
}

/// Returns a binding of `cluster-admin` to the account.
pub fn cluster_admin_binding(Account { namespace, name }: &Account) -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
        "metadata": { "name": format!("kab-{namespace}-{name}") },
        "roleRef": {
            "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin",
        },
        "subjects": [{ "kind": "ServiceAccount", "name": name, "namespace": namespace }],
    })
}

#[cfg(test)]
pub mod tests {
    use super::*;

    /// Two accounts, and a workload that uses one.
    pub fn objects() -> Vec<Value> {
        let object = |kind: &str, name: &str, more: Value| {
            let mut object = json!({
                "apiVersion": "v1", "kind": kind, "metadata": { "name": name, "namespace": "shop" },
            });
            let Some(fields) = object.as_object_mut() else { unreachable!() };
            fields.extend(more.as_object().cloned().unwrap_or_default());
            object
        };
        let pod =
            json!({ "spec": { "template": { "spec": { "serviceAccountName": "manager" } } } });
        let bound = json!({ "subjects": [{ "kind": "ServiceAccount", "name": "manager" }] });
        vec![
            object("ServiceAccount", "metrics", Value::Null),
            object("ServiceAccount", "manager", Value::Null),
            object("Deployment", "manager", pod),
            object("RoleBinding", "manager", bound),
        ]
    }

    #[test]
    fn the_account_is_the_one_of_the_workload() {
        let objects = objects();
        let manager = Account { namespace: "shop".into(), name: "manager".into() };
        assert_eq!(account(&objects, None, "kab01").unwrap(), manager);
        assert_eq!(account(&objects, Some("manager"), "kab01").unwrap(), manager);
        let several = account(&objects[..2], None, "kab01").unwrap_err().to_string();
        assert!(several.contains("metrics, manager") && several.contains("operator.account"));
        assert_eq!(account(&objects[1..2], None, "kab01").unwrap(), manager);
        let own = Account { namespace: NAMESPACE.into(), name: NAME.into() };
        assert_eq!(account(&[], None, "kab01").unwrap(), own);
        assert!(binds(&objects[3], &manager, "kab01") && !binds(&objects[3], &own, "kab01"));
    }

    #[test]
    fn only_bound_roles_count_and_those_for_the_entity_are_copied() {
        let role = |name: &str, namespace: &str| {
            let metadata = json!({ "name": name, "namespace": namespace });
            json!({ "kind": "Role", "metadata": metadata, "rules": [{ "resources": ["orders"] }] })
        };
        let mut objects = objects();
        objects[3]["roleRef"] = json!({ "kind": "Role", "name": "manager" });
        objects.extend([role("editor", "shop"), role("manager", "other"), role("manager", "shop")]);
        let manager = account(&objects, None, "kab01").unwrap();
        assert_eq!(bound_roles(&objects, &manager, "kab01"), [(&objects[3], &objects[6])]);
        let copies = namespaced_access(&objects, &manager, Some("orders"), "kab01");
        assert_eq!(bound_roles(&copies, &manager, "kab01")[0].1, &role("manager", "kab01"));
        assert!(namespaced_access(&objects, &manager, Some("carts"), "kab01").is_empty());
        assert_eq!(namespaced_access(&objects, &manager, None, "kab01"), copies);
    }
}
