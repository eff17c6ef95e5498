//! Derives an instance's desired Kubernetes objects from its spec, without any I/O.

use std::path::Path;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kab_scenario::model::{Admission, System};
use kube::Resource;
use serde_json::{Value, json};

use super::kinds::{self, ResourceType};
use super::names::{MANAGED_BY, Names};
use super::resource::{BackendSpec, K8sAsBackend};
use crate::defect::{Defect, Defects};
use crate::entity::CRD_NAME;
use crate::kubernetes::objects::definition::definition;

mod access;
mod admission;
mod limits;
mod network;
mod workload;

pub(super) use workload::{APP, CONFIG_HASH, WEBHOOK};

/// The webhook configuration that all instances with [`Defect::SharedWebhook`] share.
pub(super) const SHARED_WEBHOOK: &str = "todos.k8sasbackend.com";

/// The desired state of one object.
#[derive(Debug, Clone)]
pub(super) struct Desired {
    pub(super) kind: &'static ResourceType,
    pub(super) name: String,
    /// All fields except `metadata`, `apiVersion` and `kind`.
    pub(super) body: Value,
    /// A shared object has no instance labels.
    pub(super) labels: Value,
    /// True if other instances also use the object.
    pub(super) shared: bool,
}

impl Desired {
    /// Returns `Kind name`, which identifies the object in messages and in the status.
    pub(super) fn title(&self) -> String {
        format!("{} {}", self.kind.kind, self.name)
    }
}

/// Builds the desired objects of one instance.
#[derive(Debug)]
pub(super) struct InstancePlan<'a> {
    pub(super) names: Names,
    pub(super) spec: &'a BackendSpec,
    /// The deliberate flaws that this instance must have.
    pub(super) defects: Defects,
    /// See [`super::OperatorConfig::spans`].
    pub(super) spans: Option<&'a Path>,
    owner: Option<OwnerReference>,
}

impl<'a> InstancePlan<'a> {
    pub(super) fn new(backend: &'a K8sAsBackend, names: Names) -> Self {
        let owner = backend.controller_owner_ref(&());
        Self { names, spec: &backend.spec, defects: backend.spec.defects(), spans: None, owner }
    }

    /// Makes the pods write spans to this directory on their node.
    pub(super) fn with_spans(mut self, spans: Option<&'a Path>) -> Self {
        self.spans = spans;
        self
    }

    pub(super) fn has(&self, defect: Defect) -> bool {
        self.defects.has(defect)
    }

    /// Returns true if the instance validates writes with a webhook.
    pub(super) fn webhook(&self) -> bool {
        self.spec.variant.admission() == Some(Admission::Webhook)
    }

    fn own(
        &self,
        kind: &'static ResourceType,
        name: String,
        component: &str,
        body: Value,
    ) -> Desired {
        Desired { kind, name, body, labels: self.names.labels(component), shared: false }
    }

    /// Returns the complete object for server-side apply.
    pub(super) fn object(&self, desired: &Desired, annotations: &Value) -> Value {
        let mut object = json!({
            "apiVersion": desired.kind.api_version(),
            "kind": desired.kind.kind,
            "metadata": {
                "name": desired.name,
                "labels": desired.labels,
                "annotations": annotations,
            },
        });
        if desired.kind.namespaced {
            object["metadata"]["namespace"] = json!(self.names.namespace);
            if let Some(owner) = &self.owner {
                object["metadata"]["ownerReferences"] = json!([owner]);
            }
        }
        if let (Some(object), Value::Object(body)) = (object.as_object_mut(), &desired.body) {
            object.extend(body.clone());
        }
        object
    }

    /// Returns the Todo CRD, which all instances in a cluster share.
    pub(super) fn definition(&self) -> Desired {
        Desired {
            kind: &kinds::DEFINITION,
            name: CRD_NAME.to_owned(),
            body: body(definition(&self.defects)),
            labels: json!({ "app.kubernetes.io/managed-by": MANAGED_BY }),
            shared: true,
        }
    }

    /// Returns the limits, accounts and ConfigMaps in creation order. They need no certificate.
    pub(super) fn prerequisites(&self) -> Vec<Desired> {
        let mut all = Vec::new();
        // Like the original application, the naive system sets no limits.
        if self.spec.variant != System::Naive {
            all.extend([self.priority_level(), self.flow_schema(), self.quota()]);
        }
        all.extend(self.accounts());
        all.push(self.app_config());
        if self.webhook() {
            all.push(self.webhook_config());
        }
        all
    }

    /// Returns the Deployments, Services and Ingress, which are applied after the certificate.
    pub(super) fn workloads(&self) -> Vec<Desired> {
        let mut all = vec![self.app(), self.app_service(), self.ingress()];
        if !self.spec.no_informer {
            all.push(self.informer());
        }
        if self.webhook() {
            all.extend([self.webhook_server(), self.webhook_service()]);
        }
        all
    }
}

/// Strips type and metadata from an object, because the operator sets its own.
fn body(mut object: Value) -> Value {
    if let Some(body) = object.as_object_mut() {
        for key in ["apiVersion", "kind", "metadata"] {
            body.remove(key);
        }
    }
    object
}
