//! Derives from a CRD the condition that a reconciled object meets. A status alone proves little:
//! the CRD can have a default for it, and many operators write `Unknown` before they start to work.

use serde_json::Value;

/// Returns the condition, in CEL, for an item of the CRD's `versions`.
pub fn condition(version: &Value) -> String {
    let status = &version["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"];
    let fields = &status["conditions"]["items"]["properties"];
    // Without the subresource, each write of the status increases the generation.
    let has_generations = version["subresources"].get("status").is_some();
    let is_observed = |of: &Value| has_generations && of["observedGeneration"]["type"] == "integer";
    let current = match is_observed(fields) {
        true => {
            " && (!has(c.observedGeneration) || c.observedGeneration == object.metadata.generation)"
        }
        false => "",
    };
    let any = |test: &str| format!("object.status.conditions.exists(c, {test}{current})");
    let base = match is_observed(status) {
        true => "object.status.observedGeneration == object.metadata.generation",
        false => "has(object.status)",
    };
    if fields["status"]["type"] != "string" {
        base.to_owned()
    } else if names_ready(version, &fields["type"]) {
        format!("{base} && {}", any("c.type == 'Ready' && c.status == 'True'"))
    } else {
        // Kubebuilder adds `conditions` to every CRD, even if the operator does not write them.
        format!("{base} && (!has(object.status.conditions) || {})", any("c.status != 'Unknown'"))
    }
}

/// Whether a printer column or the allowed `types` show that there is a Ready condition.
fn names_ready(version: &Value, types: &Value) -> bool {
    let columns = version["additionalPrinterColumns"].as_array().into_iter().flatten();
    let mut paths = columns.filter_map(|column| column["jsonPath"].as_str());
    paths.any(|path| {
        path.starts_with(".status.conditions")
            && path.split(['"', '\'']).any(|part| part == "Ready")
    }) || types["enum"].as_array().into_iter().flatten().any(|name| name == "Ready")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::condition::Condition;

    fn version(status: &Value) -> Value {
        let schema = json!({ "properties": { "status": { "properties": status } } });
        json!({ "subresources": { "status": {} }, "schema": { "openAPIV3Schema": schema } })
    }

    fn holds(version: &Value, status: &Value) -> bool {
        let object = json!({ "metadata": { "generation": 2 }, "status": status });
        Condition::compile(&condition(version)).unwrap().holds(&object.to_string())
    }

    #[test]
    fn the_observed_generation_must_be_the_current_one() {
        let mut version = version(&json!({ "observedGeneration": { "type": "integer" } }));
        assert!(holds(&version, &json!({ "observedGeneration": 2 })));
        assert!(!holds(&version, &json!({ "observedGeneration": -1 })));
        version["subresources"] = Value::Null;
        assert_eq!(condition(&version), "has(object.status)");
    }

    #[test]
    fn a_condition_must_be_known_and_current_and_ready_if_the_crd_names_that() {
        let fields =
            json!({ "status": { "type": "string" }, "observedGeneration": { "type": "integer" } });
        let mut version = version(&json!({ "conditions": { "items": { "properties": fields } } }));
        let status = |name: &str, status: &str, seen: u8| {
            let one = json!({ "type": name, "status": status, "observedGeneration": seen });
            json!({ "conditions": [one] })
        };
        assert!(holds(&version, &status("Available", "True", 2)));
        assert!(holds(&version, &json!({ "phase": "Done" })));
        assert!(!holds(&version, &status("Available", "Unknown", 2)));
        assert!(!holds(&version, &status("Available", "True", 1)));
        version["additionalPrinterColumns"] =
            json!([{ "jsonPath": ".status.conditions[?(@.type==\"Ready\")].status" }]);
        assert!(holds(&version, &status("Ready", "True", 2)));
        assert!(!holds(&version, &status("Ready", "False", 2)));
        assert!(!holds(&version, &status("Available", "True", 2)));
    }
}
