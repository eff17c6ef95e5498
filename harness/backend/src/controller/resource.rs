//! The `K8sAsBackend` custom resource: the desired and the observed state of one instance.
//!
//! The doc comments of spec and status become the descriptions in the deployed CRD.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kab_apps::webhook::Budget;
use kab_scenario::model::System;
use kube::{CustomResource, CustomResourceExt};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use crate::defect::{Defect, Defects};

/// API group of the operator's own resource.
pub const GROUP: &str = "k8s-as-backend.example.com";

/// Name of its CustomResourceDefinition.
pub const DEFINITION: &str = "k8sasbackends.k8s-as-backend.example.com";

/// The desired state of the instance.
#[derive(CustomResource, Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "k8s-as-backend.example.com",
    version = "v1alpha1",
    kind = "K8sAsBackend",
    plural = "k8sasbackends",
    singular = "k8sasbackend",
    shortname = "kab",
    doc = "An instance of the Todo application. The operator deploys its gateway, webhook and informer.",
    namespaced,
    status = "BackendStatus",
    derive = "PartialEq",
    printcolumn = r#"{"name":"Size","type":"integer","jsonPath":".spec.size"}"#,
    printcolumn = r#"{"name":"Version","type":"string","jsonPath":".status.productVersion"}"#,
    printcolumn = r#"{"name":"Ready","type":"string","jsonPath":".status.conditions[?(@.type=='Ready')].status"}"#,
    printcolumn = r#"{"name":"Variant","type":"string","jsonPath":".spec.variant"}"#,
    printcolumn = r#"{"name":"Age","type":"date","jsonPath":".metadata.creationTimestamp"}"#
)]
#[serde(rename_all = "camelCase")]
pub struct BackendSpec {
    /// The number of replicas of the gateway, and of the informer.
    #[serde(default = "one")]
    #[schemars(range(min = 0, max = 100))]
    pub size: i32,
    /// The version to run. It is the tag of the image, unless `image` is set.
    #[schemars(length(min = 1, max = 63))]
    pub product_version: String,
    /// The image to run instead of `kab:PRODUCT_VERSION`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// The system to deploy. `naive` is the original design.
    #[serde(default = "hardened")]
    #[schemars(schema_with = "variants")]
    pub variant: System,
    /// The deliberate defects of the instance. The default is those of the variant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "defects")]
    pub defects: Option<Defects>,
    /// Leaves out the informer, so that the instance sends no notifications.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_informer: bool,
    /// Rejects a Todo that has the same message as another.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unique_messages: bool,
    /// Makes the webhook reject writes above this budget.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "budget")]
    pub write_budget: Option<Budget>,
    /// Lets the gateway read from a cache while the control plane is down.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stale_reads: bool,
    /// The URL of the subscriber that the informer notifies. The default is the gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subscriber_url: Option<String>,
}

/// The state that the operator has observed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackendStatus {
    /// The conditions `Ready`, `Progressing` and `Degraded`.
    #[serde(default)]
    #[schemars(schema_with = "conditions")]
    pub conditions: Vec<Condition>,
    /// The generation that this status describes.
    #[serde(default)]
    pub observed_generation: i64,
    /// The version that all replicas run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product_version: Option<String>,
    /// The URLs of the gateway.
    #[serde(default)]
    pub addresses: Vec<String>,
    /// The objects that the operator has created, as `Kind name`, in the order of their creation.
    #[serde(default)]
    pub objects: Vec<String>,
}

const fn one() -> i32 {
    1
}

const fn hardened() -> System {
    System::Hardened
}

/// Restricts `variant` in the schema. One unknown value would otherwise keep the operator from
/// decoding the whole list of instances.
fn variants(_: &mut SchemaGenerator) -> Schema {
    let names = System::ALL.into_iter().filter(|variant| variant.on_kubernetes());
    json_schema!({ "type": "string", "enum": names.map(System::name).collect::<Vec<_>>() })
}

fn defects(_: &mut SchemaGenerator) -> Schema {
    let names = Defect::ALL.map(|(_, name, _)| name);
    json_schema!({
        "type": "array", "nullable": true, "items": { "type": "string", "enum": names },
    })
}

fn budget(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "required": ["bytesPerSecond", "burstBytes"],
        "properties": {
            "bytesPerSecond": { "type": "integer", "minimum": 1 },
            "burstBytes": { "type": "integer", "minimum": 0 },
        },
    })
}

fn conditions(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "items": {
            "type": "object",
            "required": ["type", "status", "reason", "message", "lastTransitionTime"],
            "properties": {
                "type": { "type": "string" },
                "status": { "type": "string", "enum": ["True", "False", "Unknown"] },
                "reason": { "type": "string" },
                "message": { "type": "string" },
                "lastTransitionTime": { "type": "string", "format": "date-time" },
                "observedGeneration": { "type": "integer", "format": "int64" },
            },
        },
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["type"],
    })
}

impl BackendSpec {
    /// Returns the configured defects (deliberate flaws), or by default those of the variant.
    pub fn defects(&self) -> Defects {
        self.defects.clone().unwrap_or_else(|| Defects::of(self.variant))
    }

    /// Returns the configured image, or by default `kab:PRODUCT_VERSION`.
    pub fn image(&self) -> String {
        self.image.clone().unwrap_or_else(|| format!("kab:{}", self.product_version))
    }
}

impl K8sAsBackend {
    /// Returns the status condition of this type, if the operator has set it.
    pub fn condition(&self, type_: &str) -> Option<&Condition> {
        self.status.as_ref()?.conditions.iter().find(|condition| condition.type_ == type_)
    }

    /// Returns true if the current generation is `Ready`.
    pub fn is_ready(&self) -> bool {
        let generation = self.metadata.generation;
        self.condition("Ready")
            .is_some_and(|ready| ready.status == "True" && ready.observed_generation == generation)
    }
}

/// Returns the `K8sAsBackend` CRD, which must be installed before the operator starts.
pub fn definition() -> serde_json::Value {
    // Serializing a CRD cannot fail.
    serde_json::to_value(K8sAsBackend::crd()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn default_is_one_hardened_replica() {
        let spec: BackendSpec = serde_json::from_value(json!({ "productVersion": "1" })).unwrap();
        assert_eq!((spec.size, spec.variant), (1, System::Hardened));
        assert_eq!(spec.defects(), Defects::none());
        assert_eq!(spec.image(), "kab:1");
        let naive = BackendSpec { variant: System::Naive, ..spec };
        assert_eq!(naive.defects(), Defects::all());
        let fixed = BackendSpec { defects: Some(Defects::none()), ..naive };
        assert_eq!(fixed.defects(), Defects::none());
    }

    #[test]
    fn crd_lists_defects_and_variants() {
        let definition = definition();
        assert_eq!(definition["metadata"]["name"], DEFINITION);
        assert_eq!(definition["spec"]["group"], GROUP);
        let schema = &definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        let spec = &schema["properties"]["spec"]["properties"];
        assert_eq!(spec["defects"]["items"]["enum"][0], "clusterAdmin");
        assert_eq!(spec["variant"]["enum"], json!(["naive", "hardened", "hardenedPolicy"]));
    }
}
