//! The manifest that installs the operator as a pod: service account, RBAC, configuration,
//! Deployment.

use serde_json::{Value, json};

use super::hash::hash;
use super::objects::CONFIG_HASH;
use super::{DEFINITION, GROUP, OperatorConfig, kinds};

/// The name of every object in the manifest.
pub const OPERATOR: &str = "kab-operator";

/// Returns the operator's objects in creation order. Install the [`super::K8sAsBackend`] CRD first.
pub fn manifest(namespace: &str, image: &str, config: &OperatorConfig) -> Vec<Value> {
    let account = json!({ "kind": "ServiceAccount", "name": OPERATOR, "namespace": namespace });
    let role = json!({
        "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": OPERATOR,
    });
    let object = |api_version: &str, kind: &str, namespaced: bool, body: Value| {
        let mut object = json!({
            "apiVersion": api_version, "kind": kind,
            "metadata": { "name": OPERATOR, "labels": { "app.kubernetes.io/name": OPERATOR } },
        });
        if namespaced {
            object["metadata"]["namespace"] = json!(namespace);
        }
        if let (Some(object), Value::Object(body)) = (object.as_object_mut(), body) {
            object.extend(body);
        }
        object
    };
    let labels = json!({ "app.kubernetes.io/name": OPERATOR });
    let container = json!({
        "name": "operator",
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": ["app", "operator", "--config", "/etc/kab/operator.json"],
        "volumeMounts": [{ "name": "config", "mountPath": "/etc/kab", "readOnly": true }],
    });
    let config = serde_json::to_string(config).unwrap_or_default();
    let deployment = json!({ "spec": {
        // Two replicas would not conflict, but would do all work twice.
        "replicas": 1,
        "strategy": { "type": "Recreate" },
        "selector": { "matchLabels": labels },
        "template": {
            // The operator reads its configuration only at startup, so a change must restart it.
            "metadata": { "labels": labels, "annotations": { CONFIG_HASH: hash(&json!(config)) } },
            "spec": {
                "serviceAccountName": OPERATOR,
                "containers": [container],
                "volumes": [{ "name": "config", "configMap": { "name": OPERATOR } }],
            },
        },
    } });
    let rbac = "rbac.authorization.k8s.io/v1";
    vec![
        object("v1", "ServiceAccount", true, json!({})),
        object(rbac, "ClusterRole", false, json!({ "rules": rules() })),
        object(
            rbac,
            "ClusterRoleBinding",
            false,
            json!({ "roleRef": role, "subjects": [account] }),
        ),
        object("v1", "ConfigMap", true, json!({ "data": { "operator.json": config } })),
        object("apps/v1", "Deployment", true, deployment),
    ]
}

/// Returns the operator's minimal RBAC rules. It needs `escalate` and `bind` to create the apps'
/// roles, so any user who can run pods in its namespace can take over the cluster.
fn rules() -> Vec<Value> {
    let all_verbs = ["get", "list", "watch", "create", "update", "patch", "delete"];
    let kinds = kinds::OWNED.into_iter().chain([&kinds::DEFINITION]);
    let mut rules: Vec<_> = kinds.map(|kind| kind.rule(&all_verbs)).collect();
    let (plural, _) = DEFINITION.split_once('.').unwrap_or_default();
    let backend_resources =
        [plural.to_owned(), format!("{plural}/status"), format!("{plural}/finalizers")];
    rules.extend([
        json!({ "apiGroups": [GROUP], "resources": backend_resources, "verbs": all_verbs }),
        // To write the first status of a quota.
        json!({ "apiGroups": [""], "resources": ["resourcequotas/status"], "verbs": ["patch"] }),
        json!({ "apiGroups": [crate::entity::GROUP], "resources": ["todos"], "verbs": ["list"] }),
        json!({
            "apiGroups": ["rbac.authorization.k8s.io"],
            "resources": ["roles", "clusterroles"],
            "verbs": ["escalate", "bind"],
        }),
        json!({
            "apiGroups": ["", "events.k8s.io"], "resources": ["events"],
            "verbs": ["create", "patch"],
        }),
    ]);
    rules
}
