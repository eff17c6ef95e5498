//! Finds the object that an account changes most often, from the responses in the audit log.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::steps::changed_fields::{changed_fields, listed};

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// By uid.
    objects: BTreeMap<String, Versions>,
    /// Whether the audit policy omitted a response.
    is_incomplete: bool,
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Versions {
    last: Value,
    /// Does not count the first write, because the version before it is unknown.
    changes: u32,
    fields: BTreeSet<String>,
}

impl Changes {
    /// Adds a line of the audit log with a successful update or patch.
    pub fn add(&mut self, line: &str) {
        let mut event: Value = serde_json::from_str(line).unwrap_or_default();
        let object = event.get_mut("responseObject").map(Value::take).unwrap_or_default();
        let Some(uid) = object["metadata"]["uid"].as_str() else {
            self.is_incomplete |= object.is_null();
            return;
        };
        let versions = self.objects.entry(uid.to_owned()).or_default();
        // The response of a subresource such as `scale` has another kind.
        if versions.last["kind"] == object["kind"] {
            let fields = changed_fields(&versions.last, &object);
            versions.changes += u32::from(!fields.is_empty());
            versions.fields.extend(fields);
        }
        versions.last = object;
    }

    /// The highest number of changes of one object, if the audit log shows it.
    pub fn most(&self) -> Option<u32> {
        let most = self.most_changed().map_or(0, |versions| versions.changes);
        (!self.is_incomplete).then_some(most)
    }

    /// `57 x status.checked of Coupon fill-0`.
    pub fn describe_most(&self) -> Option<String> {
        let Versions { last, changes, fields } = self.most_changed()?;
        let (kind, name) = (last["kind"].as_str()?, last["metadata"]["name"].as_str()?);
        let fields = listed(&Vec::from_iter(fields.iter().cloned()));
        Some(format!("{changes} x {fields} of {kind} {name}"))
    }

    fn most_changed(&self) -> Option<&Versions> {
        self.objects.values().filter(|one| one.changes > 0).max_by_key(|one| one.changes)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn changes_are_counted_for_each_object_if_the_log_has_the_responses() {
        let mut changes = Changes::default();
        assert_eq!((changes.most(), changes.describe_most()), (Some(0), None));
        for (name, at) in [("a", 1), ("b", 1), ("a", 2), ("b", 1), ("b", 1), ("b", 2), ("a", 3)] {
            let metadata = json!({ "uid": name, "name": name });
            let object = json!({ "kind": "Lamp", "metadata": metadata, "status": { "at": at } });
            changes.add(&json!({ "responseObject": object }).to_string());
        }
        assert_eq!(changes.most(), Some(2));
        assert_eq!(changes.describe_most().unwrap(), "2 x status.at of Lamp a");
        changes.add("{}");
        assert_eq!(changes.most(), None);
    }
}
