//! Expresses the business rules as a ValidatingAdmissionPolicy, which the API server evaluates
//! without calling a webhook.

use serde_json::{Value, json};

use super::cluster_name;
use super::webhook::namespace_selector;
use crate::defect::{Defect, Defects};
use crate::entity::{GROUP, PLURAL, VERSION};
use crate::rules::{LONGEST_DELAY_DAYS, LONGEST_MESSAGE, TIME_PATTERN, Violation, YEARS};

/// The policy rejects any object with this annotation. Dry runs use it to test that it is active.
pub(crate) const PROBE_ANNOTATION: &str = "k8sasbackend.com/probe";

/// The message with which the policy rejects such a probe.
pub(crate) const PROBE_MESSAGE: &str = "probe: the policy is active";

/// Returns the policy of `instance`.
pub(crate) fn policy(instance: &str, defects: &Defects) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicy",
        "metadata": { "name": cluster_name(instance) },
        "spec": {
            // Unlike a webhook, a policy is always reachable, but an expression can still fail.
            "failurePolicy": if defects.has(Defect::FailOpen) { "Ignore" } else { "Fail" },
            "matchConstraints": { "resourceRules": [{
                "apiGroups": [GROUP], "apiVersions": [VERSION], "resources": [PLURAL],
                "operations": ["CREATE", "UPDATE"], "scope": "Namespaced",
            }] },
            "variables": variables(),
            "validations": validations(defects),
        },
    })
}

/// Returns the binding that activates the policy: in `namespace`, or everywhere with
/// [`Defect::SharedWebhook`].
pub(crate) fn binding(instance: &str, namespace: &str, defects: &Defects) -> Value {
    let mut spec = json!({
        "policyName": cluster_name(instance), "validationActions": ["Deny"],
    });
    if !defects.has(Defect::SharedWebhook) {
        spec["matchResources"] = json!({ "namespaceSelector": namespace_selector(namespace) });
    }
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicyBinding",
        "metadata": { "name": cluster_name(instance) },
        "spec": spec,
    })
}

/// Returns CEL variables for the new and old fields. Without a schema, a field can be missing or
/// have the wrong type; its variable is then empty.
fn variables() -> Value {
    let text = |name: &str, source: &str, field: &str| {
        let path = format!("{source}.spec.{field}");
        let is_string = format!("has({source}.spec) && has({path}) && type({path}) == string");
        json!({ "name": name, "expression": format!("{source} != null && {is_string} ? {path} : ''") })
    };
    let time = |name: &str, source: &str| {
        let expression = format!("variables.{source}.matches('{TIME_PATTERN}')");
        json!({ "name": name, "expression": expression })
    };
    json!([
        text("message", "object", "message"),
        text("when", "object", "when"),
        text("before", "oldObject", "when"),
        time("whenIsTime", "when"),
        time("beforeIsTime", "before"),
    ])
}

/// Returns [`crate::rules`] in CEL. With [`Defect::AlwaysValid`], only the probe rule remains.
fn validations(defects: &Defects) -> Value {
    let rule = |expression: String, message: &str| json!({ "expression": expression, "message": message, "reason": "Invalid" });
    let probe = format!(
        "!has(object.metadata.annotations) \
         || !('{PROBE_ANNOTATION}' in object.metadata.annotations)"
    );
    let mut rules = vec![rule(probe, PROBE_MESSAGE)];
    if !defects.has(Defect::AlwaysValid) {
        let year = "timestamp(variables.when).getFullYear()";
        let (first, last) = (YEARS.start(), YEARS.end());
        let hours = LONGEST_DELAY_DAYS * 24;
        rules.extend([
            rule("variables.message.trim() != ''".into(), &Violation::BlankMessage.to_string()),
            rule(
                format!("size(variables.message) <= {LONGEST_MESSAGE}"),
                &Violation::LongMessage.to_string(),
            ),
            rule("variables.whenIsTime".into(), &Violation::NoTime.to_string()),
            rule(
                format!("!variables.whenIsTime || {year} >= {first} && {year} <= {last}"),
                &Violation::OtherCentury.to_string(),
            ),
            rule(
                format!(
                    "!variables.whenIsTime || !variables.beforeIsTime || \
                     timestamp(variables.when) \
                     <= timestamp(variables.before) + duration('{hours}h')"
                ),
                &Violation::PutOffTooFar.to_string(),
            ),
        ]);
    }
    Value::Array(rules)
}
