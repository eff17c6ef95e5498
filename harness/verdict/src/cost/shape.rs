//! The properties of an object that decide its costs. `cost.js` of the calculator counts in the same way.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The metadata that counts as data. The rest is part of the fixed cost per object.
const OWN_METADATA: [&str; 4] = ["labels", "annotations", "ownerReferences", "finalizers"];

/// What managedFields adds to the name of a key: `"f:":{},`.
const MANAGED_KEY_BYTES: f64 = 8.0;

/// The same for a key of managedFields itself, which starts with `f:`, `k:` or `v:`.
const MANAGED_ENTRY_BYTES: usize = 6;

const ASSUMED_NAME_BYTES: f64 = 10.0;

/// The data of an object, without its type, its name, and the metadata that the API server sets.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Shape {
    /// Size as compact JSON.
    pub bytes: f64,
    /// Strings, numbers, booleans and nulls, at any depth.
    pub fields: f64,
    /// How the fields are nested.
    pub structure: Structure,
}

/// How the fields of an object are nested.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Structure {
    /// JSON objects. Those outside lists count twice, because managedFields repeats them.
    pub maps: f64,
    /// Keys outside lists, which managedFields repeats.
    pub managed_keys: f64,
    /// Their size in managedFields.
    pub managed_bytes: f64,
}

impl Shape {
    /// Measures a custom resource, or any other JSON. Unless it has its managedFields, they are assumed to repeat each key
    /// outside lists.
    pub fn of(object: &Value) -> Self {
        let data = object.as_object().map_or_else(|| object.clone(), own_data);
        let json = data.to_string();
        // Go writes each of these as six bytes.
        let escaped = json.matches(['<', '>', '&']).count();
        let mut shape = Self { bytes: (json.len() + 5 * escaped) as f64, ..Self::default() };
        let managers = object["metadata"]["managedFields"].as_array().into_iter().flatten();
        let field_sets = Vec::from_iter(managers.filter_map(|entry| entry["fieldsV1"].as_object()));
        shape.count(&data, field_sets.is_empty());
        for field_set in field_sets {
            shape.structure.maps += 1.0;
            shape.structure.count_managed(field_set);
        }
        shape
    }

    /// The shape without a sample: all fields have names, directly below `spec`.
    pub fn assumed(bytes: f64, fields: f64) -> Self {
        let managed_bytes = fields * (ASSUMED_NAME_BYTES + MANAGED_KEY_BYTES);
        let structure = Structure { maps: 4.0, managed_keys: fields, managed_bytes };
        Self { bytes, fields, structure }
    }

    fn count(&mut self, value: &Value, managed: bool) {
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.count(item, false)),
            Value::Object(entries) => {
                self.structure.maps += if managed { 2.0 } else { 1.0 };
                for (key, value) in entries {
                    if managed {
                        self.structure.managed_keys += 1.0;
                        self.structure.managed_bytes += key.len() as f64 + MANAGED_KEY_BYTES;
                    }
                    self.count(value, managed);
                }
            }
            _ => self.fields += 1.0,
        }
    }
}

impl Structure {
    /// Adds the entries of one `fieldsV1`. It has none for the content of an atomic map, and some for a list with keys.
    fn count_managed(&mut self, field_set: &Map<String, Value>) {
        for (key, inner) in field_set {
            let Some(inner) = inner.as_object() else { continue };
            // Both belong to the fixed cost of an object.
            if key != "." && key != "f:metadata" {
                self.managed_keys += 1.0;
                self.managed_bytes += (key.len() + MANAGED_ENTRY_BYTES) as f64;
                if !inner.is_empty() {
                    self.maps += 1.0;
                }
            }
            self.count_managed(inner);
        }
    }
}

fn own_data(object: &Map<String, Value>) -> Value {
    let mut data = object.clone();
    if data.remove("apiVersion").is_some() {
        data.remove("kind");
        if let Some(Value::Object(mut metadata)) = data.remove("metadata") {
            metadata.retain(|key, _| OWN_METADATA.contains(&key.as_str()));
            data.extend(metadata);
        }
    }
    data.into()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn managed_fields_repeat_only_what_is_outside_lists() {
        let shape = Shape::of(&json!({ "spec": { "a": "<ä", "b": [{ "c": 1 }, null] } }));
        let structure = Structure { maps: 5.0, managed_keys: 3.0, managed_bytes: 30.0 };
        assert_eq!(shape, Shape { bytes: 44.0, fields: 3.0, structure });
    }

    #[test]
    fn the_managed_fields_of_a_stored_object_replace_the_assumption() {
        let structure = |spec_fields: Option<Value>| {
            let entries = Vec::from_iter(spec_fields.map(|spec| {
                let labels = json!({ "f:labels": { ".": {}, "f:a": {} } });
                json!({ "fieldsV1": { "f:metadata": labels, "f:spec": spec } })
            }));
            let metadata = json!({ "labels": { "a": "b" }, "managedFields": entries });
            let spec = json!({ "x": 1, "list": [{ "id": 7 }] });
            Shape::of(&json!({ "apiVersion": "v1", "metadata": metadata, "spec": spec })).structure
        };
        let assumed = Structure { maps: 7.0, managed_keys: 5.0, managed_bytes: 56.0 };
        assert_eq!(structure(None), assumed);
        assert_eq!(structure(Some(json!({ ".": {}, "f:x": {}, "f:list": {} }))), assumed);
        let atomic = Structure { maps: 6.0, managed_keys: 3.0, managed_bytes: 35.0 };
        assert_eq!(structure(Some(json!({}))), atomic);
        let keyed = json!({ "f:x": {}, "f:list": { "k:{\"id\":7}": { ".": {}, "f:id": {} } } });
        let with_keys = Structure { maps: 9.0, managed_keys: 7.0, managed_bytes: 82.0 };
        assert_eq!(structure(Some(keyed)), with_keys);
    }

    #[test]
    fn labels_are_data_but_the_metadata_of_the_server_is_not() {
        let metadata = json!({ "uid": "u", "managedFields": [{}], "labels": { "a": "b" } });
        let stored = json!({ "apiVersion": "v1", "kind": "K", "metadata": metadata, "spec": 1 });
        assert_eq!(Shape::of(&stored), Shape::of(&json!({ "labels": { "a": "b" }, "spec": 1 })));
        assert_eq!(Shape::of(&json!({ "kind": "tea", "metadata": { "uid": "u" } })).fields, 2.0);
    }
}
