//! The format of a load's `resource` and `encoding`: the kind of object, and the media type of
//! responses.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A kind of object.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Resource {
    /// The system's own objects: Todos, or those of `spec.entity`.
    #[default]
    Entity,
    /// The status of your own objects, as operators write it: `entity.status`, in the status
    /// subresource if the CRD has one.
    Status,
    /// ConfigMaps, a built-in kind.
    ConfigMap,
    /// Leases of `coordination.k8s.io/v1`, a built-in kind that controllers and nodes renew.
    Lease,
}

impl Resource {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Entity => "entity",
            Self::Status => "status",
            Self::ConfigMap => "configMap",
            Self::Lease => "lease",
        }
    }

    pub fn is_entity(&self) -> bool {
        *self == Self::Entity
    }
}

/// Requested format of responses. If the server does not support it, it returns JSON; `STEP.media`
/// counts the formats.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Encoding {
    /// JSON.
    #[default]
    Json,
    /// CBOR; the API server needs the feature gate `CBORServingAndStorage`.
    Cbor,
    /// Kubernetes' protobuf, which only built-in kinds support.
    Protobuf,
}

impl Encoding {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Json => "json",
            Self::Cbor => "cbor",
            Self::Protobuf => "protobuf",
        }
    }

    /// Returns the `Accept` header, with JSON as the fallback.
    pub const fn accept(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::Cbor => "application/cbor, application/json;q=0.9",
            Self::Protobuf => "application/vnd.kubernetes.protobuf, application/json;q=0.9",
        }
    }

    pub fn is_json(&self) -> bool {
        *self == Self::Json
    }
}
