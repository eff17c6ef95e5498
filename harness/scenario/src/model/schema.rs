//! Generates the JSON schemas of scenarios and suites. Editors and kab validate with the same
//! schemas.

use std::sync::OnceLock;

use schemars::generate::SchemaSettings;
use serde_json::Value;

use crate::model::Scenario;
use crate::model::suite::Suite;

/// The schema, generated from the types in [`crate::model`].
pub fn schema() -> &'static Value {
    static SCHEMA: OnceLock<Value> = OnceLock::new();
    SCHEMA.get_or_init(|| {
        let mut generator = SchemaSettings::draft2020_12().into_generator();
        // Scenarios and suites share one set of definitions.
        generator.subschema_for::<Suite>();
        generator.into_root_schema_for::<Scenario>().to_value()
    })
}

/// The schema of suites: the same definitions with another root.
pub fn suite_schema() -> Value {
    let all = schema();
    serde_json::json!({
        "$schema": all["$schema"], "title": "Suite", "$ref": "#/$defs/Suite", "$defs": all["$defs"],
    })
}

/// Follows the `$ref` of `node`, if it has one.
pub(crate) fn resolved(node: &'static Value) -> &'static Value {
    let target = node.get("$ref").and_then(Value::as_str).and_then(|r| r.strip_prefix('#'));
    target.and_then(|pointer| schema().pointer(pointer)).unwrap_or(node)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn checked_in_schemas_are_current() {
        for (name, wanted) in [("scenario", schema()), ("suite", &suite_schema())] {
            let path = format!("../../schemas/{name}.schema.json");
            let text = serde_json::to_string_pretty(wanted).unwrap() + "\n";
            if std::env::var_os("UPDATE").is_some() {
                fs::write(&path, &text).unwrap();
            }
            let found = fs::read_to_string(&path).unwrap_or_default();
            assert!(
                found == text,
                "schemas/{name}.schema.json is stale; run `just regenerate` and commit it"
            );
        }
    }
}
