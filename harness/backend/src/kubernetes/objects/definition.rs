//! Builds the Todo CRD, whose schema enforces the business rules for a single object.

use serde_json::{Value, json};

use crate::defect::{Defect, Defects, has_status};
use crate::entity::{CRD_NAME, GROUP, KIND, PLURAL, VERSION};
use crate::rules::{LONGEST_MESSAGE, NOT_BLANK, TIME_PATTERN, Violation, YEARS};

/// Maximum length of a business code, in characters. A code that is not a DNS name is stored in
/// `spec.code`, and its digest becomes the object's name.
pub(crate) const MAX_CODE_LEN: usize = 1024;

/// Returns the CRD for a system with these defects.
///
/// The schema could also limit how far an update postpones a Todo. That rule is deliberately left
/// to the webhook or policy, because scenarios measure their cost.
pub(crate) fn definition(defects: &Defects) -> Value {
    let mut version = json!({
        "name": VERSION, "served": true, "storage": true,
        "schema": { "openAPIV3Schema": schema(defects) },
    });
    if has_status(defects) {
        version["subresources"] = json!({ "status": {} });
    }
    if !defects.has(Defect::NoSchema) {
        // Allows server-side filtering with a field selector.
        version["selectableFields"] = json!([{ "jsonPath": ".spec.when" }]);
        version["additionalPrinterColumns"] = columns();
    }
    let mut names =
        json!({ "plural": PLURAL, "singular": "todo", "kind": KIND, "listKind": "TodoList" });
    if !defects.has(Defect::NoSchema) {
        names["shortNames"] = json!(["td"]);
        names["categories"] = json!(["kab"]);
    }
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": { "name": CRD_NAME },
        "spec": { "group": GROUP, "scope": "Namespaced", "names": names, "versions": [version] },
    })
}

/// The v1 API requires a schema, so [`Defect::NoSchema`] uses one that accepts anything.
fn schema(defects: &Defects) -> Value {
    if defects.has(Defect::NoSchema) {
        return json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    }
    json!({
        "type": "object",
        "description": "A task with a due date. The gateway stores each Todo as one object.",
        "required": ["spec"],
        "properties": { "spec": spec(), "status": status() },
    })
}

fn spec() -> Value {
    let years =
        format!("self.getFullYear() >= {} && self.getFullYear() <= {}", YEARS.start(), YEARS.end());
    let century = Violation::OtherCentury.to_string();
    // The message omits the actual year: CEL cannot bound the length of a formatted number, and
    // the API server rejects expressions with unbounded cost.
    let message_expression = format!(
        "self.getFullYear() < {} ? '{century}, not before' : '{century}, not after'",
        YEARS.start()
    );
    json!({
        "type": "object",
        "description": "The content of the Todo, which clients write.",
        "required": ["message", "when"],
        "properties": {
            "message": {
                "type": "string", "description": "The task.",
                "minLength": 1, "maxLength": LONGEST_MESSAGE, "pattern": NOT_BLANK,
            },
            "when": {
                "type": "string", "description": "The due date (RFC 3339), such as 2030-01-01T09:00:00Z.",
                "format": "date-time", "maxLength": 64, "pattern": TIME_PATTERN,
                "x-kubernetes-validations": [{
                    "rule": years, "message": century, "messageExpression": message_expression,
                    "reason": "FieldValueInvalid",
                }],
            },
            "records": {
                "type": "array", "description": "Structured data.",
                "items": {
                    "type": "object", "required": ["sku", "count", "bin"],
                    "properties": {
                        "sku": { "type": "string" }, "count": { "type": "integer", "format": "int32" },
                        "bin": { "type": "string" },
                    },
                },
            },
            "code": {
                "type": "string", "minLength": 1, "maxLength": MAX_CODE_LEN,
                "description": "The business code, if it cannot be the name.",
            },
        },
        "x-kubernetes-validations": [{
            "rule": "has(self.code) == has(oldSelf.code) \
                     && (!has(self.code) || self.code == oldSelf.code)",
            "message": "code: must not be changed",
            "fieldPath": ".code", "reason": "FieldValueForbidden",
        }],
    })
}

fn status() -> Value {
    let text = |max_length: u32| json!({ "type": "string", "maxLength": max_length });
    let condition = json!({
        "type": "object",
        "required": ["type", "status", "reason", "message", "lastTransitionTime"],
        "properties": {
            "type": text(316),
            "status": { "type": "string", "enum": ["True", "False", "Unknown"] },
            "reason": text(1024), "message": text(32768),
            "lastTransitionTime": { "type": "string", "format": "date-time" },
            "observedGeneration": { "type": "integer", "format": "int64", "minimum": 0 },
        },
    });
    let dead_letter = json!({
        "type": "object",
        "required": ["subscriber", "change", "revision", "attempts", "cause", "at"],
        "properties": {
            "subscriber": { "type": "integer", "format": "int64", "minimum": 0 },
            "change": { "type": "string", "enum": ["created", "updated", "deleted"] },
            "revision": text(64), "cause": text(4096),
            "attempts": { "type": "integer", "format": "int64", "minimum": 1 },
            "at": { "type": "string", "format": "date-time" },
        },
    });
    json!({
        "type": "object",
        "description": "The state of the notifications about this Todo.",
        "properties": {
            "conditions": {
                "type": "array", "items": condition,
                "description": "Whether the notifications were delivered.",
                "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"],
            },
            "deadLetters": {
                "type": "array", "items": dead_letter,
                "description": "The last notification that each subscriber did not receive.",
                "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["subscriber"],
            },
            "lastNotified": {
                "type": "string", "maxLength": 64,
                "description": "Time of the last notification.",
            },
            "of": {
                "type": "object", "description": "Version of the Todo in the last notification.",
                "required": ["generation", "revision"],
                "properties": {
                    "generation": { "type": "integer", "format": "int64" },
                    "op": text(64), "revision": text(64),
                },
            },
        },
    })
}

/// kubectl shows a column of the type `date` as an age, which is invalid for a time in the future.
fn columns() -> Value {
    json!([
        { "name": "When", "type": "string", "jsonPath": ".spec.when" },
        { "name": "Message", "type": "string", "jsonPath": ".spec.message" },
        {
            "name": "Undelivered-To", "type": "integer", "jsonPath": ".status.deadLetters[*].subscriber",
            "priority": 1,
        },
        { "name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp" },
    ])
}
