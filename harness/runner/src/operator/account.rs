//! Finds the service account of the operator under test in its manifests.

use serde_json::{Value, json};

use super::{NAME, OperatorError};

/// The default account's namespace. It is separate from kab's, for whose accounts the audit log has
/// less detail.
const NAMESPACE: &str = "kab-operator";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub namespace: String,
    pub name: String,
}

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
        let name = object.pointer("/spec/template/spec/serviceAccountName")?.as_str()?;
        Some(Account { namespace: namespace(object), name: name.to_owned() })
    });
    match (of_workload, &accounts[..]) {
        (Some(account), _) => Ok(account),
        (None, []) => Ok(Account { namespace: NAMESPACE.to_owned(), name: NAME.to_owned() }),
        (None, [only]) => Ok(only.clone()),
        (None, several) => {
            let names: Vec<_> = several.iter().map(|account| account.name.as_str()).collect();
            Err(OperatorError::Accounts(names.join(", ")))
        }
    }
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
}
