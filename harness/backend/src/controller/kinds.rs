//! The Kubernetes resource types that the operator manages.
//!
//! One table drives its watches, its RBAC rules and its cleanup, without API discovery.

use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject};
use kube::core::GroupVersionKind;
use serde_json::{Value, json};

/// A Kubernetes resource type.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ResourceType {
    group: &'static str,
    version: &'static str,
    pub(super) kind: &'static str,
    plural: &'static str,
    pub(super) namespaced: bool,
}

const fn namespaced(
    group: &'static str,
    version: &'static str,
    kind: &'static str,
    plural: &'static str,
) -> ResourceType {
    ResourceType { group, version, kind, plural, namespaced: true }
}

const fn cluster_scoped(
    group: &'static str,
    version: &'static str,
    kind: &'static str,
    plural: &'static str,
) -> ResourceType {
    ResourceType { group, version, kind, plural, namespaced: false }
}

const ADMISSION: &str = "admissionregistration.k8s.io";
const FLOW: &str = "flowcontrol.apiserver.k8s.io";
const RBAC: &str = "rbac.authorization.k8s.io";

pub(super) static DEFINITION: ResourceType = cluster_scoped(
    "apiextensions.k8s.io",
    "v1",
    "CustomResourceDefinition",
    "customresourcedefinitions",
);
pub(super) static PRIORITY_LEVEL: ResourceType =
    cluster_scoped(FLOW, "v1", "PriorityLevelConfiguration", "prioritylevelconfigurations");
pub(super) static FLOW_SCHEMA: ResourceType =
    cluster_scoped(FLOW, "v1", "FlowSchema", "flowschemas");
pub(super) static WEBHOOK: ResourceType = cluster_scoped(
    ADMISSION,
    "v1",
    "ValidatingWebhookConfiguration",
    "validatingwebhookconfigurations",
);
pub(super) static POLICY: ResourceType =
    cluster_scoped(ADMISSION, "v1", "ValidatingAdmissionPolicy", "validatingadmissionpolicies");
pub(super) static POLICY_BINDING: ResourceType = cluster_scoped(
    ADMISSION,
    "v1",
    "ValidatingAdmissionPolicyBinding",
    "validatingadmissionpolicybindings",
);
pub(super) static SERVICE_ACCOUNT: ResourceType =
    namespaced("", "v1", "ServiceAccount", "serviceaccounts");
pub(super) static ROLE: ResourceType = namespaced(RBAC, "v1", "Role", "roles");
pub(super) static ROLE_BINDING: ResourceType =
    namespaced(RBAC, "v1", "RoleBinding", "rolebindings");
pub(super) static CONFIG_MAP: ResourceType = namespaced("", "v1", "ConfigMap", "configmaps");
pub(super) static SECRET: ResourceType = namespaced("", "v1", "Secret", "secrets");
pub(super) static DEPLOYMENT: ResourceType = namespaced("apps", "v1", "Deployment", "deployments");
pub(super) static SERVICE: ResourceType = namespaced("", "v1", "Service", "services");
pub(super) static INGRESS: ResourceType =
    namespaced("networking.k8s.io", "v1", "Ingress", "ingresses");
pub(super) static QUOTA: ResourceType = namespaced("", "v1", "ResourceQuota", "resourcequotas");

/// The types that an instance owns, in deletion order: first those that can block writes, last
/// those that the apps need to shut down cleanly. Excludes the Todo CRD, which instances share.
pub(super) static OWNED: [&ResourceType; 14] = [
    &WEBHOOK,
    &POLICY_BINDING,
    &POLICY,
    &INGRESS,
    &SERVICE,
    &DEPLOYMENT,
    &QUOTA,
    &FLOW_SCHEMA,
    &PRIORITY_LEVEL,
    &SECRET,
    &CONFIG_MAP,
    &ROLE_BINDING,
    &ROLE,
    &SERVICE_ACCOUNT,
];

impl ResourceType {
    pub(super) fn api_version(&self) -> String {
        if self.group.is_empty() {
            self.version.to_owned()
        } else {
            format!("{}/{}", self.group, self.version)
        }
    }

    /// Describes this type for kube's dynamic API.
    pub(super) fn resource(&self) -> ApiResource {
        let gvk = GroupVersionKind::gvk(self.group, self.version, self.kind);
        ApiResource::from_gvk_with_plural(&gvk, self.plural)
    }

    /// Returns an RBAC rule that allows `verbs` on this type.
    pub(super) fn rule(&self, verbs: &[&str]) -> Value {
        json!({ "apiGroups": [self.group], "resources": [self.plural], "verbs": verbs })
    }

    /// Returns the API for this type. Cluster-scoped types ignore `namespace`.
    pub(super) fn api(&self, client: &Client, namespace: &str) -> Api<DynamicObject> {
        if self.namespaced {
            Api::namespaced_with(client.clone(), namespace, &self.resource())
        } else {
            Api::all_with(client.clone(), &self.resource())
        }
    }

    /// Returns the API to watch: in `namespace`, or in all namespaces.
    pub(super) fn watched(&self, client: &Client, namespace: Option<&str>) -> Api<DynamicObject> {
        match namespace {
            Some(namespace) => self.api(client, namespace),
            None => Api::all_with(client.clone(), &self.resource()),
        }
    }
}
