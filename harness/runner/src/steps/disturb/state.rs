//! The objects of a life at one moment, without the values that differ in every life: the object's
//! name, UIDs, times and version counters.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::controllers::work;
use crate::steps::changed_fields::item_key;

/// The proxy sets and removes it to cause a conflict.
pub const CONFLICT_ANNOTATION: &str = "kab.dev/conflict";

/// Stands for the name of the life's object.
pub const NAME: &str = "NAME";

pub const OBSERVED_GENERATION: &str = "status.observedGeneration";
/// Replaces the value of `status.observedGeneration` if it equals `metadata.generation`.
pub const CURRENT: &str = "up to date";

/// Values by path, such as `status.conditions[Ready].status`.
pub type Fields = BTreeMap<String, String>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    pub kind: String,
    pub name: String,
    pub fields: Fields,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct State {
    /// The object that kab created.
    pub parent: Option<Object>,
    /// The objects that the operator created, and kab's second object if there is one.
    pub children: Vec<Object>,
    /// Whether the parent meets the scenario's condition.
    pub is_reconciled: bool,
    /// Whether a controller of Kubernetes has yet to delete a child.
    pub has_garbage: bool,
    /// Whether a child would change in a cluster with nodes.
    pub awaits_controller: bool,
    /// What the operator still did when the wait for this state ended.
    pub endless: Option<Endless>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endless {
    pub is_crash: bool,
    /// `the operator keeps changing status.checked of the Coupon`.
    pub text: String,
    /// A sentence with the object and the numbers.
    pub evidence: String,
}

impl State {
    /// `uids` are those of all objects of the life, including deleted ones. `renamed` are texts to
    /// replace in all fields, so that a second object looks like the first.
    pub fn of(
        parent: Option<&Value>,
        children: &[Value],
        name: &str,
        uids: &BTreeSet<String>,
        renamed: &[(&str, &str)],
    ) -> Self {
        let children = || children.iter();
        let exists = |uid: &str| children().chain(parent).any(|one| one["metadata"]["uid"] == uid);
        let alias = |uid: &str| if exists(uid) { "UID" } else { "UID of a deleted object" };
        let aliases = uids.iter().map(|uid| (uid.as_str(), alias(uid)));
        let aliases: Vec<_> =
            aliases.chain(renamed.iter().copied()).chain([(name, NAME)]).collect();
        let is_garbage = |child: &Value| {
            let metadata = &child["metadata"];
            if metadata["deletionTimestamp"].is_string() {
                return is_kept_by_kubernetes(child);
            }
            let is_deleted = |owner: &Value| {
                owner["uid"].as_str().is_some_and(|uid| uids.contains(uid) && !exists(uid))
            };
            metadata["ownerReferences"].as_array().is_some_and(|all| all.iter().any(is_deleted))
        };
        Self {
            parent: parent.map(|parent| Object::of(parent, name, &aliases)),
            children: children().map(|child| Object::of(child, name, &aliases)).collect(),
            is_reconciled: false,
            has_garbage: children().any(is_garbage),
            awaits_controller: children().any(|child| work(child).is_some()),
            endless: None,
        }
    }

    pub fn objects(&self) -> impl Iterator<Item = &Object> {
        self.parent.iter().chain(&self.children)
    }

    /// Returns a field of the parent.
    pub fn field(&self, path: &str) -> Option<&str> {
        self.parent.as_ref()?.fields.get(path).map(String::as_str)
    }
}

/// Whether a deleted object waits only for controllers of Kubernetes, as with `kubernetes.io/pvc-protection`.
fn is_kept_by_kubernetes(object: &Value) -> bool {
    let is_built_in = |name: &str| {
        name.starts_with("kubernetes.io/") || ["orphan", "foregroundDeletion"].contains(&name)
    };
    let finalizers = object["metadata"]["finalizers"].as_array().into_iter().flatten();
    finalizers.filter_map(Value::as_str).all(is_built_in)
}

impl Object {
    fn of(object: &Value, name: &str, aliases: &[(&str, &str)]) -> Self {
        let mut fields = Fields::new();
        flatten("", object, &mut fields);
        if let Some(observed) = object.pointer("/status/observedGeneration") {
            let is_current = *observed == object["metadata"]["generation"];
            let value = if is_current { CURRENT } else { "out of date" };
            fields.insert(OBSERVED_GENERATION.to_owned(), value.to_owned());
        }
        let general = |text: &str| {
            aliases.iter().fold(text.to_owned(), |text, (value, alias)| text.replace(value, alias))
        };
        Self {
            kind: object["kind"].as_str().unwrap_or_default().to_owned(),
            name: object["metadata"]["name"].as_str().unwrap_or_default().replace(name, NAME),
            fields: fields.iter().map(|(path, value)| (general(path), general(value))).collect(),
        }
    }
}

/// Whether a field depends on the way to a state, not on the state.
fn is_history(parent: &str, key: &str) -> bool {
    match key {
        "managedFields" | "generation" => parent == "metadata",
        "resourceVersion" | "observedGeneration" | CONFLICT_ANNOTATION => true,
        "message" => parent.contains("conditions["),
        _ => false,
    }
}

fn flatten(path: &str, value: &Value, fields: &mut Fields) {
    let text = match value {
        Value::Null => return,
        Value::Object(entries) => {
            let dot = if path.is_empty() { "" } else { "." };
            for (key, value) in entries.iter().filter(|(key, _)| !is_history(path, key)) {
                flatten(&format!("{path}{dot}{key}"), value, fields);
            }
            return;
        }
        // The order of finalizers and of conditions has no meaning.
        Value::Array(items) if path == "metadata.finalizers" => {
            let mut names: Vec<_> = items.iter().map(Value::to_string).collect();
            names.sort();
            names.join(", ")
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                flatten(&format!("{path}[{}]", item_key(path, index, item)), item, fields);
            }
            return;
        }
        Value::String(text) if text.parse::<jiff::Timestamp>().is_ok() => "a time".to_owned(),
        other => other.to_string(),
    };
    fields.insert(path.to_owned(), text);
}
