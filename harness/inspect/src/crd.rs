//! The parts of a CustomResourceDefinition that an inspection uses.

use k8s_openapi::ByteString;
use kab_cluster::discovery::ServedResource;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

pub const COLLECTION: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

#[derive(Debug, Clone, Deserialize)]
pub struct Crd {
    pub metadata: Metadata,
    pub spec: Spec,
    pub status: Option<Status>,
    /// The whole object, if it is from a file.
    #[serde(skip)]
    pub manifest: Value,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Metadata {
    pub name: String,
}

#[derive(Debug, Clone, Deserialize, Serialize)]
pub struct Spec {
    pub group: String,
    pub names: Names,
    pub scope: String,
    pub versions: Vec<Version>,
    /// Not serialized, because no webhook runs beside the local API server.
    #[serde(skip_serializing)]
    pub conversion: Option<Conversion>,
    /// Only a CRD that was created as `v1beta1` can have it, so the local API server would reject it.
    #[serde(default, rename = "preserveUnknownFields", skip_serializing)]
    pub preserve_unknown_fields: bool,
}

#[derive(Debug, Clone, Deserialize, Serialize)]
pub struct Names {
    pub plural: String,
    pub kind: String,
}

#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Version {
    pub name: String,
    #[serde(default)]
    pub served: bool,
    #[serde(default)]
    pub storage: bool,
    #[serde(default)]
    pub deprecated: bool,
    /// Kept as text, because the parsed schemas of a large cluster would use gigabytes.
    schema: Option<Box<RawValue>>,
    #[serde(default)]
    pub subresources: Value,
    #[serde(default)]
    pub selectable_fields: Value,
    #[serde(default)]
    additional_printer_columns: Value,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Conversion {
    pub strategy: Option<String>,
    pub webhook: Option<ConversionWebhook>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConversionWebhook {
    pub client_config: Option<ClientConfig>,
}

/// How the API server reaches a webhook.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClientConfig {
    pub service: Option<ServiceRef>,
    /// Never printed, because its path can be a credential.
    url: Option<String>,
    #[serde(default, deserialize_with = "base64_or_placeholder")]
    pub ca_bundle: Option<ByteString>,
}

impl ClientConfig {
    pub fn has_address_of(&self, other: &Self) -> bool {
        let address = |client: &Self| {
            let service = client.service.as_ref();
            let path = service.and_then(|service| service.path.clone()).unwrap_or_default();
            (client.url.clone(), service.map(ServiceRef::backend), path)
        };
        address(self) == address(other)
    }
}

/// Files often have a placeholder that a tool replaces.
fn base64_or_placeholder<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<ByteString>, D::Error> {
    Ok(ByteString::deserialize(Value::deserialize(deserializer)?).ok())
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub struct ServiceRef {
    #[serde(default)]
    pub namespace: String,
    #[serde(default)]
    pub name: String,
    port: Option<i32>,
    path: Option<String>,
}

impl ServiceRef {
    pub fn port(&self) -> i32 {
        self.port.unwrap_or(443)
    }

    /// Returns the same value for all webhooks that one port of a Service serves.
    pub fn backend(&self) -> Self {
        Self { port: Some(self.port()), path: None, ..self.clone() }
    }
}

impl std::fmt::Display for ServiceRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    pub stored_versions: Option<Vec<String>>,
    pub conditions: Option<Vec<Condition>>,
}

/// A condition without its message, which can quote objects.
#[derive(Debug, Clone, Deserialize)]
pub struct Condition {
    #[serde(rename = "type")]
    pub name: String,
    pub status: String,
}

impl Crd {
    pub fn name(&self) -> &str {
        &self.metadata.name
    }

    pub fn is_namespaced(&self) -> bool {
        self.spec.scope == "Namespaced"
    }

    pub fn version(&self, name: &str) -> Option<&Version> {
        self.spec.versions.iter().find(|version| version.name == name)
    }

    pub fn served(&self) -> impl Iterator<Item = &Version> {
        self.spec.versions.iter().filter(|version| version.served)
    }

    pub fn storage(&self) -> Option<&Version> {
        self.spec.versions.iter().find(|version| version.storage)
    }

    /// The served version that kubectl and the cluster's controllers use.
    pub fn preferred(&self) -> Option<&Version> {
        self.served().max_by_key(|version| version.priority())
    }

    /// The version in which kab reads objects: one that needs no conversion, if there is one.
    pub fn read_version(&self) -> Option<&Version> {
        self.storage().filter(|version| version.served).or_else(|| self.preferred())
    }

    /// The versions in which etcd can hold objects. Empty for most files.
    pub fn stored_versions(&self) -> &[String] {
        self.status.as_ref().and_then(|status| status.stored_versions.as_deref()).unwrap_or(&[])
    }

    pub fn has_conflicting_names(&self) -> bool {
        let mut conditions =
            self.status.iter().flat_map(|status| status.conditions.iter().flatten());
        conditions.any(|one| one.name == "NamesAccepted" && one.status == "False")
    }

    pub fn conversion_webhook(&self) -> Option<&ClientConfig> {
        let conversion = self.spec.conversion.as_ref()?;
        let webhook = conversion.webhook.as_ref()?.client_config.as_ref();
        webhook.filter(|_| conversion.strategy.as_deref() == Some("Webhook"))
    }

    pub fn resource(&self, version: &str) -> ServedResource {
        let Spec { group, names, .. } = &self.spec;
        ServedResource {
            group: group.clone(),
            version: version.to_owned(),
            resource: names.plural.clone(),
            subresource: None,
            kind: names.kind.clone(),
            body_api_version: format!("{group}/{version}"),
            namespaced: self.is_namespaced(),
            verbs: Vec::new(),
        }
    }
}

impl Version {
    /// Parses the `openAPIV3Schema`. Returns null if there is none.
    pub fn schema(&self) -> Value {
        let parsed = self.schema.as_ref().and_then(|text| serde_json::from_str(text.get()).ok());
        let schema = parsed.as_ref().and_then(|all: &Value| all.get("openAPIV3Schema"));
        schema.cloned().unwrap_or_default()
    }

    /// Orders versions as Kubernetes does: v1alpha1, v1beta1, v1, v2.
    pub fn priority(&self) -> impl Ord + use<> {
        kube::core::Version::parse(&self.name).priority()
    }
}
