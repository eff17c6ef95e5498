//! Sorts an operator's manifests into those to apply before its start, after it, or not at all.

use serde_json::{Value, json};

use super::webhooks::Webhooks;
use crate::system::operator_process::Account;

/// API groups of objects that an operator needs before it starts.
const GROUPS: [&str; 4] = [
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "rbac.authorization.k8s.io",
    "scheduling.k8s.io",
];
const CORE: [&str; 4] = ["Namespace", "ServiceAccount", "ConfigMap", "Secret"];

/// An operator's manifests, by the time at which they are applied.
#[derive(Debug, Default, PartialEq)]
pub struct Manifests {
    /// Applied before it starts.
    pub before: Vec<Value>,
    /// Custom resources of its own kinds, applied when its webhooks respond.
    pub after: Vec<Value>,
    /// Names of the others: they need nodes, or kinds that the cluster does not know.
    pub left_out: Vec<String>,
}

impl Manifests {
    /// Sorts `objects` for an operator that runs as a process. `entity_group` is the API group of
    /// the scenario's own entity.
    pub fn of(objects: Vec<Value>, entity_group: &str, webhooks: &Webhooks) -> Self {
        let is_needed = |group: &str, kind: &str| {
            GROUPS.contains(&group)
                || (group.is_empty() && CORE.contains(&kind))
                || (group, kind) == ("storage.k8s.io", "StorageClass")
        };
        let others = objects.into_iter().filter(|object| !webhooks.has_service(object));
        Self::sorted(others.collect(), entity_group, is_needed)
    }

    /// Sorts `objects` for an operator that runs in the cluster, in an order that can be applied.
    pub fn in_cluster(objects: Vec<Value>, entity_group: &str) -> Self {
        // Other groups belong to CRDs, such as those of cert-manager.
        let is_built_in = |group: &str, _: &str| !group.contains('.') || group.ends_with(".k8s.io");
        let mut found = Self::sorted(objects, entity_group, is_built_in);
        found.before.sort_by_key(|object| match object["kind"].as_str() {
            Some("CustomResourceDefinition") => 0,
            Some("Deployment" | "StatefulSet" | "DaemonSet") => 2,
            Some("ValidatingWebhookConfiguration" | "MutatingWebhookConfiguration") => 3,
            _ => 1,
        });
        found
    }

    fn sorted(
        objects: Vec<Value>,
        entity_group: &str,
        is_needed: impl Fn(&str, &str) -> bool,
    ) -> Self {
        let defined: Vec<_> = objects
            .iter()
            .filter(|object| object["kind"] == "CustomResourceDefinition")
            .filter_map(|definition| definition["spec"]["group"].as_str().map(str::to_owned))
            .collect();
        let mut found = Self::default();
        for object in objects {
            let text = |key: &str| object[key].as_str().unwrap_or_default();
            let (group, kind) = match text("apiVersion").split_once('/') {
                Some((group, _)) => (group, text("kind")),
                None => ("", text("kind")),
            };
            if group == entity_group || defined.iter().any(|defined| defined == group) {
                found.after.push(object);
            } else if is_needed(group, kind) {
                found.before.push(object);
            } else {
                found.left_out.push(format!("{kind} {}", name(&object)));
            }
        }
        found
    }
}

/// The items of `value`; none if it is not a list.
pub fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Returns the kinds that the CRDs in `objects` define.
pub fn kinds(objects: &[Value]) -> impl Iterator<Item = &str> {
    objects.iter().filter_map(|object| object["spec"]["names"]["kind"].as_str())
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

/// Adds the missing Namespaces to `objects`, and moves all Namespaces to the front.
pub fn with_namespaces(
    mut objects: Vec<Value>,
    account: &Account,
    default_namespace: &str,
) -> Vec<Value> {
    let is_namespace = |object: &Value| object["kind"] == "Namespace";
    let named = objects.iter().filter_map(|object| object["metadata"]["namespace"].as_str());
    let mut missing: Vec<String> =
        named.chain([account.namespace.as_str()]).map(str::to_owned).collect();
    missing.sort();
    missing.dedup();
    missing.retain(|name| {
        let there = |object: &Value| is_namespace(object) && self::name(object) == name;
        name != default_namespace && !objects.iter().any(there)
    });
    objects.sort_by_key(|object| !is_namespace(object));
    let made = missing.iter().map(
        |name| json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } }),
    );
    made.chain(objects).collect()
}

#[cfg(test)]
mod tests {
    use super::super::account::tests::objects;
    use super::*;

    #[test]
    fn missing_namespaces_are_made_first() {
        let account = Account { namespace: "shop".into(), name: "manager".into() };
        let made = with_namespaces(objects(), &account, "kab01");
        assert_eq!(
            (&made[0]["kind"], &made[0]["metadata"]["name"]),
            (&json!("Namespace"), &json!("shop"))
        );
        assert_eq!(made.len(), 5);
    }

    #[test]
    fn custom_resources_come_last_and_workloads_not_at_all() {
        let object = |api: &str, kind: &str| json!({ "apiVersion": api, "kind": kind, "spec": {} });
        let mut definition = object("apiextensions.k8s.io/v1", "CustomResourceDefinition");
        definition["spec"]["group"] = "queue.io".into();
        let objects = || {
            vec![
                object("queue.io/v1", "Queue"),
                definition.clone(),
                object("shop.io/v1", "Order"),
                object("v1", "Secret"),
                object("v1", "Service"),
                object("apps/v1", "Deployment"),
                object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"),
                object("cert-manager.io/v1", "Certificate"),
                object("storage.k8s.io/v1", "StorageClass"),
            ]
        };
        let Manifests { before, after, left_out } =
            Manifests::of(objects(), "shop.io", &Webhooks::default());
        let kinds = |objects: &[Value]| -> Vec<String> {
            objects.iter().map(|object| object["kind"].as_str().unwrap().to_owned()).collect()
        };
        let first = [
            "CustomResourceDefinition",
            "Secret",
            "ValidatingWebhookConfiguration",
            "StorageClass",
        ];
        assert_eq!(kinds(&before), first);
        assert_eq!(kinds(&after), ["Queue", "Order"]);
        assert_eq!(left_out, ["Service ", "Deployment ", "Certificate "]);
        let Manifests { before, left_out, .. } = Manifests::in_cluster(objects(), "shop.io");
        let first = ["CustomResourceDefinition", "Secret", "Service", "StorageClass", "Deployment"];
        assert_eq!(
            (&kinds(&before)[..5], &*left_out),
            (&first.map(str::to_owned)[..], &["Certificate ".to_owned()][..])
        );
    }
}
