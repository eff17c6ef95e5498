//! The parts of an object that a scenario copies from a sample: its content, status, labels and annotations.

use kab_terms::OP_ANNOTATION;
use serde_json::{Map, Value};

/// The annotation in which `kubectl apply` repeats the whole object.
pub const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Returns the labels and annotations of `object`, as far as it has any.
pub(crate) fn copied_metadata(object: &Value) -> Map<String, Value> {
    let mut metadata = Map::new();
    for key in ["labels", "annotations"] {
        let mut entries = object["metadata"][key].as_object().cloned().unwrap_or_default();
        // kab writes this annotation anew for each request.
        entries.shift_remove(OP_ANNOTATION);
        if !entries.is_empty() {
            metadata.insert(key.to_owned(), entries.into());
        }
    }
    metadata
}

/// Returns the size of these parts in bytes, as compact JSON.
pub fn content_size(object: &Value) -> u64 {
    let mut fields = object.as_object().cloned().unwrap_or_default();
    fields.retain(|name, _| !["apiVersion", "kind", "metadata"].contains(&name.as_str()));
    fields.extend(copied_metadata(object));
    let mut content = Value::Object(fields);
    remove_nulls(&mut content);
    content.to_string().len() as u64
}

/// Removes empty fields, as an API server does before it validates.
pub(crate) fn remove_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_size_lacks_what_the_api_server_and_kab_add() {
        let object = json!({
            "apiVersion": "a/v1", "kind": "Fan", "spec": { "speed": 1, "brand": null }, "status": { "on": true },
            "metadata": {
                "name": "a", "managedFields": [{ "manager": "b" }], "labels": { "c": "d" },
                "annotations": { "kab.dev/op": "0" },
            },
        });
        let expected = r#"{"spec":{"speed":1},"status":{"on":true},"labels":{"c":"d"}}"#;
        assert_eq!(content_size(&object), expected.len() as u64);
    }
}
